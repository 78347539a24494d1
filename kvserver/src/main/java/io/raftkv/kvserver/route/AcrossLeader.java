package io.raftkv.kvserver.route;

import io.raftkv.kvserver.apply.AcrossEntries;
import io.raftkv.kvserver.apply.Footprint;
import io.raftkv.kvserver.apply.Ownership;
import io.raftkv.kvserver.apply.Sharing;
import io.raftkv.kvserver.apply.TransactionId;
import io.raftkv.kvserver.cluster.ShardTable;
import io.raftkv.kvserver.command.Args;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.KeyWalk;
import io.raftkv.kvserver.command.Queued;
import io.raftkv.kvserver.command.ScanRequest;
import io.raftkv.kvserver.command.key.KeyCount;
import io.raftkv.kvserver.command.key.KeysRequest;
import io.raftkv.kvserver.engine.Position;
import io.raftkv.kvserver.engine.View;
import io.raftkv.kvserver.metrics.CommandStatistics;
import io.raftkv.kvserver.plain.AcrossWork;
import io.raftkv.kvserver.plain.ShardWork;
import io.raftkv.kvserver.pubsub.PlainCache;
import io.raftkv.kvserver.route.Writes.Turn;
import io.raftkv.kvserver.script.Script;
import io.raftkv.kvserver.shard.KeyStamps.Stamp;
import io.raftkv.kvserver.shard.SessionToken;
import io.raftkv.kvserver.shard.ShardGroup;
import io.raftkv.kvserver.shard.request.KeyUse;
import io.raftkv.kvserver.shard.request.ShardRead;
import io.raftkv.kvserver.shard.request.ShardTask;
import io.raftkv.protocol.ErrorCode;
import io.raftkv.protocol.Feature;
import io.raftkv.raft.Bytes;
import io.raftkv.resp.ForwardedReply;
import io.raftkv.resp.Reply;
import io.raftkv.resp.RespValue;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Executes {@link AcrossWork} on the shards that this server leads.
 *
 * <p>Threads: the loops of the connections.
 */
final class AcrossLeader {

    private static final RespValue REOPENED = RespValue.error("TRYAGAIN the replica was closed or opened meanwhile");

    private final LocalShards shards;
    private final ShardTable table;
    private final CommandStatistics statistics;

    AcrossLeader(LocalShards shards, CommandStatistics statistics) {
        this.shards = shards;
        this.table = shards.table;
        this.statistics = statistics;
    }

    void execute(int shard, AcrossWork work, @Nullable PlainCache cache, Reply reply) throws CommandException {
        ShardGroup group = table.group(shard);
        if (!Feature.ONE_KEYSPACE.isIn(shards.levels.level())) {
            throw new CommandException("TRYAGAIN this server has not learned of the upgrade yet");
        } else if (group == null) {
            reply.send(table.redirect(shard, 0));
        } else if (work instanceof AcrossWork.Part part) {
            part(group, part, reply);
        } else if (work instanceof AcrossWork.Look look) {
            look(group, look, cache, reply);
        } else if (work instanceof AcrossWork.Try tried) {
            shards.submit(shards.writes.tried(shard, tried), reply);
        } else if (work instanceof AcrossWork.Finish finish) {
            end(shard, AcrossEntries.finish(finish.id(), finish.commits()), reply);
        } else if (work instanceof AcrossWork.Forget forget) {
            end(shard, AcrossEntries.forget(forget.ids()), reply);
        } else if (work instanceof AcrossWork.Settle settle) {
            settle(group, settle.id(), reply);
        } else if (work instanceof AcrossWork.Walk walk) {
            int slot = Position.hashSlotOf(walk.position());
            ShardRead page = new WalkRead(walk, reply.connection().maxReplyBytes());
            shards.submit(ShardTask.readShard(slot, 0, page).inShard(shard), reply);
        } else if (work instanceof AcrossWork.FindScript find) {
            findScript(group, find.digest(), reply);
        } else if (work instanceof AcrossWork.Share share) {
            long session = shards.writes.numberOf(new Turn(share.session(), share.sequence()));
            Bytes entry = Sharing.encode(share.database(), share.step(), share.run(), session, share.sequence());
            shards.submit(ShardTask.writeShard(ShardTask.NO_SLOT, entry, false).inShard(shard), reply);
        }
    }

    private void part(ShardGroup group, AcrossWork.Part work, Reply reply) throws CommandException {
        if (work.part().terms().shards().stream().anyMatch(shard -> shard >= table.shards())) {
            // A lock for a home shard that does not exist would never be released.
            throw new CommandException("TRYAGAIN this server does not know all shards of the transaction");
        } else if (work.keepSlotsMs() > 0) {
            group.keepSlotsFor(work.keepSlotsMs());
        }
        Turn turn = new Turn(work.session(), work.sequence());
        shards.write(shards.writes.part(group.shard(), work.part(), work.mayWait(), turn), reply);
    }

    private void end(int shard, Bytes entry, Reply reply) {
        ShardTask task = ShardTask.writeShard(ShardTask.NO_SLOT, entry, false);
        shards.submit(task.inShard(shard).using(KeyUse.ENDS_TRANSACTION), reply);
    }

