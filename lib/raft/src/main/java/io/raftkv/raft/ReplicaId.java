package io.raftkv.raft;

import org.jspecify.annotations.Nullable;

/**
 * Identifies one replica of a group: the server that stores it, and its incarnation.
 *
 * <p>An id is never used twice. A server that is removed from a group and added again gets the next incarnation. So votes that it has
 * given earlier, and may have forgotten, cannot be given again.
 *
 * @param server the random id in the server's data folder, not 0
 * @param incarnation how many times the server has been added to the group, from 1
 */
public record ReplicaId(long server, long incarnation) implements Comparable<ReplicaId> {
    public ReplicaId {
        if (server == 0 || incarnation < 1) {
            throw new IllegalArgumentException(
                    "server " + server + ", incarnation " + incarnation + ": need server != 0 and incarnation >= 1");
        }
    }

    @Override
    public int compareTo(ReplicaId other) {
        int byServer = Long.compare(server, other.server);
        return byServer != 0 ? byServer : Long.compare(incarnation, other.incarnation);
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof ReplicaId that && server == that.server && incarnation == that.incarnation;
    }

    @Override
    public int hashCode() {
        return Long.hashCode(server * 31 + incarnation);
    }

    @Override
    public String toString() {
        return Long.toHexString(server) + "." + incarnation;
    }
}
