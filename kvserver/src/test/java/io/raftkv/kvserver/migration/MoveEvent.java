package io.raftkv.kvserver.migration;

/** The situations that a run with moves should reach. */
enum MoveEvent {
    /** The snapshot for a learner has a locked part of a transaction. */
    LOCK_ARRIVES_IN_SNAPSHOT,
    /** The snapshot for a learner has a commit for which other shards may still ask. */
    COMMIT_ARRIVES_IN_SNAPSHOT,
    JOINT_CONSENSUS_WITH_LOCK,
    REPLICA_LEAVES_WITH_LOCK,
    /** A server gets a replica of a shard that it had before. */
    SHARD_RETURNS
}
