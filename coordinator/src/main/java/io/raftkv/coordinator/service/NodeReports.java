package io.raftkv.coordinator.service;

import java.util.concurrent.CompletableFuture;

/**
 * What a node reports about itself.
 *
 * <p>Threads: the event loops of the clients.
 */
@FunctionalInterface
public interface NodeReports {
    /** Returns the state of the cluster from the data of this node. */
    InfoReport info();

    /** Returns metrics in the text format of Prometheus. */
    default CompletableFuture<byte[]> metrics() {
        return CompletableFuture.completedFuture(new byte[0]);
    }
}
