package io.raftkv.coordinator.service;

import io.raftkv.coordinator.state.Command;
import io.raftkv.coordinator.state.CoordinatorState;
import io.raftkv.coordinator.state.Limits;
import io.raftkv.coordinator.state.NodeGoal;
import io.raftkv.coordinator.state.Refusal;
import io.raftkv.coordinator.state.Role;
import io.raftkv.protocol.Fence;
import io.raftkv.protocol.Placement;
import io.raftkv.protocol.Plan;
import io.raftkv.protocol.ServerReport;
import io.raftkv.protocol.SettingEdit;
import io.raftkv.protocol.SettingSource;
import io.raftkv.raft.Bytes;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Parses the arguments of the commands that have options or lists. */
final class Parsers {
    private Parsers() {}

    /** {@code SETSLOT service idx info [EPOCH session epoch] [FENCE generation term] [FORCE] [SESSION session]}. */
    static Command setSlot(Args args) {
        Command.EpochClaim claim = null;
        Fence fence = null;
        boolean force = false;
        Long session = null;
        for (int i = 4; i < args.size(); i++) {
            String option = args.word(i);
            if (option.equals("FORCE")) {
                force = true;
            } else if (option.equals("EPOCH") && i + 2 < args.size()) {
                claim = new Command.EpochClaim(args.number(i + 1), args.integer(i + 2));
                i += 2;
            } else if (option.equals("SESSION") && i + 1 < args.size()) {
                session = args.number(i + 1);
                i++;
            } else if (option.equals("FENCE") && i + 2 < args.size()) {
                fence = fence(args.number(i + 1), args.number(i + 2));
                i += 2;
            } else {
                throw new Refusal(
                        "ERR syntax: SETSLOT service idx info [EPOCH session epoch] [FENCE generation term] [FORCE] [SESSION session]");
            }
        }
        Command.SetSlot write = new Command.SetSlot(args.text(1), args.integer(2), args.bytes(3), claim, fence, force);
        return session == null ? write : new Command.SetSlotInSession(session, write);
    }

    /** {@code SLOT.PUT service idx|FREE text [IFVERSION version] [OWNER session] [TOKEN token] [FORCE]}. */
    static Command putSlot(Args args) {
        int index = args.word(2).equals("FREE") ? Command.ChangeSlot.FIRST_FREE : slotIndex(args);
        return changeSlot(args, index, args.bytes(3));
    }

    /** {@code SLOT.DEL service idx [OWNER session] [IFVERSION version] [TOKEN token] [FORCE]}. */
    static Command deleteSlot(Args args) {
        return changeSlot(args, slotIndex(args), null);
    }

    /** {@code BACKUP.COUNTERS token event [service epoch ...]}. */
    static Command counters(Args args) {
        if (args.size() % 2 == 0) {
            throw new Refusal("ERR syntax: BACKUP.COUNTERS token event [service epoch ...]");
        }
        SortedMap<String, Integer> epochs = new TreeMap<>();
        for (int i = 3; i < args.size(); i += 2) {
            epochs.put(args.text(i), args.integer(i + 1));
        }
        return new Command.RaiseCounters(args.number(1), args.number(2), epochs);
    }

    /** Returns the second argument. */
    static int slotIndex(Args args) {
        long index = args.number(2);
        if (index < 0 || index > Limits.MAX_SLOT_INDEX) {
            throw new Refusal("ERR slot index must be 0.." + Limits.MAX_SLOT_INDEX + ", not " + index);
        }
        return (int) index;
    }

    private static Command changeSlot(Args args, int index, @Nullable Bytes text) {
        long version = Command.ChangeSlot.ANY_VERSION;
        long owner = 0;
        long token = 0;
        boolean force = false;
        for (int i = text == null ? 3 : 4; i < args.size(); i++) {
            String option = args.word(i);
            boolean hasValue = i + 1 < args.size();
            if (option.equals("FORCE")) {
                force = true;
            } else if (option.equals("IFVERSION") && hasValue) {
                version = args.atLeast(++i, 0);
            } else if (option.equals("OWNER") && hasValue) {
                owner = args.atLeast(++i, 1);
            } else if (option.equals("TOKEN") && hasValue) {
                token = args.atLeast(++i, 1);
            } else {
                throw new Refusal("ERR syntax: "
                        + (text == null ? "SLOT.DEL service idx" : "SLOT.PUT service idx|FREE text")
                        + " [OWNER session] [IFVERSION version] [TOKEN token] [FORCE]");
            }
        }
        return new Command.ChangeSlot(args.text(1), index, text, version, owner, token, force);
    }

