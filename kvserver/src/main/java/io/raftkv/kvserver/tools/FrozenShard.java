package io.raftkv.kvserver.tools;

import io.raftkv.kvserver.command.dump.ShardDump;
import io.raftkv.kvserver.engine.StoredEngine;
import io.raftkv.kvserver.resources.ServerMemory;
import io.raftkv.kvserver.shard.ShardGroup;
import io.raftkv.rdb.DumpOutput;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The state of a shard at one moment, as the records of an RDB file.
 *
 * <p>Threads: that of its stream.
 */
record FrozenShard(
        ShardGroup group, ShardDump dump, List<ShardDump.Content> contents, ServerMemory memory, Runnable onRelease)
        implements BackupStream.Source {
    private static final Logger LOG = LoggerFactory.getLogger(FrozenShard.class);

    @Override
    public void encode(DumpOutput out) {
        contents.forEach(content -> dump.write(content, out));
    }

    @Override
    public long encodedKeys() {
        return dump.written();
    }

    @Override
    public long readerBytes() {
        return group.isInHeap() ? 0 : StoredEngine.READER_BYTES;
    }

    @Override
    public boolean isInTheWay() {
        return group.isInHeap() && memory.isShort();
    }

    @Override
    public @Nullable String obstacle() {
        if (group.isClosedForMemory()) {
            return "ERR the backup has ended, because this server lacks the memory for the shard; ask another server";
        }
        return group.isLoading()
                ? "ERR the backup has ended, because this server gets a new copy of the shard; ask another server"
                : null;
    }

    @Override
    public void release() {
        dump.endReading();
        onRelease.run();
        try {
            group.execute(dump::close);
        } catch (RejectedExecutionException closed) {
            LOG.debug("shard {}: the backup has ended after the server was closed", group.shard());
        }
    }
}
