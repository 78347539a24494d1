package io.raftkv.kvserver.apply;

import io.raftkv.kvserver.apply.CommandLog.Observer;
import io.raftkv.kvserver.apply.OpenTransactions.Effect;
import io.raftkv.kvserver.apply.OpenTransactions.Lock;
import io.raftkv.kvserver.apply.OpenTransactions.Size;
import io.raftkv.kvserver.apply.TransactionPart.Terms;
import io.raftkv.kvserver.apply.WriteAttempts.Undo;
import io.raftkv.kvserver.command.Command;
import io.raftkv.kvserver.command.Queued;
import io.raftkv.kvserver.engine.Engine;
import io.raftkv.kvserver.engine.LargeArrays;
import io.raftkv.protocol.Feature;
import io.raftkv.raft.EntryInfo;
import io.raftkv.raft.MemoryState;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Executes the commands of one {@link TransactionPart}, tries them, or repeats the writes of a trial.
 *
 * <p>A trial records the writes that scripts call, not the scripts. So its repetition depends only on the locked keys, and on the time and the
 * random seed of the trial.
 *
 * <p>Threads: the loop of the shard.
 */
final class PartExecution extends Execution {
    /** The commit of a part must not fail. Its trial has kept the limits of a write. */
    static final Allowance UNLIMITED = new Allowance(MemoryState.FREE, Integer.MAX_VALUE, Integer.MAX_VALUE, -1);

    private final Terms terms;
    /** The lock whose writes are repeated, or null. */
    private @Nullable Lock repeated;
    /** The writes of the present attempt; null outside of a trial. */
    private @Nullable List<Effect> effects;

    private long effectBytes;
    /** The most memory of the trial up to its last write. The commit repeats nothing behind that. */
    private long peakBytes;

    PartExecution(
            CommandLog log,
            EntryInfo entry,
            int level,
            Allowance allowance,
            Engine engine,
            @Nullable Observer observer,
            Terms terms) {
        super(log, entry, level, allowance, engine, observer);
        this.terms = terms;
    }

    @Override
    int sharedDatabase() {
        return terms.database();
    }

    @Override
    long timeMs() {
        return repeated == null ? super.timeMs() : repeated.timeMs();
    }

    @Override
    long seedIndex() {
        return repeated == null ? super.seedIndex() : repeated.index();
    }

    /** Returns an array of replies, or the error of a limit. Then nothing has changed. */
    RespValue executeAll(List<Queued> commands, int length) {
        if (terms.shards().size() == 1 && commands.size() == 1 && terms.isPipeline() && !lacksScript(commands.get(0))) {
            return RespValue.array(
                    Objects.requireNonNull(alone(commands.get(0), length, true))); // Without a savepoint.
        }
        return Objects.requireNonNull(whole("exec", Undo.AT_LIMIT, length, true, () -> replies(commands)));
    }

    /** Like {@link #executeAll}, and undoes all changes. */
    RespValue tryAll(List<Queued> commands, int length) {
        return Objects.requireNonNull(whole("exec", Undo.ALWAYS, length, true, () -> {
            effects = new ArrayList<>();
            effectBytes = 0;
            peakBytes = 0;
            return replies(commands);
        }));
    }

    /** Returns the lock for the trial that has just succeeded. */
    Lock lock(Footprint footprint, boolean withPeak) {
        long growth = Math.max(0, log.writes.meter().grown());
        long beyond = peakBytes - effectBytes - growth;
        Size size = new Size(effectBytes, growth, withPeak && beyond > WriteAttempts.QUICK_BYTES ? beyond : 0);
        return new Lock(terms, seedIndex(), timeMs(), footprint, Objects.requireNonNull(effects), size);
    }

    private RespValue replies(List<Queued> commands) {
        boolean isDivisible = terms.isPipeline() && commands.size() > 1;
        return executeAll(commands, call -> call, isDivisible ? CommandEncoder.PIPELINE_REPLY_BYTES : Long.MAX_VALUE);
    }

    @Override
    RespValue execute(Queued call, long maxSteps) {
        Command command = call.command();
        if (effects == null || command.isScript() || !(command.isWrite() || isMessage(command))) {
            return super.execute(call, maxSteps);
        }
        Effect effect = new Effect(
                log.place, isInScript, new Queued(0, command, call.args().clone()));
        long bytes = effect.heapBytes();
        log.writes.meter().hold(bytes + padding(call.args()));
        effects.add(effect);
        effectBytes += bytes;
        RespValue reply = super.execute(call, maxSteps);
        peakBytes = log.writes.meter().peakBytes();
        return reply;
    }

    private long padding(byte[][] args) {
        return Feature.PADDED_ARRAYS.isIn(level)
                ? Arrays.stream(args)
                        .mapToLong(arg -> LargeArrays.padding(arg.length))
                        .sum()
                : 0;
    }

    /** Repeats the writes of a trial. */
    RespValue repeat(Lock lock) {
        repeated = lock;
        int place = log.place;
        // The savepoint lets a long commit start again on another thread.
        return Objects.requireNonNull(whole("exec", Undo.AT_LIMIT, lock.size().lastingBytes() / 4, true, () -> {
            for (Effect effect : lock.effects()) {
                log.place = effect.place();
                isInScript = effect.isInScript();
                execute(effect.call());
                step(1);
            }
            log.place = place;
            return RespValue.ok();
        }));
    }

    @Override
    Allowance allowed() {
        return repeated == null ? super.allowed() : UNLIMITED;
    }
}
