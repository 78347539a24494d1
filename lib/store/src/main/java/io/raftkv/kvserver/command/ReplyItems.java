package io.raftkv.kvserver.command;

import io.raftkv.kvserver.engine.View;

/**
 * Counts the items of a reply that stay objects until they are encoded. A short one takes several times the bytes of its row.
 *
 * <p>Threads: any; no state.
 */
public final class ReplyItems {
    private static final int ITEM_BYTES = 24;

    private ReplyItems() {}

    /**
     * Returns what so many items add to {@link Command#replyBytes}; nothing in the log. Each is also a step. So a read with very many is known
     * to be long before it runs, and its server reserves the largest reply for it.
     */
    public static long bytes(View view, Args args, long count) {
        if (!args.isOutsideLog()) {
            return 0;
        }
        long items = Math.min(count, Integer.MAX_VALUE);
        view.step(items);
        return items * ITEM_BYTES;
    }
}