    /** {@code SLOT.LIST service [count]}. */
    static Function<CoordinatorState, RespValue> listSlots(Args args) {
        atMost(args, 3);
        String service = args.text(1);
        int count = (int) Math.min(Integer.MAX_VALUE, args.size() > 2 ? args.atLeast(2, 0) : Long.MAX_VALUE);
        return state -> state.lists().slots(service, count);
    }

    /** {@code QUEUE.JOIN session claim ELECTION|LOCK name label [limit [TRY]]}. */
    static Command joinQueue(Args args) {
        boolean isTry = endsWith(args, 7, "TRY", "QUEUE.JOIN session claim LOCK name label limit");
        Role role = role(args, 3, "QUEUE.JOIN session claim ELECTION|LOCK name label [limit [TRY]]");
        Command.JoinQueue join = new Command.JoinQueue(args.number(1), args.number(2), role, args.bytes(5));
        if (args.size() == 6) {
            return join;
        }
        Command.ShareLock share = new Command.ShareLock(join, args.integer(6));
        return isTry ? new Command.TryLock(share) : share;
    }

    /** {@code QUEUE.LIST service ELECTION|LOCK name}. */
    static Function<CoordinatorState, RespValue> listClaims(Args args) {
        String service = args.text(1);
        Role role = role(args, 2, "QUEUE.LIST service ELECTION|LOCK name");
        return state -> state.lists().claims(service, role);
    }

    private static Role role(Args args, int at, String syntax) {
        boolean isElection = args.word(at).equals("ELECTION");
        if (!isElection && !args.word(at).equals("LOCK")) {
            throw new Refusal("ERR syntax: " + syntax);
        }
        return new Role(isElection, args.text(at + 1));
    }

    /** {@code MEMBER.JOIN session idx address [data]}. */
    static Command joinMember(Args args) {
        atMost(args, 5);
        Command.JoinMember join = new Command.JoinMember(args.number(1), args.integer(2), args.bytes(3));
        return args.size() == 4 ? join : new Command.JoinWithData(join, args.bytes(4));
    }

    /** {@code MEMBER.LIST service [WITHDATA]}. */
    static Function<CoordinatorState, RespValue> listMembers(Args args) {
        String service = args.text(1);
        return endsWith(args, 2, "WITHDATA", "MEMBER.LIST service")
                ? state -> state.lists().membersWithData(service)
                : state -> state.lists().members(service);
    }

    /** {@code PERIOD.BEGIN service name ms [WHOLE|ONCE|REPEAT token] [ALIGNED]}. */
    static Command beginPeriod(Args args) {
        String syntax = "PERIOD.BEGIN service name ms [WHOLE|ONCE|REPEAT token]";
        for (Command.TakePeriod.Rule rule : Command.TakePeriod.Rule.values()) {
            if (args.size() > 5 && args.word(4).equals(rule.name())) {
                boolean isAligned = endsWith(args, 6, "ALIGNED", syntax);
                return new Command.TakePeriod(
                        args.text(1), args.text(2), args.number(3), isAligned, rule, args.number(5));
            }
        }
        return new Command.BeginPeriod(
                args.text(1), args.text(2), args.number(3), endsWith(args, 4, "ALIGNED", syntax));
    }

    /** {@code SETTINGS.EDIT version name value source [name value source ...]}. */
    static Command editSettings(Args args) {
        if (args.size() % 3 != 2) {
            throw new Refusal("ERR syntax: SETTINGS.EDIT version name value source [name value source ...]");
        }
        List<SettingEdit> edits = new ArrayList<>();
        for (int i = 2; i < args.size(); i += 3) {
            try {
                edits.add(new SettingEdit(args.text(i), args.text(i + 1), SettingSource.parse(args.text(i + 2))));
            } catch (IllegalArgumentException e) {
                throw new Refusal("ERR a source begins with one of " + List.of(SettingSource.Kind.values()));
            }
        }
        return new Command.EditSettings(args.number(1), edits);
    }

    /** {@code PERIOD.END service name begin token DONE|UNUSED}. */
    static Command endPeriod(Args args) {
        boolean isDone = args.word(5).equals("DONE");
        if (!isDone && !args.word(5).equals("UNUSED")) {
            throw new Refusal("ERR syntax: PERIOD.END service name begin token DONE|UNUSED");
        }
        return new Command.EndPeriod(args.text(1), args.text(2), args.number(3), args.number(4), isDone);
    }

