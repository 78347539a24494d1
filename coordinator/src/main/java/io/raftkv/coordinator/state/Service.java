package io.raftkv.coordinator.state;

import io.raftkv.coordinator.wire.WireReader;
import io.raftkv.coordinator.wire.WireWriter;
import io.raftkv.protocol.Fence;
import io.raftkv.raft.Bytes;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The slots, the leader and the events of a service. A service that has had a leader is never removed, because its epochs
 * must never be issued again.
 *
 * <p>Threads: the group's event loop.
 */
final class Service {
    /** The feature level from which a win is an event, an address stays while any session has it, and unused names are freed. */
    static final int LEVEL = 4;

    private final List<@Nullable Slot> slots = new ArrayList<>();
    private EventHistory events = new EventHistory();
    private long textBytes;
    private int epoch;
    private long leader;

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
        return epoch == 0 && slots.isEmpty();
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
    RespValue elect(long session, int claimed, int level) {
        boolean won = claimed > epoch;
        if (won) {
            if (claimed - (long) epoch > Limits.MAX_EPOCH_RISE) {
                throw Refusal.refused("epoch " + claimed + " is more than " + Limits.MAX_EPOCH_RISE + " above " + epoch
                        + ", the current epoch; claim " + (epoch + 1));
            }
            if (level >= LEVEL) {
                events.add(Event.Kind.ELECTED, List.of(number(claimed), number(session)), 0, session);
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

    /** Adds the event for an address that {@code session} no longer has. */
    void memberLeft(long session, Bytes address) {
        events.add(Event.Kind.MEMBER_LEAVE, List.of(address), 0, session);
    }

    /** Ends the leadership of a session that has ended. */
    void sessionEnded(ServiceSession session) {
        if (isLedBy(session.id())) {
            leader = 0;
            events.add(Event.Kind.LEADER_FAILED, List.of(number(epoch)), 0, session.id());
        }
    }

    void memberJoined(ServiceSession session, ServiceSession.Member joined) {
        events.add(Event.Kind.MEMBER_JOIN, List.of(number(joined.index()), joined.address()), 0, session.id());
    }

    /** Returns the total size of all slots. */
    long textBytes() {
        return textBytes;
    }

    /** @param allBytes sum of {@link #textBytes} over all services */
    RespValue setSlot(Command.SetSlot command, long allBytes) {
        int index = command.index();
        Slot before = index < slots.size() ? slots.get(index) : null;
        checkEpoch(command);
        Fence fence = checkFence(command, before);
        int more = command.text().length() - (before == null ? 0 : before.text().length);
        if (more > 0 && allBytes + more > Limits.MAX_TEXT_BYTES) {
            throw Refusal.refused("the slots of all services would hold " + (allBytes + more) + " bytes; the limit is "
                    + Limits.MAX_TEXT_BYTES);
        }
        while (slots.size() <= index) {
            slots.add(null);
        }
        byte[] text = command.text().toArray();
        slots.set(index, new Slot(text, fence));
        textBytes += more;
        if (before == null || !Arrays.equals(before.text(), text)) {
            events.add(Event.Kind.SLOT, List.of(number(index), Bytes.wrap(text)), 0, 0);
        }
        return RespValue.ok();
    }

    private void checkEpoch(Command.SetSlot command) {
        Command.EpochClaim claim = command.claim();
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

    /** Returns the new fence of the slot. */
    private static @Nullable Fence checkFence(Command.SetSlot command, @Nullable Slot before) {
        Fence held = before == null ? null : before.fence();
        Fence offered = command.fence();
        if (held == null || command.force()) {
            // FORCE may also lower the fence. This repairs a slot whose fence is higher than those of all future
            // leaders.
            return offered == null ? held : offered;
        }
        if (offered == null) {
            throw Refusal.fenced("slot " + command.index() + " was written with a fence (" + held
                    + "); only a higher fence or FORCE (ctl setslot --force) changes it");
        }
        // An equal fence comes from the same writer, because a term has only one leader.
        if (offered.compareTo(held) < 0) {
            throw Refusal.fenced(offered + " < " + held + " of slot " + command.index());
        }
        return offered;
    }

    RespValue slots() {
        List<RespValue> texts = new ArrayList<>(slots.size());
        for (Slot slot : slots) {
            texts.add(slot == null ? RespValue.nil() : RespValue.bulk(slot.text()));
        }
        return RespValue.array(texts);
    }

    static Bytes number(long value) {
        return Bytes.utf8(Long.toString(value));
    }

    Service copy() {
        Service copy = new Service();
        copy.slots.addAll(slots);
        copy.events = events.copy();
        copy.textBytes = textBytes;
        copy.epoch = epoch;
        copy.leader = leader;
        return copy;
    }

    void write(WireWriter out) {
        out.i32(epoch).i64(leader).i32(slots.size());
        slots.forEach(slot -> out.optional(slot, Slot::write));
        events.write(out);
    }

    static Service read(WireReader in) {
        Service service = new Service();
        service.epoch = in.i32();
        service.leader = in.i64();
        int count = in.i32();
        for (int i = 0; i < count; i++) {
            Slot slot = in.optional(Slot::read);
            service.slots.add(slot);
            service.textBytes += slot == null ? 0 : slot.text().length;
        }
        service.events = EventHistory.read(in);
        return service;
    }
}
