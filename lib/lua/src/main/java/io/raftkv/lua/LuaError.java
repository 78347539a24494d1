package io.raftkv.lua;

import org.jspecify.annotations.Nullable;

/**
 * An error of a script. Its value is mostly a string, but may be any value, also null for nil.
 *
 * <p>Threads: one at a time.
 */
public final class LuaError extends RuntimeException {
    private transient @Nullable Object value;
    /** True while the value is a message that still needs the position of the running function. */
    private boolean unplaced;

    private String source = "";
    private int line = -1;

    public LuaError(@Nullable Object value) {
        super(null, null, false, false);
        this.value = value;
    }

    public LuaError(String message) {
        this(LuaString.of(message));
    }

    /** Returns an error of the running function. Its position is added when the error is caught. */
    static LuaError unplaced(String message) {
        LuaError error = new LuaError(message);
        error.unplaced = true;
        return error;
    }

    /** Adds the position of the running function, for example "user_script:1: ", to a message that still needs it. */
    void place(LuaRun run) {
        if (unplaced && value instanceof LuaString message) {
            value = Operations.concat(run, run.position(0), message);
        }
        unplaced = false;
    }

    /** Returns the value that {@code pcall} returns. */
    public @Nullable Object value() {
        return value;
    }

    /** Returns the name of the chunk that raised the error, as it was compiled, or "" if no script was running. */
    public String source() {
        return source;
    }

    /** Returns the line that raised the error or called the host function that raised it, or -1. */
    public int line() {
        return line;
    }

    /** Sets what {@link #source()} and {@link #line()} return, if a call within the script has not set it. */
    void at(String chunk, int lineNumber) {
        if (line < 0) {
            source = chunk;
            line = lineNumber;
        }
    }

    @Override
    public String getMessage() {
        LuaString text = Operations.toText(value);
        return text == null ? "error value of type " + Operations.type(value) : text.toString();
    }
}
