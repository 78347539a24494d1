package io.raftkv.transfer.archive;

import io.raftkv.kvserver.command.dump.ShardDump;
import io.raftkv.rdb.DumpOutput;
import java.util.BitSet;

/**
 * Keys of one shard that a {@link Rebuild} has found. They are valid only while its listener runs.
 *
 * <p>Threads: that of the listener.
 */
public final class Piece {
    private static final int PART_BYTES = 64 << 10;

    private final int shard;
    private final ShardDump dump;
    private final ShardDump.Content content;

    Piece(int shard, ShardDump dump, ShardDump.Content content) {
        this.shard = shard;
        this.dump = dump;
        this.content = content;
    }

    public int shard() {
        return shard;
    }

    /** Returns whether these are the databases of the plain port. Otherwise they are keys of cluster clients. */
    public boolean isPlain() {
        return content.databases().equals(ShardDump.Databases.PLAIN);
    }

    /** Returns the hash slots whose keys no other piece has, in a new set. Empty for the plain port. */
    public BitSet slots() {
        return isPlain() ? new BitSet() : (BitSet) content.slots().clone();
    }

    /** Returns the index of the last entry whose effects are contained. */
    public long index() {
        return dump.index();
    }

    /** Returns the cluster time of the last write. */
    public long timeMs() {
        return dump.timeMs();
    }

    boolean isEmpty() {
        return slots().isEmpty() && dump.keys(content) == 0;
    }

    /** Writes the records of an RDB file, without its head and end. Returns the number of keys, with expired ones that it has left out. */
    public long writeTo(DumpOutput.Receiver records) {
        long before = dump.written();
        dump.write(content, new DumpOutput(records, PART_BYTES));
        return dump.written() - before;
    }
}
