package io.raftkv.lua;

/**
 * An object that refers to values, and whose bytes count for a run while the run can reach it.
 *
 * <p>Threads: one at a time. An object that several runs share is never marked.
 */
abstract class Counted {
    /** The mark of the last {@link Census} that found this object. */
    byte mark;

    /** Returns whether the run with this budget has made this object. */
    boolean belongsTo(Budget owner) {
        return true;
    }

    /** Adds the bytes of this object and all values that it refers to. */
    abstract void addTo(Census census);
}
