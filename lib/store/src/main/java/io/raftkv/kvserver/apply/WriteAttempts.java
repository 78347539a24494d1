package io.raftkv.kvserver.apply;

import io.raftkv.kvserver.engine.Engine;
import io.raftkv.kvserver.engine.LimitException;
import io.raftkv.kvserver.engine.Meter;
import io.raftkv.kvserver.script.ScriptRun;
import io.raftkv.raft.MemoryState;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Executes each write to its end, or not at all (docs/adr/0022). A write is first tried with small limits on the loop. If these do not
 * suffice, it starts again as {@link LongWork}, with the limits of its {@link Allowance}.
 *
 * <p>A single command reaches a limit only before its first change. A transaction or a script, a <i>unit</i>, runs under a savepoint and is
 * undone. So its events and messages wait until it has ended.
 *
 * <p>Threads: the loop of the shard.
 */
final class WriteAttempts {
    /** A few ms. The limits of a quick attempt decide results, so a change needs a feature level. */
    static final long QUICK_STEPS = 20_000;

    /** All shards may take so much at the same time. */
    static final long QUICK_BYTES = 4 << 20;

    /** While results are bounded, a command of a short request stops before it copies so much from the engine. */
    private static final int BOUNDED_COPY_BYTES = 256 << 10;

    /** Of the events and messages that wait. */
    private static final long MAX_WAITING_BYTES = 4 << 20;

    private static final int EFFECT_BYTES = 128;

    private static final String UNCHANGED = "; nothing was changed";

    private final Supplier<Saved> rest;
    private final LongWork longWork;
    private final Meter meter;

    /** Whether the write was too long for the loop, and is applied again. */
    private boolean isRepeated;

    /** See {@link #countBeside}. */
    private long besideSteps;

    private boolean isQuickUnit;

    /** See {@link #boundResults}. */
    private long resultRoom = Long.MAX_VALUE;

    private final List<Runnable> effects = new ArrayList<>();
    private long effectBytes;
    private boolean effectsWait;

    /** @param rest saves the state outside the engine, */
    WriteAttempts(LongWork longWork, Supplier<Saved> rest) {
        this.longWork = longWork;
        this.meter = new Meter(QUICK_BYTES, longWork::reserveMemory);
        this.rest = rest;
    }

    /** The state outside the engine, as it was before a unit. */
    interface Saved {
        /** @param keepsScripts whether the scripts of EVAL stay in the cache. The commit of a trial does not store them */
        void restore(boolean keepsScripts);
    }

    /** When the changes of a write are taken back. */
    enum Undo {
        /** A single command. */
        NEVER,
        /** A unit. */
        AT_LIMIT,
        /** A trial. */
        ALWAYS
    }

    /**
     * A write that can be executed several times from the same state.
     *
     * @param isLong whether it is known to be too long for the loop
     */
    record Write(String name, Undo undo, boolean isLong, Supplier<RespValue> body) {}

    /** Returns the counts of the present or the last attempt. */
    Meter meter() {
        return meter;
    }

    /** Sets the bytes that the results of the next writes may have together. Unless that is {@code Long.MAX_VALUE}, each write is a unit. */
    void boundResults(long bytes) {
        resultRoom = bytes;
    }

    private boolean isBounded() {
        return resultRoom != Long.MAX_VALUE;
    }

    private boolean isUnit(Write write) {
        return write.undo() != Undo.NEVER || isBounded();
    }

    /**
     * Executes a write, however long it takes.
     *
     * @param leftBytes what other writes have left of the allowance
     * @throws LimitException {@link LimitException#RESULT}; nothing has changed
     */
    RespValue execute(Write write, Allowance allowance, long leftBytes, Engine engine) {
        RespValue reply = isRepeated ? null : executeQuickly(write, allowance, engine);
        if (reply != null) {
            return reply;
        } else if (isBounded() && !write.isLong()) {
            throw LimitException.RESULT; // Many clients may repeat such a write, so it must be cheap to decline.
        }
        isRepeated = true;
        longWork.begin(write.name());
        isRepeated = false;
        long bytes = Math.max(quickBytes(allowance), leftBytes);
        try {
            return attempt(write, allowance, allowance.steps(), bytes, engine);
        } catch (LimitException e) {
            if (isBounded() && isAboutRoom(e)) {
                throw LimitException.RESULT; // It may need less memory when it is no unit.
            }
            return refusal(e, allowance, bytes);
        } finally {
            longWork.end(Math.min(meter.steps(), allowance.steps()), meter.peakBytes());
        }
    }

