package io.raftkv.kvserver.shard;

import io.raftkv.kvserver.apply.CommandLog;
import io.raftkv.kvserver.command.Command;
import io.raftkv.kvserver.command.Watched;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.shard.request.DatabaseKey;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;

/**
 * Notices that a key has come and gone since WATCH. An absent key always has the version 0, so the log cannot show this. The leader gives
 * the client a ticket in place of the version. At EXEC, it changes the ticket back to 0 unless the key has changed. No key has such a
 * high version, so the transaction then fails on all replicas.
 *
 * <p>This is no replicated state. A ticket of another leader, or for a key that was dropped here, counts as 0.
 *
 * <p>Threads: any.
 */
public final class AbsentKeys implements CommandLog.Observer {

    /** Above each log index. */
    private static final long LOWEST_TICKET = 1L << 62;

    private static final long MAX_BYTES = 1 << 20;
    private static final int BYTES_PER_KEY = 128;

    /** All keys are dropped after so many writes without a new ticket, because the leader does not learn when a WATCH ends. */
    private static final int MAX_WRITES = 1_000_000;

    /** The last ticket at the last change of each key, or {@link #first}. The key that was watched last comes last. */
    private final Map<DatabaseKey, Long> changedAfter = new LinkedHashMap<>();

    /** Tickets count up from here. Those of other servers lie elsewhere. */
    private final long first = LOWEST_TICKET + ThreadLocalRandom.current().nextLong(LOWEST_TICKET / 2);

    private long last = first;
    private long bytes;
    private int writesSinceTicket;
    private volatile boolean isNeeded;

    /** Returns the memory of the keys. */
    long heapBytes() {
        return isNeeded ? lockedBytes() : 0;
    }

    private synchronized long lockedBytes() {
        return bytes;
    }

    /** Returns what a client keeps for a key that has this version now. */
    public synchronized long ticket(int database, Key key, long version) {
        if (version != 0) {
            return version;
        }
        DatabaseKey watched = new DatabaseKey(database, key);
        Long changed = changedAfter.remove(watched);
        changedAfter.put(watched, changed == null ? first : changed);
        bytes += changed == null ? bytesOf(watched) : 0;
        for (Iterator<DatabaseKey> oldest = changedAfter.keySet().iterator(); bytes > MAX_BYTES; oldest.remove()) {
            bytes -= bytesOf(oldest.next());
        }
        writesSinceTicket = 0;
        isNeeded = true;
        return ++last;
    }

    private static long bytesOf(DatabaseKey key) {
        return BYTES_PER_KEY + (long) key.key().bytes().length;
    }

    /**
     * Returns the versions for the log entry of a transaction.
     *
     * @param shard null if this server has no replica of the shard
     */
    public static List<Watched> versions(@Nullable AbsentKeys shard, List<Watched> watched) {
        return watched.stream()
                .map(key -> key.version() < LOWEST_TICKET || shard != null && shard.hasChanged(key)
                        ? key
                        : new Watched(key.database(), key.key(), 0))
                .toList();
    }

    private synchronized boolean hasChanged(Watched key) {
        long changed = changedAfter.getOrDefault(new DatabaseKey(key.database(), key.key()), first);
        return first < key.version() && key.version() <= changed;
    }

    @Override
    public boolean isNeeded() {
        return isNeeded;
    }

    @Override
    public void executed(int database, Command command, byte[][] args, Set<Key> changed) {
        if (isNeeded && !changed.isEmpty()) {
            changed(database, changed);
        }
    }

    private synchronized void changed(int database, Set<Key> keys) {
        keys.forEach(key -> changedAfter.replace(new DatabaseKey(database, key), last));
        if (++writesSinceTicket > MAX_WRITES) {
            changedAfter.clear();
            bytes = 0;
            isNeeded = false;
        }
    }

    /** A key that has expired before WATCH may be removed after it. */
    @Override
    public void expired(int database, Set<Key> keys) {}

    @Override
    public void replaced(int database) {}
}
