package io.raftkv.callback;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The changes of a {@link LiveList} that its listener has not received. If the listener falls far behind, the changes of each item are
 * merged. So the memory depends on the size of the list, and not on the speed of the listener.
 *
 * <p>Threads: one at a time.
 */
final class ChangeQueue<K, T> {
    /** What may wait before changes are merged: some 10,000 of small items, or 64 of the largest slots. */
    private static final long MAX_BYTES = 4 << 20;

    private static final int CHANGE_BYTES = 400;

    private final Deque<Change<K, T>> changes = new ArrayDeque<>();
    private long bytes;
    private long mergedBytes;

    private record Change<K, T>(
            K key, @Nullable T before, @Nullable T after) {
        long bytes() {
            return (long) CHANGE_BYTES
                    + (after instanceof Slot slot ? slot.text().length() : 0);
        }
    }

    void add(K key, @Nullable T before, @Nullable T after) {
        append(new Change<>(key, before, after));
        if (bytes > MAX_BYTES + 2 * mergedBytes) {
            merge();
        }
    }

    private void append(Change<K, T> change) {
        if (!Objects.equals(change.before, change.after)) {
            changes.add(change);
            bytes += change.bytes();
        }
    }

    private void merge() {
        Map<K, Change<K, T>> merged = new LinkedHashMap<>();
        for (Change<K, T> change : changes) {
            Change<K, T> earlier = merged.remove(change.key);
            merged.put(change.key, earlier == null ? change : new Change<>(change.key, earlier.before, change.after));
        }
        changes.clear();
        bytes = 0;
        merged.values().forEach(this::append);
        mergedBytes = bytes;
    }

    /** Removes the oldest change, and returns the call that reports it; null if there is none. */
    @Nullable
    Runnable nextCall(LiveList.Listener<T> listener) {
        Change<K, T> change = changes.poll();
        if (change == null) {
            return null;
        }
        bytes -= change.bytes();
        mergedBytes = Math.min(mergedBytes, bytes);
        T after = change.after;
        return after == null
                ? () -> listener.onRemove(Objects.requireNonNull(change.before))
                : () -> listener.onPut(after);
    }
}
