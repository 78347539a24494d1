package io.raftkv.lua;

import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * A coroutine: calls of its own, which are on the heap and need no thread.
 *
 * <p>Threads: one at a time.
 */
final class Coroutine extends Counted {
    private static final int BYTES = 120;

    /** States, with the names that scripts see. */
    enum Status {
        SUSPENDED,
        RUNNING,
        /** Resumed another coroutine, and waits for it. */
        NORMAL,
        DEAD;

        @SuppressWarnings("ImmutableEnumChecker") // Only its hash is set later.
        final LuaString text = LuaString.constant(toString());

        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    private final LuaRun run;
    private final Closure function;
    /** The innermost call that waits: of this coroutine, or of its resumer while this coroutine is active. */
    private LuaCall waiting;
    /** The coroutine of the resumer. */
    private @Nullable Coroutine outer;

    private boolean started;
    private int javaCalls;
    private @Nullable Object[] yielded = LuaCall.NO_VALUES;
    private Status status = Status.SUSPENDED;

    Coroutine(LuaRun run, Closure function) {
        run.budget.allocate(BYTES);
        this.run = run;
        this.function = function;
        this.waiting = new LuaCall(run, null);
    }

    Status status() {
        return status;
    }

    @Override
    void addTo(Census census) {
        census.addBytes(BYTES);
        census.add(function);
        census.add(yielded);
        census.add(outer);
        waiting.addAsInnermost(census);
    }

    /** Runs until the next yield or the end. Throws the error that ends the coroutine. */
    @Nullable
    Object[] resume(@Nullable Object[] arguments) {
        if (status != Status.SUSPENDED) {
            throw new LuaError("cannot resume " + status + " coroutine");
        }
        if (run.javaCalls + 1 >= LuaRun.MAX_JAVA_CALLS) {
            throw new LuaError("C stack overflow");
        }
        LuaCall resumer = run.top;
        int calls = run.javaCalls++;
        LuaCall own = waiting;
        waiting = resumer;
        outer = run.coroutine;
        if (outer != null) {
            outer.status = Status.NORMAL;
        }
        run.coroutine = this;
        javaCalls = run.javaCalls;
        status = Status.RUNNING;
        try {
            Object result = proceed(own, arguments);
            if (result == LuaCall.YIELD) {
                status = Status.SUSPENDED;
                return yielded;
            }
            status = Status.DEAD;
            return LuaCall.all(result);
        } catch (LuaError e) {
            run.place(e);
            run.countUntil(null);
            status = Status.DEAD;
            throw e;
        } finally {
            waiting = run.top;
            run.top = resumer;
            run.javaCalls = calls;
            run.coroutine = outer;
            if (outer != null) {
                outer.status = Status.RUNNING;
            }
            outer = null;
        }
    }

    private @Nullable Object proceed(LuaCall top, @Nullable Object[] arguments) {
        run.top = top;
        if (started) {
            top.results(arguments);
            return Interpreter.execute(run, top);
        }
        started = true;
        LuaCall call = top.enter(function);
        call.fromJava = true;
        return run.begin(call, function, arguments);
    }

    /** Suspends the coroutine that is being executed. Java code between it and the resume cannot be suspended. */
    static Object suspend(LuaCall call) {
        Coroutine present = call.run.coroutine;
        if (present == null || call.run.javaCalls != present.javaCalls) {
            throw LuaError.unplaced("attempt to yield across metamethod/C-call boundary");
        }
        present.yielded = call.from(1);
        return LuaCall.YIELD;
    }
}
