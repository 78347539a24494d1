package io.raftkv.resp;

import java.util.AbstractList;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.RandomAccess;

/**
 * Collects the items of a reply, and encodes many short strings as they come. As objects, a million of them can keep the garbage collector busy for
 * longer than an election time-out. The first block with longer or other items ends the packing. Internal to the server.
 *
 * <p>Threads: one while it grows. It is immutable once it is part of a {@link RespValue}.
 */
public final class PackingList extends AbstractList<RespValue> implements RandomAccess {
    /** Fewer objects mostly die before the next collection. */
    static final int LOOSE_ITEMS = 32 << 10;

    private static final int BLOCK_ITEMS = 1 << 10;
    private static final int MOST_BLOCK_BYTES = 64 * BLOCK_ITEMS;

    private final List<PackedStrings> blocks = new ArrayList<>();
    /** The items behind the blocks. */
    private final List<RespValue> loose = new ArrayList<>();

    private long packedBytes;
    private boolean packs = true;
    private boolean isSealed;

    /** Returns how many bulk strings at the beginning of any list are packed. A sum need not look at these, which would copy them. */
    public static int packedCount(List<RespValue> items) {
        return items instanceof PackingList list ? list.blocks.size() * BLOCK_ITEMS : 0;
    }

    /** Returns the lengths of these strings together, with {@code overhead} for each. */
    public static long packedBytes(List<RespValue> items, int overhead) {
        return items instanceof PackingList list ? list.packedBytes + (long) overhead * packedCount(list) : 0;
    }

    @Override
    public boolean add(RespValue item) {
        if (isSealed) {
            throw new UnsupportedOperationException("the list is part of a value");
        }
        loose.add(item);
        if (packs && loose.size() == LOOSE_ITEMS) {
            int done = 0;
            while (done < LOOSE_ITEMS && pack(loose.subList(done, done + BLOCK_ITEMS))) {
                done += BLOCK_ITEMS;
            }
            loose.subList(0, done).clear();
            packs = loose.isEmpty();
        }
        return true;
    }

    private boolean pack(List<RespValue> block) {
        List<byte[]> strings = new ArrayList<>(BLOCK_ITEMS);
        long bytes = 0;
        for (RespValue item : block) {
            if (!(item instanceof RespValue.Bulk bulk) || bytes + bulk.bytes().length > MOST_BLOCK_BYTES) {
                return false;
            }
            strings.add(bulk.bytes());
            bytes += bulk.bytes().length;
        }
        blocks.add(new PackedStrings(strings));
        packedBytes += bytes;
        return true;
    }

    /** Returns the items as an immutable list. No item can be added afterwards. */
    List<RespValue> seal() {
        isSealed = true;
        return blocks.isEmpty() ? List.copyOf(loose) : this;
    }

    /** Writes the packed strings. */
    void writePacked(RespEncoder out) {
        blocks.forEach(block -> block.writeTo(out));
    }

    @Override
    public int size() {
        return packedCount(this) + loose.size();
    }

    @Override
    public RespValue get(int index) {
        int packed = packedCount(this);
        return Objects.checkIndex(index, size()) < packed
                ? blocks.get(index / BLOCK_ITEMS).get(index % BLOCK_ITEMS)
                : loose.get(index - packed);
    }
}
