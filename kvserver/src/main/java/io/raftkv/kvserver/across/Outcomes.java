package io.raftkv.kvserver.across;

import io.netty.channel.EventLoop;
import io.raftkv.kvserver.apply.TransactionId;
import io.raftkv.kvserver.apply.TransactionPart.Terms;
import io.raftkv.kvserver.plain.AcrossWork;
import io.raftkv.kvserver.plain.DatabaseShards;
import io.raftkv.resp.Reply;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Brings the outcomes of transactions to the shards that have their locks. Any server may take these steps, any number of times.
 *
 * <p>Threads: one event loop.
 */
final class Outcomes {
    /** The delay before the home shard drops a finished commit. One log entry drops all commits of this time. */
    private static final int FORGET_MS = 100;

    private final EventLoop loop;
    private final DatabaseShards shards;
    private final Reply own;
    /** By home. */
    private final Map<Integer, List<TransactionId>> executed = new HashMap<>();

    private final Set<TransactionId> settling = new HashSet<>();

    /** @param own belongs to no client, because locks must end also if the client has gone */
    Outcomes(EventLoop loop, DatabaseShards shards, Reply own) {
        this.loop = loop;
        this.shards = shards;
        this.own = own;
    }

    /**
     * Lets the other shards execute their parts, after the home has. {@code then} also runs if one of them has not replied in time.
     *
     * @param ofClient shows the leaders which client writes
     */
    void commit(Terms terms, DatabaseShards ofClient, Reply reply, Runnable then) {
        finish(new AcrossWork.Finish(true, terms.id()), terms.others(), ofClient, reply, isEverywhere -> {
            if (isEverywhere && !terms.others().isEmpty()) {
                forget(terms);
            }
            then.run();
        });
    }

    /** Ends the locks of a transaction that the home will never commit. */
    void abort(TransactionId id, List<Integer> locked, Runnable then) {
        finish(new AcrossWork.Finish(false, id), locked, shards, own, isEverywhere -> then.run());
    }

    private static void finish(
            AcrossWork work, List<Integer> locked, DatabaseShards leaders, Reply reply, Consumer<Boolean> then) {
        if (locked.isEmpty()) {
            then.accept(true);
            return;
        }
        List<RespValue> results = new ArrayList<>();
        for (int shard : locked) {
            leaders.client(shard).repeat(work, reply, value -> {
                results.add(value);
                if (results.size() == locked.size()) {
                    then.accept(results.stream().noneMatch(RespValue::isError));
                }
            });
        }
    }

    /** If this entry gets lost, the home finds the commit overdue. */
    private void forget(Terms terms) {
        List<TransactionId> ids = executed.computeIfAbsent(terms.home(), home -> new ArrayList<>());
        ids.add(terms.id());
        if (ids.size() == 1) {
            loop.schedule(
                    () -> {
                        executed.remove(terms.home());
                        shards.client(terms.home()).repeat(new AcrossWork.Forget(ids), own, value -> {});
                    },
                    FORGET_MS,
                    TimeUnit.MILLISECONDS);
        }
    }

    /** Ends a transaction in all shards: as a commit if its home has executed it, and otherwise as an abort. A failure leaves it overdue. */
    void settle(Terms terms) {
        if (!settling.add(terms.id())) {
            return;
        }
        Runnable end = () -> settling.remove(terms.id());
        shards.client(terms.home()).repeat(new AcrossWork.Settle(terms.id()), own, verdict -> {
            if (verdict.isError()) {
                end.run();
            } else if (verdict.asLong() == 1) {
                commit(terms, shards, own, end);
            } else {
                abort(terms.id(), terms.others(), end);
            }
        });
    }
}
