package io.raftkv.config;

import io.raftkv.config.units.In;
import io.raftkv.config.units.Unit;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/**
 * The configuration of a KV server. {@code config/REFERENCE.md} lists all settings.
 *
 * <pre>{@code
 * ServerConfig config = ServerConfig.builder().set("ip", "127.0.0.1:7001").set("maxmemory", "2gb").build();
 * }</pre>
 *
 * <p>The builder checks the range of each value, the constructor does not.
 *
 * <p>Threads: immutable.
 */
public record ServerConfig(
        @Setting(
                name = "ip",
                text = "The address for clients and the other servers. With port 0 the server takes a free port.")
        HostPort listen,

        @Setting(
                text =
                        "The address that clients and other servers are told to connect to. The server belongs to the group"
                                + " whose list contains this address.",
                derived = "`ip`")
        HostPort announce,

        @Setting(
                text = "The data folder. Each server needs a folder of its own.",
                derived = "`data/server-PORT`, with the port of `ip`")
        Path data,

        @Setting(
                name = "coordinator",
                text = "The `ip` of every coordinator node.",
                defaultValue = ":50000,:50001,:50002")
        List<HostPort> coordinators,

        @Setting(
                text = "The service of the coordinator in whose slots the leaders of the shards register.",
                defaultValue = "kv")
        String service,

        @Setting(
                text = "Milliseconds without a heartbeat after which the coordinator declares this server dead.",
                min = 200,
                max = 600_000,
                defaultValue = "2000")
        @In(Unit.MILLISECONDS)
        int sessionTimeoutMs,

        @Setting(
                text = "Milliseconds for one request to the coordinator, including all retries.",
                min = 100,
                max = 60_000,
                defaultValue = "10000")
        @In(Unit.MILLISECONDS)
        int requestTimeoutMs,

        @Setting(text = "The largest key in bytes.", min = 1, max = MIB, defaultValue = "65536") @In(Unit.BYTES)
        int maxKeyBytes,

        @Setting(
                text = "The largest value, command or transaction in bytes. A server lowers it to 1/32 of its heap, but"
                        + " not below 8 MiB.",
                min = 1,
                max = 512 * MIB,
                defaultValue = "" + 512 * MIB)
        @In(Unit.BYTES)
        @RedisName("proto-max-bulk-len")
        int maxValueBytes,

        @Setting(
                name = "maxmemory",
                text =
                        "Memory for data and for pending requests. Above it, writes that need memory are refused with `OOM`,"
                                + " unless `maxmemory-policy` removes keys. Reads and deletes continue. The rest of the heap is needed to serve."
                                + " `CONFIG SET maxmemory 0` restores the value of the start.",
                defaultValue = "70%")
        @Changeable(SettingScope.SERVERS)
        MemoryLimit maxMemory,

        @Setting(
                text =
                        "Where this server keeps the data of its shards: `memory` is the fastest choice; `rocksdb` stores more data"
                                + " than memory. The servers of a shard may differ.",
                defaultValue = "memory")
        StorageEngine engine,

        // Longer than any client repeats a write, because the outcome of a write is unknown once its session has
        // expired.
        @Setting(
                text = "Milliseconds without a command after which the session of a client with exactly-once writes"
                        + " expires. Longer than the request time-out of every client.",
                min = 1_000,
                max = 86_400_000,
                defaultValue = "600000")
        @In(Unit.MILLISECONDS)
        int clientSessionTtlMs,

        // The default is no limit in practice.
        @Setting(
                text =
                        "Bytes per second that this server sends at most to fill new replicas, summed over all shards. New"
                                + " writes to these shards are sent in addition. Below this limit, the server finds the rate that"
                                + " does not slow down clients.",
                min = 64 * 1024,
                max = 1024 * MIB,
                defaultValue = "" + 1024 * MIB)
        @In(Unit.BYTES)
        int fillBytesPerSecond,

        RaftTimes raft,

        DefaultPassword password,

        @Setting(
                text =
                        "The largest number of clients at all ports. Further connections are refused. At most a quarter of the files that the"
                                + " process can open (`ulimit -n`), for each port.",
                min = 1,
                max = 1_000_000,
                defaultValue = "10000")
        @RedisName("maxclients")
        @Changeable(SettingScope.SERVER)
        int maxConnections,

        @Setting(
                text =
                        "The number of event loops. 0: one less than the number of cores, at least one, and at most 7 plus one for each"
                                + " 128 MiB of heap. Each shard belongs to one event loop.",
                max = 256,
                defaultValue = "0")
        @RedisName("io-threads")
        int ioThreads,

        @Setting(
                name = "notify-keyspace-events",
                text = "The changes of keys that this server publishes to its clients, as in Redis.",
                defaultValue = "off")
        @Changeable(SettingScope.CLUSTER)
        EventClasses keyspaceEvents,

        @Setting(
                text =
                        "Whether the clients of all servers get the keyspace events of this server. Applications with Spring need"
                                + " this, because they subscribe at one server. Applications that subscribe at every server, as in a"
                                + " Redis cluster, would get each event several times.",
                defaultValue = "false")
        boolean shareKeyspaceEvents,

        @Setting(
                text =
                        "The port for applications without cluster support, at the address of `ip`. They see one Redis with"
                                + " 16 databases, whichever server they ask. 0: none.",
                max = 65_535,
                defaultValue = "0")
        int plain,

        @Setting(
                name = "master-name",
                text =
                        "The name of the master for applications that are configured for Redis Sentinel. They use the port"
                                + " `plain` also as that of a Sentinel.",
                defaultValue = "mymaster")
        String masterName,

        TlsSettings tls,

        @Setting(text = AdminAddress.TEXT, defaultValue = "off")
        AdminAddress admin,

        @Setting(text = Exposure.INSECURE, defaultValue = "false")
        boolean insecure,

        @Setting(
                text =
                        "The most steps of one command, transaction or script. A step is about one instruction of Lua. Above it, the"
                                + " write fails and changes nothing. The default ends an endless script after some 20 s.",
                min = 1_000,
                max = Integer.MAX_VALUE,
                defaultValue = "" + DEFAULT_WRITE_STEPS)
        int maxWriteSteps,

        @Setting(
                text =
                        "The most memory for one command, transaction or script: its new data, temporary values and replies. Above it,"
                                + " or above the free heap, the write fails and changes nothing.",
                defaultValue = DEFAULT_WRITE_BYTES)
        MemoryLimit maxWriteBytes,

        EvictionSettings eviction,
        PlacementSettings placement,

        @Setting(
                name = "follower-reads",
                text =
                        "Whether this server serves the reads of its plain port from its own replica. They stay linearizable. This takes load off the"
                                + " leader.",
                defaultValue = "false")
        @Changeable(SettingScope.CLUSTER)
        boolean followerReads,

        OperationSettings operation) {
    static final int MIB = 1024 * 1024;
    static final int DEFAULT_WRITE_STEPS = 1_000_000_000;
    static final String DEFAULT_WRITE_BYTES = "85%";

    /** The table of all settings. */
    public static final ConfigTable<ServerConfig> SETTINGS = new ConfigTable<>(
            ServerConfig.class,
            "the server",
            List.of("server"),
            Map.of(
                    "announce", settings -> settings.get("ip"),
                    "data",
                            settings -> "data/server-"
                                    + settings.get("ip", HostPort.class).port()));

    /** Checks that there is a coordinator, and a master for the Sentinel. */
    public ServerConfig {
        coordinators = List.copyOf(coordinators);
        if (coordinators.isEmpty()) {
            throw new ConfigException("coordinator", "is missing; allowed: at least one address");
        } else if (operation.sentinelPort() != 0 && plain == 0) {
            throw new ConfigException(
                    "sentinel-port", "needs the setting plain, which is the port that Sentinel names");
        }
    }

    /** Creates a configuration with the default {@link OperationSettings}. Prefer {@link #builder}. */
    public ServerConfig(
            HostPort listen,
            HostPort announce,
            Path data,
            List<HostPort> coordinators,
            String service,
            int sessionTimeoutMs,
            int requestTimeoutMs,
            int maxKeyBytes,
            int maxValueBytes,
            MemoryLimit maxMemory,
            StorageEngine engine,
            int clientSessionTtlMs,
            int fillBytesPerSecond,
            RaftTimes raft,
            DefaultPassword password,
            int maxConnections,
            int ioThreads,
            EventClasses keyspaceEvents,
            boolean shareKeyspaceEvents,
            int plain,
            String masterName,
            TlsSettings tls,
            AdminAddress admin,
            boolean insecure,
            int maxWriteSteps,
            MemoryLimit maxWriteBytes,
            EvictionSettings eviction,
            PlacementSettings placement,
            boolean followerReads) {
        this(
                listen,
                announce,
                data,
                coordinators,
                service,
                sessionTimeoutMs,
                requestTimeoutMs,
                maxKeyBytes,
                maxValueBytes,
                maxMemory,
                engine,
                clientSessionTtlMs,
                fillBytesPerSecond,
                raft,
                password,
                maxConnections,
                ioThreads,
                keyspaceEvents,
                shareKeyspaceEvents,
                plain,
                masterName,
                tls,
                admin,
                insecure,
                maxWriteSteps,
                maxWriteBytes,
                eviction,
                placement,
                followerReads,
                OperationSettings.DEFAULT);
    }

    /** Creates a configuration with the default limits of writes, and without eviction and zone. Prefer {@link #builder}. */
    public ServerConfig(
            HostPort listen,
            HostPort announce,
            Path data,
            List<HostPort> coordinators,
            String service,
            int sessionTimeoutMs,
            int requestTimeoutMs,
            int maxKeyBytes,
            int maxValueBytes,
            MemoryLimit maxMemory,
            StorageEngine engine,
            int clientSessionTtlMs,
            int fillBytesPerSecond,
            RaftTimes raft,
            DefaultPassword password,
            int maxConnections,
            int ioThreads,
            EventClasses keyspaceEvents,
            boolean shareKeyspaceEvents,
            int plain,
            String masterName,
            TlsSettings tls,
            AdminAddress admin,
            boolean insecure) {
        this(
                listen,
                announce,
                data,
                coordinators,
                service,
                sessionTimeoutMs,
                requestTimeoutMs,
                maxKeyBytes,
                maxValueBytes,
                maxMemory,
                engine,
                clientSessionTtlMs,
                fillBytesPerSecond,
                raft,
                password,
                maxConnections,
                ioThreads,
                keyspaceEvents,
                shareKeyspaceEvents,
                plain,
                masterName,
                tls,
                admin,
                insecure,
                DEFAULT_WRITE_STEPS,
                MemoryLimit.parse(DEFAULT_WRITE_BYTES),
                EvictionSettings.NONE,
                PlacementSettings.NONE,
                false);
    }

    /** Starts with the defaults. The setting {@code ip} has none. */
    public static ConfigBuilder<ServerConfig> builder() {
        return SETTINGS.builder();
    }

    /** Starts with the settings of this configuration. */
    public ConfigBuilder<ServerConfig> toBuilder() {
        return SETTINGS.builder(this);
    }

    /**
     * Checks that only this machine can reach the server, unless there is a peer key or {@code insecure} is set, and that others can connect to the
     * announced address. Resolves host names, which may block.
     *
     * @throws ConfigException if a check fails; the message states the remedy
     */
    public void checkExposure() {
        if (!insecure && !tls.hasPeerKey()) {
            admin.checkExposure();
            Exposure.check("ip", listen);
            Exposure.check("announce", announce);
        }
        Exposure.checkAnnounced(
                "announce", announce, "name an address at which others reach this server, by --announce");
    }
}
