package io.raftkv.kvserver.shard;

import io.raftkv.kvserver.apply.CommandLog;
import io.raftkv.kvserver.apply.Footprint;
import io.raftkv.kvserver.command.Command;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.engine.View;
import java.util.Arrays;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Shows whether some keys of database 0 have changed between two reads at one leader. A key that exists has its version. An absent key has the
 * index of the last change among the keys with its hash, because it may have come and gone.
 *
 * <p>This is no replicated state, and it costs nothing until the first read.
 *
 * <p>Threads: the loop of the shard.
 */
public final class KeyStamps implements CommandLog.Observer {
    private static final int HASHES = 4_096;
    /** The table is dropped after so many commands without a read. */
    private static final int MAX_COMMANDS = 100_000;

    /**
     * Equal stamps prove that no key has changed. Each change raises {@code newest}, or lowers {@code present}.
     *
     * @param newest the highest index of the keys
     * @param present the number of keys that exist
     */
    public record Stamp(long term, long newest, long present) {
        /** Equal to that of no read. */
        public static final Stamp NONE = new Stamp(0, 0, 0);
    }

    private final CommandLog log;
    /** Null while no read needs it. */
    private long @Nullable [] changedAt;

    private int commandsSinceRead;

    KeyStamps(CommandLog log) {
        this.log = log;
    }

    /** Returns the stamp of a footprint. The stamp of whole slots changes with each entry. */
    public Stamp of(Footprint footprint, View view, long term) {
        long newest = footprint.slots().isEmpty() ? 0 : log.lastIndex();
        long present = 0;
        for (Key key : footprint.keys()) {
            long version = view.version(key);
            present += version == 0 ? 0 : 1;
            newest = Math.max(newest, version == 0 ? table()[hashOf(key)] : version);
        }
        return new Stamp(term, newest, present);
    }

    private long[] table() {
        commandsSinceRead = 0;
        if (changedAt == null) {
            changedAt = new long[HASHES];
            Arrays.fill(changedAt, log.lastIndex());
        }
        return changedAt;
    }

    private static int hashOf(Key key) {
        return (int) key.position() & (HASHES - 1);
    }

    /** Forgets all changes, because some were not reported: those of a snapshot, or of slots that arrive. */
    void clear() {
        changedAt = null;
    }

    long heapBytes() {
        return changedAt == null ? 0 : (long) HASHES * Long.BYTES;
    }

    @Override
    public boolean isNeeded() {
        return changedAt != null;
    }

    @Override
    public void executed(int database, Command command, byte[][] args, Set<Key> changed) {
        long[] table = changedAt;
        if (table != null && ++commandsSinceRead > MAX_COMMANDS) {
            clear();
        } else if (table != null && database == 0) {
            for (Key key : changed) {
                table[hashOf(key)] = log.lastIndex();
            }
        }
    }

    @Override
    public void expired(int database, Set<Key> keys) {}

    @Override
    public void replaced(int database) {}
}
