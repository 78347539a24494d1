package io.raftkv.overview.dashboard;

import io.raftkv.overview.ClusterView;
import io.raftkv.overview.ReplicaStatus;
import io.raftkv.protocol.Migration;
import io.raftkv.protocol.SlotSets;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;

/**
 * A change that an operator can make on the dashboard, with what will happen.
 *
 * <p>Threads: immutable.
 *
 * @param effects sentences
 * @param to the address that receives the command; empty for the coordinator
 * @param command as words
 */
record Change(List<String> effects, String to, List<String> command) {
    /** The change is not possible. The message says why. */
    static final class Impossible extends Exception {
        private static final long serialVersionUID = 1L;

        Impossible(String message) {
            super(message);
        }
    }

    /** Gives a shard to another group. */
    static Change move(ClusterView view, int number, int gid) throws Impossible {
        ClusterView.Shard shard = shard(view, number);
        List<String> servers = view.map().groups().get(gid);
        if (servers == null) {
            throw new Impossible("There is no group " + gid + ".");
        } else if (shard.gid() == gid) {
            throw new Impossible("Shard " + number + " belongs to group " + gid + " already.");
        }
        ReplicaStatus leader = shard.status();
        List<String> effects = new ArrayList<>();
        effects.add("Shard " + number + " moves from group " + shard.gid() + " to group " + gid + ".");
        effects.add((leader == null ? "Its keys" : "Its " + leader.keys() + " keys") + " are copied to "
                + String.join(", ", servers) + ".");
        effects.add("Clients are served all the while.");
        addSilent(effects, view, servers);
        return new Change(effects, "", List.of("SHARD.MOVE", Integer.toString(number), Integer.toString(gid)));
    }

    /** Gives the upper half of a shard to a new one. */
    static Change split(ClusterView view, int number) throws Impossible {
        ClusterView.Shard shard = shard(view, number);
        int middle = view.middleOf(number);
        refuse(view.map().layout().obstacleToSplit(number, middle));
        BitSet slots = view.map().owners().slotsOf(number);
        slots.clear(0, middle);
        List<String> effects = new ArrayList<>();
        effects.add("Shard " + number + " gives " + slots.cardinality() + " of its " + shard.slots() + " hash slots to "
                + (view.map().layout().unused().isEmpty() ? "a new" : "an unused") + " shard in group " + shard.gid()
                + ": " + SlotSets.text(slots) + ".");
        effects.add(
                "Clients are served all the while. Each key waits for a moment while it moves, and very large slots stay.");
        return new Change(effects, "", List.of("SHARD.SPLIT", Integer.toString(number), Integer.toString(middle)));
    }

    /** Gives all hash slots of a shard to another one. */
    static Change merge(ClusterView view, int number, int into) throws Impossible {
        ClusterView.Shard shard = shard(view, number);
        ClusterView.Shard target = shard(view, into);
        refuse(view.map().layout().obstacleToMerge(number, into));
        List<String> effects = new ArrayList<>();
        effects.add("Shard " + number + " gives its " + shard.slots() + " hash slots to shard " + into
                + ", and stays without slots.");
        effects.add("Clients are served all the while. The keys of each slot wait while it is copied.");
        if (shard.gid() != target.gid()) {
            effects.add("It first moves from group " + shard.gid() + " to group " + target.gid() + ".");
            addSilent(effects, view, target.servers());
        }
        return new Change(effects, "", List.of("SHARD.MERGE", Integer.toString(number), Integer.toString(into)));
    }

    /** Ends the split or merge in which a shard takes part. */
    static Change cancel(ClusterView view, int number) throws Impossible {
        Migration migration = view.map().layout().migrationOf(number);
        if (migration == null) {
            throw new Impossible("Shard " + number + " takes part in no split or merge.");
        }
        return new Change(
                List.of(
                        "The " + migration.text() + " ends.",
                        "The slots that have moved stay in shard " + migration.target() + "."),
                "",
                List.of("SHARD.CANCEL", Integer.toString(number)));
    }

    private static void refuse(String obstacle) throws Impossible {
        if (!obstacle.isEmpty()) {
            throw new Impossible(Character.toUpperCase(obstacle.charAt(0)) + obstacle.substring(1) + ".");
        }
    }

    /** Takes a server out of its group, so that it has no data any more. */
    static Change drain(ClusterView view, String server) throws Impossible {
        int gid = view.groupOf(server);
        List<String> servers = view.map().groups().get(gid);
        if (servers == null) {
            throw new Impossible(server + " belongs to no group.");
        }
        List<String> rest = new ArrayList<>(ClusterView.normalized(servers));
        rest.remove(server);
        if (rest.isEmpty()) {
            throw new Impossible(
                    server + " is the only server of group " + gid + ". Move its shards to another group first.");
        }
        long shards = view.map().gids().stream().filter(group -> group == gid).count();
        List<String> effects = new ArrayList<>();
        effects.add(server + " leaves group " + gid + " and deletes its replicas of " + shards + " shards.");
        effects.add("These shards stay on " + String.join(", ", rest) + ".");
        int spare = (rest.size() - 1) / 2;
        effects.add("They can then lose " + (spare == 0 ? "no further server" : spare + " of these servers")
                + " without a pause of writes.");
        addSilent(effects, view, rest);
        List<String> command = new ArrayList<>(List.of("JOIN", Integer.toString(gid)));
        command.add(String.join(",", rest));
        if (rest.stream().anyMatch(other -> !view.zoneOf(other).isEmpty())) {
            effects.add("They may then depend on one zone.");
            command.add("FORCE");
        }
        return new Change(effects, "", command);
    }

    private static void addSilent(List<String> effects, ClusterView view, List<String> servers) {
        List<String> silent = new ArrayList<>(ClusterView.normalized(servers));
        silent.retainAll(view.silent().keySet());
        if (!silent.isEmpty()) {
            effects.add("The change waits for " + String.join(", ", silent) + ": no reply until now.");
        }
    }

    /** Lets another replica lead a shard. */
    static Change transfer(ClusterView view, int number, String server) throws Impossible {
        ClusterView.Shard shard = shard(view, number);
        ReplicaStatus leader = shard.status();
        if (leader == null || shard.leader() == null) {
            throw new Impossible("Shard " + number + " has no leader.");
        } else if (server.equals(shard.leader())) {
            throw new Impossible(server + " leads shard " + number + " already.");
        } else if (!leader.voters(false).contains(server)) {
            throw new Impossible(server + " has no replica of shard " + number + " that can lead.");
        }
        List<String> effects = new ArrayList<>();
        effects.add(server + " leads shard " + number + " in place of " + shard.leader() + ".");
        effects.add("Requests wait some milliseconds meanwhile.");
        String preferred = leader.preferredLeader();
        if (preferred != null && !preferred.equals(server)) {
            effects.add("After about half a minute the leadership goes to " + preferred
                    + ", because the leaders are spread over all servers.");
        }
        return new Change(effects, shard.leader(), List.of("RKV.TRANSFER", Integer.toString(number), server));
    }

    private static ClusterView.Shard shard(ClusterView view, int number) throws Impossible {
        if (number < 0 || number >= view.map().shards()) {
            throw new Impossible("There is no such shard.");
        }
        return view.shards().get(number);
    }
}
