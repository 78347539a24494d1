package io.raftkv.kvserver.pubsub;

import io.raftkv.resp.Broadcaster;
import io.raftkv.resp.RespConnection;

/**
 * One channel or pattern of one client. Messages that are still on their way at its end are dropped, because a client with protocol 2 would
 * take them for replies.
 *
 * <p>Threads: {@link #isActive} and {@link #end} the loop of the connection; the rest any.
 */
final class Subscription implements Broadcaster.Receiver {
    final Subscriptions client;
    private boolean hasEnded;

    Subscription(Subscriptions client) {
        this.client = client;
    }

    @Override
    public RespConnection connection() {
        return client.connection();
    }

    @Override
    public boolean isActive() {
        return !hasEnded;
    }

    void end() {
        hasEnded = true;
    }
}
