package io.raftkv.callback;

/** What {@link ServiceClient#every(String, java.time.Duration, Unfinished, Work)} does about a run whose client has lost its role. */
public enum Unfinished {
    /** No other client repeats the run. */
    SKIP,

    /**
     * The next leader repeats the run within its period, unless the job had ended before the interrupt and the coordinator has stored that.
     * So the job must be safe to run twice. Needs feature level 6.
     */
    REPEAT
}
