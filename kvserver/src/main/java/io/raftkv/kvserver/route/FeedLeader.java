package io.raftkv.kvserver.route;

import io.raftkv.kvserver.apply.Ownership;
import io.raftkv.kvserver.apply.ReaderEntries;
import io.raftkv.kvserver.apply.Readers;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.feed.FeedLog;
import io.raftkv.kvserver.engine.View;
import io.raftkv.kvserver.plain.FeedReads;
import io.raftkv.kvserver.plain.FeedWork;
import io.raftkv.kvserver.shard.ShardGroup;
import io.raftkv.kvserver.shard.loop.Unobserved;
import io.raftkv.kvserver.shard.request.ShardRead;
import io.raftkv.kvserver.shard.request.ShardTask;
import io.raftkv.protocol.Feature;
import io.raftkv.raft.Bytes;
import io.raftkv.resp.Reply;
import io.raftkv.resp.RespValue;

/**
 * Executes {@link FeedWork} on the shards that this server leads.
 *
 * <p>Threads: the loops of the connections.
 */
final class FeedLeader {

    private static final RespValue REOPENED = RespValue.error("TRYAGAIN the replica was closed or opened meanwhile");
    private static final RespValue NO_HISTORY =
            RespValue.error("TRYAGAIN the shard is starting the history of its feed");

    private final LocalShards shards;

    FeedLeader(LocalShards shards) {
        this.shards = shards;
    }

    void execute(int shard, FeedWork work, Reply reply) throws CommandException {
        ShardGroup group = shards.table.group(shard);
        Feature needed =
                work instanceof FeedWork.Configure change ? change.feed().feature() : Feature.CHANGE_FEED;
        if (!needed.isIn(shards.levels.level())) {
            throw new CommandException("TRYAGAIN this server has not learned of the upgrade yet");
        } else if (group == null) {
            reply.send(shards.table.redirect(shard, 0));
        } else if (work instanceof FeedWork.Await await) {
            reply.willWait();
            group.awaitFeed(
                    await.known(), end -> reply.connection().eventLoop().execute(() -> reply.send(end.toReply())));
        } else if (work instanceof FeedWork.Configure configure) {
            propose(shard, ReaderEntries.feed(configure.feed()), reply);
        } else if (work instanceof FeedWork.Mark mark) {
            propose(shard, ReaderEntries.bookmark(mark.bookmark()), reply);
        } else if (work instanceof FeedWork.Unmark unmark) {
            propose(shard, ReaderEntries.forget(unmark.bookmark().name()), reply);
        } else {
            ShardRead read = new FeedRead(group, work);
            shards.submit(
                    ShardTask.readShard(ShardTask.NO_SLOT, FeedLog.DATABASE, read)
                            .inShard(shard),
                    reply);
        }
    }

    /** See {@link FeedWork.Description}. */
    private long heapShare() {
        long inHeap = shards.table.sum(group -> group.isInHeap() ? 1 : 0);
        return inHeap == 0 ? Long.MAX_VALUE : shards.memory.heapBytes() / inHeap;
    }

    private void propose(int shard, Bytes entry, Reply reply) {
        shards.submit(ShardTask.writeShard(ShardTask.NO_SLOT, entry, false).inShard(shard), reply);
    }

    /** Keeps the state beside the engine, because the read may continue on a frozen state. */
    private final class FeedRead implements ShardRead {
        private final ShardGroup group;
        private final FeedWork work;
        private Ownership slots;
        private Readers readers = Readers.NONE;
        private FeedLog log = new FeedLog(0);

        FeedRead(ShardGroup group, FeedWork work) {
            this.group = group;
            this.work = work;
            this.slots = group.ownership();
        }

        @Override
        public void servedBy(Ownership shard) {
            slots = shard;
            readers = group.readers();
            log = group.feed().freeze();
        }

        @Override
        public RespValue read(View view) {
            if (shards.table.group(group.shard()) != group) {
                return REOPENED;
            } else if (FeedReads.needsHistory(work, readers, log, shards.levels.level())) {
                // After a failure, the repeated work proposes it again.
                group.group().loop().execute(() -> group.propose(ReaderEntries.keepHistory(), Unobserved.INSTANCE));
                return NO_HISTORY;
            }
            return FeedReads.execute(
                    work, readers, slots, log, view, work instanceof FeedWork.Describe ? heapShare() : 0);
        }
    }
}
