package io.raftkv.kvserver.command;

import io.raftkv.kvserver.engine.View;

/**
 * Lets {@link Command#replyBytes} count the items of a reply that stay objects until they are encoded. Has no effect in the log.
 *
 * <p>Threads: any; no state.
 */
public final class ReplyItems {
    private static final int ITEM_BYTES = 16;

    private ReplyItems() {}

    /**
     * Counts a step for each item. So a read with very many is known to be long before it runs. Its server then reserves the largest reply for
     * it, and the objects of several such replies do not pile up.
     */
    public static void expect(View view, Args args, long count) {
        if (args.isOutsideLog()) {
            view.step(count);
        }
    }

    /** Like {@link #expect}, for items that have no rows of their own. Returns their bytes. */
    public static long bytes(View view, Args args, long count) {
        expect(view, args, count);
        return args.isOutsideLog() ? count * ITEM_BYTES : 0;
    }
}
