package io.raftkv.kvserver.command;

import io.raftkv.kvserver.engine.View;
import io.raftkv.resp.RespValue;

/**
 * A command that visits the keys of several shards in the order of their positions.
 *
 * <p>Threads: one at a time, each handing it to the next.
 */
public interface KeyWalk {
    /** Returns whether the command may visit more keys. */
    boolean wantsMore();

    /**
     * Visits a limited number of keys of positions {@code [from, to)}. Threads: the loop of the engine.
     *
     * @return the position to go on with, {@code to} if nothing is left
     */
    long walk(View view, long from, long to);

    /** Returns the reply. The walk has ended before the position {@code next}. */
    RespValue answer(long next);
}