    /**
     * Replies whether a transaction has committed. First, a fence takes the sequence number of the commit in its session. So a commit that is
     * not in the log yet can no longer succeed.
     */
    private void settle(ShardGroup group, TransactionId id, Reply reply) throws CommandException {
        long session = shards.writes.numberOf(new Turn(new SessionToken(id.group(), id.session()), id.sequence()));
        ShardRead verdict = view -> table.group(group.shard()) == group
                ? RespValue.integer(group.transactions().hasCommitted(id) ? 1 : 0)
                : REOPENED;
        end(group.shard(), AcrossEntries.fence(session, id.sequence()), new ForwardedReply(reply) {
            @Override
            public void send(RespValue fenced) {
                if (ErrorCode.of(fenced).isTemporary()) {
                    reply.send(fenced); // The fence may not be in the log.
                } else {
                    shards.submit(
                            ShardTask.readShard(ShardTask.NO_SLOT, 0, verdict).inShard(group.shard()), reply);
                }
            }
        });
    }

    /** The empty read waits until this replica has applied all acknowledged writes. */
    private void findScript(ShardGroup group, String digest, Reply reply) {
        ShardRead barrier = view -> table.group(group.shard()) == group ? RespValue.ok() : REOPENED;
        shards.submit(
                ShardTask.readShard(ShardTask.NO_SLOT, 0, barrier).inShard(group.shard()), new ForwardedReply(reply) {
                    @Override
                    public void send(RespValue passed) {
                        if (passed.isError()) {
                            reply.send(passed);
                            return;
                        }
                        group.readScripts(scripts -> {
                            Script script = scripts.find(digest);
                            RespValue text = script == null ? RespValue.nil() : RespValue.bulk(script.text());
                            connection().eventLoop().execute(() -> reply.send(text));
                        });
                    }
                });
    }

    private void look(ShardGroup group, AcrossWork.Look work, @Nullable PlainCache cache, Reply reply)
            throws CommandException {
        List<Queued> commands = work.commands();
        Footprint footprint = Footprint.of(List.of(), commands);
        ShardRead reads = new PipelinedReads(
                new ShardWork.Read(work.mostBytes(), commands),
                shards,
                reply.connection().maxReplyBytes(),
                statistics);
        ShardRead noted = cache == null ? reads : cache.observed(group.shard(), Queued.keysRead(commands), reads);
        ShardTask task =
                ShardTask.readShard(ShardTask.NO_SLOT, 0, new StampedRead(group, footprint, work.known(), noted));
        shards.submit(task.inShard(group.shard()).using(KeyUse.waiting(footprint)), reply);
    }

    /** Executes reads unless their keys have a known stamp. */
    private static final class StampedRead implements ShardRead {
        private final ShardGroup group;
        private final Footprint footprint;
        private final @Nullable Stamp known;
        private final ShardRead reads;
        private Stamp stamp = Stamp.NONE;

        StampedRead(ShardGroup group, Footprint footprint, @Nullable Stamp known, ShardRead reads) {
            this.group = group;
            this.footprint = footprint;
            this.known = known;
            this.reads = reads;
        }

        @Override
        public void servedBy(Ownership shard) {
            stamp = Stamp.NONE;
            reads.servedBy(shard);
        }

        @Override
        public long replyBytes(View view) {
            // A read that continues in the background keeps the stamp of its state, or has none.
            if (known != null && group.group().loop().inLoop()) {
                stamp = group.stampOf(footprint, view);
            }
            return isUnchanged() ? 0 : reads.replyBytes(view);
        }

        private boolean isUnchanged() {
            return stamp.equals(known) && !stamp.equals(Stamp.NONE);
        }

        @Override
        public RespValue read(View view) {
            RespValue replies = isUnchanged() ? RespValue.nil() : reads.read(view);
            return replies.isError() ? replies : AcrossWork.Look.result(stamp, replies);
        }

        @Override
        public void repliedFromFrozenState() {
            reads.repliedFromFrozenState();
        }
    }

    /** Visits a limited number of keys. */
    private static final class WalkRead implements ShardRead {
        private final AcrossWork.Walk work;
        private final long maxBytes;
        private long end;

        WalkRead(AcrossWork.Walk work, long maxBytes) {
            this.work = work;
            this.maxBytes = maxBytes;
        }

        @Override
        public void servedBy(Ownership shard) {
            end = Position.firstOf(shard.endOfRun(Position.hashSlotOf(work.position())));
        }

        @Override
        public RespValue read(View view) {
            try {
                KeyWalk walk = newWalk(work.command());
                long next = walk.walk(view, work.position(), end);
                RespValue page = walk.answer(next);
                return page.isError() ? page : RespValue.array(RespValue.integer(next), page);
            } catch (CommandException e) {
                return e.reply();
            }
        }

        private KeyWalk newWalk(byte[][] command) throws CommandException {
            if (command.length == 1) {
                return new KeyCount();
            }
            return Args.is(command[0], "KEYS")
                    ? new KeysRequest(command[1], maxBytes)
                    : ScanRequest.parse(command, false);
        }
    }
}
