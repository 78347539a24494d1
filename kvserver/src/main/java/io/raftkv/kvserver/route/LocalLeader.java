package io.raftkv.kvserver.route;

import io.raftkv.kvserver.apply.CommandEncoder;
import io.raftkv.kvserver.apply.SlotEntries;
import io.raftkv.kvserver.apply.StopEntries;
import io.raftkv.kvserver.cluster.ShardTable;
import io.raftkv.kvserver.command.Args;
import io.raftkv.kvserver.command.Command;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.Limits;
import io.raftkv.kvserver.command.PlainDatabases;
import io.raftkv.kvserver.command.Queued;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.metrics.CommandStatistics;
import io.raftkv.kvserver.plain.AcrossWork;
import io.raftkv.kvserver.plain.FeedWork;
import io.raftkv.kvserver.plain.LeaderLink;
import io.raftkv.kvserver.plain.ShardWork;
import io.raftkv.kvserver.plain.Waiter;
import io.raftkv.kvserver.pubsub.PlainCache;
import io.raftkv.kvserver.route.Writes.Turn;
import io.raftkv.kvserver.shard.ShardGroup;
import io.raftkv.kvserver.shard.delivery.Delivery;
import io.raftkv.kvserver.shard.delivery.ShardWrite;
import io.raftkv.kvserver.shard.request.BlockingCall;
import io.raftkv.kvserver.shard.request.KeyUse;
import io.raftkv.kvserver.shard.request.ShardRead;
import io.raftkv.kvserver.shard.request.ShardTask;
import io.raftkv.ledger.Account;
import io.raftkv.protocol.Feature;
import io.raftkv.raft.Bytes;
import io.raftkv.raft.session.SessionCommand;
import io.raftkv.resp.CommandSpec;
import io.raftkv.resp.Reply;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Executes {@link ShardWork} on the shards that this server leads: for its own clients, and for those of other servers.
 *
 * <p>Threads: the loops of the connections.
 */
public final class LocalLeader implements LeaderLink.Leader {
    /** A change of the write stops ends only when no slots are on their way. Longer than one of its rounds. */
    private static final int KEEP_SLOTS_MS = 500;

    private final LocalShards shards;
    private final ShardTable table;
    private final Limits limits;
    private final CommandStatistics statistics;
    private final AcrossLeader across;
    private final FeedLeader feed;

    public LocalLeader(LocalShards shards, CommandStatistics statistics) {
        this.shards = shards;
        this.table = shards.table;
        this.limits = shards.limits;
        this.statistics = statistics;
        this.across = new AcrossLeader(shards, statistics);
        this.feed = new FeedLeader(shards);
    }

    @Override
    public Account results() {
        return shards.memory.results;
    }

    @Override
    public Waiter await(int shard, ShardWork.Wait work, Reply reply) {
        try {
            Delivery request = request(shard, work, reply);
            request.submit();
            return request::endForwarded;
        } catch (CommandException e) {
            reply.send(e.reply());
            return hasClientGone -> {};
        }
    }

    /** Returns a request that waits for its keys. The caller must submit it. */
    public Delivery request(int shard, ShardWork.Wait work, Reply reply) throws CommandException {
        Queued queued = work.command();
        Command command = queued.command();
        Command.Blocking blocking = Objects.requireNonNull(command.blocking());
        shards.levels.check("rkv.forward", Feature.FORWARDING);
        int level = shards.writes.levelOf(List.of(queued));
        Bytes write =
                command.isWrite() ? shards.writes.waiting(queued, new Turn(work.session(), work.sequence())) : null;
        Key[] keys = command.anyKeys(queued.args(), limits);
        BlockingCall call = new BlockingCall(
                command,
                blocking,
                queued.database(),
                keys,
                queued.args(),
                level,
                Math.max(1, work.timeoutMs()),
                reply.connection().maxReplyBytes());
        call.hasWaited(work.waitedMs(), work.isRepeated());
        ShardTask task = ShardTask.blocking(slotOf(List.of(queued)), write, command.needsMemory(), call);
        return new Delivery(table, task.inShard(shard), reply);
    }

