package io.raftkv.kvserver.across;

import io.raftkv.kvserver.plain.DatabaseShards;
import io.raftkv.kvserver.plain.ShardClient;
import io.raftkv.protocol.SlotRange;
import io.raftkv.protocol.WrongShard;
import io.raftkv.resp.Reply;
import io.raftkv.resp.RespValue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * What all attempts for one request of a client have in common: the way to the shards, and the time that is left.
 *
 * <p>Threads: the loop of the connection.
 */
final class Errand {
    private static final int MAX_PAUSE_MS = 20;
    /** The routes are dropped after so many refusals. */
    private static final int REFUSALS_PER_DOUBT = 50;

    private static final RespValue NO_END = RespValue.error(
            "TRYAGAIN the command was not executed, because its slots move or are locked; for more: raftkv ctl status");

    final Routes routes;
    final Outcomes outcomes;
    final DatabaseShards shards;
    /** The number that the client uses for the cluster's keys. */
    final int database;
    /** Counts the memory. */
    final Reply reply;

    private int refusals;
    private int pauses;
    private int pausedMs;

    Errand(Routes routes, Outcomes outcomes, DatabaseShards shards, int database, Reply reply) {
        this.routes = routes;
        this.outcomes = outcomes;
        this.shards = shards;
        this.database = database;
        this.reply = reply;
    }

    /** Returns how often slots were not where they were expected. */
    int refusals() {
        return refusals;
    }

    /** Returns whether a result is a {@link WrongShard} error, and notes the owner that it names. */
    boolean learns(RespValue result) {
        SlotRange owner = WrongShard.parse(result);
        if (owner != null) {
            routes.learn(owner);
        }
        return owner != null;
    }

    /** Like {@link #repeat}, after slots have moved. */
    void follow(Runnable attempt, Consumer<RespValue> giveUp) {
        if (++refusals % REFUSALS_PER_DOUBT == 0) {
            routes.forget();
        }
        repeat(attempt, giveUp);
    }

    /** Makes another attempt after a pause that grows from 0, unless the time is over. */
    void repeat(Runnable attempt, Consumer<RespValue> giveUp) {
        int pauseMs = Math.min(pauses++, MAX_PAUSE_MS);
        pausedMs += pauseMs;
        if (pausedMs > ShardClient.TIMEOUT_MS) {
            giveUp.accept(NO_END);
        } else {
            reply.connection().eventLoop().schedule(attempt, pauseMs, TimeUnit.MILLISECONDS);
        }
    }

    /** Notes that the request has advanced, so that its time begins again. */
    void advanced() {
        pauses = 0;
        pausedMs = 0;
    }
}
