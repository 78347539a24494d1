package io.raftkv.coordinator.state;

import io.raftkv.config.HostPort;
import io.raftkv.config.NodeAddress;
import io.raftkv.config.PlacementSettings;
import io.raftkv.protocol.BalanceSettings;
import io.raftkv.protocol.Feature;
import io.raftkv.protocol.FeatureLevel;
import io.raftkv.protocol.Fence;
import io.raftkv.protocol.KeySlot;
import io.raftkv.protocol.Placement;
import io.raftkv.protocol.SettingEdit;
import io.raftkv.raft.Bytes;
import io.raftkv.resp.Credentials;
import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A change to the replicated state. Constructors check syntax and limits, before the command is written to the log. The state machine
 * checks everything else, with the same result on all replicas.
 *
 * <p>Threads: all commands are immutable.
 */
public sealed interface Command {
    /** Returns the feature that has added this command. Only clusters with it may write the command to the log. */
    default Feature feature() {
        return Feature.STRINGS;
    }

    /** Returns what takes the place of this command in a cluster of a level. Most commands have no older form. */
    default Command forLevel(int clusterLevel) {
        return this;
    }

    /** Opens a session. The result is the session's id and the number of the last event before it. */
    record OpenSession(String service, int timeoutMs) implements Command {
        public OpenSession {
            Names.checkService(service);
            if (timeoutMs < Limits.MIN_SESSION_TIMEOUT_MS || timeoutMs > Limits.MAX_SESSION_TIMEOUT_MS) {
                throw Refusal.error("a session times out after " + Limits.MIN_SESSION_TIMEOUT_MS + ".."
                        + Limits.MAX_SESSION_TIMEOUT_MS + " ms, not " + timeoutMs);
            }
        }
    }

    /** Ends a session at the request of its client. */
    record CloseSession(long session) implements Command {}

    /** Ends sessions whose clients have sent no heartbeat for too long, in this order. Only the leader proposes it. */
    record ExpireSessions(List<Long> sessions) implements Command {
        public ExpireSessions {
            sessions = List.copyOf(sessions);
        }
    }

    /** Makes a session a member of its service. */
    record JoinMember(long session, int index, Bytes address) implements Command {
        public JoinMember {
            Names.checkMemberAddress(address);
        }
    }

    /** Claims the leadership of a service. The higher epoch wins. */
    record Elect(long session, int epoch) implements Command {}

    /** Writes a slot. */
    record SetSlot(
            String service,
            int index,
            Bytes text,
            @Nullable EpochClaim claim,
            @Nullable Fence fence,
            boolean force) implements Command {
        public SetSlot {
            Names.checkService(service);
            Names.checkSlot(index, text);
        }
    }

    /** The epoch in which the writer of a slot leads its service. The write fails in any other epoch. */
    record EpochClaim(long session, int epoch) {}

    /** Adds groups, or replaces their servers, and rebalances the shards. Several groups are one change of the shard map. */
    record JoinGroups(SortedMap<Integer, List<String>> groups) implements Command {
        public JoinGroups {
            SortedMap<Integer, List<String>> copy = new TreeMap<>();
            groups.forEach((gid, addresses) -> copy.put(gid, List.copyOf(addresses)));
            groups = Collections.unmodifiableSortedMap(copy);
            Names.checkGroups(groups);
        }
    }

    /** Removes groups, and gives their shards to the other groups. */
    record LeaveGroups(List<Integer> gids) implements Command {
        public LeaveGroups {
            gids = List.copyOf(gids);
        }
    }

    /** Gives one shard to another group, and pins it for the planner. The next join or leave may move the shard again. */
    record MoveShard(int shard, int gid) implements Command {}

    /**
     * Binds an address to a server.
     *
     * @param featureLevel of the server's process
     */
    record BindServer(String address, long server, int featureLevel) implements Command {
        public BindServer {
            address = Names.normalAddress(address);
            if (server == 0) {
                throw Refusal.error("no server has the id 0");
            }
            if (featureLevel < FeatureLevel.FIRST || featureLevel > FeatureLevel.MAX) {
                throw Refusal.error(
                        "a feature level is " + FeatureLevel.FIRST + ".." + FeatureLevel.MAX + ", not " + featureLevel);
            }
        }
    }

