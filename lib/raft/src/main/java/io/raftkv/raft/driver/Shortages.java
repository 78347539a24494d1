package io.raftkv.raft.driver;

import io.raftkv.raft.core.Input.Shortage;

/** What the replicas of a server know about its disk space and memory. Threads: any. */
interface Shortages {
    /** Returns what the server lacks. */
    Shortage shortage();

    /** Returns whether new data have to wait until the log was replaced by snapshots. */
    boolean isReclaimerBehind();
}
