package io.raftkv.coordinator.state;

import io.raftkv.coordinator.wire.WireReader;
import io.raftkv.coordinator.wire.WireWriter;
import io.raftkv.protocol.Feature;
import io.raftkv.raft.Bytes;
import io.raftkv.resp.RespValue;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The slots, the leader, the elections and locks, and the events of a service. Only an operator removes a service that has had a leader by
 * epoch, because its epochs would be issued again.
 *
 * <p>Threads: the group's event loop.
 */
final class Service {
    private final EventHistory events;
    final SlotArray slots;
    final RoleQueues roles;
    private int epoch;
    private long leader;

    /** @param lastEvent its events get larger numbers */
    Service(long lastEvent) {
        events = new EventHistory(lastEvent);
        slots = new SlotArray(events);
        roles = new RoleQueues(events);
    }

    EventHistory events() {
        return events;
    }

    int epoch() {
        return epoch;
    }

    /** Returns the session that leads, or 0. */
    long leader() {
        return leader;
    }

    /** Returns whether only sessions could tell this service from a new one. */
    boolean isBlank() {
        return epoch == 0 && slots.count() == 0;
    }

    boolean isLedBy(long session) {
        return leader != 0 && leader == session;
    }

    /**
     * Applies a claim to lead. The higher epoch wins.
     *
     * @param level of the cluster
     * @return whether the claim won, the current epoch, and the session that leads, or 0
     */
    RespValue elect(ServiceSession claimant, int claimed, int level) {
        long session = claimant.id();
        boolean won = claimed > epoch;
        if (won) {
            if (claimed - (long) epoch > Limits.MAX_EPOCH_RISE) {
                throw Refusal.refused("epoch " + claimed + " is more than " + Limits.MAX_EPOCH_RISE + " above " + epoch
                        + ", the current epoch; claim " + (epoch + 1));
            }
            if (Feature.SERVICES.isIn(level)) {
                events.add(
                        Event.Kind.ELECTED, List.of(number(claimed), number(session), claimant.address()), 0, session);
            }
            if (leader != 0 && leader != session) {
                events.add(Event.Kind.DEPOSED, List.of(number(epoch)), leader, 0);
            }
            epoch = claimed;
            leader = session;
        }
        return RespValue.array(RespValue.integer(won ? 1 : 0), RespValue.integer(epoch), RespValue.integer(leader));
    }

    /** Clears the leader and skips epochs, because lost nodes may have issued them. */
    void skipEpochs() {
        epoch = (int) Math.min(Integer.MAX_VALUE - 1L, epoch + (long) Limits.RECOVERY_GAP);
        leader = 0;
    }

    /** Ends the leadership of a lower epoch. */
    void raiseEpoch(int least) {
        if (least > epoch) {
            if (leader != 0) {
                events.add(Event.Kind.DEPOSED, List.of(number(epoch)), leader, 0);
                events.add(Event.Kind.LEADER_FAILED, List.of(number(epoch)), 0, leader);
            }
            epoch = least;
            leader = 0;
        }
    }

    /** Adds the event for an address that {@code session} no longer has. */
    void memberLeft(long session, Bytes address) {
        events.add(Event.Kind.MEMBER_LEAVE, List.of(address), 0, session);
    }

    /** Ends the slots, the claims and the leadership of a session that has ended. */
    void sessionEnded(ServiceSession session) {
        slots.sessionEnded(session.id());
        roles.sessionEnded(session.id());
        if (isLedBy(session.id())) {
            leader = 0;
            events.add(Event.Kind.LEADER_FAILED, List.of(number(epoch)), 0, session.id());
        }
    }

    /** @param data of the newest session with this address */
    void memberJoined(ServiceSession session, ServiceSession.Member joined, Bytes data) {
        Bytes index = number(joined.index());
        List<Bytes> args =
                data.length() == 0 ? List.of(index, joined.address()) : List.of(index, joined.address(), data);
        events.add(Event.Kind.MEMBER_JOIN, args, 0, session.id());
    }

    void dataChanged(ServiceSession session, ServiceSession.Member member) {
        events.add(Event.Kind.MEMBER_DATA, List.of(member.address(), member.data()), 0, session.id());
    }

    /** Reports the new address of a session to the lists of leaders, if it leads by epoch. */
    void addressChanged(ServiceSession session) {
        if (isLedBy(session.id())) {
            events.add(Event.Kind.LEADER, List.of(Bytes.EMPTY, session.address(), number(epoch), number(leader)), 0, 0);
        }
    }

    /** Refuses a writer who claims to lead, and does not. */
    void checkEpoch(Command.@Nullable EpochClaim claim) {
        if (claim == null) {
            return;
        }
        if (claim.epoch() != epoch) {
            throw Refusal.fenced(
                    "epoch " + claim.epoch() + (claim.epoch() < epoch ? " < " : " > ") + epoch + ", the current epoch");
        }
        if (!isLedBy(claim.session())) {
            throw Refusal.fenced("session " + claim.session() + " does not lead in epoch " + epoch
                    + (leader == 0 ? "; no session does" : "; session " + leader + " does"));
        }
    }

    /** Returns the row that describes the holder of a role. */
    static RespValue holderRow(String name, Bytes label, long token, long session) {
        return RespValue.array(
                RespValue.bulk(name),
                RespValue.bulk(label.toArray()),
                RespValue.integer(token),
                RespValue.integer(session));
    }

    static Bytes number(long value) {
        return Bytes.utf8(Long.toString(value));
    }

    Service copy() {
        Service copy = new Service(0);
        copy.slots.copyFrom(slots);
        copy.roles.copyFrom(roles);
        copy.events.copyFrom(events);
        copy.epoch = epoch;
        copy.leader = leader;
        return copy;
    }

    void write(WireWriter out, int level) {
        slots.write(out.i32(epoch).i64(leader), level);
        events.write(out);
        if (Feature.SERVICES.isIn(level)) {
            roles.write(out, level);
        }
    }

    static Service read(WireReader in, int level) {
        Service service = new Service(0);
        service.epoch = in.i32();
        service.leader = in.i64();
        service.slots.read(in, level);
        service.events.read(in);
        if (Feature.SERVICES.isIn(level)) {
            service.roles.read(in, level);
        }
        return service;
    }
}
