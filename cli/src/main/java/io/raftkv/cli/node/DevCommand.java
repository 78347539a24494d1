package io.raftkv.cli.node;

import io.raftkv.callback.RaftClient;
import io.raftkv.cli.console.Console;
import io.raftkv.cli.shell.KvInterpreter;
import io.raftkv.cli.shell.ShellCommand;
import io.raftkv.config.HostPort;
import io.raftkv.kvclient.KvClient;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code raftkv dev}. */
@Command(
        name = "dev",
        description = {
            "Run a whole cluster in this process, print its elections, and open the shell.",
            "The cluster works as in production. Its files are in a temporary folder unless --data names another one. Without a"
                    + " terminal, lines from standard input are run; with --no-shell the command waits for SIGTERM."
        },
        footer = {"", "Example: raftkv dev -n 3"})
public final class DevCommand implements Callable<Integer> {
    private final Console console;

    @Option(
            names = {"-n", "--servers"},
            paramLabel = "N",
            description = "The number of servers, all in one group. Default: 3.")
    private int servers = 3;

    @Option(names = "--coordinators", paramLabel = "N", description = "The number of coordinator nodes. Default: 1.")
    private int coordinators = 1;

    @Option(names = "--shards", paramLabel = "N", description = "The number of shards of a new cluster. Default: 4.")
    private int shards = 4;

    @Option(
            names = "--coordinator-port",
            paramLabel = "PORT",
            description =
                    "The port of the first coordinator node. The others use the following ports. Default: free ports.")
    private int coordinatorPort;

    @Option(
            names = "--server-port",
            paramLabel = "PORT",
            description = "The port of the first server. The others use the following ports. Default: free ports.")
    private int serverPort;

    @Option(
            names = "--plain",
            paramLabel = "PORT",
            description =
                    "The port of the first server for applications without cluster support. The others use the following ports."
                            + " Default: free ports.")
    private int plainPort;

    @Option(
            names = "--admin",
            paramLabel = "PORT",
            description =
                    "The port for operators of the first coordinator node. The other nodes and the servers use the following"
                            + " ports. Default: free ports.")
    private int adminPort;

    @Option(
            names = "--data",
            paramLabel = "DIR",
            description = "Keep the data in this folder. Requires --coordinator-port and --server-port.")
    private @Nullable Path data;

    @Option(
            names = "--engine",
            paramLabel = "ENGINE",
            description = "Where the servers keep their data: memory or rocksdb. Default: memory.")
    private String engine = "memory";

    @Option(
            names = "--secure",
            description = "Use TLS for all connections, and require a password. The files are made in the data folder.")
    private boolean secure;

    @Option(names = "--no-shell", description = "Wait for SIGTERM, without a shell.")
    private boolean noShell;

    public DevCommand(Console console) {
        this.console = console;
    }

    @Override
    public Integer call() throws Exception {
        check();
        DirectLimit.warn();
        LocalCluster cluster = LocalCluster.start(
                new LocalCluster.Plan(
                        coordinators,
                        servers,
                        shards,
                        coordinatorPort,
                        serverPort,
                        plainPort,
                        adminPort,
                        engine,
                        data,
                        secure),
                console::message);
        RaftClient watcher = new RaftClient(new ElectionPrinter(console.err()));
        cluster.closeFirst(watcher);
        watcher.connect(cluster.clientConfig());
        console.err().println("coordinators " + list(cluster.coordinators()));
        console.err().println("servers      " + list(cluster.servers()));
        console.err()
                .println("try          " + cluster.redisCli() + " -c -p "
                        + cluster.servers().get(0).port() + " set hello world");
        console.err()
                .println("             " + cluster.redisCli() + " -p "
                        + cluster.plain().get(0).port()
                        + " set hello world, as an application without cluster support");
        console.err()
                .println("metrics      http://"
                        + cluster.admin().get(cluster.coordinators().size()) + "/metrics");
        if (noShell) {
            cluster.awaitFirstLeaders();
            console.err().println("ready");
            return ForegroundProcess.run(console, "cluster", cluster, cluster.failure());
        }
        Thread closer = new Thread(() -> closeQuietly(cluster), "raftkv-cli-close-0");
        Runtime.getRuntime().addShutdownHook(closer);
        try (KvInterpreter shell = new KvInterpreter(console, () -> KvClient.connect(cluster.clientConfig()))) {
            return ShellCommand.run(console, shell, List.of());
        } finally {
            Runtime.getRuntime().removeShutdownHook(closer);
            cluster.close();
        }
    }

    private void check() {
        if (servers < 1 || servers > 9 || shards < 1) {
            throw new IllegalArgumentException("there cannot be " + servers + " servers and " + shards
                    + " shards; allowed: 1 to 9 servers, and 1 shard or more");
        }
        if (data != null && (coordinatorPort == 0 || serverPort == 0)) {
            throw new IllegalArgumentException(
                    "--data needs --coordinator-port and --server-port, because a cluster keeps" + " its addresses");
        }
    }

    private void closeQuietly(LocalCluster cluster) {
        try {
            cluster.close();
        } catch (IOException e) {
            console.err().println("the cluster did not close cleanly: " + e);
        }
    }

    private static String list(List<HostPort> addresses) {
        return addresses.stream().map(HostPort::toString).collect(Collectors.joining(","));
    }
}
