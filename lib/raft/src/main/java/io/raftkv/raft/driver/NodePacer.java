package io.raftkv.raft.driver;

import io.raftkv.raft.pace.Pacer;

/** Gives the servers of this project the pacer of a node. A method of {@link RaftNode} would make the pacer part of the API. */
public final class NodePacer {
    private NodePacer() {}

    public static Pacer of(RaftNode node) {
        return node.resources().snapshots().pacer();
    }
}
