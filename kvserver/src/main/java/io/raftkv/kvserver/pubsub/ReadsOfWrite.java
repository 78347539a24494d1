package io.raftkv.kvserver.pubsub;

import io.raftkv.kvserver.command.Command;
import io.raftkv.kvserver.engine.Key;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The keys that the present transaction or script has read. Only its reply shows which client has sent it, and whether that has a cache.
 * A key too many does no harm: it costs one invalidation.
 *
 * <p>Threads: the one that applies the write, then the loop of the shard.
 */
final class ReadsOfWrite {
    /** After a larger write, the client drops its whole cache. */
    private static final int MAX_BYTES = 1 << 20;

    private static final int KEY_BYTES = 100;

    /** Whether each key has changed since it was first read. */
    private Map<Key, Boolean> isOutdated = new LinkedHashMap<>();

    private long bytes;
    private long index;

    /** Notes a command of the entry with this index, before its changes. */
    void executed(long ofEntry, Command command, byte[][] args) {
        if (ofEntry != index) {
            clear(); // The entries of earlier leaders have no reply here.
            index = ofEntry;
        }
        if (command.isCountedRead()) {
            for (int place : command.spec().keys(args)) {
                if (isComplete() && isOutdated.putIfAbsent(Key.of(args[place]), false) == null) {
                    bytes += KEY_BYTES + args[place].length;
                }
            }
        }
    }

    void changed(Set<Key> keys) {
        if (!isOutdated.isEmpty()) {
            keys.forEach(key -> isOutdated.replace(key, true));
        }
    }

    void allChanged() {
        isOutdated.replaceAll((key, before) -> true);
    }

    boolean isComplete() {
        return bytes <= MAX_BYTES;
    }

    List<Key> all() {
        return List.copyOf(isOutdated.keySet());
    }

    boolean isOutdated(Key key) {
        return isOutdated.getOrDefault(key, false);
    }

    void clear() {
        if (bytes > 0) {
            isOutdated = new LinkedHashMap<>(); // A cleared map keeps its table.
            bytes = 0;
        }
    }
}
