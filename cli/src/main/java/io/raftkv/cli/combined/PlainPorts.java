package io.raftkv.cli.combined;

import io.netty.util.NetUtil;
import io.raftkv.cli.conf.Directive;
import io.raftkv.cli.console.Console;
import io.raftkv.config.ConfigException;
import io.raftkv.config.HostPort;
import io.raftkv.config.NodeAddress;
import io.raftkv.kvserver.KvServer;
import io.raftkv.net.UnixSocket;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.FileSystems;
import java.nio.file.Path;
import java.nio.file.attribute.GroupPrincipal;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Where a node listens for Redis clients: {@code port} and {@code tls-port}, at the addresses of {@code bind}, and {@code unixsocket}.
 *
 * <p>Threads: immutable.
 *
 * @param port 0 for none
 * @param tlsPort 0 for none
 * @param socket null for none
 */
record PlainPorts(
        List<InetAddress> hosts,
        int port,
        int tlsPort,
        @Nullable UnixSocket socket) {
    /** The environment variable with the default of {@code bind}. */
    static final String VARIABLE = "RAFTKV_BIND";

    /** The one with the default of {@code protected-mode}. */
    static final String PROTECTED_VARIABLE = "RAFTKV_PROTECTED_MODE";

    PlainPorts(List<InetAddress> hosts, int port, int tlsPort) {
        this(hosts, port, tlsPort, null);
    }

    /** Returns whether the permissions of the Unix socket may be all that protects the data. No port may admit other users then. */
    static boolean hasOnlySocket(NodeSettings settings) {
        return settings.port() == 0 && settings.tlsPort() == 0 && settings.path(NodeOption.UNIXSOCKET) != null;
    }

    /** Returns whether clients on other hosts are refused while the default user has no password. */
    static boolean isProtected(NodeSettings settings, Console console) {
        String standard = Objects.requireNonNullElse(console.environment().apply(PROTECTED_VARIABLE), "");
        if (!standard.matches("(?i)|yes|no|true|false")) {
            throw new ConfigException(PROTECTED_VARIABLE, "'" + standard + "' is unknown; allowed: yes or no");
        }
        return settings.isYes(NodeOption.PROTECTED_MODE, !standard.matches("(?i)no|false"));
    }

    static PlainPorts of(NodeSettings settings, NodeAddress node, Console console) {
        if (hasOnlySocket(settings)) {
            // Import and restore need a plain port. It takes the place of the dashboard.
            return new PlainPorts(
                    List.of(node.server().socketAddress().getAddress()), 0, node.adminPort(), socketOf(settings));
        }
        String standard = Objects.requireNonNullElse(console.environment().apply(VARIABLE), "")
                .strip();
        Directive bind = settings.find(NodeOption.BIND)
                .orElse(new Directive("bind", List.of(standard.isEmpty() ? standardOf(node) : standard), null, 0));
        List<InetAddress> hosts = bind.items().stream()
                .flatMap(item -> resolve(item, bind))
                .distinct()
                .toList();
        if (hosts.isEmpty()) {
            throw bind.wrong("this machine has none of these addresses");
        } else if (settings.port() == settings.tlsPort()) {
            throw settings.find(NodeOption.TLS_PORT).orElseThrow().wrong("is also the port without TLS; add: port 0");
        }
        return new PlainPorts(hosts, settings.port(), settings.tlsPort(), socketOf(settings));
    }

    private static @Nullable UnixSocket socketOf(NodeSettings settings) {
        Path path = settings.path(NodeOption.UNIXSOCKET);
        if (path == null) {
            return null;
        }
        int mode = settings.find(NodeOption.UNIXSOCKETPERM)
                .map(line -> line.value(PlainPorts::mode))
                .orElse(0);
        GroupPrincipal group = settings.find(NodeOption.UNIXSOCKETGROUP)
                .filter(line -> !line.value().isEmpty())
                .map(line -> line.value(PlainPorts::group))
                .orElse(null);
        return new UnixSocket(path, mode, group);
    }

    private static int mode(String text) {
        if (!text.matches("0*[0-7]{1,3}")) {
            throw new IllegalArgumentException(
                    "'" + text + "' is not allowed; allowed: an octal number up to 777, such as 770");
        }
        return Integer.parseInt(text, 8);
    }

    private static GroupPrincipal group(String name) {
        try {
            return FileSystems.getDefault().getUserPrincipalLookupService().lookupPrincipalByGroupName(name);
        } catch (IOException e) {
            throw new IllegalArgumentException("this machine has no group '" + name + "'", e);
        }
    }

    /** Returns the values for CONFIG GET. */
    Map<String, String> shown(NodeSettings settings) {
        return Map.of(
                "bind", hosts.stream().map(NetUtil::toAddressString).collect(Collectors.joining(" ")),
                "port", Integer.toString(port),
                "tls-port", Integer.toString(settings.tlsPort()), // Not the port that only tools can use.
                "unixsocket", socket == null ? "" : socket.path().toString(),
                "unixsocketperm", Integer.toOctalString(socket == null ? 0 : socket.mode()));
    }

    /** Returns the port that the server names to clients and tools. */
    int announced() {
        return port == 0 ? tlsPort : port;
    }

    private static String standardOf(NodeAddress node) {
        String host = node.server().host();
        // Nodes at further addresses of loopback share a machine.
        return Hosts.isLoopback(host) && !host.equals(Hosts.LOOPBACK) ? host : Hosts.LOOPBACK + " -::1 " + host;
    }

    private static Stream<InetAddress> resolve(String item, Directive bind) {
        boolean isOptional = item.startsWith("-");
        String name = item.substring(isOptional ? 1 : 0);
        String host = name.equals("*") ? "0.0.0.0" : name.equals("::*") ? "::" : name;
        if (!host.isEmpty() && Hosts.isOwn(host)) {
            return Stream.of(new InetSocketAddress(host, 0).getAddress());
        } else if (isOptional) {
            return Stream.empty();
        }
        throw bind.wrong("'" + name + "' is no address of this machine; correct it, or put a - before it");
    }

    /** Returns whether clients may connect to an address of this machine. */
    boolean covers(InetAddress own) {
        return hosts.stream()
                .anyMatch(host -> host.equals(own) || host.isAnyLocalAddress() && host.getClass() == own.getClass());
    }

    /** A wildcard takes the port at all addresses, of both families. */
    private List<HostPort> sockets(int number) {
        Optional<InetAddress> wildcard =
                hosts.stream().filter(InetAddress::isAnyLocalAddress).findFirst();
        return number == 0 ? List.of() : at(wildcard.map(List::of).orElse(hosts), number);
    }

    private static List<HostPort> at(List<InetAddress> hosts, int number) {
        return hosts.stream()
                .map(host -> new HostPort(host.getHostAddress(), number))
                .toList();
    }

    /** Reports a port that is in use, long before the node would open it. */
    void requireFree() throws IOException {
        if (socket != null) {
            socket.requireFree();
        }
        for (HostPort address :
                Stream.concat(sockets(port).stream(), sockets(tlsPort).stream()).toList()) {
            Hosts.requireFree(
                    address, "stop the program that uses it, such as Redis, or choose another port by --port");
        }
    }

    void open(KvServer server) throws IOException {
        if (socket != null) {
            server.listenPlain(socket);
        }
        for (HostPort address : sockets(port)) {
            server.listenPlain(address, false, this::covers);
        }
        for (HostPort address : sockets(tlsPort)) {
            server.listenPlain(address, true, this::covers);
        }
    }

    @Override
    public String toString() {
        Stream<String> plain =
                port == 0 ? Stream.empty() : at(hosts, port).stream().map(HostPort::toString);
        Stream<String> tls =
                tlsPort == 0 ? Stream.empty() : at(hosts, tlsPort).stream().map(address -> address + " (TLS)");
        Stream<String> unix =
                socket == null ? Stream.empty() : Stream.of(socket.path().toString());
        return Stream.concat(Stream.concat(plain, tls), unix).collect(Collectors.joining(", "));
    }
}
