package io.raftkv.kvserver.migration;

import io.raftkv.kvserver.engine.Engine;
import io.raftkv.kvserver.engine.Position;
import io.raftkv.kvserver.engine.Rows;
import io.raftkv.kvserver.engine.Type;
import io.raftkv.kvserver.engine.View;

/**
 * Chooses the slots that move next.
 *
 * <p>Threads: the loop of the shard.
 */
final class Batches {
    /** A row above this size travels as a large write, which exists several times in memory. */
    private static final long LARGE_ROW_BYTES = 4 << 20;

    private static final int LARGE_ROW_COPIES = 6;

    /**
     * @param isLarge whether this is one slot above the limits of a split
     * @param memory the bytes that the copy takes on a server
     */
    record Choice(int first, int last, boolean isLarge, long memory) {}

    private final View view;
    private long bytes;
    private long largestRow;

    private Batches(View view) {
        this.view = view;
    }

    /** Returns slots from {@code first} on, and before {@code end}: as many as fit into a batch, and at least one. */
    static Choice next(Engine engine, int first, int end, Migrator.Sizes sizes) {
        Batches batch = new Batches(engine.readAll(0, Long.MIN_VALUE));
        long keys = batch.keysOf(first, first + 1);
        if (keys > sizes.slotKeys()) {
            // To add up its values would take too long.
            return new Choice(first, first, true, keys * (engine.bytes() / engine.size()));
        }
        batch.add(first);
        Choice choice = new Choice(first, first, batch.bytes > sizes.slotBytes(), batch.memory());
        for (int slot = first + 1; slot < end && batch.keysOf(first, slot + 1) <= sizes.batchKeys(); slot++) {
            batch.add(slot);
            if (batch.bytes > sizes.batchBytes()) {
                break;
            }
            choice = new Choice(first, slot, false, batch.memory());
        }
        return choice;
    }

    private long memory() {
        return bytes + LARGE_ROW_COPIES * largestRow;
    }

    private long keysOf(int first, int end) {
        return view.count(Position.firstOf(first), Position.firstOf(end));
    }

    private void add(int slot) {
        view.scan(Position.firstOf(slot), Position.firstOf(slot + 1), Integer.MAX_VALUE, key -> {
            long size = view.bytes(key);
            bytes += size;
            Type type = size > LARGE_ROW_BYTES ? view.type(key) : null;
            Rows rows = type == null || type == Type.STRING ? null : view.rows(key, type);
            if (rows != null) {
                findLargeRows(rows, 0, rows.size());
            }
        });
    }

    private void findLargeRows(Rows rows, long from, long to) {
        long size = rows.bytes(from, to);
        if (size > LARGE_ROW_BYTES && to - from == 1) {
            largestRow = Math.max(largestRow, size);
        } else if (size > LARGE_ROW_BYTES) {
            findLargeRows(rows, from, (from + to) / 2);
            findLargeRows(rows, (from + to) / 2, to);
        }
    }
}
