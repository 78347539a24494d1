package io.raftkv.kvserver.route;

import io.netty.channel.EventLoop;
import io.raftkv.kvserver.apply.SlotEntries;
import io.raftkv.kvserver.cluster.ShardTable;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.plain.ShardClient;
import io.raftkv.kvserver.plain.ShardWork;
import io.raftkv.protocol.ErrorCode;
import io.raftkv.protocol.Feature;
import io.raftkv.protocol.KeySlot;
import io.raftkv.protocol.SlotOwners;
import io.raftkv.resp.CommandSpec;
import io.raftkv.resp.Reply;
import io.raftkv.resp.RespConnection;
import io.raftkv.resp.RespValue;
import java.util.BitSet;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Executes a command on all shards of the cluster, by one log entry for each: FLUSHALL, SCRIPT LOAD and others. The reply comes when all shards
 * have their entry.
 *
 * <p>A command may be executed twice on a shard, so it must not matter how often. That also covers slots that move meanwhile: each shard
 * names the slots that it has served, and the command is repeated where the others are.
 *
 * <p>Threads: the loop of the connection.
 */
public final class AllShards {
    private static final Logger LOG = LoggerFactory.getLogger(AllShards.class);

    /** Longer than an election, and shorter than the patience of clients. */
    private static final int TIMEOUT_MS = 10_000;
    /** The same for shards without databases, if the client has no cluster support. */
    private static final int UNUSED_TIMEOUT_MS = 1_000;
    /** The pause before a repetition for slots that were on their way. */
    private static final int PAUSE_MS = 5;

    private final ShardTable table;
    private final UpgradeGate gate;
    private final LocalLeader leader;
    private final boolean isForPlainClients;

    /** @param isForPlainClients whether a shard may fail that has none of the databases */
    public AllShards(LocalShards shards, LocalLeader leader, boolean isForPlainClients) {
        this.table = shards.table;
        this.isForPlainClients = isForPlainClients;
        this.gate = shards.levels;
        this.leader = leader;
    }

    /** Executes a command as a barrier: after the earlier commands of the connection, and before the later ones. */
    public void execute(RespConnection connection, byte[][] command, Reply reply) {
        if (table.shards() == 0) {
            reply.error("CLUSTERDOWN this server has not received the shard map yet");
            return;
        }
        try {
            gate.check(CommandSpec.lowerCase(command[0]), Feature.FORWARDING);
        } catch (CommandException e) {
            reply.send(e.reply());
            return;
        }
        ClientState.orderOf(connection).barrier(reply::nil, done -> new Execution(command, reply, done).start());
    }

    private boolean mayFail(int shard) {
        return isForPlainClients && !table.servesPlainClients(shard);
    }

    private int timeoutMs(int shard) {
        if (mayFail(shard)) {
            return UNUSED_TIMEOUT_MS;
        }
        return isForPlainClients ? ShardClient.TIMEOUT_MS : TIMEOUT_MS;
    }

    private final class Execution {
        private final byte[][] command;
        private final boolean namesSlots = Feature.SPLITS.isIn(gate.level());
        private final Reply reply;
        private final Runnable done;
        private final long beginNanos = System.nanoTime();
        /** The slots that no shard has covered yet. */
        private final BitSet missing = new BitSet();
        /** The number of shards without a result. */
        private int open;
        /** By shard. */
        private final Map<Integer, String> failures = new TreeMap<>();
        /** The result of a shard that has executed the command. An error counts only if there is no other. */
        private @Nullable RespValue result;

        private boolean hasReplied;

        Execution(byte[][] command, Reply reply, Runnable done) {
            this.command = command;
            this.reply = reply;
            this.done = done;
        }

        void start() {
            missing.set(0, KeySlot.SLOTS);
            BitSet shards = ownersOfMissing();
            shards.set(0, table.shardsWithDatabases());
            send(shards, false);
        }

        /** A shard without slots is left out. It takes the scripts of another one with its first slots. */
        private BitSet ownersOfMissing() {
            BitSet shards = new BitSet();
            SlotOwners owners = table.owners();
            for (int slot = missing.nextSetBit(0);
                    slot >= 0;
                    slot = missing.nextSetBit(owners.rangeAt(slot).last() + 1)) {
                shards.set(owners.shardOf(slot));
            }
            return shards;
        }

        private void send(BitSet shards, boolean isRepetition) {
            EventLoop loop = reply.connection().eventLoop();
            BitSet wanted = isRepetition ? (BitSet) missing.clone() : new BitSet();
            ShardWork.ForAllShards work = new ShardWork.ForAllShards(command, namesSlots ? wanted : null);
            open = shards.cardinality();
            shards.stream().forEach(shard -> new ShardClient(table, shard, loop, leader)
                    .executeForAll(
                            work,
                            timeoutMs(shard),
                            reply,
                            (value, wasRepeated) -> ended(shard, covered(shard, value), wasRepeated || isRepetition)));
        }

        /** Notes the slots that need no repetition. Returns the result of the command. */
        private RespValue covered(int shard, RespValue value) {
            if (value.isError() || !namesSlots) {
                missing.andNot(table.owners().slotsOf(shard));
                return value;
            }
            SlotEntries.Report report = SlotEntries.Report.of(value);
            table.learn(report.owners());
            missing.andNot(report.served());
            return report.result();
        }

        private void ended(int shard, RespValue value, boolean wasRepeated) {
            open--;
            if (value.isError() && mayFail(shard)) {
                // The client never uses this shard.
                LOG.debug("shard {} has not executed a command for all shards: {}", shard, value.errorMessage());
            } else if (ErrorCode.of(value).isTemporary()) {
                failures.put(shard, value.errorMessage());
            } else if (value.isError() && !wasRepeated) {
                finish(value); // All shards have the same scripts, so they reply with the same error.
            } else if (!value.isNull() && (!value.isError() || result == null)) {
                // An error after a repetition can be the effect of the first attempt: the library exists already.
                result = value;
            }
            if (open == 0 && !hasReplied) {
                endRound();
            }
        }

        private void endRound() {
            if (!missing.isEmpty() && System.nanoTime() - beginNanos > TimeUnit.MILLISECONDS.toNanos(TIMEOUT_MS)) {
                ownersOfMissing().stream()
                        .forEach(shard -> failures.putIfAbsent(shard, "some of its slots are on their way"));
            }
            if (!failures.isEmpty()) {
                finish(RespValue.error(
                        "TRYAGAIN these shards have not executed the command, or may still do so; the others have: "
                                + failures));
            } else if (!missing.isEmpty()) {
                reply.connection()
                        .eventLoop()
                        .schedule(() -> send(ownersOfMissing(), true), PAUSE_MS, TimeUnit.MILLISECONDS);
            } else if (result != null) {
                finish(result);
            }
        }

        private void finish(RespValue value) {
            if (!hasReplied) {
                hasReplied = true;
                reply.send(value);
                done.run();
            }
        }
    }
}
