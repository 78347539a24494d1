package io.raftkv.transfer.backup;

import io.raftkv.rdb.RdbRecord;
import io.raftkv.rdb.RdbWriter;
import io.raftkv.transfer.Inspection;
import io.raftkv.transfer.Keyspace;
import io.raftkv.transfer.ShardCopy;
import io.raftkv.transfer.Visitor;
import java.io.IOException;

/**
 * Writes shards into an RDB file, and decodes each value on the way. So a file that is complete can be restored.
 *
 * <p>Threads: one.
 */
public final class FileCopy implements Visitor {
    private final RdbFile file;
    private RdbWriter.Mark mark;
    private long keys;
    private long keysAtMark;

    public FileCopy(RdbFile file) {
        this.file = file;
        this.mark = file.mark();
    }

    /** Adds a shard to the file. */
    ShardCopy.Facts add(ShardCopy shard, ShardCopy.Listener progress) throws IOException {
        return shard.read(this, writing(progress));
    }

    /** Adds all keys of a keyspace to the file. */
    public void add(Keyspace keyspace, ShardCopy.Listener progress) throws IOException {
        keyspace.read(this, writing(progress));
    }

    private ShardCopy.Listener writing(ShardCopy.Listener progress) {
        return (records, part) -> {
            file.write(records);
            progress.received(records, part);
        };
    }

    public long keys() {
        return keys;
    }

    @Override
    public void value(int database, RdbRecord.Value value) throws IOException {
        Inspection.decode(value);
        keys += value.isLast() ? 1 : 0;
    }

    @Override
    public void mark() {
        mark = file.mark();
        keysAtMark = keys;
    }

    @Override
    public void withdraw() throws IOException {
        file.reset(mark);
        keys = keysAtMark;
    }
}
