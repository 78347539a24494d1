package io.raftkv.kvserver.engine;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.LongConsumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * All pages of an engine. Each page belongs to the generation in which it was written. A frozen state ends a generation, and holds the
 * pages of this and earlier generations that were in use then.
 *
 * <p>The writer changes a page in place only if no open frozen state holds it. Otherwise the writer copies the page and releases the old
 * one, which stays as it is until the last state that holds it is closed.
 *
 * <p>A snapshot {@linkplain #passing passes} the pages that it has written. They move to the next generation, so its state holds them no longer.
 * Otherwise scattered writes would copy nearly all pages during one snapshot.
 *
 * <p>Threads: the loop of the shard. {@link #reader} serves other threads.
 */
abstract class Pages {
    /** No page: the root of an empty tree. */
    static final long NONE = Slabs.NONE;

    private static final long NOTHING_HELD = -1;

    /** So many released pages are checked for each passed one. Then about an eighth of the released pages wait for their check. */
    private static final int CHECKS_PER_PASSED_PAGE = 4;

    /** The open frozen states, the oldest first. */
    private final List<Hold> holds = new ArrayList<>();
    /** Closed states whose pages were not checked yet. */
    private final ArrayDeque<Hold> closed = new ArrayDeque<>();

    private long changes;
    /** The generation that the savepoint or the newest open frozen state ended, or {@link #NOTHING_HELD}. */
    private long lastHeld = NOTHING_HELD;

    /** The pages that the savepoint holds and the writer has released; null without a savepoint. */
    private @Nullable PlaceList saved;

    /** The pages that a frozen state holds. */
    static final class Hold {
        /** The last generation in the state. */
        private final long generation;
        /** Pages that the writer released while this state was the newest one. */
        private final PlaceList released = new PlaceList();

        private final PassedPages passed = new PassedPages();
        /** Whether the reader needs no further page. */
        private volatile boolean isRead;

        private Hold(long generation) {
            this.generation = generation;
        }
    }

    /** Reserves a page whose bytes the caller writes. */
    final long reserve(int length) {
        changes++;
        return add(length);
    }

    /** Adds a page to the present generation. */
    abstract long add(int length);

    /** Returns the array that contains a page, which begins at {@link #offset}. */
    abstract byte[] array(long place);

    static int offset(long place) {
        return Slabs.offset(place);
    }

    /** Returns the generation in which a page was written. */
    abstract long generationOf(long place);

    /** Moves a page to a later generation. A page on a disk keeps its generation, so a frozen state holds that page until the state closes. */
    void setGeneration(long place, long generation) {}

    /** Ends the present generation and returns it. */
    abstract long endGeneration();

    /** Like {@link #endGeneration}, for a savepoint. Each script has one, so this must be quick. */
    long endShortGeneration() {
        return endGeneration();
    }

    /** Frees a page that nothing holds. */
    abstract void free(long place);

    /** A page is no longer in use, but a frozen state still holds it. */
    void keep(long place) {}

    /** Returns whether {@link #edit} has to be called before a page in use is changed in place. */
    boolean needsEdit() {
        return holdsAny();
    }

    /** Prepares a page that no frozen state holds for changes in place. The array of the page may be another one afterwards. */
    void edit(long place) {}

    /**
     * Called between changes. May write changed pages to a disk, and wait for it or for memory. Afterwards, each page has to be {@linkplain #edit prepared} again
     * before it is changed.
     */
    void relieve() {}

    /** Like {@link #relieve}, outside a command. Reports the memory, and never waits for it. */
    void settle() {
        relieve();
    }

    /** Frees a page that {@link #keep} has received. */
    void freeKept(long place) {
        free(place);
    }

    /**
     * Returns whether a compaction would return enough memory to be worth its work.
     *
     * @param isResting whether no writes arrive, which would use the free slots
     */
    boolean needsCompaction(boolean isResting) {
        return false;
    }

    /** Chooses the pages that {@link #isSparse} reports until {@link #endCompaction}. */
    void beginCompaction() {}

    void endCompaction() {}

    /** Returns whether {@link #relieve} waits for a disk, or has done so in the last seconds. Threads: any. */
    boolean waitsForDisk() {
        return false;
    }

    /** See {@link Engine#limitDiskReads}. */
    void limitDiskReads(boolean isLimited) {}

    /** Returns these pages for one other thread, which reads a frozen state. */
    abstract Pages reader();

    /** Returns whether an open frozen state holds any page. */
    final boolean holdsAny() {
        return lastHeld != NOTHING_HELD;
    }

    /** Returns the generation that the oldest open frozen state ended. There must be one. */
    final long firstHeld() {
        return holds.get(0).generation;
    }

    /** Returns whether an open frozen state holds a page that is in use now. */
    final boolean isHeld(long place) {
        return holdsAny() && generationOf(place) <= lastHeld;
    }

    /** Frees a page that is no longer in use, now or when no frozen state holds it. */
    final void release(long place) {
        changes++;
        if (!isHeld(place)) {
            free(place);
        } else if (saved != null) {
            saved.add(place);
        } else {
            holds.get(holds.size() - 1).released.add(place);
            keep(place);
        }
    }

    /** Holds all pages in use for a savepoint. No state may be frozen before {@link #keepChanges} or {@link #undoChanges}. */
    final void save() {
        lastHeld = endShortGeneration();
        saved = new PlaceList();
    }

    /** Ends the savepoint, and releases the pages that only it has needed. */
    final void keepChanges() {
        PlaceList released = Objects.requireNonNull(saved);
        undoChanges();
        while (!released.isEmpty()) {
            release(released.remove());
        }
    }

    /** Ends the savepoint. Its pages are in use again. The caller has freed all newer ones. */
    final void undoChanges() {
        saved = null;
        findLastHeld();
    }

    private void findLastHeld() {
        if (saved == null) {
            lastHeld = holds.isEmpty() ? NOTHING_HELD : holds.get(holds.size() - 1).generation;
        }
    }

    /** Returns whether a compaction empties the slab of a page. */
    boolean isSparse(long place) {
        return false;
    }

    /** Holds all pages in use, in constant time. */
    final Hold hold() {
        Hold hold = new Hold(endGeneration());
        holds.add(hold);
        lastHeld = hold.generation;
        return hold;
    }

    /** Ends a hold. {@link #tidy} frees its pages. */
    final void close(Hold hold) {
        if (holds.remove(hold)) {
            findLastHeld();
            closed.add(hold);
        }
    }

    /** Returns the room that counts these pages. */
    HeapRoom room() {
        return HeapRoom.UNLIMITED;
    }

    /** See {@link Engine.Frozen#endReading}. Threads: any. */
    final void endReading(Hold hold) {
        hold.isRead = true;
    }

    /** Returns the receiver of the pages that the only reader of a state never reads again. Threads: that reader. */
    final LongConsumer passing(Hold hold) {
        return areInMemory() ? hold.passed::add : place -> {};
    }

    /** Ends the holds whose readers have ended. */
    final void closeRead() {
        holds.stream().filter(hold -> hold.isRead).toList().forEach(this::close);
    }

    /** Returns the number of pages that were reserved or released until now, for tests. */
    final long changes() {
        return changes;
    }

    final boolean isTidy() {
        return closed.isEmpty() && (holds.isEmpty() || !holds.get(0).passed.hasBatch());
    }

    /** Frees pages that frozen states no longer need. Returns the steps that are left. */
    final int tidy(int maxSteps) {
        int steps = maxSteps;
        while (steps > 0 && !closed.isEmpty()) {
            Hold hold = closed.getFirst();
            Hold older = newestUpTo(hold.generation);
            for (; steps > 0 && !hold.released.isEmpty(); steps--) {
                long place = hold.released.remove();
                // States after this one do not contain the page, because it was released before them.
                if (older != null && generationOf(place) <= older.generation) {
                    older.released.add(place);
                } else {
                    freeKept(place);
                }
            }
            if (hold.released.isEmpty()) {
                closed.removeFirst();
            }
        }
        return holds.isEmpty() ? steps : takePassed(holds.get(0), steps);
    }

    /** Only for the oldest state, because an older one may hold the same pages. Later states and the savepoint still hold them. */
    private int takePassed(Hold hold, int maxSteps) {
        int steps = maxSteps;
        for (long[] batch; steps > 0 && (batch = hold.passed.take()) != null; steps -= Math.min(steps, batch.length)) {
            for (long place : batch) {
                setGeneration(place, hold.generation + 1);
            }
            hold.released.removeSome(
                    CHECKS_PER_PASSED_PAGE * batch.length,
                    place -> generationOf(place) > hold.generation,
                    this::freeKept);
        }
        return steps;
    }

    private @Nullable Hold newestUpTo(long last) {
        for (int i = holds.size() - 1; i >= 0; i--) {
            if (holds.get(i).generation <= last) {
                return holds.get(i);
            }
        }
        return null;
    }

    /** Returns the number of pages that were released, but not freed yet. */
    final long releasedPages() {
        return Stream.concat(holds.stream(), closed.stream())
                .mapToLong(hold -> hold.released.size())
                .sum();
    }

    /** Visits the pages that were released, but not freed yet. */
    final void forEachReleased(LongConsumer visitor) {
        holds.forEach(hold -> hold.released.forEach(visitor));
        closed.forEach(hold -> hold.released.forEach(visitor));
    }

    /** Returns the bytes of the heap that pages take, with pages that only frozen states need. Threads: any. */
    abstract long usedBytes();

    /** Returns the part of {@link #usedBytes} that only frozen states need. Threads: any. */
    long oldBytes() {
        return 0;
    }

    /** Returns the bytes of the heap that are reserved for later pages. Threads: any. */
    abstract long freeBytes();

    /** Returns whether {@link #array} never reads a disk. */
    boolean areInMemory() {
        return false;
    }

    /** Returns the memory that was kept for the next pages. */
    void dropSpares() {}
}
