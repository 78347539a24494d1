package io.raftkv.cli.combined;

import io.raftkv.config.HostPort;
import io.raftkv.config.NodeAddress;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * How a node comes to its cluster. A node with an emptied folder must not found a second one. So it founds alone only on loopback or after
 * {@code raftkv node init}, and with {@code --peers} only if all three founders are new.
 *
 * <p>Threads: immutable.
 *
 * @param founders with this node; empty if it founds no cluster
 * @param named the other nodes of {@code --peers} and {@code --join}
 * @param known the other members of its coordinator, as its folder has them; null unless it belongs to a cluster
 */
record Founding(
        NodeAddress address,
        List<NodeAddress> founders,
        List<NodeAddress> named,
        @Nullable List<HostPort> known) {
    private static final int FOUNDERS = 3;
    private static final int PORT_OFFSET = 1_000;

    /** With a higher port for clients, the other ports would lie among those of outgoing connections. */
    private static final int MAX_FOLLOWED_PORT = 20_000;

    /** Returns whether the node founds a cluster of one. */
    boolean foundsAlone() {
        return founders.size() == 1;
    }

    boolean isOnLoopback() {
        return Hosts.isLoopback(address.server().host());
    }

    /** Returns the first port of the node at an address that only this machine can reach. */
    HostPort onLoopback() {
        return isOnLoopback()
                ? address.server()
                : new HostPort(Hosts.LOOPBACK, address.server().port());
    }

    /** Returns whether this node is, or will be, the only coordinator of its cluster. */
    boolean isAlone() {
        return known == null ? foundsAlone() : known.isEmpty();
    }

    /** Returns the other coordinator nodes at which the own one searches for its cluster. */
    List<HostPort> seeds() {
        return Stream.concat(
                        named.stream().map(NodeAddress::coordinator),
                        Stream.ofNullable(known).flatMap(List::stream))
                .distinct()
                .toList();
    }

    /** Returns where clients of the coordinator begin. A member leaves out the named nodes, which may belong to another cluster. */
    List<HostPort> coordinators() {
        return Stream.concat(Stream.of(address.coordinator()), (known == null ? seeds() : known).stream())
                .toList();
    }

    /** Returns the same for a node that only joins. */
    Founding joining() {
        return new Founding(address, List.of(), named, known);
    }

    /** @throws ConfigException or IllegalArgumentException if the node must not start */
    static Founding of(NodeSettings settings, NodeFolder.State state) {
        NodeAddress stored = state.address();
        int port = stored != null ? stored.server().port() : firstPort(settings.plainPort());
        Optional<NodeAddress> given =
                settings.find(NodeOption.ADDRESS).map(option -> option.value(text -> parse(text, port)));
        List<NodeAddress> peers = addresses(settings, NodeOption.PEERS, port);
        List<NodeAddress> joined = addresses(settings, NodeOption.JOIN, port);
        if (!peers.isEmpty() && peers.size() < FOUNDERS) {
            throw settings.find(NodeOption.PEERS)
                    .orElseThrow()
                    .wrong("needs " + FOUNDERS
                            + " different nodes or more; begin a cluster of one by: raftkv node init");
        }
        List<NodeAddress> others =
                Stream.concat(peers.stream(), joined.stream()).toList();
        NodeAddress address = given.or(() -> ownAmong(peers, port))
                .orElseGet(() -> others.isEmpty() ? alone(stored, port) : towards(others, stored, port));
        checkHost(address.server().host());

        List<NodeAddress> named = others.stream()
                .filter(other -> !other.equals(address))
                .distinct()
                .toList();
        boolean isMember = state.stage() == NodeFolder.Stage.MEMBER;
        if (!joined.isEmpty() && named.isEmpty() && !isMember) {
            throw settings.find(NodeOption.JOIN)
                    .orElseThrow()
                    .wrong("names only this node, " + address + "; name another one, with its port if that differs");
        }
        List<HostPort> known = state.coordinators().stream()
                .filter(member -> !member.equals(address.coordinator())
                        && (stored == null || !member.equals(stored.coordinator())))
                .toList();
        return new Founding(address, founders(address, state.stage(), peers, joined), named, isMember ? known : null);
    }

    static List<NodeAddress> founders(
            NodeAddress address, NodeFolder.Stage stage, List<NodeAddress> peers, List<NodeAddress> joined) {
        if (stage == NodeFolder.Stage.MEMBER || !joined.isEmpty()) {
            return List.of();
        } else if (stage != NodeFolder.Stage.NEW) {
            return List.of(address);
        } else if (!peers.isEmpty()) {
            List<NodeAddress> first = peers.subList(0, FOUNDERS);
            return first.contains(address) ? first : List.of();
        } else if (Hosts.isLoopback(address.server().host())) {
            return List.of(address);
        }
        throw new IllegalArgumentException("the data folder is empty, and other hosts can reach " + address
                + ". If this node has lost its data, add --join with another node. To begin a new cluster, add --peers,"
                + " or run the same line once as: raftkv node init ...");
    }

    private static int firstPort(int plainPort) {
        return (plainPort <= MAX_FOLLOWED_PORT ? plainPort : NodeSettings.DEFAULT_PORT) + PORT_OFFSET;
    }

    /** Reads {@code host} or {@code host:port}. An IPv6 address with a port needs brackets. */
    static NodeAddress parse(String text, int port) {
        boolean hasPort = text.startsWith("[")
                ? !text.endsWith("]")
                : text.chars().filter(c -> c == ':').count() == 1;
        HostPort address = HostPort.parse(hasPort ? text : text + ":" + port);
        if (address.isWildcard()) {
            throw new IllegalArgumentException("other nodes cannot connect to " + address.host()
                    + "; name one address, and use bind for the port of clients");
        }
        return new NodeAddress(address);
    }

    private static List<NodeAddress> addresses(NodeSettings settings, NodeOption option, int port) {
        return settings.find(option)
                .map(list -> list.check(() -> list.items().stream()
                        .map(item -> parse(item, port))
                        .distinct()
                        .toList()))
                .orElse(List.of());
    }

    /** Of several peers on this machine, the port decides. */
    private static Optional<NodeAddress> ownAmong(List<NodeAddress> peers, int port) {
        List<NodeAddress> own =
                peers.stream().filter(peer -> Hosts.isOwn(peer.server().host())).toList();
        List<NodeAddress> atPort =
                own.stream().filter(peer -> peer.server().port() == port).toList();
        if (own.size() > 1 && atPort.size() > 1) {
            throw new IllegalArgumentException(
                    "the peers " + atPort + " are all on this machine; name this node by --address");
        }
        return (own.size() == 1 ? own : atPort).stream().findFirst();
    }

    /** The line of a node that others can reach must say so. Otherwise the same line would found a cluster when the folder is lost. */
    private static NodeAddress alone(@Nullable NodeAddress stored, int port) {
        if (stored != null && !Hosts.isLoopback(stored.server().host())) {
            throw new IllegalArgumentException("this node had the address " + stored + "; add: --address " + stored);
        }
        return stored != null ? stored : new NodeAddress(new HostPort(Hosts.LOOPBACK, port));
    }

    private static NodeAddress towards(List<NodeAddress> others, @Nullable NodeAddress stored, int port) {
        if (stored != null && Hosts.isOwn(stored.server().host())) {
            return stored;
        }
        String host = others.stream()
                .flatMap(other -> Hosts.ownTowards(other.server()).stream())
                .findFirst()
                .orElseThrow(() -> new IllegalStateException("this machine has no route to " + others
                        + ", or the names are unknown; name this node by --address"));
        return new NodeAddress(new HostPort(host, port));
    }

    private static void checkHost(String host) {
        if (!Hosts.isOwn(host)) {
            // No error of usage: the network or the name may come later.
            throw new IllegalStateException(host + " is no address of this machine; correct --address");
        } else if (Hosts.isLoopback(host) && !host.matches("127\\.[0-9.]+|::1")) {
            throw new IllegalArgumentException(
                    "the name " + host
                            + " stands for loopback on this machine, so no other one reaches it; correct /etc/hosts, or use IP addresses");
        }
    }
}