    /** Writes the initial configuration of a shard's Raft group. It is written once and never changes. */
    record Activate(int shard) implements Command {}

    /** Reports which servers hold a shard. A report of an older configuration has no effect. */
    record PlaceShard(Placement placement) implements Command {
        public PlaceShard {
            int servers = placement.voters().size();
            if (servers < 1
                    || servers > Limits.MAX_GROUP_SERVERS
                    || placement.retired().size() > Limits.MAX_SERVERS) {
                throw Refusal.error("a shard is at 1.." + Limits.MAX_GROUP_SERVERS + " servers, not at " + servers);
            }
        }
    }

    /** Releases an address whose server has lost its data, so that another server can take its place. */
    record ReplaceServer(String address) implements Command {
        public ReplaceServer {
            address = Names.normalAddress(address);
        }
    }

    /** Raises the level of the cluster to the level of its processes. The result is the level of the cluster. */
    record RaiseLevel() implements Command {}

    /**
     * Requests a change of the coordinator's nodes. The result is the version of the change.
     *
     * @param joins the new member, or null
     * @param leaves the id of the member that leaves, or 0
     */
    record ChangeNodes(@Nullable Node joins, long leaves) implements Command {
        public ChangeNodes {
            if (joins == null && leaves == 0) {
                throw Refusal.error("a change of the nodes needs one that joins or leaves");
            }
        }
    }

    /**
     * Takes the place of a command that a node refused before it was written to the log. The result is the error.
     *
     * @param error begins with the error code
     */
    record Refuse(String error) implements Command {}

    /** Ends a change of the nodes, with the voters that Raft's configuration has now. Only the leader proposes it. */
    record CompleteNodeChange(long version, List<Long> voters) implements Command {
        public CompleteNodeChange {
            voters = List.copyOf(voters);
        }
    }

    /** Stores the new address of a coordinator node. Only the leader proposes it. */
    record UpdateNode(Node node) implements Command {}

    /**
     * Continues after an operator has removed a lost majority of the nodes. Only the leader proposes it.
     *
     * <p>The lost nodes may have issued session ids, epochs and versions of the shard map that the remaining nodes never received. So that
     * none is issued twice, all sessions end, and each of these counters skips {@link Limits#RECOVERY_GAP} numbers.
     *
     * @param nodes the only nodes in Raft's configuration
     */
    record RecoverNodes(List<Long> nodes) implements Command {
        public RecoverNodes {
            nodes = List.copyOf(nodes);
        }
    }

    /**
     * Stores the line of a user, if the user still has the line from which the new one was computed. So two changes at the same time
     * lose nothing.
     *
     * @param expected null if the user must not exist
     */
    record SetUser(String name, @Nullable String expected, String line) implements Command {
        public SetUser {
            int bytes = name.getBytes(StandardCharsets.UTF_8).length;
            if (bytes == 0 || bytes > Limits.MAX_USER_NAME_BYTES) {
                throw Refusal.error("the name of a user has 1.." + Limits.MAX_USER_NAME_BYTES + " bytes, not " + bytes);
            }
        }

        @Override
        public Feature feature() {
            return Feature.USERS;
        }

        /** Returns no lines, because they contain hashes of passwords. */
        @Override
        public String toString() {
            return "SetUser[" + name + "]";
        }
    }

    /** Removes users. The result is the number of those that existed. */
    record DeleteUsers(List<String> names) implements Command {
        public DeleteUsers {
            names = List.copyOf(names);
            if (names.contains(Credentials.DEFAULT_USER)) {
                throw Refusal.error("The 'default' user cannot be removed");
            }
        }

        @Override
        public Feature feature() {
            return Feature.USERS;
        }
    }

    sealed interface OfServices extends Command {
        @Override
        default Feature feature() {
            return Feature.SERVICES;
        }
    }

    sealed interface OfRecipes extends Command {
        @Override
        default Feature feature() {
            return Feature.RECIPES;
        }
    }

    sealed interface OfTransfers extends Command {
        @Override
        default Feature feature() {
            return Feature.TRANSFERS;
        }
    }

    sealed interface OfZones extends Command {
        @Override
        default Feature feature() {
            return Feature.ZONES;
        }
    }

    sealed interface OfSplits extends Command {
        @Override
        default Feature feature() {
            return Feature.SPLITS;
        }
    }

