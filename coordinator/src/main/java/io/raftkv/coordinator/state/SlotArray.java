package io.raftkv.coordinator.state;

import io.raftkv.coordinator.wire.WireReader;
import io.raftkv.coordinator.wire.WireWriter;
import io.raftkv.protocol.Feature;
import io.raftkv.protocol.Fence;
import io.raftkv.raft.Bytes;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The slots of a service. The array ends with the last slot that has a text.
 *
 * <p>Threads: the group's event loop.
 */
final class SlotArray {
    private final EventHistory events;
    private final List<@Nullable Slot> slots = new ArrayList<>();

    // These follow from the slots.
    private final BitSet used = new BitSet();
    private final Map<Long, SortedSet<Integer>> byOwner = new HashMap<>();
    private long textBytes;

    SlotArray(EventHistory events) {
        this.events = events;
    }

    /** Returns the number of slots that have a text. */
    int count() {
        return used.cardinality();
    }

    /** Returns the total size of all slots. */
    long textBytes() {
        return textBytes;
    }

    /** Returns the highest index with a text, plus one. */
    int length() {
        return slots.size();
    }

    /** Returns the size of the text of a slot; -1 if it has none. */
    int textBytes(int index) {
        Slot slot = get(index);
        return slot == null ? -1 : slot.text().length;
    }

    private @Nullable Slot get(int index) {
        return index < slots.size() ? slots.get(index) : null;
    }

    @Nullable
    Fence fence(int index) {
        Slot slot = get(index);
        return slot == null ? null : slot.fence();
    }

    /**
     * Executes {@code SETSLOT}. Writing the same text again is no event.
     *
     * @param allBytes sum of {@link #textBytes} over all services
     */
    void set(Command.SetSlot command, long allBytes, int level) {
        int index = command.index();
        Slot before = get(index);
        Fence fence = checkFence(index, command.fence(), command.force());
        checkRoom(before, command.text(), allBytes);
        byte[] text = command.text().toArray();
        long version = before != null && Arrays.equals(before.text(), text)
                ? before.version()
                : events.add(Event.Kind.SLOT, eventArgs(index, text, ownerOf(before)), 0, 0);
        put(index, new Slot(text, fence, Feature.SERVICES.isIn(level) ? version : Slot.OLD_VERSION, ownerOf(before)));
    }

    /** Executes {@code SLOT.PUT} or {@code SLOT.DEL}. Each text gets a new version. The result has no text, because results are kept for repeated requests. */
    RespValue change(Command.ChangeSlot command, long allBytes) {
        int index = command.index() == Command.ChangeSlot.FIRST_FREE ? firstFree() : command.index();
        Slot before = get(index);
        long version = before == null ? 0 : before.version();
        if (command.version() != Command.ChangeSlot.ANY_VERSION && command.version() != version) {
            throw new Refusal(
                    Refusal.CHANGED + " slot " + index + " has version " + version + ", not " + command.version());
        }
        Fence fence = checkFence(index, null, command.force());
        Bytes wanted = command.text();
        if (wanted != null) {
            checkRoom(before, wanted, allBytes);
            byte[] text = wanted.toArray();
            long owner = command.owner() != 0 ? command.owner() : ownerOf(before);
            put(index, new Slot(text, fence, events.add(Event.Kind.SLOT, eventArgs(index, text, owner), 0, 0), owner));
        } else if (before != null) {
            empty(index);
        }
        List<RespValue> row = row(index).asList();
        return RespValue.array(row.get(0), row.get(2), row.get(3));
    }

    /** Empties the slots of a session that has ended. */
    void sessionEnded(long session) {
        SortedSet<Integer> owned = byOwner.get(session);
        if (owned != null) {
            List.copyOf(owned).forEach(this::empty);
        }
    }

    private int firstFree() {
        int index = used.nextClearBit(0);
        if (index > Limits.MAX_SLOT_INDEX) {
            throw Refusal.refused("all " + index + " slots of the service have a text");
        }
        return index;
    }

    private static long ownerOf(@Nullable Slot slot) {
        return slot == null ? 0 : slot.owner();
    }

