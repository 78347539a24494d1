package io.raftkv.config;

import io.raftkv.config.units.In;
import io.raftkv.config.units.Unit;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The configuration of a coordinator node. {@code config/REFERENCE.md} lists all settings.
 *
 * <pre>{@code
 * CoordinatorConfig config = CoordinatorConfig.builder().set("ip", "127.0.0.1:50000").set("clusterSize", 1).build();
 * }</pre>
 *
 * <p>The builder checks the range of each value, the constructor does not.
 *
 * <p>Threads: immutable.
 */
public record CoordinatorConfig(
        @Setting(
                name = "ip",
                text =
                        "The address for clients. It also identifies this node among the others. With port 0 the node takes a"
                                + " free port.")
        HostPort listen,

        @Setting(
                text =
                        "The number of nodes of a new cluster. A majority of them must run. It has no effect once the cluster"
                                + " is formed.",
                min = 1,
                max = 9,
                derived = "the number of addresses in `member`; required without them")
        int clusterSize,

        @Setting(
                name = "member",
                text =
                        "The `ip` of every node of a new cluster, including this node. Without this list the nodes discover"
                                + " each other by `clusterName`.",
                derived = "none")
        List<HostPort> members,

        @Setting(
                text = "The data folder. Each node needs a folder of its own.",
                derived = "`data/coordinator-PORT`, with the port of `ip`")
        Path data,

        @Setting(text = "Nodes discover only nodes with the same name.", defaultValue = "raftkv")
        String clusterName,

        @Setting(
                text = "The number of shards of a new cluster. It has no effect once the cluster is formed.",
                min = 1,
                max = 16384,
                defaultValue = "16")
        int shards,

        @Setting(
                text =
                        "How the KV servers of a new cluster confirm reads: `strict` asks a majority, `lease` relies on clocks"
                                + " and is faster. Read [when a lease is safe](../docs/operate/operations.md#reads-by-lease) first. It has"
                                + " no effect once the cluster is formed.",
                defaultValue = "strict")
        ReadPolicy reads,

        @Setting(
                text =
                        "Where the databases of clients without cluster support lie in a new cluster: `together` in shard 0, or"
                                + " `spread` over all shards. If they are spread, a command can use only"
                                + " [one database](../docs/operate/operations.md#the-databases-of-clients-without-cluster-support)."
                                + " It has no effect once the cluster is formed.",
                defaultValue = "together")
        DatabaseLayout databases,

        @Setting(
                text =
                        "Milliseconds without a heartbeat after which a client is declared dead, if the client does not set a"
                                + " time itself.",
                min = 200,
                max = 600_000,
                defaultValue = "2000")
        @In(Unit.MILLISECONDS)
        int sessionTimeoutMs,

        @Setting(
                text = "The port for the other nodes, on the host of `ip`. With 0 the node takes a free port.",
                max = 65535,
                derived = "port of `ip` + 10000, or − 10000 where that exceeds 65535")
        int jgroupsPort,

        RaftTimes raft,

        DefaultPassword password,

        @Setting(
                text =
                        "The largest number of connections; a client may have two. Further ones are refused. At most a quarter of the files that the"
                                + " process can open (`ulimit -n`).",
                min = 1,
                max = 1_000_000,
                defaultValue = "20000")
        @RedisName("maxclients")
        int maxConnections,

        TlsSettings tls,

        @Setting(text = AdminAddress.TEXT, defaultValue = "off")
        AdminAddress admin,

        @Setting(
                text =
                        "Whether the dashboard has a page that reads and changes keys. Only users with all rights can use it.",
                defaultValue = "false")
        boolean dashboardKeys,

        @Setting(text = Exposure.INSECURE, defaultValue = "false")
        boolean insecure) {
    /** The table of all settings. */
    public static final ConfigTable<CoordinatorConfig> SETTINGS = new ConfigTable<>(
            CoordinatorConfig.class,
            "the coordinator",
            List.of("host"),
            Map.of(
                    "clusterSize", CoordinatorConfig::numberOfMembers,
                    "member", settings -> List.of(),
                    "data",
                            settings -> "data/coordinator-"
                                    + settings.get("ip", HostPort.class).port(),
                    "jgroupsPort",
                            settings -> jgroupsPortOf(
                                    settings.get("ip", HostPort.class).port())));

    /** Checks the settings that depend on each other. */
    public CoordinatorConfig {
        members = List.copyOf(members);
        if (!members.isEmpty()) {
            checkMembers(listen, clusterSize, members);
        }
        if (jgroupsPort == listen.port() && jgroupsPort != 0) {
            throw new ConfigException("jgroupsPort", jgroupsPort + " is the port of ip; allowed: another one");
        }
    }

    private static void checkMembers(HostPort listen, int clusterSize, List<HostPort> members) {
        if (members.size() != clusterSize) {
            throw new ConfigException(
                    "clusterSize",
                    clusterSize + " differs from the number of members, " + members.size()
                            + "; leave one of the two out, or make them equal");
        }
        if (members.stream().distinct().count() < members.size()) {
            throw new ConfigException("member", "an address is listed twice: " + members + "; allowed: each node once");
        }
        if (!members.contains(listen)) {
            throw new ConfigException("member", members + " lacks this node; allowed: a list with its ip, " + listen);
        }
    }

    private static @Nullable Object numberOfMembers(ConfigBuilder<CoordinatorConfig> settings) {
        int members = settings.get("member", List.class).size();
        return members == 0 ? null : members;
    }

    /** Returns the default of {@code jgroupsPort}. Nodes on one machine then need only different values of {@code ip}. */
    public static int jgroupsPortOf(int port) {
        return port == 0 ? 0 : port + 10_000 <= 65535 ? port + 10_000 : port - 10_000;
    }

    /** Starts with the defaults. The settings {@code ip}, and {@code clusterSize} or {@code member}, have none. */
    public static ConfigBuilder<CoordinatorConfig> builder() {
        return SETTINGS.builder();
    }

    /** Starts with the settings of this configuration. */
    public ConfigBuilder<CoordinatorConfig> toBuilder() {
        return SETTINGS.builder(this);
    }

    /**
     * Checks that only this machine can reach the node, unless there is a peer key or {@code insecure} is set, and that others can connect to its
     * address. Resolves host names, which may block.
     *
     * @throws ConfigException if a check fails; the message states the remedy
     */
    public void checkExposure() {
        if (!insecure && !tls.hasPeerKey()) {
            admin.checkExposure();
            Exposure.check("ip", listen);
        }
        Exposure.checkAnnounced("ip", listen, "name an address at which clients and the other nodes reach this node");
    }
}