    /**
     * Opens a session as {@link OpenSession} does. The result also has the epoch and the leader of the service.
     *
     * @param firstId random. The ids of sessions continue here unless they are random already. So a client of an earlier cluster at the
     *     same addresses finds no session with its id.
     */
    record StartSession(OpenSession open, long firstId) implements OfServices {
        /** Counted ids stay below this. */
        public static final long MIN_ID = 1L << 40;
        /** Programs that read JSON keep such numbers exactly, also after many further sessions. */
        public static final long MAX_ID = 1L << 52;

        @Override
        public Command forLevel(int clusterLevel) {
            return feature().isIn(clusterLevel) ? this : open;
        }
    }

    /** Writes a slot unless the session of the writer has ended. */
    record SetSlotInSession(long session, SetSlot write) implements OfServices {}

    /**
     * Writes or empties a slot. The result is its index, version and owner.
     *
     * @param index may be {@link #FIRST_FREE}
     * @param text null empties the slot
     * @param version that the slot must have, 0 if it must be empty, or {@link #ANY_VERSION}
     * @param owner the session with which the slot ends from now on; 0 leaves that as it is
     * @param token of a claim that must hold its role, or 0
     * @param force whether to change a slot that has a fence
     */
    record ChangeSlot(
            String service, int index, @Nullable Bytes text, long version, long owner, long token, boolean force)
            implements OfServices {
        public static final int FIRST_FREE = -1;
        public static final long ANY_VERSION = -1;

        public ChangeSlot {
            Names.checkService(service);
            Names.checkSlot(index == FIRST_FREE && text != null ? 0 : index, text);
        }
    }

    /** Ends the membership of a session, which stays open. */
    record LeaveMember(long session) implements OfServices {}

    /**
     * Appends a claim to the queue of a role, unless it is there. The result is its token, and whether it holds the role.
     *
     * @param claim names the claim within its session
     * @param label describes the claimant to others
     */
    record JoinQueue(long session, long claim, Role role, Bytes label) implements OfServices {
        public JoinQueue {
            if (label.length() > Limits.MAX_ROLE_BYTES) {
                throw Refusal.error("a label has up to " + Limits.MAX_ROLE_BYTES + " bytes, not " + label.length());
            }
        }
    }

    /**
     * Like {@link JoinQueue}, for a claim that may hold its lock together with others.
     *
     * @param limit the most holders at one time that this claim allows
     */
    record ShareLock(JoinQueue join, int limit) implements OfRecipes {
        public ShareLock {
            if (join.role().isElection() || limit < 1) {
                throw Refusal.error("only a lock can be shared, and by at least 1 holder");
            }
        }
    }

    /** Like {@link JoinMember}, with data that others can read. */
    record JoinWithData(JoinMember join, Bytes data) implements OfRecipes {
        public JoinWithData {
            if (data.length() > Limits.MAX_MEMBER_DATA_BYTES) {
                throw Refusal.error(
                        "a member has up to " + Limits.MAX_MEMBER_DATA_BYTES + " bytes of data, not " + data.length());
            }
        }
    }

    /**
     * Begins a period, unless the last one with this name still lasts. The result is whether it has begun, and the ms until the end.
     *
     * @param isAligned whether it ends at a multiple of its length since 1970
     */
    record BeginPeriod(String service, String name, long lengthMs, boolean isAligned) implements OfRecipes {
        public BeginPeriod {
            Names.checkService(service);
            Role.checkName(name);
            if (lengthMs < 1 || lengthMs > Limits.MAX_PERIOD_MS) {
                throw Refusal.error("a period has 1.." + Limits.MAX_PERIOD_MS + " ms, not " + lengthMs);
            }
        }
    }

    /** Like {@link ShareLock}, for a claim that does not wait, or waits no longer. Afterwards it holds its lock, or does not exist. */
    record TryLock(ShareLock claim) implements Command {
        @Override
        public Feature feature() {
            return Feature.TRIES;
        }

        @Override
        public Command forLevel(int clusterLevel) {
            if (feature().isIn(clusterLevel)) {
                return this;
            }
            return claim.limit == 1 ? claim.join : claim;
        }
    }