    private static List<Bytes> eventArgs(int index, byte[] text, long owner) {
        Bytes number = Service.number(index);
        return owner == 0
                ? List.of(number, Bytes.wrap(text))
                : List.of(number, Bytes.wrap(text), Service.number(owner));
    }

    private void empty(int index) {
        events.add(Event.Kind.SLOT_EMPTIED, List.of(Service.number(index)), 0, 0);
        forget(index);
        slots.subList(used.length(), slots.size()).clear();
    }

    private void forget(int index) {
        Slot old = slots.set(index, null);
        if (old != null) {
            used.clear(index);
            textBytes -= old.text().length;
            byOwner.computeIfPresent(
                    old.owner(), (owner, owned) -> owned.remove(index) && owned.isEmpty() ? null : owned);
        }
    }

    private void put(int index, Slot slot) {
        while (slots.size() <= index) {
            slots.add(null);
        }
        forget(index);
        slots.set(index, slot);
        used.set(index);
        textBytes += slot.text().length;
        if (slot.owner() != 0) {
            byOwner.computeIfAbsent(slot.owner(), owner -> new TreeSet<>()).add(index);
        }
    }

    private static void checkRoom(@Nullable Slot before, Bytes text, long allBytes) {
        int more = text.length() - (before == null ? 0 : before.text().length);
        if (more > 0 && allBytes + more > Limits.MAX_TEXT_BYTES) {
            throw Refusal.refused("the slots of all services would hold " + (allBytes + more) + " bytes; the limit is "
                    + Limits.MAX_TEXT_BYTES);
        }
    }

    /** Returns the new fence of a slot. */
    private @Nullable Fence checkFence(int index, @Nullable Fence offered, boolean force) {
        Fence held = fence(index);
        if (held == null || force) {
            // FORCE may also lower the fence. This repairs a slot whose fence is higher than those of all future
            // leaders.
            return offered == null ? held : offered;
        }
        if (offered == null) {
            throw Refusal.fenced("slot " + index + " was written with a fence (" + held
                    + "); only a higher fence or FORCE (ctl setslot --force) changes it");
        }
        // An equal fence comes from the same writer, because a term has only one leader.
        if (offered.compareTo(held) < 0) {
            throw Refusal.fenced(offered + " < " + held + " of slot " + index);
        }
        return offered;
    }

    /** Returns the text of each slot; null where there is none. */
    RespValue texts() {
        return RespValue.array(slots.stream()
                .map(slot -> slot == null ? RespValue.nil() : RespValue.bulk(slot.text()))
                .toList());
    }

    /** Returns the index, text, version and owner of a slot. */
    RespValue row(int index) {
        Slot slot = get(index);
        return RespValue.array(
                RespValue.integer(index),
                slot == null ? RespValue.nil() : RespValue.bulk(slot.text()),
                RespValue.integer(slot == null ? 0 : slot.version()),
                RespValue.integer(ownerOf(slot)));
    }

    /** Returns the rows of the first slots that have a text. */
    List<RespValue> rows(int count) {
        return used.stream().limit(count).mapToObj(this::row).toList();
    }

    /** Returns the index, the text and the fence, if it has one, of each slot that outlasts all sessions. */
    List<RespValue> lastingRows() {
        List<RespValue> rows = new ArrayList<>();
        used.stream().forEach(index -> {
            Slot slot = Objects.requireNonNull(get(index));
            Fence fence = slot.fence();
            if (slot.owner() == 0) {
                List<RespValue> row = new ArrayList<>(List.of(RespValue.integer(index), RespValue.bulk(slot.text())));
                if (fence != null) {
                    row.addAll(List.of(RespValue.integer(fence.generation()), RespValue.integer(fence.term())));
                }
                rows.add(RespValue.array(row));
            }
        });
        return rows;
    }

    void copyFrom(SlotArray other) {
        other.used.stream().forEach(index -> put(index, Objects.requireNonNull(other.get(index))));
    }

    void write(WireWriter out, int level) {
        out.i32(slots.size());
        slots.forEach(slot -> out.optional(slot, (o, present) -> present.write(o, level)));
    }

    void read(WireReader in, int level) {
        int count = in.i32();
        for (int index = 0; index < count; index++) {
            Slot slot = in.optional(i -> Slot.read(i, level));
            if (slot != null) {
                put(index, slot);
            }
        }
    }
}
