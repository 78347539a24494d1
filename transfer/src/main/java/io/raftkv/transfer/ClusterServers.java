package io.raftkv.transfer;

import io.netty.channel.EventLoopGroup;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.raftkv.callback.ClientConfig;
import io.raftkv.config.HostPort;
import io.raftkv.net.SocketIo;
import io.raftkv.overview.ClusterView;
import io.raftkv.overview.ReplicaReader;
import io.raftkv.protocol.ShardRouting;
import io.raftkv.resp.ConnectionLost;
import io.raftkv.resp.RespClient;
import io.raftkv.resp.RespValue;
import io.raftkv.transfer.text.FailureText;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/** Finds the servers of a cluster, and connects to them. */
public final class ClusterServers implements AutoCloseable {
    /** In place of the number of the shared database. */
    public static final int NONE_SHARED = -1;

    private static final Duration HANDSHAKE_PAUSE = Duration.ofMillis(100);

    private final ClientConfig config;
    private final Duration patience;
    private final RespClient.Options options;
    private final EventLoopGroup loops = SocketIo.newLoops(1, new DefaultThreadFactory("raftkv-backup-loop", true));

    public ClusterServers(ClientConfig config) {
        this(config, 0);
    }

    /** @param patienceMs for how long a failed TLS handshake is repeated. For a caller that knows that its keys are right */
    public ClusterServers(ClientConfig config, int patienceMs) {
        this.config = config;
        this.patience = Duration.ofMillis(patienceMs);
        int connectMs = Math.max(patienceMs, ServerLink.OPTIONS.connectTimeoutMs());
        this.options = config.access().applyTo(ServerLink.OPTIONS.withConnectTimeoutMs(connectMs));
    }

    public EventLoopGroup loops() {
        return loops;
    }

    public ServerLink connect(HostPort server) throws IOException {
        Poll poll = new Poll(HANDSHAKE_PAUSE, patience);
        while (true) {
            try {
                ServerLink link = ServerLink.connect(loops, server, options);
                return patience.isZero() ? link : confirmed(link);
            } catch (IOException e) {
                // A busy server ends a handshake that has waited for too long.
                boolean isEnded = e instanceof ConnectionLost || e.getCause() instanceof SSLException;
                if (!isEnded || !poll.next()) {
                    throw e;
                }
            }
        }
    }

    /** With TLS 1.3, the handshake of a client ends first. Only a reply shows that the server has ended its own in time. */
    private static ServerLink confirmed(ServerLink link) throws IOException {
        try {
            link.call("PING");
            return link;
        } catch (IOException e) {
            link.close();
            throw e;
        }
    }

    /** Asks one of the given addresses where the shards are. */
    public ShardRouting routing() throws IOException {
        IOException last = new IOException("no address is given; use --coordinators");
        for (HostPort address : config.coordinators()) {
            try (ServerLink link = connect(address)) {
                ShardRouting routing = ShardRouting.of(link.call("ROUTING", ShardRouting.SERVICE));
                if (routing.map().shards() > 0) {
                    return routing;
                }
                last = new IOException(address + " knows no shard map yet");
            } catch (IOException e) {
                last = e;
            }
        }
        throw new IOException(
                "no address in " + config.coordinators() + " returns the shard map; the last failure: "
                        + FailureText.of(last),
                last);
    }

    /** Returns the servers of a shard, the leader last, because it has the most to do. */
    static List<HostPort> serversOf(ShardRouting routing, int shard) {
        List<HostPort> servers = new ArrayList<>();
        routing.map().serversOf(shard).forEach(server -> servers.add(HostPort.parse(server)));
        String leader = shard < routing.slots().size() ? routing.slots().get(shard) : null;
        HostPort address = leader == null ? null : HostPort.parseOrNull(leader);
        if (address != null) {
            servers.remove(address);
            servers.add(address);
        }
        return servers;
    }

    /** Returns all servers of the groups, also those without shards. */
    public List<HostPort> members() throws IOException {
        return routing().map().groups().values().stream()
                .flatMap(List::stream)
                .map(HostPort::parse)
                .distinct()
                .toList();
    }

    private static Set<HostPort> all(ShardRouting routing) throws IOException {
        Set<HostPort> servers = new LinkedHashSet<>();
        for (int shard = 0; shard < routing.map().shards(); shard++) {
            servers.addAll(serversOf(routing, shard));
        }
        if (servers.isEmpty()) {
            throw new IOException("the cluster has no servers; add some with: raftkv ctl join");
        }
        return servers;
    }

    /** Reads the status of all replicas. A server that does not reply, or refuses the command, counts as silent. */
    public ClusterView view() throws IOException {
        try (ReplicaReader servers = new ReplicaReader(loops, options)) {
            return ClusterView.read(routing(), servers).join();
        }
    }

    /** Asks one server. */
    @FunctionalInterface
    public interface Question<T> {
        T ask(ServerLink server) throws IOException;
    }

    /** Returns the answer of the first KV server that has one. */
    public <T> T ask(Question<T> question) throws IOException {
        IOException last = null;
        for (HostPort server : all(routing())) {
            try (ServerLink link = connect(server)) {
                return question.ask(link);
            } catch (IOException e) {
                last = e;
            }
        }
        throw Objects.requireNonNull(last);
    }

