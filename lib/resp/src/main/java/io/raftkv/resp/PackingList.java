package io.raftkv.resp;

import java.util.AbstractList;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.RandomAccess;

/**
 * Collects the bulk strings of a reply, and encodes many short ones as they come. As objects, a million of them can keep the garbage collector busy for
 * longer than an election time-out. A block of longer strings stays in objects, which add less than their bytes. Internal to the server.
 *
 * <p>Threads: one while it grows. It is immutable once it is part of a {@link RespValue}.
 */
public final class PackingList extends AbstractList<RespValue> implements RandomAccess {
    /** Fewer objects mostly die before the next collection. */
    static final int LOOSE_ITEMS = 32 << 10;

    private static final int BLOCK_ITEMS = 1 << 10;
    private static final int MOST_BLOCK_BYTES = 64 * BLOCK_ITEMS;

    private final List<List<RespValue>> blocks = new ArrayList<>();
    /** The items behind the blocks. */
    private final List<RespValue.Bulk> loose = new ArrayList<>();

    private long packedBytes;
    private boolean isSealed;

    /** Returns how many bulk strings at the beginning of any list are in blocks. A sum need not look at these, which may copy them. */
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
        loose.add((RespValue.Bulk) item);
        if (loose.size() == LOOSE_ITEMS) {
            for (int from = 0; from < LOOSE_ITEMS; from += BLOCK_ITEMS) {
                addBlock(loose.subList(from, from + BLOCK_ITEMS));
            }
            loose.clear();
        }
        return true;
    }

    private void addBlock(List<RespValue.Bulk> block) {
        List<byte[]> strings = new ArrayList<>(BLOCK_ITEMS);
        long bytes = 0;
        for (RespValue.Bulk item : block) {
            strings.add(item.bytes());
            bytes += item.bytes().length;
        }
        blocks.add(bytes <= MOST_BLOCK_BYTES ? new PackedStrings(strings) : List.copyOf(block));
        packedBytes += bytes;
    }

    /** Returns the items as an immutable list. No item can be added afterwards. */
    List<RespValue> seal() {
        isSealed = true;
        return blocks.isEmpty() ? List.copyOf(loose) : this;
    }

    /** Writes the strings in blocks. */
    void writePacked(RespEncoder out) {
        for (List<RespValue> block : blocks) {
            if (block instanceof PackedStrings packed) {
                packed.writeTo(out);
            } else {
                block.forEach(out::value);
            }
        }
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