    sealed interface OfPeriodMarks extends Command {
        @Override
        default Feature feature() {
            return Feature.PERIOD_MARKS;
        }
    }

    /**
     * Like {@link BeginPeriod}, for the holder of a role. The result also has the begin of the present period, and whether it is done.
     *
     * @param lengthMs with 0, the command only tests whether a period could begin
     */
    record TakePeriod(String service, String name, long lengthMs, boolean isAligned, Rule rule, long token)
            implements OfPeriodMarks {
        /** When a period begins before the end of the last one. The log stores the ordinals. */
        public enum Rule {
            /** Never. */
            WHOLE,
            /** If the last one would have ended with the new length. */
            ONCE,
            /** As with {@link #ONCE}. Also if the last one is not done, and no other holder works on it. */
            REPEAT
        }

        public TakePeriod {
            Names.checkService(service);
            Role.checkName(name);
            int leastMs = rule == Rule.WHOLE && !isAligned ? 0 : 1;
            if (lengthMs < leastMs || lengthMs > Limits.MAX_PERIOD_MS) {
                throw Refusal.error("a period has " + leastMs + ".." + Limits.MAX_PERIOD_MS + " ms, not " + lengthMs);
            }
        }
    }

    /**
     * Marks a period as done, or gives it back. The result is whether the token still had this period; it need not hold its role any more.
     *
     * @param beginMs from the result of {@link TakePeriod}
     */
    record EndPeriod(String service, String name, long beginMs, long token, boolean isDone) implements OfPeriodMarks {
        public EndPeriod {
            Names.checkService(service);
            Role.checkName(name);
        }
    }

    /** Removes a claim from its queue, if it is there. */
    record LeaveQueue(long session, long claim) implements OfServices {}

    /** Removes a service without sessions, with its slots and its epoch. */
    record RemoveService(String service) implements OfServices {
        public RemoveService {
            Names.checkService(service);
        }
    }

    /** Changes or adds settings of the KV servers. */
    record ChangeSettings(SortedMap<String, String> values) implements Command {
        public ChangeSettings {
            values = Collections.unmodifiableSortedMap(new TreeMap<>(values));
        }

        @Override
        public Feature feature() {
            return Feature.CLUSTER_SETTINGS;
        }
    }

    /** Changes settings with their sources, if the settings still have this version. */
    record EditSettings(long version, List<SettingEdit> edits) implements Command {
        public EditSettings {
            edits = List.copyOf(edits);
        }

        @Override
        public Feature feature() {
            return Feature.SETTING_SOURCES;
        }
    }

    /** Notes a complete backup that began at this time, in ms since 1970. */
    record NoteBackup(long timeMs) implements OfTransfers {}

    /**
     * Raises the counters that are lower than those of a backup, so that this cluster issues none of their numbers again.
     *
     * @param event for the services that this cluster does not have yet
     * @param epochs by service
     */
    record RaiseCounters(long token, long event, SortedMap<String, Integer> epochs) implements OfTransfers {
        /** Leaves room for all later numbers. */
        private static final long MAX = 1L << 60;

        public RaiseCounters {
            epochs = Collections.unmodifiableSortedMap(new TreeMap<>(epochs));
            epochs.keySet().forEach(Names::checkService);
            if (token > MAX || event > MAX) {
                throw Refusal.error("tokens and versions are at most " + MAX);
            }
        }
    }

    /** Stores the zone of a bound server, and whether it is a spare server. */
    record DescribeServer(long server, PlacementSettings placement) implements OfZones {
        public DescribeServer {
            if (!PlacementSettings.isZone(placement.zone())) {
                throw Refusal.error("a zone is named by 1..64 letters, digits, dots, underscores or dashes");
            }
        }
    }

    /** Does the same as {@link JoinGroups}, also for groups that lose their majority with one zone. */
    record ForceJoin(JoinGroups join) implements OfZones {
        @Override
        public Command forLevel(int clusterLevel) {
            return feature().isIn(clusterLevel) ? this : join;
        }
    }

    /** An action of the planner. Only the leader proposes it. */
    sealed interface Planned extends Command {
        /** Returns the version of the map on which the decision rests. The command is refused on any other. */
        long mapVersion();

        /** Describes the action for operators. */
        String action();

        String reason();
    }