    /** Sends a command to each KV server that runs. Throws if one refuses it. */
    void sendToAll(String... command) throws IOException {
        for (HostPort server : all(routing())) {
            try (ServerLink link = connect(server)) {
                link.call(command);
            } catch (ServerLink.ErrorReply e) {
                throw e;
            } catch (IOException down) {
                // Others lead its shards.
            }
        }
    }

    /** Returns a number that only this cluster has. */
    public String id() throws IOException {
        return ask(ServerLink::clusterId);
    }

    /** Returns the feature level of the cluster. Servers whose highest level is 3 do not report it. */
    public int level() throws IOException {
        return Integer.parseInt(ask(link -> link.info("raft").getOrDefault("raft_feature_level", "3")));
    }

    /** Returns the database of the plain port that shows the keys of the cluster, or {@link #NONE_SHARED}. */
    public int sharedDatabase() throws IOException {
        String wanted = setting("shared-database");
        return ask(link -> {
            int shared = sharedDatabaseAt(link);
            if (shared != NONE_SHARED || wanted == null || Integer.parseInt(wanted) == NONE_SHARED) {
                return shared;
            }
            // A new cluster shares the database of its setting before the first command there, whatever its reply is.
            link.ask("RKV.PLAIN", wanted, "EXISTS", OwnKeys.NAME);
            return sharedDatabaseAt(link);
        });
    }

    private static int sharedDatabaseAt(ServerLink server) throws IOException {
        String number = server.info("raft").get("raft_shared_database");
        return number == null ? NONE_SHARED : Integer.parseInt(number);
    }

    /** Returns a setting of a KV server, or null if this user may not read it. */
    public @Nullable String setting(String name) throws IOException {
        List<RespValue> pair = ask(link -> {
            RespValue reply = link.ask("CONFIG", "GET", name);
            return reply.isError() ? List.of() : reply.asList();
        });
        return pair.size() < 2 ? null : pair.get(1).asText();
    }

    /** Returns the way to the coordinator, also if the given addresses are those of KV servers. */
    public Destination coordinator() throws IOException {
        List<HostPort> nodes = coordinatorsAmong(config.coordinators());
        String known = nodes.isEmpty() ? setting("coordinator") : null;
        if (known != null) {
            nodes = coordinatorsAmong(HostPort.parseList(known));
        }
        if (nodes.isEmpty()) {
            throw new IOException("no node of the coordinator replies");
        }
        return new ServerDestination(this, nodes);
    }

    /** Returns whether no node of the coordinator can be reached. A user who may not ask for their addresses gets false. */
    public boolean isCoordinatorDown() throws IOException {
        if (config.coordinators().stream().noneMatch(this::replies)) {
            return true;
        }
        String known = setting("coordinator");
        return known != null
                && (known.isEmpty() || HostPort.parseList(known).stream().noneMatch(this::replies));
    }

    private boolean replies(HostPort address) {
        try (ServerLink link = connect(address)) {
            link.ask("PING");
            return true;
        } catch (IOException e) {
            return e instanceof ServerLink.ErrorReply;
        }
    }

    private List<HostPort> coordinatorsAmong(List<HostPort> addresses) {
        return addresses.stream().filter(this::isCoordinator).toList();
    }

    private boolean isCoordinator(HostPort address) {
        try (ServerLink link = connect(address)) {
            return !link.call("COMMAND", "INFO", "coord.info").asList().get(0).isNull();
        } catch (IOException down) {
            return false;
        }
    }

    /** Returns the name of the user with which this program logs in. */
    public String user() {
        return config.access().user();
    }

    ClientConfig config() {
        return config;
    }

    /** Connects to the plain port of a server. The caller closes the connection. */
    public ServerLink connectPlain() throws IOException {
        return connect(plainEndpoints().get(0));
    }

    /** Returns the addresses for clients without cluster support. */
    List<HostPort> plainEndpoints() throws IOException {
        List<HostPort> endpoints = new ArrayList<>();
        IOException last = null;
        for (HostPort server : all(routing())) {
            try (ServerLink link = connect(server)) {
                List<RespValue> setting = link.call("CONFIG", "GET", "plain").asList();
                int port =
                        setting.size() < 2 ? 0 : Integer.parseInt(setting.get(1).asText());
                if (port != 0) {
                    // A node may listen only at other addresses.
                    try (ServerLink plain = connect(server.withPort(port))) {
                        plain.ask("PING"); // Otherwise the server may see the end within its TLS handshake.
                    }
                    endpoints.add(server.withPort(port));
                }
            } catch (IOException e) {
                last = e;
            }
        }
        if (endpoints.isEmpty() && last instanceof ServerLink.ErrorReply) {
            throw new IOException(
                    "cannot find the plain ports: " + FailureText.of(last)
                            + ". That needs CONFIG GET; if it is disabled or forbidden, add --peer-key FILE",
                    last);
        } else if (endpoints.isEmpty()) {
            throw new IOException(
                    "no server has databases for applications without cluster support; start the servers with --plain PORT, or add the address of each node to its bind"
                            + (last == null ? "" : ". A server did not reply: " + FailureText.of(last)),
                    last);
        }
        return endpoints;
    }

    @Override
    public void close() {
        loops.shutdownGracefully(0, 1, TimeUnit.SECONDS).awaitUninterruptibly(2, TimeUnit.SECONDS);
    }
}
