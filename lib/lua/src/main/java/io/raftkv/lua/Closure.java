package io.raftkv.lua;

import org.jspecify.annotations.Nullable;

/**
 * A function of a script with the variables of its outer functions.
 *
 * <p>Threads: one at a time.
 */
final class Closure extends LuaFunction {
    static final int BYTES = 40;

    final Prototype prototype;
    final Cell[] upvalues;
    /** Stands for the code if the run has compiled it. Other code belongs to the host. */
    final @Nullable Ballast code;

    Closure(Prototype prototype, Cell[] upvalues, @Nullable Ballast code) {
        this.prototype = prototype;
        this.upvalues = upvalues;
        this.code = code;
    }

    @Override
    void addTo(Census census) {
        census.addBytes(BYTES);
        census.add(upvalues);
        census.add(code);
    }
}
