package io.raftkv.service;

import io.raftkv.config.HostPort;
import io.raftkv.raft.Configuration;
import io.raftkv.raft.GroupStatus;
import io.raftkv.raft.RaftGroup;
import io.raftkv.raft.ReplicaId;
import io.raftkv.resp.Reply;
import io.raftkv.resp.RespConnection;
import io.raftkv.resp.RespValue;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Serves the changes of the members. Each command takes one step towards its goal, and replies {@code OK} or what it waits for. The
 * client repeats it until {@code OK}, at whichever member leads.
 *
 * <p>Threads: the loop.
 */
final class MemberCommands {
    private final LocalMember self;
    private final String service;
    private final Steward steward;
    private final Gossip gossip;

    MemberCommands(LocalMember self, String service, Steward steward, Gossip gossip) {
        this.self = self;
        this.service = service;
        this.steward = steward;
        this.gossip = gossip;
    }

    void status(RespConnection connection, byte[][] args, Reply reply) {
        Report report = self.report();
        reply.send((report.problem().isEmpty() ? report.withProblem(steward.obstacle()) : report).toValue());
    }

    void meet(RespConnection connection, byte[][] args, Reply reply) {
        if (Wire.text(args[1]).equals(service)) {
            self.hear(Roster.ofBytes(args[2]));
        }
        status(connection, args, reply);
    }

    /** {@code FOUND bytes (id address)... [service]}. The id of the service identifies a repetition; release 0.4 sends none. */
    void found(RespConnection connection, byte[][] args, Reply reply) {
        int end = args.length - args.length % 2;
        long serviceId = end < args.length ? Wire.number(args[end]) : new SecureRandom().nextLong();
        List<Roster.Member> founders = new ArrayList<>();
        addressesIn(Arrays.copyOf(args, end), 2)
                .forEach((id, address) -> founders.add(new Roster.Member(id, address, Roster.Part.VOTER)));
        Roster first = new Roster(serviceId, 1, founders);
        if (first.find(self.id()) == null) {
            throw new IllegalArgumentException("the founders must include this member");
        }
        self.found(first, Wire.number(args[1]))
                .whenComplete((isNew, failure) -> reply.send(
                        failure == null
                                ? RespValue.integer(isNew ? 1 : 0)
                                : Wire.error(ServiceException.REFUSED, Links.reason(failure))));
    }

    void add(RespConnection connection, byte[][] args, Reply reply) {
        RaftGroup group = steward.leader();
        Roster roster = steward.roster();
        Roster.Part part = Roster.Part.valueOf(Wire.text(args[3]).toUpperCase(Locale.ROOT));
        Roster.Member wanted = new Roster.Member(Wire.number(args[1]), HostPort.parse(Wire.text(args[2])), part);
        Roster.Member present = roster.find(wanted.id());
        if (!wanted.equals(present)) {
            checkAddition(roster, wanted);
            unlessCopy(present, wanted.address(), reply, () -> propose(group, roster.with(wanted), reply));
            return;
        }
        Report report = gossip.reportOf(wanted);
        if (report != null && report.state() == MemberStatus.State.STOPPED) {
            throw new IllegalArgumentException(wanted.address() + " has stopped: " + report.problem());
        }
        GroupStatus status = group.status();
        ReplicaId replica = wanted.replicaIn(status.configuration());
        boolean hasJoined = part == Roster.Part.VOTER
                ? status.configuration().voters().contains(replica)
                : status.configuration().learners().contains(replica)
                        && status.matchIndex().getOrDefault(replica, 0L) >= status.configurationIndex();
        step(
                group,
                reply,
                hasJoined && Steward.isSettled(status) && isInPlace(wanted),
                obstacleOr(steward.progressOf(wanted, status)));
    }

    /** Returns whether the leader reaches a member, and that member has stored its address. */
    private boolean isInPlace(Roster.Member member) {
        Report report = gossip.reportOf(member);
        Roster theirs = report == null ? null : report.roster();
        return theirs != null && theirs.lists(member.id(), member.address());
    }

    /** A member that replies at its listed address may only get another name. */
    private void unlessCopy(Roster.@Nullable Member present, HostPort address, Reply reply, Runnable change) {
        Report original = present == null ? null : gossip.reportOf(present);
        if (present == null || original == null || present.address().equals(address)) {
            change.run();
            return;
        }
        gossip.ask(address).whenComplete((report, failure) -> {
            if (failure != null) {
                reply.send(Wire.error(
                        Wire.TRY_AGAIN, "the leader has no reply from " + address + ": " + Links.reason(failure)));
            } else if (report.isOfSameProcess(original)) {
                change.run();
            } else {
                reply.send(Wire.error(ServiceException.REFUSED, address + " " + Report.copyOf(present.address())));
            }
        });
    }

    private static void checkAddition(Roster roster, Roster.Member wanted) {
        Roster.Member present = roster.find(wanted.id());
        if (wanted.part() == Roster.Part.REMOVED) {
            throw new IllegalArgumentException("a new member is a VOTER or READONLY");
        } else if (present != null && present.part() == Roster.Part.REMOVED) {
            throw new IllegalArgumentException(
                    wanted.address() + " was removed; start it with an empty folder to add it again");
        } else if (present != null && present.part() == Roster.Part.VOTER && wanted.part() != Roster.Part.VOTER) {
            throw new IllegalArgumentException(
                    wanted.address() + " is a voter; remove it, and add it as a read-only member with an empty folder");
        } else if (present != null
                && present.part() != wanted.part()
                && !present.address().equals(wanted.address())) {
            throw new IllegalArgumentException(
                    wanted.address() + " is a read-only member that has moved; add it as a read-only member");
        }
        checkAddress(roster, wanted);
    }

