package io.raftkv.cli.combined;

import io.raftkv.callback.ClientConfig;
import io.raftkv.cli.conf.Directive;
import io.raftkv.cli.console.Console;
import io.raftkv.client.ClientAccess;
import io.raftkv.config.ConfigBuilder;
import io.raftkv.config.ConfigException;
import io.raftkv.config.CoordinatorConfig;
import io.raftkv.config.HostPort;
import io.raftkv.config.MemoryLimit;
import io.raftkv.config.NodeAddress;
import io.raftkv.config.Secret;
import io.raftkv.config.ServerConfig;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * All that a node needs to start, checked.
 *
 * <p>Threads: immutable.
 *
 * @param shownSettings what CONFIG GET shows of the ports and the process
 */
record NodePlan(
        Founding founding,
        ServerConfig server,
        CoordinatorConfig coordinator,
        PlainPorts ports,
        NodeLines lines,
        RedisFiles files,
        Map<String, String> shownSettings,
        boolean dashboardKeys) {
    private static final Logger LOG = LoggerFactory.getLogger(NodePlan.class);
    private static final int PASSWORD_BYTES = 16;

    /** The settings of the server that the coordinator node has too. */
    private static final Pattern SHARED = Pattern.compile("tls-.*|peerKey|insecure|heartbeatMs|election.*");

    /** Makes the keys that are missing. */
    static NodePlan of(NodeSettings settings, NodeFolder folder, Console console) throws IOException {
        Founding founding = Founding.of(settings, folder.state());
        if (founding.founders().size() > 1 && new RedisFiles(settings).hasSource()) {
            founding = founding.joining(); // A new cluster would lack the data of Redis.
        }
        NodeAddress address = founding.address();
        PlainPorts ports = PlainPorts.of(settings, address, console);
        Secret password = settings.password(console);
        FileUsers users = FileUsers.of(settings, password);
        ConfigBuilder<ServerConfig> server = settings.server()
                .set("plain", ports.announced())
                .setIfAbsent(
                        "admin",
                        PlainPorts.hasOnlySocket(settings)
                                ? "off"
                                : founding.onLoopback().withPort(address.adminPort()))
                // A random password locks the default user until the cluster has the rules of that user.
                .set("requirepass", users.definesDefault() ? randomPassword() : password);
        leaveRoomForCoordinator(server);
        if (!PlainPorts.isProtected(settings, console)) {
            allowOtherHosts(settings, founding, users, server);
        }

        NodeKeys keys = keys(settings, folder, founding, users);
        if (keys != null) {
            server.set("peerKey", keys.peerKey());
            setTls(settings, founding, ports, keys, server);
        }
        if (!founding.isOnLoopback()
                && !ports.covers(address.server().socketAddress().getAddress())) {
            LOG.warn(
                    "Redis clients reach this node only at {}. Add {} to bind, or Sentinel, import and restore will fail. Cluster clients reach {} in any case",
                    ports,
                    address.server().host(),
                    address);
        }
        Map<String, String> shown = new HashMap<>(ports.shown(settings));
        shown.putAll(ProcessSettings.of(settings, console).shown());
        return of(
                settings,
                folder,
                founding,
                server,
                ports,
                Map.copyOf(shown),
                built -> NodeLines.of(settings, built, users, password));
    }

    NodePlan withMaxmemory(long bytes) {
        ServerConfig changed = server.toBuilder().set("maxmemory", bytes).build();
        return new NodePlan(founding, changed, coordinator, ports, lines, files, shownSettings, dashboardKeys);
    }

    /** Returns the plan of a node that no client and no other node can use. It has the data of this one. */
    NodePlan hidden(NodeSettings settings, NodeFolder folder, NodeKeys keys, Map<String, Object> changes) {
        NodeAddress address = new NodeAddress(founding.onLoopback());
        ConfigBuilder<ServerConfig> closed = server.toBuilder()
                .set("plain", address.adminPort())
                .set("admin", "off")
                .set("sentinel-port", 0)
                .set("peerKey", keys.peerKey())
                .set("requirepass", randomPassword());
        changes.forEach(closed::set);
        PlainPorts own = new PlainPorts(List.of(address.server().socketAddress().getAddress()), address.adminPort(), 0);
        return of(
                settings,
                folder,
                new Founding(address, List.of(address), List.of(), null),
                closed,
                own,
                Map.of(),
                built -> NodeLines.NONE);
    }

    private static NodePlan of(
            NodeSettings settings,
            NodeFolder folder,
            Founding founding,
            ConfigBuilder<ServerConfig> builder,
            PlainPorts ports,
            Map<String, String> shownSettings,
            Function<ServerConfig, NodeLines> lines) {
        NodeAddress address = founding.address();
        ServerConfig server = settings.build(builder.set("ip", address.server())
                .set("announce", address.server())
                .set("coordinator", founding.coordinators())
                .set("data", folder.server()));
        List<NodeAddress> members = founding.founders().isEmpty() ? List.of(address) : founding.founders();
        ConfigBuilder<CoordinatorConfig> coordinator = settings.coordinator()
                .set("ip", address.coordinator())
                .set("member", members.stream().map(NodeAddress::coordinator).toList())
                .set("data", folder.coordinator())
                .set("requirepass", server.password().requirepass());
        ServerConfig.SETTINGS.values(server).forEach((name, value) -> {
            if (SHARED.matcher(name).matches()) {
                coordinator.set(name, value);
            }
        });
        return new NodePlan(
                founding,
                server,
                coordinator.build(),
                ports,
                lines.apply(server),
                new RedisFiles(settings),
                shownSettings,
                settings.isYes(NodeOption.DASHBOARD_KEYS, false));
    }

    /** A percentage refers to the heap of the server. Otherwise the data would take the room for its clients. */
    private static void leaveRoomForCoordinator(ConfigBuilder<ServerConfig> server) {
        MemoryLimit limit = server.get("maxmemory", MemoryLimit.class);
        long heapBytes = Runtime.getRuntime().maxMemory();
        if (limit.percent() > 0) {
            server.set("maxmemory", limit.of(heapBytes - NodeCoordinator.bytesOf(heapBytes)));
        }
    }

    private static Secret randomPassword() {
        byte[] random = new byte[PASSWORD_BYTES];
        new SecureRandom().nextBytes(random);
        return Secret.of(HexFormat.of().formatHex(random));
    }

    /** In Redis, {@code bind} may be all that protects a server without protected mode. It does not cover the other ports of a node. */
    private static void allowOtherHosts(
            NodeSettings settings, Founding founding, FileUsers users, ConfigBuilder<ServerConfig> server) {
        if (settings.isYes("insecure")) {
            return;
        } else if (!founding.isOnLoopback() && !users.protectsDefault()) {
            String what = "would open all data at " + founding.address()
                    + ", whatever bind is; set requirepass, or in a trusted network add --insecure";
            throw settings.find(NodeOption.PROTECTED_MODE)
                    .map(line -> line.wrong(what))
                    .orElseGet(() -> new ConfigException(PlainPorts.PROTECTED_VARIABLE, what));
        }
        server.set("insecure", !users.protectsDefault());
    }

    /** Returns null if the node has no keys. */
    private static @Nullable NodeKeys keys(NodeSettings settings, NodeFolder folder, Founding founding, FileUsers users)
            throws IOException {
        NodeKeys keys = NodeKeys.in(folder.path());
        Path file = settings.path(NodeOption.KEY_FILE);
        boolean needsKeys = !settings.isYes("insecure")
                || !users.equals(FileUsers.NONE)
                || !settings.disabledCommands().isEmpty()
                || settings.port() == 0
                || settings.tlsPort() != 0
                || settings.isYes("tls-only");
        if (file != null) {
            keys.take(file, folder.state().stage() == NodeFolder.Stage.MEMBER);
        } else if (!keys.exist() && !needsKeys) {
            return null;
        } else if (!keys.exist() && founding.isAlone()) {
            keys.create();
        } else if (!keys.exist()) {
            throw new IllegalArgumentException(
                    "the nodes of a cluster need the same keys. Run 'raftkv node key FILE' once, on a node of the cluster"
                            + " if there is one. Copy FILE here, and add: --key-file FILE. In a trusted network, --insecure does without keys, users, rename-command and TLS");
        }
        return keys;
    }

    private static void setTls(
            NodeSettings settings,
            Founding founding,
            PlainPorts ports,
            NodeKeys keys,
            ConfigBuilder<ServerConfig> server)
            throws IOException {
        if (ports.port() == 0) {
            server.set("tls-only", true);
        }
        if (PlainPorts.hasOnlySocket(settings)) {
            server.set("tls-ca-cert-file", keys.authority()).set("tls-auth-clients", "yes");
        }
        Optional<Directive> clients = settings.find("tls-auth-clients");
        if (settings.tlsPort() != 0
                && settings.find("tls-ca-cert-file").isEmpty()
                && clients.isPresent()
                && clients.get().value().equalsIgnoreCase("yes")) {
            throw clients.get().wrong("needs tls-ca-cert-file, which issues the certificates of the clients");
        }
        if (ports.tlsPort() != 0) {
            server.setIfAbsent("tls-protocols", "TLSv1.2 TLSv1.3"); // As in Redis.
        }
        boolean isWanted = !founding.isOnLoopback() || ports.tlsPort() != 0 || settings.isYes("tls-only");
        if (isWanted && settings.find("tls-cert-file").isEmpty()) {
            Stream<String> bound = ports.hosts().stream()
                    .filter(host -> !host.isAnyLocalAddress())
                    .map(InetAddress::getHostAddress);
            Stream<String> names = Stream.of(founding.address().server().host(), "localhost", Hosts.LOOPBACK);
            server.set(
                    "tls-cert-file",
                    keys.certify(Stream.concat(names, bound)
                            .map(host -> host.replaceFirst("%.*", ""))
                            .distinct()
                            .toList()));
        }
    }

    /** Throws if another program has a port of this node. */
    void requireFreePorts() throws IOException {
        ports.requireFree();
        NodeAddress node = founding.address();
        for (HostPort address :
                List.of(node.server(), node.coordinator(), node.server().withPort(coordinator.jgroupsPort()))) {
            Hosts.requireFree(
                    address,
                    "this port follows from the node's address " + node
                            + ", so choose another one by --address HOST:PORT");
        }
        HostPort admin = server.admin().listen();
        if (admin != null) {
            Hosts.requireFree(admin, "choose another address for the dashboard by --admin HOST:PORT");
        }
    }

    @Nullable
    Path peerKey() {
        return server.tls().hasPeerKey() ? server.tls().peerKey() : null;
    }

    /** Returns how the node reaches the coordinator. */
    ClientConfig client() {
        return ClientConfig.of(founding.coordinators())
                .withAccess(ClientAccess.NONE.withPeerKey(server.tls().peerKey()));
    }
}
