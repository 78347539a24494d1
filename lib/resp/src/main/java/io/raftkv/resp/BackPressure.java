package io.raftkv.resp;

/**
 * Limits the work that a server holds for one connection. At a limit the server stops executing its commands; at
 * half of it, the server continues.
 *
 * @param maxReplies commands that were received and have no written reply yet
 * @param maxBytes bytes of those commands and of replies that wait for earlier ones; also bytes of output that the
 *     client has not read
 * @param maxPushBytes see {@link PushLimit}
 */
record BackPressure(int maxReplies, int maxBytes, int maxPushBytes) {
    /**
     * With 1,024 commands, one connection can fill the batches of the log. With 1 MiB each, a thousand connections fit
     * in a heap of 2 GB. Push messages cannot be held back, so they have a higher limit.
     */
    static final BackPressure DEFAULT = new BackPressure(1024, 1024 * 1024, 32 * 1024 * 1024);

    BackPressure {
        if (maxReplies < 1 || maxBytes < 2 || maxPushBytes < maxBytes) {
            throw new IllegalArgumentException(
                    "back-pressure limits must be at least 1 reply and 2 bytes, and the push limit not smaller: "
                            + maxReplies + ", " + maxBytes + ", " + maxPushBytes);
        }
    }

    boolean mustStop(ReplyQueue replies) {
        return replies.count() >= maxReplies || replies.bytes() >= maxBytes;
    }

    boolean mayResume(ReplyQueue replies) {
        return replies.count() <= maxReplies / 2 && replies.bytes() <= maxBytes / 2;
    }
}
