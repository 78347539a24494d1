package io.raftkv.kvserver.across;

import io.raftkv.kvserver.across.Plan.Share;
import io.raftkv.kvserver.apply.AcrossEntries;
import io.raftkv.kvserver.apply.ScriptDigests;
import io.raftkv.kvserver.apply.TransactionPart;
import io.raftkv.kvserver.apply.TransactionPart.Terms;
import io.raftkv.kvserver.command.Queued;
import io.raftkv.kvserver.command.RequestSize;
import io.raftkv.kvserver.command.Watched;
import io.raftkv.kvserver.plain.AcrossWork;
import io.raftkv.kvserver.plain.ShardClient;
import io.raftkv.kvserver.plain.TryOdds;
import io.raftkv.kvserver.shard.SessionToken;
import io.raftkv.protocol.ErrorCode;
import io.raftkv.protocol.WrongShard;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Executes commands in all their shards, or in none (docs/adr/0038).
 *
 * <ol>
 *   <li>All shards but the highest try their parts, and lock their keys.
 *   <li>The highest shard, the home, executes its part. That entry commits the transaction.
 *   <li>The others execute their parts, and unlock.
 * </ol>
 *
 * <p>The first attempt locks in all shards at once, and waits for no other lock. After a conflict, it locks in ascending order and waits. So no
 * two transactions wait for each other.
 *
 * <p>Threads: the loop of the connection.
 */
final class AcrossWrite {
    /** The result of a command such as RENAME whose keys are in different shards. Nothing was executed. */
    static final RespValue SPANS_SHARDS = RespValue.error("ERR the keys are in different shards");

    /** Longer than an election. It doubles each time that it was too short. */
    private static final int PATIENCE_MS = 2_000;
    /** The patience grows by 1 ms for so many bytes. */
    private static final int BYTES_PER_MS = 2_000;

    /** From so many refusals on, migrations pause for the transaction. */
    private static final int TOLERATED_REFUSALS = 3;

    private static final int KEEP_SLOTS_MS = 50;
    private static final int MAX_KEEP_SLOTS_MS = 5_000;

    private final Errand errand;
    private final List<Watched> watched;
    private final List<Queued> commands;
    private final boolean isPipeline;
    private final Consumer<RespValue> result;

    private long patienceMs;
    private boolean hasConflicted;

    /** @param result receives an array of replies, null if a watched key has changed, or an error for all commands */
    AcrossWrite(
            Errand errand,
            List<Watched> watched,
            List<Queued> commands,
            boolean isPipeline,
            Consumer<RespValue> result) {
        this.errand = errand;
        this.watched = watched;
        this.commands = commands;
        this.isPipeline = isPipeline;
        this.result = result;
        this.patienceMs = PATIENCE_MS + RequestSize.of(watched, commands).heapBytes() / BYTES_PER_MS;
    }

    /** Lets already the first attempt wait for locks. */
    AcrossWrite afterConflict() {
        hasConflicted = true;
        return this;
    }

    void start() {
        Plan plan = new Plan(errand.routes, watched, commands);
        List<Share> shares = plan.shares();
        if (!plan.isDivided()) {
            result.accept(SPANS_SHARDS);
        } else if (plan.hasMovedKeys()) {
            result.accept(RespValue.nullArray());
        } else if (shares.size() == 1 && !hasConflicted && errand.refusals() == 0) {
            tryFirst(plan, shares);
        } else {
            propose(plan, shares);
        }
    }

    /** Executes the writes of one shard as a read if they are likely to change nothing (docs/adr/0053). */
    private void tryFirst(Plan plan, List<Share> shares) {
        Share only = shares.get(0);
        ShardClient leader = errand.shards.client(only.shard());
        int kind = leader.chooseTry(only.commands());
        if (kind == TryOdds.NO_TRY) {
            propose(plan, shares);
            return;
        }
        AcrossWork work =
                new AcrossWork.Try(leader.smallReplyBytes(errand.reply, 1), errand.database, watched, only.commands());
        leader.attempt(kind, work, errand.reply, () -> propose(plan, shares), value -> {
            if (errand.learns(value)) {
                errand.follow(this::start, result);
            } else {
                result.accept(value);
            }
        });
    }

    private void propose(Plan plan, List<Share> shares) {
        errand.shards
                .client(shares.get(shares.size() - 1).shard())
                .takeTurn(errand.reply, turn -> new Attempt(plan, shares, turn).lockNext(), result);
    }

    private final class Attempt {
        private final Plan plan;
        private final List<Share> shares;
        /** Of the commit at the home. */
        private final ShardClient.Turn turn;

