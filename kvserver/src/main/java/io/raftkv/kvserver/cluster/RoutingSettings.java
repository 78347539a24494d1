package io.raftkv.kvserver.cluster;

/**
 * The present values of the settings that decide which server serves a request.
 *
 * <p>Threads: any.
 */
public final class RoutingSettings {
    private volatile boolean readsAtFollowers;
    private volatile boolean leadersTogether;
    private volatile boolean dividesPipelines;

    /** Returns whether the replicas of this server serve the reads of its plain port. */
    public boolean readsAtFollowers() {
        return readsAtFollowers;
    }

    public void setReadsAtFollowers(boolean isOn) {
        readsAtFollowers = isOn;
    }

    /** Returns whether one server should lead all shards of its group. */
    public boolean leadersTogether() {
        return leadersTogether;
    }

    public void setLeadersTogether(boolean isOn) {
        leadersTogether = isOn;
    }

    /** Returns whether the parts of a pipeline in the shared database go to their shards side by side. */
    public boolean dividesPipelines() {
        return dividesPipelines;
    }

    public void setDividesPipelines(boolean isOn) {
        dividesPipelines = isOn;
    }
}
