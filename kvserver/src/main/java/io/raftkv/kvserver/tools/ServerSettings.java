package io.raftkv.kvserver.tools;

import io.raftkv.access.AccessLog;
import io.raftkv.access.UserGate;
import io.raftkv.config.EventClasses;
import io.raftkv.kvserver.cluster.ShardTable;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.metrics.CommandStatistics;
import io.raftkv.kvserver.metrics.ServerActivity;
import io.raftkv.kvserver.metrics.SlowLog;
import io.raftkv.kvserver.pubsub.ChangeNotifier;
import io.raftkv.kvserver.route.LocalShards;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/** Lists the settings of the configuration file, and those of Redis that tools read or change. */
final class ServerSettings {
    private static final long MAX_MICROS = TimeUnit.DAYS.toMicros(365);

    private static final int MAX_REFUSALS = 10_000;

    private static final int MAX_CLIENTS = 1_000_000;

    /** The limit of Linux, in seconds. */
    private static final int MAX_KEEP_ALIVE = 32_767;

    private ServerSettings() {}

    static Settings of(
            LocalShards shards,
            Map<String, String> config,
            CommandStatistics statistics,
            ServerActivity activity,
            ChangeNotifier notifier,
            UserGate gate) {
        Settings settings = new Settings();
        config.forEach(settings::add);
        settings.add("notify-keyspace-events", () -> notifier.eventClasses().shortForm(), text -> {
            try {
                EventClasses classes = EventClasses.ofLetters(text);
                return () -> notifier.setEventClasses(classes);
            } catch (IllegalArgumentException e) {
                throw new CommandException(String.valueOf(e.getMessage()));
            }
        });
        EvictionRows.addTo(settings, shards.table.memory());
        TuningRows.addTo(settings);
        ShardTable table = shards.table;
        settings.add("follower-reads", "no", "yes", table::readsAtFollowers, table::setReadsAtFollowers)
                .add("leaders", "spread", "together", table::leadersTogether, table::setLeadersTogether);
        SlowLog slowLog = statistics.slowLog();
        AccessLog refusals = gate.control().log();
        settings.add(PasswordSetting.NAME, new PasswordSetting(gate)::shown)
                .add(
                        "acllog-max-len",
                        0,
                        MAX_REFUSALS,
                        refusals::maxLength,
                        length -> refusals.setMaxLength((int) length))
                .addOnly("acl-pubsub-default", "resetchannels")
                .addOnly("save", "")
                .addOnly("appendonly", "yes")
                .addOnly("appendfsync", "always")

                // No limit for replies: the server creates no more than the client reads.
                .add("client-output-buffer-limit", "normal 0 0 0 slave 0 0 0 pubsub 33554432 8388608 60")
                // Each port shows its own value of these two.
                .add("cluster-enabled", "")
                .add("databases", "")
                .add("proto-max-bulk-len", Integer.toString(shards.limits.maxValueBytes()))
                // A single reply may use half of the memory for all clients.
                .add(
                        "maxmemory-clients",
                        () -> Long.toString(2 * activity.connections().maxReplyBytes()))
                .add("maxclients", 1, MAX_CLIENTS, () -> activity.connections().max(), clients -> activity.connections()
                        .setMax((int) clients))
                .add("timeout", 0, Integer.MAX_VALUE, activity::timeoutSeconds, activity::setTimeoutSeconds)
                .add(
                        "tcp-keepalive",
                        0,
                        MAX_KEEP_ALIVE,
                        () -> activity.connections().keepAliveSeconds(),
                        seconds -> activity.connections().setKeepAliveSeconds((int) seconds))
                .add("slowlog-log-slower-than", -1, MAX_MICROS, slowLog::thresholdMicros, micros -> {
                    slowLog.setThresholdMicros(micros);
                    statistics.thresholdsChanged();
                })
                .add(
                        "slowlog-max-len",
                        0,
                        SlowLog.MAX_LENGTH,
                        slowLog::maxLength,
                        length -> slowLog.setMaxLength((int) length))
                .add("latency-monitor-threshold", 0, Integer.MAX_VALUE, statistics.latency()::thresholdMs, ms -> {
                    statistics.latency().setThresholdMs(ms);
                    statistics.thresholdsChanged();
                });

        return settings;
    }
}