    /** Returns whether the only option of a command follows its other arguments. */
    private static boolean endsWith(Args args, int at, String option, String syntax) {
        if (args.size() > at + 1 || args.size() > at && !args.word(at).equals(option)) {
            throw new Refusal("ERR syntax: " + syntax + " [" + option + "]");
        }
        return args.size() > at;
    }

    private static Fence fence(long generation, long term) {
        try {
            return new Fence(generation, term);
        } catch (IllegalArgumentException e) {
            throw new Refusal("ERR " + e.getMessage());
        }
    }

    /** {@code JOIN gid addr,addr [gid addr,addr ...] [FORCE]}. */
    static Command join(Args args) {
        boolean isForced = args.size() % 2 == 0;
        if (isForced && !args.word(args.size() - 1).equals("FORCE")) {
            throw new Refusal("ERR syntax: JOIN gid addr,addr,... [gid addr,addr,... ...] [FORCE]");
        }
        SortedMap<Integer, List<String>> groups = new TreeMap<>();
        for (int i = 1; i + 1 < args.size(); i += 2) {
            List<String> addresses = List.of(args.text(i + 1).split(",", -1));
            if (groups.put(args.integer(i), addresses) != null) {
                throw new Refusal("ERR group " + args.integer(i) + " is given twice");
            }
        }
        Command.JoinGroups join = new Command.JoinGroups(groups);
        return isForced ? new Command.ForceJoin(join) : join;
    }

    /** {@code SERVER.REPORT report}. */
    static ServerReport report(Args args) {
        try {
            return ServerReport.parse(args.text(1));
        } catch (IllegalArgumentException e) {
            throw new Refusal("ERR this is no report of a server: " + e.getMessage());
        }
    }

    /** {@code PLAN.SET name value}. */
    static Command plannerSetting(Args args) {
        return args.text(1).equalsIgnoreCase(Plan.REPLACE_AFTER)
                ? new Command.SetReplaceAfter(args.number(2))
                : new Command.SetBalance(args.text(1), args.text(2));
    }

    /** {@code LEAVE gid [gid ...]}. */
    static Command leave(Args args) {
        List<Integer> gids = new ArrayList<>();
        for (int i = 1; i < args.size(); i++) {
            gids.add(args.integer(i));
        }
        return new Command.LeaveGroups(gids);
    }

    /** {@code QUERY [version]}. */
    static Function<CoordinatorState, RespValue> map(Args args) {
        atMost(args, 2);
        long version = args.size() > 1 ? args.number(1) : -1;
        return state -> state.map(version);
    }

    /** {@code GENESIS [shard]}. */
    static Function<CoordinatorState, RespValue> genesis(Args args) {
        atMost(args, 2);
        Integer shard = args.size() > 1 ? Integer.valueOf(args.integer(1)) : null;
        return state -> state.genesis(shard);
    }

    /** {@code PLACED shard generation index mapVersion server/incarnation,... server/incarnation,...|-}. */
    static Command placed(Args args) {
        return new Command.PlaceShard(new Placement(
                args.integer(1),
                args.number(2),
                args.number(3),
                args.number(4),
                replicas(args.text(5)),
                replicas(args.text(6))));
    }

    private static SortedMap<Long, Long> replicas(String text) {
        SortedMap<Long, Long> replicas = new TreeMap<>();
        if (text.equals("-")) {
            return replicas;
        }
        for (String replica : text.split(",", -1)) {
            int slash = replica.indexOf('/');
            try {
                replicas.put(
                        Long.parseUnsignedLong(replica.substring(0, Math.max(0, slash)), 16),
                        Long.parseLong(replica.substring(slash + 1)));
            } catch (NumberFormatException e) {
                throw new Refusal("ERR '" + replica + "' is not a replica; write server/incarnation");
            }
        }
        return replicas;
    }

    private static void atMost(Args args, int size) {
        if (args.size() > size) {
            throw new Refusal("ERR syntax: " + args.word(0) + " takes at most " + (size - 1)
                    + (size == 2 ? " argument" : " arguments"));
        }
    }

    static Command.BindServer bindServer(Args args) {
        return new Command.BindServer(args.text(1), args.hex(2), args.integer(3));
    }

    static Command retire(Args args) {
        String option = args.size() > 2 ? args.word(2) : "";
        NodeGoal goal = Map.of("", NodeGoal.RETIRE, "FORCE", NodeGoal.RETIRE_BY_FORCE, "CANCEL", NodeGoal.SERVE)
                .get(option);
        if (goal == null || args.size() > 3) {
            throw new Refusal("ERR syntax: NODE.RETIRE address [FORCE|CANCEL]");
        }
        return new Command.SetNodeGoal(args.text(1), goal);
    }
}
