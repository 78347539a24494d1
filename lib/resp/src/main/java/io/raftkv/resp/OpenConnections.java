package io.raftkv.resp;

import java.util.Collection;

/**
 * The open connections of a server, with counters.
 *
 * <p>Threads: any.
 */
public interface OpenConnections {
    /** Returns the open connections. The collection changes with them. */
    Collection<RespConnection> all();

    /** Returns the highest number of clients. */
    int max();

    /** Sets the highest number of clients. Open connections stay open. */
    void setMax(int connections);

    /** Returns after how many idle seconds a connection is tested; 0 for never. */
    int keepAliveSeconds();

    /** Sets after how many idle seconds later connections are tested. */
    void setKeepAliveSeconds(int seconds);

    /** Returns the size in bytes of the largest reply. */
    long maxReplyBytes();

    /** Returns the number of connections that were closed at once, because there were too many. */
    long rejected();

    /** Returns the bytes that were received from clients. */
    long receivedBytes();

    /** Returns the bytes that were sent to clients. */
    long sentBytes();
}