        private final Terms terms;
        private final PartReplies replies = new PartReplies(
                errand.shards.results(), errand.reply.connection().maxReplyBytes());
        /** The shards that have a lock, or may have one. */
        private final List<Integer> locked = new ArrayList<>();

        /** {@code ended <= sent}, in shares. */
        private int sent;

        private int ended;
        private @Nullable RespValue failure;

        Attempt(Plan plan, List<Share> shares, ShardClient.Turn turn) {
            this.plan = plan;
            this.shares = shares;
            this.turn = turn;
            this.terms = new Terms(
                    turn.id(),
                    shares.stream().map(Share::shard).toList(),
                    (int) Math.min(patienceMs, AcrossWork.MAX_MS),
                    errand.database,
                    isPipeline);
        }

        private AcrossWork work(Share share, SessionToken session, long sequence, boolean mayWait) {
            int excess = errand.refusals() - TOLERATED_REFUSALS;
            int keepSlotsMs = excess < 0 ? 0 : Math.min(MAX_KEEP_SLOTS_MS, KEEP_SLOTS_MS << Math.min(excess, 16));
            TransactionPart part = new TransactionPart(terms, share.watched(), share.commands());
            return new AcrossWork.Part(session, sequence, mayWait, keepSlotsMs, part);
        }

        void lockNext() {
            int others = shares.size() - 1;
            if (failure != null) {
                turn.giveBack();
                abort(failure);
            } else if (sent == others) {
                commit();
            } else {
                boolean mayWait = hasConflicted;
                List<Share> next = shares.subList(sent, mayWait ? sent + 1 : others);
                sent += next.size();
                for (Share share : next) {
                    errand.shards
                            .client(share.shard())
                            .once(
                                    (session, sequence) -> work(share, session, sequence, mayWait),
                                    errand.reply,
                                    value -> tried(share, value));
                }
            }
        }

        private void tried(Share share, RespValue value) {
            boolean isRefused = errand.learns(value) || value.equals(AcrossEntries.LOCKED);
            if (!isRefused && !value.isNull()) {
                locked.add(share.shard());
            }
            if (value instanceof RespValue.Array) {
                keep(share, value);
            } else if (failure == null || !isRefused) {
                failure = isUncertain(value)
                        ? RespValue.error("TRYAGAIN the command was not executed, because shard " + share.shard()
                                + " has not replied")
                        : value;
            }
            if (++ended == sent) {
                lockNext();
            }
        }

        private void keep(Share share, RespValue value) {
            if (failure == null) {
                replies.add(share.shard(), value);
                failure = replies.refusal();
            }
            if (failure != null) {
                replies.release(); // The other replies need the room to arrive.
            }
        }

        private static boolean isUncertain(RespValue value) {
            ErrorCode code = ErrorCode.of(value);
            return code == ErrorCode.UNKNOWN || code == ErrorCode.REPLYDROPPED;
        }

        private void commit() {
            Share home = shares.get(shares.size() - 1);
            turn.send(
                    work(home, turn.session(), turn.sequence(), true),
                    errand.reply,
                    () -> abort(AcrossEntries.FENCED),
                    this::decided);
        }

        private void decided(RespValue value) {
            if (value instanceof RespValue.Array) {
                replies.add(terms.home(), value);
                // The reply waits for all shards. So each later command finds the changes, also one that takes no
                // notice of locks.
                errand.outcomes.commit(terms, errand.shards, errand.reply, () -> result.accept(replies.merge(plan)));
            } else if (value.isNull()
                    || errand.learns(value)
                    || value.equals(AcrossEntries.FENCED)
                    || ScriptDigests.isMissing(value)) {
                abort(value);
            } else {
                replies.release();
                if (!terms.others().isEmpty()) {
                    errand.outcomes.settle(terms); // Only the log of the home shows whether a copy was executed.
                }
                result.accept(value);
            }
        }

        private void abort(RespValue why) {
            replies.release();
            Runnable then;
            if (WrongShard.parse(why) != null) {
                then = () -> errand.follow(AcrossWrite.this::start, result);
            } else if (why.equals(AcrossEntries.LOCKED) || why.equals(AcrossEntries.FENCED)) {
                hasConflicted = true;
                patienceMs = why.equals(AcrossEntries.FENCED) ? 2L * terms.patienceMs() : patienceMs;
                then = () -> errand.repeat(AcrossWrite.this::start, result);
            } else if (ScriptDigests.isMissing(why)) {
                then = () -> result.accept(why); // The repetition would meet the locks of this attempt.
            } else {
                then = () -> {};
                result.accept(why);
            }
            errand.outcomes.abort(terms.id(), locked, then);
        }
    }
}
