package io.raftkv.kvserver.engine;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** A store in memory. {@link #crash} undoes some of the calls that were not synced. Threads: any. */
public final class CrashingStore implements PageStore {
    private interface Change {
        void applyTo(TreeMap<Long, byte[]> pages);
    }

    /** The key of the root. */
    private static final long ROOT = -1;

    private final TreeMap<Long, byte[]> synced = new TreeMap<>();
    private final List<Change> unsynced = new ArrayList<>();
    /** What readers see. */
    private final TreeMap<Long, byte[]> pages = new TreeMap<>();
    /** The calls since the last {@link #write}. */
    private final List<Change> unwritten = new ArrayList<>();

    private int callsUntilFailure = Integer.MAX_VALUE;
    private boolean isFull;
    private boolean isSetAside;
    private long writtenBytes;

    private void add(Change change) throws IOException {
        if (callsUntilFailure-- <= 0) {
            throw new IOException("the cable was pulled");
        }
        if (isFull) {
            throw new DiskFullException("the disk is full");
        }
        unwritten.add(change);
    }

    /** Lets the disk fail after some more calls. */
    public synchronized void failAfter(int calls) {
        callsUntilFailure = calls;
    }

    /** Sets whether the disk has no room. */
    synchronized void setFull(boolean full) {
        isFull = full;
    }

    /** Loses all pages. */
    public synchronized void damage() {
        pages.clear();
    }

    /** Returns the bytes of all pages and roots until now. */
    synchronized long writtenBytes() {
        return writtenBytes;
    }

    synchronized boolean isSetAside() {
        return isSetAside;
    }

    /** Returns the store as it could be after a crash. */
    synchronized CrashingStore crash(Random random) {
        CrashingStore next = new CrashingStore();
        next.synced.putAll(synced);
        int kept = random.nextInt(unsynced.size() + 1);
        unsynced.subList(0, kept).forEach(change -> change.applyTo(next.synced));
        next.pages.putAll(next.synced);
        return next;
    }

    synchronized int size() {
        return pages.headMap(Long.MAX_VALUE, true).size() - (pages.containsKey(ROOT) ? 1 : 0);
    }

    synchronized long firstPage() {
        return pages.ceilingKey(0L);
    }

    @Override
    public synchronized byte @Nullable [] root() {
        return pages.get(ROOT);
    }

    @Override
    public synchronized byte[] read(long number) {
        byte[] page = pages.get(number);
        if (page == null) {
            throw new DamagedPageException("page " + number + " is missing");
        }
        return page.clone();
    }

    @Override
    public synchronized void setAsideAtNextStart() {
        isSetAside = true;
    }

    @Override
    public synchronized void put(long number, byte[] page, int length) throws IOException {
        byte[] stored = Arrays.copyOf(page, length);
        writtenBytes += length;
        add(to -> to.put(number, stored));
    }

    @Override
    public synchronized void delete(long number) throws IOException {
        add(to -> to.remove(number));
    }

    @Override
    public synchronized void deleteFrom(long number) throws IOException {
        add(to -> to.tailMap(number, true).clear());
        write();
    }

    @Override
    public synchronized void write() {
        unwritten.forEach(change -> change.applyTo(pages));
        unsynced.addAll(unwritten);
        unwritten.clear();
    }

    @Override
    public synchronized void sync(byte[] root) throws IOException {
        add(to -> to.put(ROOT, root));
        writtenBytes += root.length;
        write();
        unsynced.forEach(change -> change.applyTo(synced));
        unsynced.clear();
    }

    @Override
    public synchronized void clear() {
        List.of(synced, pages).forEach(Map::clear);
        unsynced.clear();
        unwritten.clear();
    }

    @Override
    public void close() {}
}
