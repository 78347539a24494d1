package io.raftkv.kvserver.pubsub;

import io.raftkv.access.AccessLog;
import io.raftkv.access.MissingRight;
import io.raftkv.kvserver.apply.CallCounts;
import io.raftkv.kvserver.apply.CommandLog;
import io.raftkv.kvserver.command.PlainDatabases;
import io.raftkv.kvserver.metrics.CommandStatistics;
import io.raftkv.kvserver.metrics.Monitors;

/**
 * Passes on what writes do at the leader besides changing keys: messages of scripts, refusals, and the commands that operators observe.
 *
 * <p>Threads: the loops of the shards.
 */
public final class ScriptEffects implements CommandLog.ScriptListener {
    private final PubSub pubsub;
    private final PeerMessages peers;
    private final AccessLog accessLog;
    private final CommandStatistics statistics;
    private final Monitors monitors;

    public ScriptEffects(
            PubSub pubsub, PeerMessages peers, AccessLog accessLog, CommandStatistics statistics, Monitors monitors) {
        this.pubsub = pubsub;
        this.peers = peers;
        this.accessLog = accessLog;
        this.statistics = statistics;
        this.monitors = monitors;
    }

    @Override
    public void published(int database, boolean isInShard, byte[] channel, byte[] message) {
        if (isInShard && PlainDatabases.isPlain(database)) {
            pubsub.publishWithoutShard(null, channel, message);
            peers.publish(true, channel, message);
        } else if (isInShard) {
            pubsub.publishInShard(null, channel, message);
        } else {
            pubsub.publish(null, channel, message);
            peers.publish(channel, message);
        }
    }

    @Override
    public void refused(String user, MissingRight missing) {
        accessLog.refused(user, missing, AccessLog.Context.LUA, "");
    }

    @Override
    public boolean isMonitored() {
        return monitors.isWatched();
    }

    @Override
    public void called(int database, byte[][] args) {
        monitors.calledByScript(database, args);
    }

    @Override
    public void counted(CallCounts counts) {
        statistics.add(counts);
    }
}
