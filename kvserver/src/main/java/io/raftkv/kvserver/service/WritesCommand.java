package io.raftkv.kvserver.service;

import io.netty.channel.EventLoop;
import io.raftkv.kvserver.apply.StopEntries.Outcome;
import io.raftkv.kvserver.apply.WriteStops;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.Decimal;
import io.raftkv.kvserver.plain.DatabaseShards;
import io.raftkv.kvserver.plain.ShardWork;
import io.raftkv.kvserver.route.ClientState;
import io.raftkv.kvserver.route.LocalLeader;
import io.raftkv.kvserver.route.LocalShards;
import io.raftkv.protocol.Feature;
import io.raftkv.protocol.WriteStop;
import io.raftkv.resp.CommandSpec;
import io.raftkv.resp.Reply;
import io.raftkv.resp.RespConnection;
import io.raftkv.resp.RespValue;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/**
 * Executes RKV.WRITES, which changes the {@link WriteStops} of all shards (docs/adr/0049). The reply has the stops that are in force afterwards.
 *
 * <pre>
 * STOP owner [ms]   refuses writes. With a lease, writes wait instead
 * RESUME [owner]    ends the stop of an owner, or all stops without a lease
 * </pre>
 *
 * <p>Threads: the loops of the connections.
 */
final class WritesCommand {
    /** Longer than an election, and shorter than the patience of the tools. */
    private static final long PATIENCE_MS = 20_000;

    private static final int PAUSE_MS = 20;

    /**
     * Slots that were on their way during the first round may have brought the earlier stops, or none, to a shard that had its entry already.
     * The second round finds that shard.
     */
    private static final int RESTING_ROUNDS = 2;

    private final LocalShards shards;
    private final LocalLeader leader;
    /** Connections of their own to the leaders, so that no renewal waits behind the writes of clients. */
    private final Map<EventLoop, DatabaseShards> byLoop = new ConcurrentHashMap<>();

    WritesCommand(LocalShards shards, LocalLeader leader) {
        this.shards = shards;
        this.leader = leader;
    }

    void execute(RespConnection connection, byte[][] args, Reply reply) throws CommandException {
        ShardWork work = parse(args);
        shards.levels.check("rkv.writes", Feature.WRITE_STOP);
        DatabaseShards leaders =
                byLoop.computeIfAbsent(connection.eventLoop(), loop -> new DatabaseShards(shards.table, loop, leader));
        leaders.checkKnown();
        ClientState.orderOf(connection).barrier(reply::nil, done -> new Change(leaders, work, reply, done).round());
    }

    private static ShardWork parse(byte[][] args) throws CommandException {
        String owner = args.length > 2 ? new String(args[2], StandardCharsets.UTF_8) : "";
        if (args.length > 2 && !WriteStop.isOwner(owner)) {
            throw new CommandException(
                    "ERR the owner of a stop has 1 to " + WriteStop.MAX_OWNER_CHARS + " printable characters");
        }
        return switch (CommandSpec.lowerCase(args[1]) + "/" + args.length) {
            case "stop/3" -> new ShardWork.Stop(owner, WriteStops.LASTING);
            case "stop/4" -> new ShardWork.Stop(owner, lease(args[3]));
            case "resume/2", "resume/3" -> new ShardWork.Resume(owner);
            default -> throw new CommandException("ERR use RKV.WRITES STOP owner [ms], or RKV.WRITES RESUME [owner]");
        };
    }

    private static long lease(byte[] text) throws CommandException {
        long ms = Decimal.parse(text);
        if (ms < 1 || ms > ShardWork.Stop.MAX_LEASE_MS) {
            throw new CommandException("ERR the lease of a stop has 1 to " + ShardWork.Stop.MAX_LEASE_MS + " ms");
        }
        return ms;
    }

    /** Sends one entry to all shards, round after round, until they rest. */
    private final class Change {
        private final DatabaseShards leaders;
        private final ShardWork work;
        private final Reply reply;
        private final Runnable done;
        private final long endNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(PATIENCE_MS);

        /** A shard may know more of them than this server. */
        private int knownShards;

        private int restingRounds;

        Change(DatabaseShards leaders, ShardWork work, Reply reply, Runnable done) {
            this.leaders = leaders;
            this.work = work;
            this.reply = reply;
            this.done = done;
        }

        private long leftMs() {
            return TimeUnit.NANOSECONDS.toMillis(endNanos - System.nanoTime());
        }

        void round() {
            int count = Math.max(knownShards, shards.table.shards());
            int timeoutMs = (int) Math.max(1_000, leftMs());
            SortedMap<Integer, RespValue> results = new TreeMap<>();
            for (int number = 0; number < count; number++) {
                int shard = number;
                leaders.client(shard).repeat(work, timeoutMs, reply, result -> {
                    results.put(shard, result);
                    if (results.size() == count) {
                        ended(results);
                    }
                });
            }
        }

        private void ended(SortedMap<Integer, RespValue> results) {
            List<WriteStop> stops = new ArrayList<>();
            List<Integer> busy = new ArrayList<>();
            for (Map.Entry<Integer, RespValue> result : results.entrySet()) {
                if (result.getValue().isError()) {
                    finish(unfinished(result.getValue().errorMessage() + " (shard " + result.getKey() + ")"));
                    return;
                }
                Outcome outcome = Outcome.of(result.getValue());
                stops.addAll(outcome.stops());
                knownShards = Math.max(knownShards, outcome.shards());
                if (!outcome.rests() || outcome.shards() > results.size()) {
                    busy.add(result.getKey());
                }
            }
            restingRounds = busy.isEmpty() ? restingRounds + 1 : 0;
            if (restingRounds == RESTING_ROUNDS) {
                finish(WriteStop.toReply(WriteStop.merged(stops)));
            } else if (!busy.isEmpty() && leftMs() <= 0) {
                finish(unfinished("TRYAGAIN transactions or moves of slots have not ended in shard "
                        + busy.stream().map(String::valueOf).collect(Collectors.joining(", "))));
            } else {
                reply.connection()
                        .eventLoop()
                        .schedule(this::round, busy.isEmpty() ? 0 : PAUSE_MS, TimeUnit.MILLISECONDS);
            }
        }

        private static RespValue unfinished(String error) {
            return RespValue.error(
                    error + "; some shards may have the change; see raftkv ctl status, and repeat the command");
        }

        private void finish(RespValue result) {
            reply.send(result);
            done.run();
        }
    }
}
