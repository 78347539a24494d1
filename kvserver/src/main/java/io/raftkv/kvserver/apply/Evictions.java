package io.raftkv.kvserver.apply;

import io.raftkv.kvserver.command.Decimal;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.engine.Tx;
import io.raftkv.protocol.Feature;
import io.raftkv.raft.Bytes;
import io.raftkv.raft.session.SessionCommand;
import java.util.List;

/**
 * The entry that removes keys to make room. The leader chooses them by what only it knows, and names each with its version. So all replicas
 * remove the same keys, and a key that was written meanwhile stays.
 *
 * <pre>
 * arguments = (key | version)*
 * </pre>
 *
 * <p>Threads: any; no state.
 */
public final class Evictions {
    private Evictions() {}

    /** A key that may be removed. */
    public record Victim(Key key, long version) {}

    /** Returns the entry for keys of one database. Its result is the number of removed keys. */
    public static Bytes encode(int database, List<Victim> victims) {
        byte[][] args = new byte[1 + 2 * victims.size()][];
        args[0] = new byte[0];
        for (int i = 0; i < victims.size(); i++) {
            args[1 + 2 * i] = victims.get(i).key.bytes();
            args[2 + 2 * i] = Decimal.bytesOf(victims.get(i).version);
        }
        return SessionCommand.plainAround(LoggedCommand.encode(
                Feature.EVICTION.level(), LoggedCommand.EVICT, database, args, SessionCommand.ROOM_BYTES));
    }

    /** Returns the number of removed keys. */
    static int apply(Tx tx, byte[][] args) {
        int removed = 0;
        for (int i = 1; i + 1 < args.length; i += 2) {
            Key key = Key.of(args[i]);
            if (tx.contains(key) && tx.version(key) == Decimal.valueOf(args[i + 1])) {
                tx.remove(key);
                removed++;
            }
        }
        return removed;
    }
}