    @Override
    public void execute(int shard, ShardWork work, @Nullable PlainCache cache, Reply reply) {
        try {
            shards.levels.check("rkv.forward", Feature.FORWARDING);
            if (work instanceof ShardWork.Read read) {
                shards.submit(task(shard, read, cache, reply), reply);
            } else if (work instanceof ShardWork.Write write) {
                Turn turn = new Turn(write.session(), write.sequence());
                ShardWrite pipeline = shards.writes.pipeline(shard, slotOf(write.commands()), write.commands(), turn);
                if (write.commands().isEmpty()) { // It frees the last result of its session.
                    shards.submit(pipeline.toTask().using(KeyUse.ENDS_TRANSACTION), reply);
                } else {
                    shards.write(pipeline, reply);
                }
            } else if (work instanceof ShardWork.Try tried) {
                List<Queued> commands = tried.commands();
                shards.submit(
                        shards.writes.tried(shard, slotOf(commands), tried.watched(), commands, tried.mostBytes()),
                        reply);
            } else if (work instanceof AcrossWork ofClusterKeys) {
                across.execute(shard, ofClusterKeys, cache, reply);
            } else if (work instanceof FeedWork ofFeed) {
                feed.execute(shard, ofFeed, reply);
            } else if (work instanceof ShardWork.Exec exec) {
                Turn turn = new Turn(exec.session(), exec.sequence());
                int slot = slotOf(exec.commands());
                shards.write(shards.writes.transaction(shard, slot, exec.watched(), exec.commands(), turn), reply);
            } else if (work instanceof ShardWork.Once once) {
                write(once, reply);
            } else if (work instanceof ShardWork.Admit admit) {
                propose(
                        shard,
                        SessionCommand.openingCommand(admit.session().session(), 1, 1, CommandEncoder.nothing()),
                        reply);
            } else if (work instanceof ShardWork.Fix fix) {
                Queued queued = fix.command();
                Args given = new Args(queued.args(), shards.writes.levelOf(List.of(queued)));
                ShardRead fixed =
                        view -> RespValue.array(Arrays.stream(queued.command().withoutPresentState(view, given))
                                .map(RespValue::bulk)
                                .toList());
                shards.submit(
                        ShardTask.readShard(slotOf(List.of(queued)), queued.database(), fixed)
                                .inShard(shard),
                        reply);
            } else if (work instanceof ShardWork.ForAllShards part) {
                propose(shard, entry(shard, part), reply);
            } else if (work instanceof ShardWork.Stop stop) {
                changeStops(shard, StopEntries.stop(stop.owner(), stop.leaseMs()), reply);
            } else if (work instanceof ShardWork.Resume resume) {
                changeStops(shard, StopEntries.resume(resume.owner()), reply);
            } else if (work instanceof ShardWork.Count) {
                shards.submit(
                        ShardTask.readShard(ShardTask.NO_SLOT, 0, view -> count(shard))
                                .inShard(shard),
                        reply);
            } else {
                String label = String.valueOf(reply.connection().remoteAddress());
                propose(shard, SessionCommand.register(label, shards.memory.sessionLimits()), reply);
            }
        } catch (CommandException e) {
            reply.send(e.reply());
        }
    }

    private void propose(int shard, Bytes entry, Reply reply) {
        shards.submit(ShardTask.writeShard(ShardTask.NO_SLOT, entry, false).inShard(shard), reply);
    }

    private void changeStops(int shard, Bytes entry, Reply reply) throws CommandException {
        if (!Feature.WRITE_STOP.isIn(shards.levels.level())) {
            throw new CommandException("TRYAGAIN this server has not learned of the upgrade yet");
        }
        ShardGroup group = table.group(shard);
        if (group != null) {
            group.keepSlotsFor(KEEP_SLOTS_MS);
        }
        ShardTask task = ShardTask.writeShard(ShardTask.NO_SLOT, entry, false);
        shards.submit(task.inShard(shard).using(KeyUse.ENDS_TRANSACTION), reply);
    }

