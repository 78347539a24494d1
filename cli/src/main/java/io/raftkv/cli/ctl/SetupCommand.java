package io.raftkv.cli.ctl;

import io.raftkv.cli.console.ExitCode;
import io.raftkv.cli.options.ClusterOptions;
import io.raftkv.config.HostPort;
import io.raftkv.overview.ClusterView;
import io.raftkv.overview.ReplicaStatus;
import io.raftkv.protocol.ShardMap;
import io.raftkv.protocol.ShardRouting;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * Starts the cluster of a start script. A new cluster gets the groups of the command line; a cluster that has groups keeps them.
 * The command prints a line for each step, so that the script can start the servers in between:
 *
 * <pre>
 * leader 127.0.0.1:50000
 * start 127.0.0.1:7001 127.0.0.1:7002        servers that have never run and need no data
 * missing 127.0.0.1:7011                     servers that have run, but whose data folders are missing
 * ready 16 shards on 6 servers
 * </pre>
 *
 * <p>With {@code --shards}, the lines are those of release 2e5ee30: {@code leader}, {@code joined}, and {@code ready} with the leader of
 * each shard.
 */
@Command(name = "setup", description = "For start scripts: start a cluster and wait until it serves.")
final class SetupCommand implements Callable<Integer> {
    /** The longest wait for leadership transfers to the preferred leaders after all shards serve. */
    private static final Duration TRANSFERS = Duration.ofSeconds(15);

    private final CtlSession session;

    @Option(names = "--for", paramLabel = "TIME", description = "The longest time to wait. Default: 60s.")
    private String longest = "60s";

    @Option(
            names = "--shards",
            paramLabel = "N",
            description = "Require this number of founding shards and exactly these groups, and join the missing ones.")
    private @Nullable Integer shards;

    @Option(names = "--have", paramLabel = "ADDRESS,...", description = "Servers whose data folders exist.")
    private String have = "";

    @Option(names = "--progress", description = "Show on standard error what is not ready yet.")
    private boolean showsProgress;

    @Parameters(
            paramLabel = "[GID ADDRESS,...]...",
            hideParamSyntax = true,
            arity = "0..*",
            description = "All groups of a new cluster.")
    private final List<String> groups = new ArrayList<>();

    SetupCommand(CtlSession session) {
        this.session = session;
    }

    @Override
    public Integer call() {
        Duration limit = ClusterOptions.duration("--for", longest);
        try (WaitProgress progress = showsProgress ? new WaitProgress(session.console()) : WaitProgress.none()) {
            return setUp(new ClusterWaiter(session, limit, progress));
        }
    }

    private int setUp(ClusterWaiter waiting) {
        step("leader " + waiting.forLeader().leader());
        ShardMap map = session.coordinator().query();
        if (shards != null) {
            return setUpExactly(waiting, map, shards);
        }
        boolean isNew = map.groups().isEmpty();
        if (isNew && !groups.isEmpty()) {
            session.coordinator().join(ShardMapCommands.groups(groups));
            map = session.coordinator().query();
        }
        Set<String> started = new LinkedHashSet<>(have.isEmpty() ? List.of() : List.of(have.split(",")));
        start(map, started);
        if (map.groups().isEmpty()) {
            step("ready no servers");
            return ExitCode.OK;
        }
        step("ready " + serving(waiting, started, isNew));
        return ExitCode.OK;
    }