    /**
     * Gives the place of a dead server to another one. No shard changes its group.
     *
     * @param successor the address of a spare server. If it is that of the dead server, the next server there takes the place
     */
    record ReplaceDead(long mapVersion, String address, String successor, String reason) implements Planned, OfZones {
        public ReplaceDead {
            address = Names.normalAddress(address);
            successor = Names.normalAddress(successor);
        }

        @Override
        public String action() {
            return "replace " + address + " by "
                    + (successor.equals(address) ? "the empty server at its address" : successor);
        }
    }

    /** Sets how long a server must be dead before it is replaced; 0 for never. */
    record SetReplaceAfter(long ms) implements OfZones {
        public SetReplaceAfter {
            if (ms != 0 && ms < 1_000) {
                throw Refusal.error(
                        "a server is replaced after 1000 ms or more, or with 0 never; not after " + ms + " ms");
            }
        }
    }

    /** Begins or ends a {@link Migration}. The result is the version of the shard map. */
    sealed interface LayoutChange extends OfSplits {}

    /** Gives the slots of a shard from {@code firstSlot} on to a shard without slots. */
    record SplitShard(int shard, int firstSlot) implements LayoutChange {}

    /** Gives all slots of a shard to another one. */
    record MergeShard(int shard, int into) implements LayoutChange {}

    /** Lets the migration of a shard end with the slots that have moved. */
    record CancelMigration(int shard) implements LayoutChange {}

    /**
     * Ends a migration, as the leader of its source reports it.
     *
     * @param isUnused whether the source has neither slots nor databases now
     * @param bounds the first and the last slot of each range that has moved
     */
    record EndMigration(long id, boolean isUnused, List<Integer> bounds) implements LayoutChange {
        public EndMigration {
            bounds = List.copyOf(bounds);
            boolean areSlots = bounds.stream().allMatch(slot -> slot >= 0 && slot < KeySlot.SLOTS);
            if (bounds.size() % 2 != 0
                    || !areSlots
                    || !bounds.equals(bounds.stream().sorted().toList())) {
                throw Refusal.error("each range has a first and a last hash slot, in ascending order");
            }
        }
    }

    /** Changes one of the {@link BalanceSettings}. */
    record SetBalance(String name, String value) implements OfSplits {
        public SetBalance {
            try {
                BalanceSettings.DEFAULT.with(name, value);
            } catch (IllegalArgumentException e) {
                throw Refusal.error(String.valueOf(e.getMessage()));
            }
        }
    }

    /** Lets the planner move a shard that {@link MoveShard} has pinned. */
    record UnpinShard(int shard) implements OfSplits {}

    /** Does the same as {@link SplitShard}. */
    record PlannedSplit(long mapVersion, int shard, int firstSlot, String reason) implements Planned, OfSplits {
        @Override
        public String action() {
            return "split shard " + shard + " at slot " + firstSlot;
        }
    }

    /** Does the same as {@link MoveShard}. The shard rests afterwards, and is not pinned. */
    record PlannedMove(long mapVersion, int shard, int gid, String reason) implements Planned, OfSplits {
        @Override
        public String action() {
            return "move shard " + shard + " to group " + gid;
        }
    }

    sealed interface OfNodes extends Command {
        @Override
        default Feature feature() {
            return Feature.NODES;
        }
    }

    /**
     * Like {@link BindServer}, for a process of {@code raftkv node}. The node keeps its id and its place if its address is new. It may take
     * an address whose server is in no group and holds no shard.
     */
    record BindNode(BindServer bind) implements OfNodes {
        public BindNode {
            if (HostPort.parse(bind.address()).port() > NodeAddress.MAX_PORT) {
                throw Refusal.error("the port of a node is at most " + NodeAddress.MAX_PORT);
            }
        }
    }

    /** Lets a node retire, or serve again. */
    record SetNodeGoal(String address, NodeGoal goal) implements OfNodes {
        public SetNodeGoal {
            address = Names.normalAddress(address);
        }
    }

    /**
     * Adds a group of nodes, or changes its members.
     *
     * @param addresses empty removes the group
     */
    record PlaceNodes(long mapVersion, int gid, List<String> addresses, String action, String reason)
            implements Planned, OfNodes {
        public PlaceNodes {
            addresses = List.copyOf(addresses);
        }
    }
}
