package io.raftkv.cli.ctl;

import io.raftkv.callback.CoordinatorClient;
import io.raftkv.callback.CoordinatorException;
import io.raftkv.config.HostPort;
import io.raftkv.protocol.ShardMap;
import io.raftkv.transfer.text.FailureText;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * The commands that show and change the shard map. Each command is a method.
 *
 * <p>Threads: one.
 */
final class ShardMapCommands {
    private final CtlSession session;

    ShardMapCommands(CtlSession session) {
        this.session = session;
    }

    @Command(description = "Show the shard map: version, group of each shard, servers of each group.")
    void query(
            @Parameters(
                            paramLabel = "[VERSION]",
                            hideParamSyntax = true,
                            arity = "0..1",
                            description = "An earlier version. Default: the newest version.")
                    @Nullable
                    Long version) {
        CoordinatorClient coordinator = session.coordinator();
        session.print((version == null ? coordinator.query() : coordinator.query(version)).format());
    }

    @Command(
            description =
                    "Add groups of servers, or change the servers of groups, in one change. Shards move automatically.",
            footer = "Example: join 3 :7011,:7012,:7013")
    void join(
            @Parameters(
                            paramLabel = "GID ADDRESS,ADDRESS,... [GID ADDRESS,...]",
                            hideParamSyntax = true,
                            arity = "2..*",
                            description =
                                    "The number of each group, from 1, and its servers. :7001 stands for 127.0.0.1:7001.")
                    List<String> words,
            @Option(names = "--force", description = "Accept a group that loses its majority with one zone.")
                    boolean force) {
        report(session.coordinator().join(groups(words), force));
    }

    @Command(
            description = "Remove groups in one change. Their shards move to the remaining groups.",
            footer = "Example: leave 1")
    void leave(
            @Parameters(paramLabel = "GID [GID...]", arity = "1..*", description = "The numbers of the groups.")
                    List<String> gids) {
        report(session.coordinator()
                .leave(gids.stream().map(ShardMapCommands::gid).toList()));
    }

    @Command(description = "Move one shard to a group.", footer = "Example: move 5 2")
    void move(
            @Parameters(paramLabel = "SHARD", description = "The number of the shard, from 0.") int shard,
            @Parameters(paramLabel = "GID", description = "The number of the group.") String gid) {
        report(session.coordinator().move(shard, gid(gid)));
    }

    @Command(
            description =
                    "Replace a server that lost its data by a server with an empty data folder at the same address.",
            footer = "Example: replace :7001")
    void replace(
            @Parameters(
                            paramLabel = "ADDRESS",
                            description = "The address of the server. :7001 stands for 127.0.0.1:7001.")
                    String address) {
        session.coordinator().replaceServer(HostPort.parse(address));
        session.print("ok");
    }

    /** Reads {@code 1 a,b,c 2 d,e,f}. Addresses are checked but not converted. */
    static SortedMap<Integer, List<String>> groups(List<String> words) {
        if (words.size() % 2 != 0) {
            throw new IllegalArgumentException("each group needs a number and its servers");
        }
        SortedMap<Integer, List<String>> groups = new TreeMap<>();
        for (int i = 0; i < words.size(); i += 2) {
            List<String> servers = List.of(words.get(i + 1).split(",", -1));
            servers.forEach(HostPort::parse);
            if (groups.put(gid(words.get(i)), servers) != null) {
                throw new IllegalArgumentException("group " + words.get(i) + " is named twice");
            }
        }
        return groups;
    }

    private static int gid(String word) {
        if (!word.matches("[1-9][0-9]{0,8}")) {
            throw new IllegalArgumentException("'" + word + "' is not a group; groups are numbers from 1");
        }
        return Integer.parseInt(word);
    }

    /**
     * Prints "ok" on standard output. Prints on standard error how many shards move, and which of their new servers are down.
     *
     * @param version the version of the map after the change
     */
    private void report(long version) {
        session.print("ok");
        session.console().out().flush();
        CoordinatorClient coordinator = session.coordinator();
        try {
            ShardMap now = coordinator.query(version);
            Map<Integer, Integer> moves = moves(coordinator.query(version - 1), now);
            session.warn("map " + version + ": " + effect(moves));
            Set<String> alive = new HashSet<>(coordinator.alive(CtlSession.KV));
            moves.keySet().forEach(gid -> {
                String down = now.groups().getOrDefault(gid, List.of()).stream()
                        .map(server -> HostPort.parse(server).toString())
                        .filter(server -> !alive.contains(server))
                        .collect(Collectors.joining(", "));
                if (!down.isEmpty()) {
                    session.warn("group " + gid + " has servers that are down: " + down
                            + "; moves to this group wait for them");
                }
            });
        } catch (CoordinatorException e) {
            // The change itself succeeded.
            session.warn("map " + version + ": could not determine which shards move: " + FailureText.of(e));
        }
    }

    /** Returns the number of shards that each group receives, including shards of a group whose servers change. */
    private static Map<Integer, Integer> moves(ShardMap before, ShardMap now) {
        Map<Integer, Integer> moves = new TreeMap<>();
        for (int shard = 0; shard < before.shards(); shard++) {
            int gid = now.gids().get(shard);
            if (gid != before.gids().get(shard) || !now.serversOf(shard).equals(before.serversOf(shard))) {
                moves.merge(gid, 1, Integer::sum);
            }
        }
        return moves;
    }

    private static String effect(Map<Integer, Integer> moves) {
        return moves.isEmpty()
                ? "no shard moves"
                : moves.entrySet().stream()
                        .map(move -> move.getValue() + (move.getValue() == 1 ? " shard moves" : " shards move")
                                + " to group " + move.getKey())
                        .collect(Collectors.joining(", ", "", "; follow with: ctl wait"));
    }
}