    /** For scripts that know all servers, and start them after the line {@code joined}. */
    private int setUpExactly(ClusterWaiter waiting, ShardMap map, int wantedShards) {
        if (map.founders() != wantedShards) {
            throw new IllegalStateException("the first map of this cluster has " + map.founders() + " shards and not "
                    + wantedShards + "; use --shards " + map.founders()
                    + ", and change their number with: raftkv ctl split, or merge");
        }
        SortedMap<Integer, List<String>> wanted = ShardMapCommands.groups(groups);
        SortedMap<Integer, List<String>> missing = new TreeMap<>(wanted);
        map.groups().forEach((gid, servers) -> {
            if (!servers.equals(missing.remove(gid))) {
                throw new IllegalStateException("this cluster has group " + gid + " with the servers " + servers
                        + "; name all of its groups as they are");
            }
        });
        if (!missing.isEmpty()) {
            session.coordinator().join(missing);
        }
        step("joined");
        if (!wanted.isEmpty()) {
            waiting.forShards((view, shard) ->
                    !shard.serves() ? view.state(shard) : view.isRegistered(shard) ? "" : "not registered");
        }
        step("ready " + session.coordinator().slots(ShardRouting.SERVICE));
        return ExitCode.OK;
    }

    /** Prints which servers of the map the script must start, and adds them to {@code started}. */
    private void start(ShardMap map, Set<String> started) {
        Set<String> known = session.coordinator().servers().keySet();
        List<String> absent = map.groups().values().stream()
                .flatMap(List::stream)
                .map(server -> HostPort.parse(server).toString())
                .filter(server -> !started.contains(server))
                .toList();
        List<String> missing = absent.stream().filter(known::contains).toList();
        List<String> fresh =
                absent.stream().filter(server -> !known.contains(server)).toList();
        if (!missing.isEmpty()) {
            step("missing " + String.join(" ", missing));
        }
        started.addAll(fresh);
        step(("start " + String.join(" ", fresh)).strip());
    }

    /** Waits for all shards that can have a leader. Returns how many shards serve, and on how many servers. */
    private String serving(ClusterWaiter waiting, Set<String> started, boolean isNew) {
        CatchUpCheck caughtUp = new CatchUpCheck();
        try {
            waiting.forShards((view, shard) -> canServe(shard, started) ? unready(view, shard, caughtUp, started) : "");
            awaitPreferredLeaders(started);
        } catch (ClusterWaiter.NotReady e) {
            if (isNew) {
                throw e;
            }
            // The cluster was incomplete before, and must run to be repaired. The printed counts show the problem.
        }
        ClusterView view = session.view();
        long serving = view.shards().stream().filter(ClusterView.Shard::serves).count();
        int all = view.shards().size();
        return (serving == all ? "" : serving + " of ") + all + " shards on "
                + view.replicas().size() + " servers";
    }

    private static boolean canServe(ClusterView.Shard shard, Set<String> started) {
        long up = shard.servers().stream().filter(started::contains).count();
        return 2 * up > shard.servers().size();
    }

    private static String unready(
            ClusterView view, ClusterView.Shard shard, CatchUpCheck caughtUp, Set<String> started) {
        ReplicaStatus leader = shard.status();
        if (leader == null || !leader.serves()) {
            return view.state(shard);
        }
        boolean isComplete = Collections.disjoint(caughtUp.late(view, shard).keySet(), started);
        return isComplete ? "" : caughtUp.missing(view, shard);
    }

    /** Waits for leadership transfers. A later transfer would redirect clients that have just connected. */
    private void awaitPreferredLeaders(Set<String> started) {
        try {
            new ClusterWaiter(session, TRANSFERS, WaitProgress.none()).forShards((view, shard) -> {
                ReplicaStatus leader = shard.status();
                if (leader == null) {
                    return canServe(shard, started) ? view.state(shard) : "";
                }
                String preferred = leader.preferredLeader();
                boolean moves = preferred != null
                        && started.contains(preferred)
                        && !preferred.equals(String.valueOf(shard.leader()));
                return moves ? "leadership moves to " + preferred : view.isRegistered(shard) ? "" : "not registered";
            });
        } catch (ClusterWaiter.NotReady e) {
            // A missing transfer must not keep users from the cluster.
            session.warn(String.valueOf(e.getMessage()));
        }
    }

    private void step(String line) {
        session.print(line);
        session.console().out().flush();
    }
}
