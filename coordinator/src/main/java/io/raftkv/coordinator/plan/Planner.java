package io.raftkv.coordinator.plan;

import io.raftkv.coordinator.state.Command;
import io.raftkv.coordinator.state.Inventory;
import io.raftkv.coordinator.state.Inventory.Server;
import io.raftkv.protocol.Migration;
import io.raftkv.protocol.Plan;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Computes the next replacement of a dead server from the state of the cluster and the evidence. Equal arguments give equal results.
 *
 * <p>A replacement is an ordinary change of the shard map, which the leaders of the shards carry out by Raft. So a wrong decision costs a
 * copy of the data, and never an acknowledged write.
 *
 * <p>Threads: any; {@link #plan} shares no state.
 */
public final class Planner {
    /**
     * @param action what to do now; null for nothing
     * @param steps this action, later ones, and those that are left to the operator
     */
    public record Decision(Command.@Nullable ReplaceDead action, List<Plan.Step> steps) {}

    private final Inventory cluster;
    private final Evidence evidence;
    private final Room room;

    /** The servers of the groups that neither the coordinator nor a leader reaches. */
    private final List<Server> down;

    /** The spare servers for which no step is planned yet. */
    private final List<Server> spares;

    private final List<Plan.Step> steps = new ArrayList<>();
    private Command.@Nullable ReplaceDead action;

    private Planner(Inventory cluster, Evidence evidence, Room room) {
        this.cluster = cluster;
        this.evidence = evidence;
        this.room = room;
        down = cluster.servers().values().stream()
                .filter(server -> server.isMissing(evidence.replying()))
                .sorted(Comparator.comparingLong(
                        (Server server) -> -evidence.deadMs().getOrDefault(server.address(), -1L)))
                .toList();
        spares = new ArrayList<>(cluster.spares());
    }

    public static Decision plan(Inventory cluster, Evidence evidence, Room room) {
        Planner planner = new Planner(cluster, evidence, room);
        planner.down.stream().filter(server -> !server.isRetiring()).forEach(planner::replace);
        cluster.map().groups().keySet().forEach(planner::showMoves);
        cluster.map().layout().migrations().forEach(planner::showMigration);
        cluster.map().groups().keySet().forEach(planner::checkZones);
        return new Decision(planner.action, List.copyOf(planner.steps));
    }

    private void replace(Server server) {
        Long deadMs = evidence.deadMs().get(server.address());
        if (deadMs == null) {
            leave("replace " + server.address(), "it has no session, but " + missingEvidence(server.gid()));
            return;
        }
        String reason = "dead for " + deadMs / 1_000 + " s";
        String obstacle = obstacle(server);
        Server successor = obstacle == null ? successor(server) : null;
        if (successor == null) {
            leave(
                    "replace " + server.address(),
                    reason + ", but " + (obstacle == null ? missingSpare(server) : obstacle));
            return;
        }
        spares.remove(successor);
        Command.ReplaceDead command =
                new Command.ReplaceDead(cluster.map().version(), server.address(), successor.address(), reason);
        long dueInMs = hasLostFolder(server) ? 0 : Math.max(0, cluster.replaceAfterMs() - deadMs);
        steps.add(new Plan.Step(dueInMs, command.action(), reason));
        if (dueInMs == 0 && action == null) {
            action = command;
        }
    }

    /** Returns whether a node runs again with an empty data folder. To wait would not bring its data back. */
    private boolean hasLostFolder(Server dead) {
        return dead.isNode() && evidence.claimed().containsKey(dead.address());
    }

    private void leave(String what, String reason) {
        steps.add(new Plan.Step(Plan.Step.NOT_PLANNED, what, reason));
    }

    private String missingEvidence(int gid) {
        return cluster.shardsOf(gid).stream()
                .filter(shard -> !evidence.ledShards().contains(shard))
                .findFirst()
                .map(shard -> "no leader of shard " + shard + " has reported; see: ctl explain " + shard)
                .orElse("group " + gid + " has no shard");
    }

    /** Returns why a dead server must keep its place, or null. */
    private @Nullable String obstacle(Server dead) {
        long servers = cluster.servers().values().stream()
                .filter(server -> server.gid() != 0)
                .count();
        if (cluster.replaceAfterMs() == 0) {
            return "replacements are off; see: ctl help plan";
        } else if (down.size() > 1 && 4L * down.size() > servers && !hasLostFolder(dead)) {
            // Copies would load the remaining servers, and use up the spare ones.
            return down.size() + " of " + servers
                    + " servers are down, which looks like an outage; if they are lost, use: ctl join";
        }
        return cluster.movesWithout(dead) ? "a move of group " + dead.gid() + " must end first" : null;
    }

    private void showMoves(int gid) {
        int shards = cluster.movingTo(gid).size();
        if (shards > 0) {
            steps.add(new Plan.Step(
                    0,
                    "move " + shards + (shards == 1 ? " shard" : " shards") + " to the servers of group " + gid,
                    "the map has changed; follow with: ctl wait"));
        }
    }

    private void showMigration(Migration migration) {
        steps.add(new Plan.Step(0, "finish the " + migration.text(), "it has begun; follow with: ctl wait"));
    }

    /** Returns the servers that the zones allow in the place of a dead one. */
    private Stream<Server> candidates(Server dead) {
        Stream<Server> empty = Stream.ofNullable(evidence.claimed().get(dead.address()))
                .map(zone -> new Server(dead.address(), 0, 0, zone, true, false, false, null));
        boolean dependsOnZone = vitalZone(cluster.group(dead.gid()).stream()).isPresent();
        return Stream.concat(empty, spares.stream())
                .filter(spare -> dependsOnZone || vitalZone(with(spare, dead)).isEmpty());
    }

    private @Nullable String shortage(Server spare, Server dead) {
        return room.shortage(cluster, spare, cluster.shardsOf(dead.gid()));
    }

    /** Prefers a server at the same address, and then one of the same zone. */
    private @Nullable Server successor(Server dead) {
        return candidates(dead)
                .filter(spare -> shortage(spare, dead) == null)
                .min(Comparator.comparing((Server spare) -> !spare.address().equals(dead.address()))
                        .thenComparing(spare -> !spare.zone().equals(dead.zone()))
                        .thenComparing(spare -> spare.zone().isEmpty())
                        .thenComparingLong(spare -> with(spare, dead)
                                .filter(other -> other.zone().equals(spare.zone()))
                                .count()))
                .orElse(null);
    }

    /** Returns the group of a dead server after its replacement. */
    private Stream<Server> with(Server spare, Server dead) {
        return cluster.group(dead.gid()).stream().map(server -> server.equals(dead) ? spare : server);
    }

    private static Optional<String> vitalZone(Stream<Server> group) {
        return Inventory.vitalZone(group.map(Server::zone).toList());
    }

    private String missingSpare(Server dead) {
        Optional<String> tooSmall = candidates(dead)
                .flatMap(spare -> Stream.ofNullable(shortage(spare, dead)))
                .findFirst();
        if (tooSmall.isPresent()) {
            return "no spare server has room: " + tooSmall.get();
        }
        String remedy = (dead.isNode() ? "; start a node with --join" : "; start a server with --spare")
                + (dead.zone().isEmpty() ? "" : " --zone " + dead.zone());
        return spares.isEmpty() && !evidence.claimed().containsKey(dead.address())
                ? "there is no spare server" + remedy
                : "with any spare server, group " + dead.gid() + " would depend on one zone" + remedy;
    }

    private void checkZones(int gid) {
        vitalZone(cluster.group(gid).stream())
                .ifPresent(zone -> leave(
                        "spread group " + gid + " over zones",
                        "it does not survive the loss of zone " + zone + "; use: ctl join"));
    }
}
