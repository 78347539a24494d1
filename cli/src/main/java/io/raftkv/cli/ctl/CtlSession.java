package io.raftkv.cli.ctl;

import io.netty.channel.EventLoopGroup;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.raftkv.callback.ClientConfig;
import io.raftkv.callback.CoordinatorClient;
import io.raftkv.cli.console.Console;
import io.raftkv.cli.console.Table;
import io.raftkv.net.SocketIo;
import io.raftkv.overview.ClusterSummary;
import io.raftkv.overview.ClusterView;
import io.raftkv.overview.ProcessStatus;
import io.raftkv.overview.ReplicaReader;
import io.raftkv.overview.Severity;
import io.raftkv.protocol.ClusterInfo;
import io.raftkv.protocol.ShardRouting;
import io.raftkv.resp.RespClient;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Holds what all commands of the shell share: the streams, and the connection to the coordinator, which is opened on first use.
 *
 * <p>Threads: one. The network runs on an event loop.
 */
final class CtlSession implements AutoCloseable {
    /** The service of the KV servers, and the default service of all commands. */
    static final String KV = ShardRouting.SERVICE;

    private final Console console;
    private final ClientConfig config;
    private final String service;
    private @Nullable EventLoopGroup loops;
    private @Nullable CoordinatorClient client;
    private @Nullable ReplicaReader servers;

    CtlSession(Console console, ClientConfig config, String service) {
        this.console = console;
        this.config = config;
        this.service = service;
    }

    Console console() {
        return console;
    }

    ClientConfig config() {
        return config;
    }

    /** Returns the service that a command names, or the default service of the session. */
    String service(@Nullable String named) {
        return named == null ? service : named;
    }

    void print(String line) {
        console.out().println(line);
    }

    /** Prints a message for the user on standard error. */
    void warn(String line) {
        console.err().println(line);
    }

    EventLoopGroup loops() {
        EventLoopGroup open = loops;
        if (open == null) {
            open = SocketIo.newLoops(1, new DefaultThreadFactory("raftkv-ctl-loop", true));
            loops = open;
        }
        return open;
    }

    CoordinatorClient coordinator() {
        CoordinatorClient open = client;
        if (open == null) {
            open = CoordinatorClient.open(config, loops());
            client = open;
        }
        return open;
    }

    /** Reads the present state of the cluster. */
    ClusterView view() {
        return view(coordinator());
    }

    /** Reads the present state of the cluster, by a coordinator client of the caller. */
    ClusterView view(CoordinatorClient coordinator) {
        return ClusterView.read(coordinator, servers());
    }

    /** Reads the state of the cluster only to show it. While the coordinator has no leader, the newest changes may be missing. */
    ClusterView shownView() {
        ShardRouting routing = coordinator().routing(KV).join();
        return routing.isStale() ? ClusterView.read(routing, servers()).join() : view();
    }

    /** Prints the state of the cluster in one sentence, and whether the coordinator has a leader. */
    void printSummary(ClusterView view, ClusterInfo coordinator) {
        print(Table.text(console, view.severity(), ClusterSummary.of(view)));
        if (coordinator.leader() == null) {
            print(Table.text(console, Severity.TROUBLE, "coordinator: no leader, so nothing can be changed"));
        }
    }

    /** Reads the metrics of all coordinator nodes and servers. */
    List<ProcessStatus> processes(ClusterView view) {
        return ProcessStatus.readAll(coordinator(), servers(), view);
    }

    /** Returns the addresses of the servers in the shard map, and of the running ones without a shard. */
    SortedSet<String> serverAddresses() {
        SortedSet<String> all =
                new TreeSet<>(ClusterView.normalized(coordinator().alive(KV)));
        coordinator().query().groups().values().forEach(group -> all.addAll(ClusterView.normalized(group)));
        return all;
    }

    /** Returns connections to the servers. */
    ReplicaReader servers() {
        ReplicaReader open = servers;
        if (open == null) {
            open = new ReplicaReader(loops(), config.access().applyTo(RespClient.Options.DEFAULT));
            servers = open;
        }
        return open;
    }

    @Override
    public void close() {
        if (servers != null) {
            servers.close();
        }
        if (client != null) {
            client.close();
        }
        if (loops != null) {
            loops.shutdownGracefully(0, 1, TimeUnit.SECONDS).awaitUninterruptibly(2, TimeUnit.SECONDS);
        }
    }
}
