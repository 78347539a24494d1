package io.raftkv.kvserver.tools;

import io.netty.channel.EventLoop;
import io.raftkv.kvserver.cluster.ShardTable;
import io.raftkv.kvserver.save.FileSaves;
import io.raftkv.protocol.KeySlot;
import io.raftkv.protocol.SlotOwners;
import io.raftkv.rdb.RdbWriter;
import java.io.IOException;
import java.util.BitSet;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The databases of the plain port, wherever their shards are.
 *
 * <p>Threads: any.
 *
 * @param loop of the connections to the servers
 */
public record PlainData(ShardTable table, EventLoop loop) implements FileSaves.Data {
    private static final Logger LOG = LoggerFactory.getLogger(PlainData.class);
    /** Longer than an election, and the recovery of a transaction after it. */
    private static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(10);
    /** Each attempt holds the writes, so the pause between two of them doubles. */
    private static final long FIRST_PAUSE_MS = 100;

    @Override
    public void writeTo(RdbWriter out) throws IOException, InterruptedException {
        long begunNanos = System.nanoTime();
        RdbWriter.Mark empty = out.mark();
        for (long pauseMs = FIRST_PAUSE_MS; ; pauseMs *= 2) {
            try (Cut cut = new Cut(table, loop)) {
                int shared = table.sharedDatabase();
                cut.freeze(shards(shared), shared);
                cut.copyTo(out);
                return;
            } catch (IOException e) {
                if (!out.mark().equals(empty)
                        || System.nanoTime() - begunNanos + TimeUnit.MILLISECONDS.toNanos(pauseMs) > PATIENCE_NANOS) {
                    throw e;
                }
                LOG.info("could not freeze the databases ({}); retrying in {} ms", e.getMessage(), pauseMs);
            }
            Thread.sleep(pauseMs);
        }
    }

    private BitSet shards(int shared) {
        BitSet shards = new BitSet();
        shards.set(0, Math.max(1, table.shardsWithDatabases()));
        if (shared != 0) {
            SlotOwners owners = table.owners();
            for (int slot = 0; slot < KeySlot.SLOTS; slot = owners.rangeAt(slot).last() + 1) {
                shards.set(owners.shardOf(slot));
            }
            table.state().map().layout().migrations().forEach(migration -> shards.set(migration.target()));
        }
        return shards;
    }

    @Override
    public long writeCount() {
        return table.sum(group -> table.servesPlainClients(group.shard()) ? group.writeCount() : 0);
    }

    @Override
    public boolean countsAllWrites() {
        return shards(table.sharedDatabase()).stream().allMatch(shard -> table.group(shard) != null);
    }

    @Override
    public long keysLeftOut() {
        return table.sharedDatabase() == 0 ? table.sum(group -> group.engine().size(0)) : 0;
    }
}
