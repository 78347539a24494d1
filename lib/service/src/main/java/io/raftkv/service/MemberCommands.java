package io.raftkv.service;

import io.raftkv.config.HostPort;
import io.raftkv.raft.GroupStatus;
import io.raftkv.raft.RaftGroup;
import io.raftkv.resp.Reply;
import io.raftkv.resp.RespConnection;
import io.raftkv.resp.RespValue;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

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
        reply.send(self.report().toValue());
    }

    void meet(RespConnection connection, byte[][] args, Reply reply) {
        if (Wire.text(args[1]).equals(service)) {
            self.learn(Roster.ofBytes(args[2]));
        }
        status(connection, args, reply);
    }

    void found(RespConnection connection, byte[][] args, Reply reply) {
        List<Roster.Member> founders = new ArrayList<>();
        for (int i = 2; i + 1 < args.length; i += 2) {
            founders.add(
                    new Roster.Member(Wire.number(args[i]), HostPort.parse(Wire.text(args[i + 1])), Roster.Part.VOTER));
        }
        Roster first = new Roster(new SecureRandom().nextLong(), 1, founders);
        if (args.length % 2 != 0 || first.find(self.id()) == null) {
            throw new IllegalArgumentException(
                    "the founders are pairs of an id and an address, and include this member");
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
        if (!wanted.equals(roster.find(wanted.id()))) {
            checkAddition(roster, wanted);
            propose(group, roster.with(wanted), reply);
            return;
        }
        Report report = gossip.reportOf(wanted);
        if (report != null && report.state() == MemberStatus.State.STOPPED) {
            throw new IllegalArgumentException(wanted.address() + " has stopped: " + report.problem());
        }
        GroupStatus status = group.status();
        long received = status.matchIndex().getOrDefault(wanted.replica(), 0L);
        boolean isDone = part == Roster.Part.VOTER
                ? status.configuration().voters().contains(wanted.replica())
                : status.configuration().learners().contains(wanted.replica())
                        && received >= status.configurationIndex();
        step(
                reply,
                isDone && Steward.isSettled(status),
                report == null
                        ? "the leader has no reply from " + wanted.address()
                        : wanted.address() + " has received " + received + " of " + status.commitIndex() + " entries");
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
        } else if (roster.active().stream()
                .anyMatch(other -> other.id() != wanted.id() && other.address().equals(wanted.address()))) {
            throw new IllegalArgumentException("a member with another data folder has the address " + wanted.address()
                    + "; remove that one first");
        }
    }

    void remove(RespConnection connection, byte[][] args, Reply reply) {
        RaftGroup group = steward.leader();
        Roster roster = steward.roster();
        Roster.Member member = memberOf(roster, args[1]);
        if (member.part() != Roster.Part.REMOVED) {
            checkRemoval(roster, member);
            propose(group, roster.with(new Roster.Member(member.id(), member.address(), Roster.Part.REMOVED)), reply);
            return;
        }
        GroupStatus status = group.status();
        step(
                reply,
                !status.configuration().members().contains(member.replica()) && Steward.isSettled(status),
                member.address() + " leaves when the other voters are up to date");
    }

    /** A removal cannot be undone, so it must be able to complete. */
    private void checkRemoval(Roster roster, Roster.Member leaving) {
        List<Roster.Member> voters = roster.active().stream()
                .filter(member -> member.part() == Roster.Part.VOTER && !member.equals(leaving))
                .toList();
        List<HostPort> down =
                voters.stream().filter(this::isDown).map(Roster.Member::address).toList();
        if (voters.isEmpty()) {
            throw new IllegalArgumentException(leaving.address() + " is the last voter; add another one first");
        } else if (!isDown(leaving) && 2 * down.size() >= voters.size()) {
            throw new IllegalArgumentException("without " + leaving.address()
                    + ", no majority of the voters would run; start or remove " + down + " first");
        }
    }

    private boolean isDown(Roster.Member member) {
        Report report = gossip.reportOf(member);
        return report == null || report.state() == MemberStatus.State.STOPPED;
    }

    void lead(RespConnection connection, byte[][] args, Reply reply) {
        RaftGroup group = steward.leader();
        Roster.Member target = memberOf(steward.roster(), args[1]);
        if (target.part() != Roster.Part.VOTER || isDown(target)) {
            throw new IllegalArgumentException(target.address() + " cannot lead, because it is no running voter");
        } else if (target.id() != self.id()) {
            group.transferLeadership(target.replica());
        }
        step(reply, target.id() == self.id(), "the leader transfers its leadership to " + target.address());
    }

    private static Roster.Member memberOf(Roster roster, byte[] id) {
        Roster.Member member = roster.find(Wire.number(id));
        if (member == null) {
            throw new IllegalArgumentException("no member has the id " + Wire.text(id));
        }
        return member;
    }

    /** Another change may enter the log first. The next step then proposes this one again. */
    private static void propose(RaftGroup group, Roster next, Reply reply) {
        group.proposeUsingReserve(
                ServiceState.command(next), Wire.replying(reply, none -> RespValue.bulk("the change has begun")));
    }

    private static void step(Reply reply, boolean isDone, String otherwise) {
        reply.send(isDone ? RespValue.ok() : RespValue.bulk(otherwise));
    }
}
