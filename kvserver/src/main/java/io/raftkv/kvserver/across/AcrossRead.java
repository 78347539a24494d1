package io.raftkv.kvserver.across;

import io.raftkv.kvserver.across.Plan.Share;
import io.raftkv.kvserver.apply.DataCommands;
import io.raftkv.kvserver.command.Queued;
import io.raftkv.kvserver.plain.AcrossWork.Look;
import io.raftkv.kvserver.plain.ShardClient;
import io.raftkv.kvserver.plain.ShardWork;
import io.raftkv.kvserver.shard.KeyStamps.Stamp;
import io.raftkv.kvserver.shard.request.ShardRead;
import io.raftkv.protocol.WrongShard;
import io.raftkv.resp.RespValue;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Reads keys of several shards as they were at one moment, without log entries. Each round asks all shards, which wait for the locks of these
 * keys. If no key has changed since the round before, all values were valid when that round ended.
 *
 * <p>Keys that change all the time are read under locks at last.
 *
 * <p>Threads: the loop of the connection.
 */
final class AcrossRead {
    private static final int MAX_ROUNDS = 4;

    private final Errand errand;
    private final List<Queued> commands;
    private final Consumer<RespValue> result;
    private final Runnable underLocks;

    private final Plan plan;
    private final List<Share> shares;
    private final boolean isCompared;

    // By shard.
    private final Map<Integer, RespValue> replies = new TreeMap<>();
    private final Map<Integer, Stamp> stamps = new HashMap<>();
    private final Map<Integer, Long> largeBytes = new HashMap<>();

    private int rounds;
    /** The shards that have not replied in this round. */
    private int open;

    private boolean hasChanged;
    private boolean hasGrown;
    private @Nullable RespValue failure;

    /**
     * @param underLocks executes the commands as a transaction instead
     * @param result receives an array with the replies to the first commands, or an error for all
     */
    AcrossRead(Errand errand, List<Queued> commands, Runnable underLocks, Consumer<RespValue> result) {
        this.errand = errand;
        this.commands = commands;
        this.underLocks = underLocks;
        this.result = result;
        this.plan = new Plan(errand.routes, List.of(), commands);
        this.shares = plan.shares();
        // EXEC compares the versions of WATCH.
        this.isCompared = shares.size() > 1 && commands.get(0).command() != DataCommands.versions();
    }

    void start() {
        open = shares.size();
        hasChanged = false;
        hasGrown = false;
        for (Share share : shares) {
            ShardClient leader = errand.shards.client(share.shard());
            long small = leader.smallReplyBytes(errand.reply, shares.size());
            Stamp known = isCompared ? stamps.getOrDefault(share.shard(), Stamp.NONE) : null;
            Look work = new Look(largeBytes.getOrDefault(share.shard(), small), known, share.commands());
            leader.look(work, errand.reply, value -> replied(share.shard(), value));
        }
    }

    private void replied(int shard, RespValue value) {
        long bytes = ShardWork.Read.bytesOfLarge(value);
        if (bytes > 0) {
            largeBytes.put(shard, bytes);
            stamps.remove(shard);
            hasGrown = true;
        } else if (value.isError()) {
            failure = errand.learns(value) && failure != null ? failure : value;
        } else if (!Look.repliesIn(value).isNull()) {
            replies.put(shard, Look.repliesIn(value));
            stamps.put(shard, Look.stampIn(value));
            hasChanged = true;
        }
        if (--open == 0) {
            endRound();
        }
    }

    private void endRound() {
        if (failure != null && WrongShard.parse(failure) == null) {
            result.accept(failure);
        } else if (failure != null) {
            // Only a transaction can let a migration pause.
            boolean isStarved = isCompared && errand.refusals() >= MAX_ROUNDS;
            errand.follow(
                    isStarved ? underLocks : () -> new AcrossRead(errand, commands, underLocks, result).start(),
                    result);
        } else if (hasGrown) {
            reserve();
        } else if (!isCompared || !hasChanged) {
            result.accept(plan.merge(replies));
        } else if (++rounds < MAX_ROUNDS) {
            start();
        } else {
            underLocks.run();
        }
    }

    /** Reserves the memory for large replies before the leaders send them. */
    private void reserve() {
        long bytes = largeBytes.values().stream().mapToLong(Long::longValue).sum();
        long most = errand.reply.connection().maxReplyBytes();
        errand.reply.willBeCopied();
        if (bytes > most) {
            result.accept(ShardRead.tooLarge(bytes, most));
        } else if (errand.reply.reserve(bytes, this::reserve, result)) {
            start();
        }
    }
}