    /** Returns the hash slot that the shard must serve for the commands of a cluster client. */
    private int slotOf(List<Queued> commands) throws CommandException {
        int slot = ShardTask.NO_SLOT;
        for (Queued queued : commands) {
            Key[] keys = queued.database() == 0 ? queued.command().keys(queued.args(), limits) : ShardWrite.NO_KEYS;
            if (keys.length > 0 && slot != ShardTask.NO_SLOT && slot != keys[0].hashSlot()) {
                throw new CommandException(ClusterRoute.CROSSSLOT);
            }
            slot = keys.length > 0 ? keys[0].hashSlot() : slot;
        }
        return slot;
    }

    /**
     * Returns a single read of a whole database, in the order of its connection. The caller must submit it.
     *
     * @return null if this server does not lead the shard
     */
    @Nullable
    Delivery singleRead(Queued queued, Key[] keys, int level, Reply reply) {
        int shard = table.shardOfDatabase(queued.database());
        ShardGroup group = table.group(shard);
        if (group == null || !group.leads()) {
            return null;
        }
        Args args = Args.ofRead(queued.args(), level, reply.connection().maxReplyBytes());
        if (keys.length > 0) {
            args.withKey(queued.command().firstKey(queued.args()), keys[0]);
        }
        ShardRead read = new DataRead(queued.command(), args, statistics);
        return shards.inOrder(ShardTask.readDatabase(shard, queued.database(), keys, read), reply);
    }

    @Override
    public boolean readsAtFollowers() {
        return shards.routing.readsAtFollowers();
    }

    @Override
    public void readAtReplica(int shard, ShardWork.Read work, Reply reply) {
        try {
            shards.submit(task(shard, work, null, reply).atAnyReplica(), reply);
        } catch (CommandException e) {
            reply.send(e.reply());
        }
    }

    private ShardTask task(int shard, ShardWork.Read read, @Nullable PlainCache cache, Reply reply)
            throws CommandException {
        int database = read.commands().isEmpty() ? 0 : read.commands().get(0).database();
        ShardRead batch = new PipelinedReads(read, shards, reply.connection().maxReplyBytes(), statistics);
        return ShardTask.readShard(
                        slotOf(read.commands()),
                        database,
                        cache == null ? batch : cache.observed(shard, Queued.keysRead(read.commands()), batch))
                .inShard(shard);
    }

    private void write(ShardWork.Once once, Reply reply) throws CommandException {
        Queued write = once.command();
        shards.levels.check("rkv.forward", Feature.SPLITS); // Entries of earlier levels may have the keys of any slot.
        Turn turn = new Turn(once.session(), once.sequence(), once.ackedBelow());
        shards.write(
                shards.writes.command(write.command(), write.args(), slotOf(List.of(write)), ShardWrite.NO_KEYS, turn),
                reply);
    }

    private Bytes entry(int shard, ShardWork.ForAllShards work) throws CommandException {
        ShardGroup group = table.group(shard);
        BitSet wanted = work.wanted();
        if (wanted != null) {
            shards.levels.check("rkv.forward", Feature.SPLITS);
            return SlotEntries.reporting(entry(work.command()), wanted);
        } else if (group != null && group.ownership().hasChanged()) {
            throw new CommandException(
                    "TRYAGAIN slots have moved, and the server of the client does not know that yet");
        }
        return entry(work.command());
    }

    private Bytes entry(byte[][] command) throws CommandException {
        String name = CommandSpec.lowerCase(command[0]);
        return switch (name) {
            case "flushall" -> CommandEncoder.flush();
            case "script", "function" -> CommandEncoder.scripts(shards.levels.level(), command, limits);
            default -> throw new CommandException("ERR '" + name + "' is not a command for all shards");
        };
    }

    private RespValue count(int shard) {
        ShardGroup group = table.group(shard);
        List<RespValue> counts = new ArrayList<>();
        for (int database = 0; group != null && database < PlainDatabases.COUNT; database++) {
            int counted = table.storedIn(PlainDatabases.inEngine(database));
            counts.add(RespValue.integer(group.engine().size(counted)));
            counts.add(RespValue.integer(group.engine().expiringKeys(counted)));
        }
        return RespValue.array(counts);
    }
}