    /** Executes a write if it is short. Otherwise returns null, and nothing has changed. */
    @Nullable
    RespValue executeQuickly(Write write, Allowance allowance, Engine engine) {
        if (write.isLong()) {
            return null;
        }
        isQuickUnit = isUnit(write);
        try {
            return attempt(write, allowance, Math.min(QUICK_STEPS, allowance.steps()), quickBytes(allowance), engine);
        } catch (LimitException e) {
            return e == LimitException.STEPS || isAboutRoom(e) ? null : refusal(e, allowance, 0);
        } finally {
            isQuickUnit = false;
        }
    }

    /** Counts work that a write causes besides its own steps. It can make a unit too long for the loop, but never lets a write fail. */
    void countBeside(long steps) {
        besideSteps += steps;
        if (isQuickUnit && besideSteps > QUICK_STEPS) {
            throw LimitException.STEPS;
        }
    }

    /** Returns that work for the last attempt. */
    long besideSteps() {
        return besideSteps;
    }

    private static boolean isAboutRoom(LimitException limit) {
        return limit == LimitException.BYTES || limit == LimitException.RESULT;
    }

    private static long quickBytes(Allowance allowance) {
        return Math.min(QUICK_BYTES, allowance.bytes());
    }

    private static RespValue refusal(LimitException limit, Allowance allowance, long bytes) {
        String error = limit.getMessage();
        if (limit == LimitException.STEPS) {
            error = "ERR the command takes more than " + (long) allowance.steps() * ScriptRun.STEPS_PER_COMMAND_STEP
                    + " steps (maxWriteSteps)";
        } else if (limit == LimitException.BYTES) {
            error = "OOM the command needs more than " + bytes + " bytes of memory (maxWriteBytes, or the free heap)";
        }
        return RespValue.error(error + UNCHANGED);
    }

    private RespValue attempt(Write write, Allowance allowance, long steps, long bytes, Engine engine) {
        engine.measure(meter);
        meter.limitCopies(isBounded() && !write.isLong() ? BOUNDED_COPY_BYTES : Long.MAX_VALUE);
        besideSteps = 0;
        try {
            meter.begin(steps, bytes);
            if (!isUnit(write)) {
                return write.body().get();
            }
            RespValue reply = runUnit(write, allowance, true, engine);
            if (reply == null) {
                meter.begin(steps, bytes);
                besideSteps = 0;
                reply = runUnit(write, allowance, false, engine);
            }
            Objects.requireNonNull(reply);
            resultRoom -= isBounded() ? ReplySize.encoded(reply) : 0;
            return reply;
        } catch (LimitException e) {
            meter.forgetGrowth();
            throw e;
        } finally {
            engine.end();
            engine.measure(null);
        }
    }

    /** Returns null if the unit can end, but was undone because it has too many effects. They need not wait when it is repeated. */
    private @Nullable RespValue runUnit(Write write, Allowance allowance, boolean waits, Engine engine) {
        Saved saved = rest.get();
        Engine.Savepoint savepoint = engine.save();
        effectsWait = waits;
        effectBytes = 0;
        RespValue reply;
        try {
            reply = write.body().get();
            if (allowance.memory() == MemoryState.EXHAUSTED && meter.grown() > 0) {
                throw new LimitException("OOM the command would add data, and the heap is nearly full (maxmemory)");
            } else if (isBounded() && ReplySize.encoded(reply) > resultRoom) {
                throw LimitException.RESULT;
            }
        } catch (LimitException e) {
            undo(savepoint, saved, false);
            throw e;
        } finally {
            effectsWait = false;
        }
        if (write.undo() == Undo.ALWAYS || effectBytes > MAX_WAITING_BYTES) {
            undo(savepoint, saved, write.undo() == Undo.ALWAYS);
            return write.undo() == Undo.ALWAYS ? reply : null;
        }
        savepoint.keep();
        effects.forEach(Runnable::run);
        effects.clear();
        return reply;
    }

    private void undo(Engine.Savepoint savepoint, Saved saved, boolean keepsScripts) {
        savepoint.undo();
        saved.restore(keepsScripts);
        effects.clear();
    }

    /** Runs an effect that clients can see: now, or when the present unit is kept. It refers to so many bytes. */
    void whenKept(long bytes, Runnable effect) {
        if (!effectsWait) {
            effect.run();
            return;
        }
        effectBytes += EFFECT_BYTES + bytes;
        if (effectBytes <= MAX_WAITING_BYTES) {
            effects.add(effect);
        }
    }
}
