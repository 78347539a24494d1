package io.raftkv.kvserver.engine;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntUnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The values of an engine, in few arrays that live long: slabs, each cut into slots of one size (Bonwick, <i>The Slab
 * Allocator</i>, USENIX 1994).
 *
 * <p>A value with an array of its own outlives the young generation, is copied by the collector on its way into the old one,
 * and is garbage there once it is overwritten; and each write changes a reference in the old generation, which the collector
 * has to look at again. Slabs hold no references and stay where they are: of a write the collector notices nothing.
 *
 * <p>A place is the number of a slab and the offset of a slot in it. A value that is larger than the largest slot is a slab by
 * itself. A slab without values is left to the collector, so that its memory is there for values of another size. A few stay until
 * {@link #dropSpares}, because each script copies some pages and frees as many.
 *
 * <p>Threads: one adds and frees; another one may read values that are not freed meanwhile.
 */
final class Slabs {
    /** No place. */
    static final long NONE = -1;

    /** Larger slots would leave much of a slab empty. */
    static final int MAX_SLOT_BYTES = 32 << 10;

    /** A region of G1 holds whole slabs, and the rest of it stays empty. So a slab is a small part of a region. */
    private static final int MAX_SLAB_BYTES =
            (int) Math.max(64 << 10, Math.min(256 << 10, LargeArrays.REGION_BYTES / 16)) - 64;
    /** A new slab has this part of the bytes of its size class. So an engine with few values has few free slots. */
    private static final int NEW_SLAB_PART = 8;

    private static final int MIN_SLAB_BYTES = 4 << 10;

    private static final int MAX_SPARE_BYTES = 256 << 10;
    /** Before each value: its length, or what the caller of {@link #reserve} writes there; in a free slot the next free one. */
    static final int HEAD_BYTES = Integer.BYTES;

    /** A place is the number of a slab, and below it the offset of a slot, which has at most 18 bits. */
    private static final int SLOT_BITS = 19;
    /** The place of a value that is a slab by itself has this in place of an offset. */
    private static final int WHOLE = (1 << SLOT_BITS) - 1;

    private static final int GRAIN_BYTES = 16;
    private static final VarHandle INT = MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.nativeOrder());
    private static final int[] SLOT_BYTES = slotSizes();
    /** The size class for each number of grains in a slot. */
    private static final byte[] CLASS_OF_GRAINS = classesOfGrains();

    private final SizeClass[] classes = new SizeClass[SLOT_BYTES.length];
    private final ArrayDeque<Integer> freeNumbers = new ArrayDeque<>();
    private int count;
    /** The bytes of the slabs without values. */
    private int spareBytes;

    /** Whether an array was added since {@link #takeGrowth}. */
    private boolean hasGrown;
    /** By number of the slab; null for a value that is a slab by itself, and for an unused number. */
    private @Nullable Slab[] slabs = new Slab[16];
    /**
     * By number of the slab. A reader of a frozen state may use an older table, which contains the arrays of all its
     * values.
     */
    private volatile byte[] @Nullable [] arrays = new byte[16][];

    private final AtomicLong usedBytes = new AtomicLong();
    private final AtomicLong freeBytes = new AtomicLong();

    Slabs() {
        Arrays.setAll(classes, i -> new SizeClass(SLOT_BYTES[i]));
    }

    /** Each size is at most an eighth larger than the previous one, so on average a sixteenth of a slot is unused. */
    private static int[] slotSizes() {
        int[] sizes = new int[128];
        int n = 0;
        for (int size = GRAIN_BYTES;
                size < MAX_SLOT_BYTES;
                size += Math.max(GRAIN_BYTES, size / 8 / GRAIN_BYTES * GRAIN_BYTES)) {
            sizes[n++] = size;
        }
        sizes[n++] = MAX_SLOT_BYTES;
        return Arrays.copyOf(sizes, n);
    }

    private static byte[] classesOfGrains() {
        byte[] classes = new byte[MAX_SLOT_BYTES / GRAIN_BYTES + 1];
        int sizeClass = 0;
        for (int grains = 0; grains < classes.length; grains++) {
            if (grains * GRAIN_BYTES > SLOT_BYTES[sizeClass]) {
                sizeClass++;
            }
            classes[grains] = (byte) sizeClass;
        }
        return classes;
    }

    /** Stores a value and returns its place. Takes ownership of the array. */
    long add(byte[] value) {
        SizeClass sizeClass = classFor(value);
        if (sizeClass == null) {
            account(LargeArrays.heapBytes(value.length), 0);
            return place(register(value), WHOLE);
        }
        return sizeClass.add(value);
    }

    /**
     * Reserves {@link #HEAD_BYTES} and {@code length} bytes that the caller writes, and returns their place. The bytes are not cleared.
     * {@link #length}, {@link #get} and {@link #replace} do not apply to this place.
     */
    long reserve(int length) {
        if (length > MAX_SLOT_BYTES - HEAD_BYTES) {
            byte[] array = new byte[HEAD_BYTES + length];
            account(LargeArrays.heapBytes(array.length), 0);
            return place(register(array), 0);
        }
        return classes[classFor(length)].reserve();
    }

    /** Returns how many numbers slabs have had until now. A number may be in use again, or not at all. */
    int count() {
        return count;
    }

    /**
     * Changes the heads of all values in a slab, which {@link #reserve} has returned.
     *
     * @param number from 0 to {@link #count}, exclusive
     */
    void updateHeads(int number, IntUnaryOperator update) {
        byte[] array = arrays[number];
        Slab slab = slabs[number];
        if (slab != null) {
            slab.updateHeads(update);
        } else if (array != null) {
            INT.set(array, 0, update.applyAsInt((int) INT.get(array, 0)));
        }
    }

    /** Returns the longest length for which {@link #sameSlot} is true. */
    static int slotLength(int length) {
        return length > MAX_SLOT_BYTES - HEAD_BYTES ? length : SLOT_BYTES[classFor(length)] - HEAD_BYTES;
    }

    /** Returns whether {@link #reserve} takes a slot of the same size for both lengths. */
    static boolean sameSlot(int length, int other) {
        return length == other
                || Math.max(length, other) <= MAX_SLOT_BYTES - HEAD_BYTES && classFor(length) == classFor(other);
    }

    /** Stores a value in place of the one at {@code place}, and returns its own. Takes ownership of the array. */
    long replace(long place, byte[] value) {
        Slab slab = slabs[number(place)];
        if (slab != null && slab.sizeClass == classFor(value)) {
            slab.write(slot(place), value);
            return place;
        }
        free(place);
        return add(value);
    }

    void free(long place) {
        Slab slab = slabs[number(place)];
        if (slab == null) {
            account(-LargeArrays.heapBytes(array(place).length), 0);
            forget(number(place));
        } else {
            slab.sizeClass.free(slab, slot(place));
        }
    }

    int length(long place) {
        byte[] array = array(place);
        return slot(place) == WHOLE ? array.length : (int) INT.get(array, slot(place));
    }

    /** The value, in an array that nobody writes to. */
    byte[] get(long place) {
        byte[] array = array(place);
        int slot = slot(place);
        if (slot == WHOLE) {
            return array;
        }
        int offset = slot + HEAD_BYTES;
        return Arrays.copyOfRange(array, offset, offset + (int) INT.get(array, slot));
    }

    /** The array with the value, which begins at {@link #offset}; to be read before the value is freed. */
    byte[] array(long place) {
        return Objects.requireNonNull(arrays[number(place)], "a place that was freed");
    }

    static int offset(long place) {
        return slot(place) == WHOLE ? 0 : slot(place) + HEAD_BYTES;
    }

    private static long place(long number, int slot) {
        return number << SLOT_BITS | slot;
    }

    private static int number(long place) {
        return (int) numberOf(place);
    }

    private static int slot(long place) {
        return (int) place & WHOLE;
    }

    /** Returns the place of a page that is an array by itself. The number has at most 44 bits. */
    static long placeOf(long number) {
        return place(number, WHOLE);
    }

    /** Returns the number that {@link #placeOf} has received. */
    static long numberOf(long place) {
        return place >>> SLOT_BITS;
    }

    /** Returns the heap that a value takes. */
    long bytesOf(long place) {
        Slab slab = slabs[number(place)];
        return slab == null ? LargeArrays.heapBytes(array(place).length) : slab.sizeClass.slotBytes;
    }

    /** Returns whether more of the heap was needed since the last call. */
    boolean takeGrowth() {
        boolean had = hasGrown;
        hasGrown = false;
        return had;
    }

    /** Leaves all slabs without values to the collector. */
    void dropSpares() {
        for (int i = 0; spareBytes > 0; i++) {
            classes[i].dropSpares();
        }
    }

    /** Chooses the emptiest slabs, as many as the others have room for, and returns their bytes. They get no further values until {@link #keepSparse}. */
    long chooseSparse() {
        return Arrays.stream(classes).mapToLong(SizeClass::chooseSparse).sum();
    }

    /** Uses the chosen slabs again that have not become empty. */
    void keepSparse() {
        Arrays.stream(classes).forEach(SizeClass::keepSparse);
    }

    /** Returns whether a value lies in a slab that {@link #chooseSparse} has chosen. */
    boolean isSparse(long place) {
        Slab slab = slabs[number(place)];
        return slab != null && slab.isSparse;
    }

    /** Bytes of the heap that values take, with the rest of their slots. Threads: any. */
    long usedBytes() {
        return usedBytes.getAcquire();
    }

    /** Bytes of the slots without a value. Threads: any. */
    long freeBytes() {
        return freeBytes.getAcquire();
    }

    private void account(long used, long free) {
        // One writer, as in the engine.
        usedBytes.setRelease(usedBytes.getPlain() + used);
        freeBytes.setRelease(freeBytes.getPlain() + free);
    }

    /** What the slabs take, in bytes. */
    long bytes() {
        long bytes = 0;
        for (byte[] array : arrays) {
            bytes += array == null ? 0 : array.length;
        }
        return bytes;
    }

    /** Null for one that is larger than any slot. */
    private @Nullable SizeClass classFor(byte[] value) {
        return value.length > MAX_SLOT_BYTES - HEAD_BYTES ? null : classes[classFor(value.length)];
    }

    private static int classFor(int length) {
        return CLASS_OF_GRAINS[(length + HEAD_BYTES + GRAIN_BYTES - 1) / GRAIN_BYTES];
    }

    /** Returns its number. */
    private int register(byte[] array) {
        hasGrown = true;
        Integer free = freeNumbers.poll();
        int number = free == null ? count++ : free;
        if (number == slabs.length) {
            slabs = Arrays.copyOf(slabs, 2 * number);
            arrays = Arrays.copyOf(arrays, 2 * number);
        }
        arrays[number] = array;
        return number;
    }

    private void forget(int number) {
        slabs[number] = null;
        arrays[number] = null;
        freeNumbers.add(number);
    }

    /** The slabs with slots of one size. */
    private final class SizeClass {
        private final int slotBytes;
        /** Where the next value goes, if there is room. */
        private @Nullable Slab current;
        /** Others with room. */
        private final LinkedHashSet<Slab> withRoom = new LinkedHashSet<>();
        /** Those that a compaction empties. */
        private final LinkedHashSet<Slab> sparse = new LinkedHashSet<>();

        /** Those without values. */
        private final ArrayDeque<Slab> spares = new ArrayDeque<>(0);

        private long bytes;

        SizeClass(int slotBytes) {
            this.slotBytes = slotBytes;
        }

        long add(byte[] value) {
            Slab slab = slabWithRoom();
            int slot = take(slab);
            slab.write(slot, value);
            return place(slab.number, slot);
        }

        long reserve() {
            Slab slab = slabWithRoom();
            return place(slab.number, take(slab));
        }

        private int take(Slab slab) {
            account(slotBytes, -slotBytes);
            return slab.take();
        }

        private Slab slabWithRoom() {
            Slab slab = current;
            if (slab == null || slab.isFull()) {
                slab = nextWithRoom();
                current = slab;
            }
            return slab;
        }

        private Slab nextWithRoom() {
            if (!withRoom.isEmpty()) {
                Slab slab = withRoom.iterator().next();
                withRoom.remove(slab);
                return slab;
            } else if (!spares.isEmpty()) {
                spareBytes -= spares.getLast().bytes.length;
                return spares.removeLast();
            }
            long size = Math.max(MIN_SLAB_BYTES, Math.min(MAX_SLAB_BYTES, bytes / NEW_SLAB_PART));
            byte[] array = new byte[(int) Math.max(slotBytes, size / slotBytes * slotBytes)];
            bytes += array.length;
            account(0, array.length);
            int number = register(array);
            Slab slab = new Slab(number, array, this);
            slabs[number] = slab;
            return slab;
        }

        long chooseSparse() {
            if (current != null && !current.isFull()) {
                withRoom.add(current);
            }
            current = null;
            List<Slab> emptiestFirst = withRoom.stream()
                    .sorted(Comparator.comparingDouble(slab -> (double) slab.used / slab.slots()))
                    .toList();
            long room = emptiestFirst.stream()
                    .mapToLong(slab -> slab.slots() - slab.used)
                    .sum();
            for (Slab slab : emptiestFirst) {
                // Its free slots are lost, and its values take as many others.
                if (slab.slots() <= room) {
                    room -= slab.slots();
                    slab.isSparse = true;
                    withRoom.remove(slab);
                    sparse.add(slab);
                }
            }
            return sparse.stream().mapToLong(slab -> slab.bytes.length).sum();
        }

        void keepSparse() {
            sparse.forEach(slab -> slab.isSparse = false);
            withRoom.addAll(sparse);
            sparse.clear();
        }

        void free(Slab slab, int slot) {
            boolean wasFull = slab.isFull();
            slab.give(slot);
            account(-slotBytes, slotBytes);
            if (slab.used == 0) {
                (slab.isSparse ? sparse : withRoom).remove(slab);
                if (slab == current) {
                    current = null;
                }
                if (slab.isSparse || spareBytes + slab.bytes.length > MAX_SPARE_BYTES) {
                    drop(slab);
                } else {
                    spareBytes += slab.bytes.length;
                    spares.add(slab);
                }
            } else if (wasFull && slab != current) {
                withRoom.add(slab);
            }
        }

        void dropSpares() {
            for (Slab slab = spares.poll(); slab != null; slab = spares.poll()) {
                spareBytes -= slab.bytes.length;
                drop(slab);
            }
        }

        private void drop(Slab slab) {
            bytes -= slab.bytes.length;
            account(0, -slab.bytes.length);
            forget(slab.number);
        }
    }

    private static final class Slab {
        private static final int NO_SLOT = -1;

        final int number;
        final byte[] bytes;
        final SizeClass sizeClass;
        int used;
        boolean isSparse;
        /** The first slot that was freed, and the first one that was never used. */
        private int free = NO_SLOT;

        private int untouched;

        Slab(int number, byte[] bytes, SizeClass sizeClass) {
            this.number = number;
            this.bytes = bytes;
            this.sizeClass = sizeClass;
        }

        int slots() {
            return bytes.length / sizeClass.slotBytes;
        }

        boolean isFull() {
            return free == NO_SLOT && untouched == bytes.length;
        }

        int take() {
            used++;
            int slot = free;
            if (slot == NO_SLOT) {
                slot = untouched;
                untouched += sizeClass.slotBytes;
            } else {
                free = (int) INT.get(bytes, slot);
            }
            return slot;
        }

        void give(int slot) {
            used--;
            INT.set(bytes, slot, free);
            free = slot;
        }

        void updateHeads(IntUnaryOperator update) {
            BitSet freed = new BitSet();
            for (int slot = free; slot != NO_SLOT; slot = (int) INT.get(bytes, slot)) {
                freed.set(slot / sizeClass.slotBytes);
            }
            for (int slot = 0; slot < untouched; slot += sizeClass.slotBytes) {
                if (!freed.get(slot / sizeClass.slotBytes)) {
                    INT.set(bytes, slot, update.applyAsInt((int) INT.get(bytes, slot)));
                }
            }
        }

        void write(int slot, byte[] value) {
            INT.set(bytes, slot, value.length);
            System.arraycopy(value, 0, bytes, slot + HEAD_BYTES, value.length);
        }
    }
}
