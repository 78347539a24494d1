package io.raftkv.kvserver.tools;

import io.raftkv.access.UserGate;
import io.raftkv.config.OperationSettings;
import io.raftkv.config.ServerConfig;
import io.raftkv.kvserver.metrics.CommandStatistics;
import io.raftkv.kvserver.metrics.ServerActivity;
import io.raftkv.kvserver.pubsub.ChangeNotifier;
import io.raftkv.kvserver.resources.ServerMemory;
import io.raftkv.kvserver.route.LocalShards;

/** Connects each setting that can change with the part of the server that uses it. */
final class ServerSettings {
    private ServerSettings() {}

    static Settings of(
            LocalShards shards,
            ServerConfig config,
            CommandStatistics statistics,
            ServerActivity activity,
            ChangeNotifier notifier,
            UserGate gate) {
        ServerMemory memory = shards.memory;
        Settings settings = new Settings(config, memory.heapBytes());
        settings.useChanges(ServerConfig::maxMemory, limit -> memory.setMaxBytes(limit.of(memory.heapBytes())));
        // As a whole. Between two single changes, a database might be without its protection.
        settings.useChanges(ServerConfig::eviction, memory.cache()::change);
        settings.useChanges(
                ServerConfig::maxConnections, max -> activity.connections().setMax(max));
        settings.use(ServerConfig::keyspaceEvents, notifier::setEventClasses);
        boolean isReplicaOfSentinel = config.operation().sentinelPort() != 0;
        settings.use(
                ServerConfig::followerReads, isOn -> shards.routing.setReadsAtFollowers(isOn || isReplicaOfSentinel));
        settings.use(ServerConfig::operation, now -> {
            shards.routing.setLeadersTogether(now.leaders() == OperationSettings.Leaders.TOGETHER);
            shards.routing.setDividesPipelines(now.sharedPipelineOrder() == OperationSettings.SharedOrder.KEY);
            activity.setTimeoutSeconds(now.timeout());
            notifier.setMaxTrackedKeys(now.trackingTableMaxKeys());
            activity.connections().setKeepAliveSeconds(now.tcpKeepalive());
            gate.control().log().setMaxLength(now.acllogMaxLen());
            statistics.slowLog().setMaxLength(now.slowlogMaxLen());
            statistics.slowLog().setThresholdMicros(now.slowlogLogSlowerThan());
            statistics.latency().setThresholdMs(now.latencyMonitorThreshold());
            statistics.thresholdsChanged();
        });

        // Clients of Redis expect the limits that are in effect. The heap and the number of files may lower them.
        settings.show("maxmemory", memory::maxBytes);
        settings.show("maxclients", () -> activity.connections().max());
        settings.show("proto-max-bulk-len", shards.limits::maxValueBytes);
        settings.show("notify-keyspace-events", () -> notifier.eventClasses().shortForm());
        settings.show(PasswordSetting.NAME, new PasswordSetting(gate)::shown);
        // A single reply may use half of the memory for all clients.
        settings.show("maxmemory-clients", () -> 2 * activity.connections().maxReplyBytes());
        // No limit for replies: the server creates no more than the client reads.
        settings.show("client-output-buffer-limit", () -> "normal 0 0 0 slave 0 0 0 pubsub 33554432 8388608 60");
        // Each port shows its own value of these two.
        settings.show("cluster-enabled", () -> "");
        settings.show("databases", () -> "");
        new FileSettings(shards.save).addTo(settings);
        return settings;
    }
}
