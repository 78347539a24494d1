package io.raftkv.lua;

/**
 * Ends a script that used more steps or bytes than its run allows. The script cannot catch it, and the run cannot continue.
 *
 * <p>Threads: all.
 */
public final class LuaLimitExceeded extends RuntimeException {
    private final boolean isOfSteps;

    public LuaLimitExceeded(String resource) {
        super("script exceeded its limit of " + resource, null, false, false);
        isOfSteps = resource.equals("steps");
    }

    /** Returns false if the script has used too many bytes. */
    public boolean isOfSteps() {
        return isOfSteps;
    }
}
