package io.raftkv.lua;

import org.jspecify.annotations.Nullable;

/**
 * A function of Lua, either of a script or of the host.
 *
 * <p>Threads: a function of a script belongs to its run. A host function may be shared.
 */
public abstract sealed class LuaFunction extends Counted permits Closure, LuaFunction.Host {

    /** The code of a host function. */
    @FunctionalInterface
    public interface Body {
        /**
         * Executes a call. An exception other than {@link LuaError} ends the whole run.
         *
         * @return one value of Lua, null for nil, or an {@code Object[]} with any number of values
         */
        @Nullable
        Object call(LuaCall call);
    }

    LuaFunction() {}

    /** Returns a host function. */
    public static LuaFunction of(Body body) {
        return new Host(body, null);
    }

    /** Returns a host function that belongs to a run, and whose body refers to these values. */
    static LuaFunction capturing(LuaRun run, Body body, Object... values) {
        run.budget.allocateLive(Host.BYTES);
        return new Host(body, values);
    }

    static final class Host extends LuaFunction {
        private static final int BYTES = 72;

        final Body body;
        /** Null if runs may share the function. */
        private final Object @Nullable [] captured;

        private Host(Body body, Object @Nullable [] captured) {
            this.body = body;
            this.captured = captured;
        }

        @Override
        boolean belongsTo(Budget owner) {
            return captured != null;
        }

        @Override
        void addTo(Census census) {
            census.addBytes(BYTES);
            census.add(captured);
        }
    }
}
