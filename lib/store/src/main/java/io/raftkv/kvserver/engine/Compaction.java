package io.raftkv.kvserver.engine;

import java.util.SortedMap;

/**
 * Moves pages out of the emptiest slabs, so that the memory of these slabs is released. Without this, deleted keys leave some
 * pages in each slab.
 *
 * <p>A pass goes over all trees in small steps, by rank. It may miss pages or visit them twice when the trees change meanwhile.
 *
 * <p>Threads: the loop of the shard, between commands.
 */
final class Compaction {
    private final Pages pages;
    private final TreeReader reader;
    private final TreeEditor keys;
    private final TreeEditor rows;

    private boolean isRunning;

    /** The place of the pass. */
    private int database;

    private boolean deadlinesDone;
    private long rank;
    /** The rank within the value of the key with {@link #rank}. */
    private long rowRank;

    Compaction(Pages pages) {
        this.pages = pages;
        reader = new TreeReader(pages);
        keys = new TreeEditor(pages);
        rows = new TreeEditor(pages);
    }

    /** Returns whether a pass is running or would release memory. A frozen state would keep the old pages, so no pass runs meanwhile. */
    boolean isUseful(boolean isResting) {
        return !pages.holdsAny() && (isRunning || pages.needsCompaction(isResting));
    }

    /** Visits up to {@code maxSteps} leaves. */
    void run(SortedMap<Integer, Database> databases, int maxSteps) {
        if (!isRunning) {
            isRunning = true;
            pages.beginCompaction();
            goTo(0);
        }
        for (int steps = maxSteps; steps > 0; steps--) {
            SortedMap<Integer, Database> rest = databases.tailMap(database);
            if (rest.isEmpty()) {
                isRunning = false;
                pages.endCompaction();
                return;
            }
            Database next = rest.values().iterator().next();
            if (next.number != database) {
                goTo(next.number);
            }
            visit(next);
        }
    }

    private void goTo(int newDatabase) {
        database = newDatabase;
        deadlinesDone = false;
        rank = 0;
        rowRank = 0;
    }

    private void visit(Database current) {
        if (!deadlinesDone) {
            if (rank < reader.count(current.deadlines)) {
                rows.at(current.deadlines, rank);
                rank += rows.compact();
                current.deadlines = rows.root();
            } else {
                deadlinesDone = true;
                rank = 0;
            }
        } else if (rank < current.size) {
            visitKeys(current);
        } else {
            goTo(database + 1);
        }
    }

    /** Moves the leaf with the current key, then the next leaf of a value in it. */
    private void visitKeys(Database current) {
        keys.at(current.keys, rank);
        long left = keys.compact();
        current.keys = keys.root();
        current.changes++;
        for (; left > 0; left--, rank++, rowRank = 0) {
            int at = keys.valueAt();
            if (StoredValue.hasTree(StoredValue.number(keys.array(), at))
                    && visitValue(keys.array(), at + StoredValue.HEAD_BYTES)) {
                return;
            }
            keys.next();
        }
    }

    /** Returns false if all leaves of the value were visited. */
    private boolean visitValue(byte[] a, int rootAt) {
        long root = StoredValue.number(a, rootAt);
        if (rowRank >= reader.count(root)) {
            return false;
        }
        rows.at(root, rowRank);
        rowRank += rows.compact();
        StoredValue.setNumber(a, rootAt, rows.root());
        return true;
    }
}
