package io.raftkv.kvserver.metrics;

import io.raftkv.resp.RespConnection;

/** What this package must know about a client. The server attaches it to the connection. Threads: the loop of the connection. */
public interface MeasuredClient {
    /** Returns the counters for the commands of the client. */
    LoopStatistics statistics();

    /** Returns whether the client waits for messages that are no replies, as after SUBSCRIBE or MONITOR. Then it may be idle. */
    boolean isListening();

    /** Returns whether the server has sent the client to another server. It may repeat its commands there. */
    boolean isDismissed();

    /** Notes that a write was dropped, because the client has left. No later write may run without it. */
    void dropWrites();

    boolean dropsWrites();

    /** Returns whether the connection has ended, so that no reply can reach the client. */
    boolean isClosed();

    /** The connection has sent a command of servers, so it no longer counts as a client. */
    void countAsServer();

    /** Returns the selected database, as the engine numbers it. */
    int database();

    static MeasuredClient of(RespConnection connection) {
        return connection.<MeasuredClient>attachment();
    }
}
