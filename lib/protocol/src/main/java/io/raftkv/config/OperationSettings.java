package io.raftkv.config;

import io.raftkv.config.units.In;
import io.raftkv.config.units.Unit;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * How a KV server treats idle clients, what it records, and where leaders run. New settings of the server belong here. So the
 * constructor is internal, and changes between releases: use {@link ServerConfig#builder}.
 *
 * <p>Threads: immutable.
 */
public record OperationSettings(
        @Setting(text = "Seconds after which the connection of an idle client is closed. 0: never.", defaultValue = "0")
        @In(Unit.SECONDS)
        @Changeable(SettingScope.CLUSTER)
        int timeout,

        @Setting(
                name = "tcp-keepalive",
                text =
                        "Seconds of silence after which TCP tests a connection. 0: never. A change concerns new connections.",
                max = 32_767, // The limit of Linux.
                defaultValue = "300")
        @In(Unit.SECONDS)
        @Changeable(SettingScope.CLUSTER)
        int tcpKeepalive,

        @Setting(
                name = "slowlog-log-slower-than",
                text = "Microseconds from which a command enters `SLOWLOG`. -1: never.",
                min = -1,
                defaultValue = "10000")
        @In(value = Unit.MICROSECONDS, max = "365d")
        @Changeable(SettingScope.CLUSTER)
        long slowlogLogSlowerThan,

        @Setting(
                name = "slowlog-max-len",
                text = "The number of commands that `SLOWLOG` keeps.",
                max = 10_000, // They take some 50 MB.
                defaultValue = "128")
        @Changeable(SettingScope.CLUSTER)
        int slowlogMaxLen,

        @Setting(
                name = "latency-monitor-threshold",
                text = "Milliseconds from which `LATENCY` records a delay. 0: never.",
                defaultValue = "0")
        @In(Unit.MILLISECONDS)
        @Changeable(SettingScope.CLUSTER)
        int latencyMonitorThreshold,

        @Setting(
                name = "acllog-max-len",
                text = "The number of refusals that `ACL LOG` keeps.",
                max = 10_000,
                defaultValue = "128")
        @Changeable(SettingScope.CLUSTER)
        int acllogMaxLen,

        @Setting(
                text =
                        "Whether all servers of a group lead shards (`spread`), or one leads all of them (`together`). With"
                                + " `together`, cluster clients see the others as [replicas](../docs/operate/operations.md#reads-at-followers).",
                defaultValue = "spread")
        @Changeable(SettingScope.CLUSTER)
        Leaders leaders,

        @Setting(
                name = "sentinel-port",
                text =
                        "A port for Sentinel alone, such as 26379. With it, the port `plain` reports the role that Sentinel announces:"
                                + " master or replica. It also reads as with `follower-reads`. 0: none.",
                max = 65_535,
                defaultValue = "0")
        int sentinelPort,

        @Setting(
                name = "tracking-table-max-keys",
                text =
                        "The most keys that a server remembers for clients with caches. They get invalidations for older ones. 0: only memory limits them.",
                defaultValue = "0")
        @Changeable(SettingScope.SERVERS)
        int trackingTableMaxKeys,

        @Setting(
                name = "shared-database",
                text =
                        "The database of the port `plain` that a new cluster [shares](../docs/use/shared-database.md) among all shards. -1: none.",
                min = -1,
                max = 15,
                defaultValue = "-1")
        int sharedDatabase,

        @Setting(
                name = "shared-pipeline-order",
                text =
                        "The [order](../docs/use/shared-database.md#pipelines) that a pipeline keeps in a shared database: among all its commands"
                                + " (`connection`), or among those of each key (`key`), which is quicker.",
                defaultValue = "connection")
        @Changeable(SettingScope.CLUSTER)
        SharedOrder sharedPipelineOrder,

        @Setting(
                name = "archive-backlog",
                text =
                        "By how much the log may grow for entries that an [archive](../docs/operate/restore-to-a-moment.md) lacks."
                                + " Beyond that, the archive gets a gap.",
                defaultValue = "" + (4L << 30))
        @In(value = Unit.BYTES, max = "1024gb")
        long archiveBacklog) {
    static final OperationSettings DEFAULT = new ConfigTable<>(OperationSettings.class, "", List.of(), Map.of())
            .builder()
            .build();

    @Internal
    public OperationSettings {}

    /** Which commands of a pipeline in a shared database take effect in their order. */
    public enum SharedOrder {
        CONNECTION,
        KEY;

        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /** Which servers of a group lead its shards. */
    public enum Leaders {
        SPREAD,
        TOGETHER;

        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT);
        }
    }
}