    private static void checkAddress(Roster roster, Roster.Member wanted) {
        if (roster.active().stream()
                .anyMatch(other -> other.id() != wanted.id() && other.address().equals(wanted.address()))) {
            throw new IllegalArgumentException("a member with another data folder has the address " + wanted.address()
                    + "; move both in one call, or first remove the member at that address");
        }
    }

    /** Takes hints, see {@link Routes}. Any member serves it. */
    void locate(RespConnection connection, byte[][] args, Reply reply) {
        self.routes().hint(addressesIn(args, 1));
        gossip.exchange();
        reply.send(RespValue.ok());
    }

    /** Stores several addresses in one roster, because members may have swapped theirs. */
    void move(RespConnection connection, byte[][] args, Reply reply) {
        RaftGroup group = steward.leader();
        Roster roster = steward.roster();
        Map<Long, HostPort> addresses = addressesIn(args, 1);
        addresses.keySet().forEach(id -> memberOf(roster, id));
        Roster next = roster.next(roster.members().stream()
                .map(member -> member.at(addresses.getOrDefault(member.id(), member.address())))
                .toList());
        if (!next.members().equals(roster.members())) {
            next.active().forEach(member -> checkAddress(next, member));
            propose(group, next, reply);
            return;
        }
        List<HostPort> missing = roster.active().stream()
                .filter(member -> addresses.containsKey(member.id()) && !isInPlace(member))
                .map(Roster.Member::address)
                .toList();
        step(group, reply, missing.isEmpty(), "the leader waits for a reply from " + missing);
    }

    private static Map<Long, HostPort> addressesIn(byte[][] args, int first) {
        Map<Long, HostPort> addresses = new LinkedHashMap<>();
        for (int i = first; i + 1 < args.length; i += 2) {
            addresses.put(Wire.number(args[i]), Roster.checked(HostPort.parse(Wire.text(args[i + 1]))));
        }
        if (first + 2 * addresses.size() != args.length) {
            throw new IllegalArgumentException("name each member once, by its id and its address");
        }
        return addresses;
    }

    void remove(RespConnection connection, byte[][] args, Reply reply) {
        RaftGroup group = steward.leader();
        Roster roster = steward.roster();
        Roster.Member member = memberOf(roster, Wire.number(args[1]));
        if (member.part() != Roster.Part.REMOVED) {
            checkRemoval(roster, member, group.status().configuration());
            propose(group, roster.with(member.as(Roster.Part.REMOVED)), reply);
            return;
        }
        GroupStatus status = group.status();
        step(
                group,
                reply,
                !status.configuration().members().contains(member.replicaIn(status.configuration()))
                        && Steward.isSettled(status),
                obstacleOr(member.address() + " is leaving"));
    }

    /** A removal cannot be undone, so it must be able to complete. */
    private void checkRemoval(Roster roster, Roster.Member leaving, Configuration configuration) {
        if (roster.voters().equals(List.of(leaving))) {
            throw new IllegalArgumentException(leaving.address() + " is the last voter; add another one first");
        }
        List<Roster.Member> others = roster.voters().stream()
                .filter(member -> !member.equals(leaving))
                .toList();
        List<Roster.Member> down = others.stream().filter(this::isDown).toList();
        // A new voter that is down does not count, see GroupGoal.
        long missingVotes =
                down.stream().filter(member -> member.votesIn(configuration)).count();
        if (!isDown(leaving) && others.size() - down.size() <= missingVotes) {
            throw new IllegalArgumentException(
                    "without " + leaving.address() + ", no majority of the voters would run; start or remove "
                            + down.stream().map(Roster.Member::address).toList() + " first");
        }
    }

    private boolean isDown(Roster.Member member) {
        Report report = gossip.reportOf(member);
        return report == null || report.state() == MemberStatus.State.STOPPED;
    }

    void lead(RespConnection connection, byte[][] args, Reply reply) {
        RaftGroup group = steward.leader();
        Roster.Member target = memberOf(steward.roster(), Wire.number(args[1]));
        if (target.part() != Roster.Part.VOTER || isDown(target)) {
            throw new IllegalArgumentException(target.address() + " cannot lead, because it is no running voter");
        } else if (target.id() != self.id()) {
            group.transferLeadership(target.replicaIn(group.status().configuration()));
        }
        step(group, reply, target.id() == self.id(), "the leader transfers its leadership to " + target.address());
    }

    private static Roster.Member memberOf(Roster roster, long id) {
        Roster.Member member = roster.find(id);
        if (member == null) {
            throw new IllegalArgumentException("no member has the id " + id);
        }
        return member;
    }

    /** Another change may enter the log first. The next step then proposes this one again. */
    private static void propose(RaftGroup group, Roster next, Reply reply) {
        group.proposeUsingReserve(
                ServiceState.command(next), Wire.replying(reply, none -> RespValue.bulk("the change has begun")));
    }

    private String obstacleOr(String otherwise) {
        String obstacle = steward.obstacle();
        return obstacle.isEmpty() ? otherwise : obstacle;
    }

    private void step(RaftGroup group, Reply reply, boolean isDone, String otherwise) {
        if (isDone) {
            // A former leader has judged by an outdated state.
            group.read(Wire.replying(reply, none -> RespValue.ok()));
            return;
        }
        // The next step then finds fresh reports.
        gossip.exchange();
        steward.advance();
        reply.send(RespValue.bulk(otherwise));
    }
}
