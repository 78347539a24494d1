package io.raftkv.overview;

import io.raftkv.protocol.Migration;
import io.raftkv.protocol.SlotLayout;
import io.raftkv.protocol.StopText;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/**
 * Explains the state of a shard in sentences: why it has no leader, which replicas are behind, what a move, split or merge waits for.
 *
 * <p>Threads: any; no state.
 */
public final class ShardExplanation {
    private ShardExplanation() {}

    /** Returns one or more lines. The first one states whether the shard serves, and what to do if not. */
    public static List<String> of(ClusterView view, ClusterView.Shard shard) {
        List<String> lines = new ArrayList<>();
        String name = "Shard " + shard.number();
        if (shard.gid() == 0) {
            lines.add(name + " belongs to no group; add a group with: join.");
            return lines;
        }
        String place = "It belongs to group " + shard.gid() + " by map "
                + view.map().version() + ": " + String.join(", ", shard.servers()) + ".";
        ReplicaStatus leader = shard.status();
        if (leader == null) {
            lines.add(name + " has no leader and takes no requests.");
            withoutLeader(view, shard, place, lines);
            addSlots(view, shard, lines);
            return lines;
        }
        lines.add(name + (leader.serves() ? " serves." : " does not serve yet: " + obstacle(leader) + "."));
        List<String> silent = view.silentMembers(shard);
        if (!silent.isEmpty()) {
            int all = leader.members().size();
            lines.add((all - silent.size()) + " of " + all + " replicas reply. Start " + String.join(" and ", silent)
                    + ".");
        }
        List<String> waiting = view.waitingForDisk(shard);
        if (!waiting.isEmpty()) {
            lines.add("Writes wait for the disk of " + String.join(" and ", waiting)
                    + ". Look for other programs that use it, or move shards to other servers.");
        }
        if (!leader.longWrite().isEmpty()) {
            lines.add("It has been executing " + leader.longWrite()
                    + ". Its other commands wait until that ends, or reaches maxWriteSteps.");
        }
        List<String> full = view.withFullDisk(shard);
        if (!full.isEmpty()) {
            lines.add("The disk is nearly full on " + String.join(", ", full) + ". "
                    + (view.lacksDiskSpace(shard)
                            ? "The shard refuses writes that add data. Delete data, or free some space."
                            : "The other servers accept writes. Free some space."));
        }
        addClock(shard, leader.clockLeadMs() / 1_000, lines);
        addLocks(view, shard, leader.locks(), lines);
        leader.writeStops().forEach(stop -> lines.add("Its " + StopText.of(stop) + "."));
        if (leader.frozenDatabase() >= 0) {
            lines.add("Database " + leader.frozenDatabase()
                    + " is frozen, and its writes wait: it is being shared. If that command was interrupted, repeat it: ctl database share "
                    + leader.frozenDatabase() + ".");
        }
        addClosed(view, shard, lines);
        lines.add(place);
        lines.add(shard.leader() + " is its leader in term " + leader.term() + ".");
        leader.members().keySet().forEach(member -> lines.add(member(view, shard, leader, member)));
        if (!leader.isAt(shard.servers())) {
            lines.add("It is not yet on the servers that the map assigns: "
                    + (leader.move().isEmpty() ? "the move has not started" : leader.move())
                    + ". It serves during the move.");
        }
        addSlots(view, shard, lines);
        return lines;
    }

    private static void addClock(ClusterView.Shard shard, long leadSeconds, List<String> lines) {
        if (leadSeconds > 0) {
            lines.add("Its time is " + leadSeconds + " s ahead of the clock of " + shard.leader()
                    + ". If that clock is late, set it."
                    + " Otherwise a clock was ahead: dates such as that of EXPIREAT pass too early, and TTLs at half speed. That ends in "
                    + 2 * leadSeconds
                    + " s, or with a backup and a restore into a new cluster, see docs/operate/recovery.md.");
        }
    }

    private static void addLocks(ClusterView view, ClusterView.Shard shard, ShardLocks locks, List<String> lines) {
        if (locks.transactions() > 0) {
            lines.add(String.format(
                    Locale.ROOT,
                    "Transactions across shards with locks here: %,d. Locked keys: %,d. Requests that wait for them: %,d. The oldest lock is %.1f s old.",
                    locks.transactions(),
                    locks.keys(),
                    locks.requests(),
                    locks.oldestMs() / 1_000.0));
        }
        if (locks.areOld()) {
            lines.add("An old lock waits for the highest shard of its transaction, while that shard has no majority. "
                    + remedyForLocks(view, shard));
        }
        if (locks.commits() > 0) {
            lines.add(String.format(
                    Locale.ROOT,
                    "Transactions that it has committed, and that other shards may still have to execute: %,d.",
                    locks.commits()));
        }
    }

    private static String remedyForLocks(ClusterView view, ClusterView.Shard shard) {
        List<Integer> stopped = view.shards().stream()
                .filter(other -> other.number() > shard.number()
                        && !other.serves()
                        && !other.ranges().isEmpty())
                .map(ClusterView.Shard::number)
                .toList();
        return stopped.isEmpty()
                ? "All higher shards serve now. If the lock stays, check that this leader reaches their servers."
                : "These higher shards do not serve: " + stopped + ". For the servers to start: ctl explain "
                        + stopped.get(0) + ".";
    }

    private static void addClosed(ClusterView view, ClusterView.Shard shard, List<String> lines) {
        view.replicas(shard).forEach((server, replica) -> {
            if (replica.isClosed()) {
                lines.add(
                        "The replica on " + server
                                + " does not fit the heap, and does not count for a majority. Its data are on disk."
                                + " Restart the server with a larger heap, or delete data or move other shards away: it then opens by itself.");
            }
        });
    }

    private static void addSlots(ClusterView view, ClusterView.Shard shard, List<String> lines) {
        SlotLayout layout = view.map().layout();
        if (layout.unused().contains(shard.number())) {
            lines.add("It has no hash slots. The next split uses it again.");
        } else if (!layout.isFounding()) {
            lines.add(
                    shard.ranges().isEmpty()
                            ? "The map gives it no hash slots."
                            : "The map gives it the hash slots " + shard.rangesText() + ".");
        }
        Migration migration = layout.migrationOf(shard.number());
        MigrationProgress progress = migration == null
                ? null
                : MigrationProgress.from(view, view.shards().get(migration.source()));
        if (progress != null) {
            lines.add("The " + progress.migration().text() + " has moved " + progress.moved() + " of "
                    + progress.total() + " slots. "
                    + (progress.migration().isCancelled()
                            ? "It is cancelled, and ends after the present batch."
                            : "To end it early: ctl cancel " + shard.number() + "."));
            if (!progress.waitsFor().isEmpty()) {
                lines.add("It waits, because " + progress.waitsFor() + ".");
            }
        }
    }

    /** A leader reports "following" until it has applied the first entry of its term. */
    private static String obstacle(ReplicaStatus leader) {
        return leader.takesPart()
                ? "a majority has to store the first entry of its leader, which then applies the log"
                : leader.state();
    }

    private static String member(ClusterView view, ClusterView.Shard shard, ReplicaStatus leader, String member) {
        long lag = leader.lag(member);
        String unapplied = leader.unappliedText(member);
        String progress = (lag == 0 ? "has caught up" : "is " + lag + " entries behind")
                + (unapplied.isEmpty() ? "" : ", " + unapplied);
        String silent = view.silent().get(member);
        ReplicaStatus replica = view.replicas(shard).get(member);
        return "  " + member + " (" + leader.roles().getOrDefault(member, "voter") + ") "
                + (silent == null ? progress : "does not reply: " + silent)
                + (replica != null && replica.hasFailed()
                        ? ". Its replica " + (replica.isClosed() ? "is " : "has ") + replica.state()
                        : "")
                + ".";
    }

    private static void withoutLeader(ClusterView view, ClusterView.Shard shard, String place, List<String> lines) {
        List<String> replicas = new ArrayList<>();
        List<ReplicaStatus> copies = new ArrayList<>();
        view.replicas(shard).forEach((server, replica) -> {
            boolean isEmpty = replica.members().isEmpty();
            replicas.add("  " + server + ": " + replica.state()
                    + (isEmpty ? "" : ", holds " + replica.last() + " entries") + ".");
            if (!isEmpty) {
                copies.add(replica);
            }
        });
        view.silent().forEach((server, reason) -> {
            if (shard.servers().contains(server)
                    || copies.stream().anyMatch(copy -> copy.members().containsKey(server))) {
                replicas.add("  " + server + " does not reply: " + reason + ".");
            }
        });
        addClosed(view, shard, lines);
        if (copies.stream().anyMatch(copy -> copy.hasFailed() && !copy.isClosed())) {
            lines.add(
                    "Failed replicas do not count for a majority. docs/operate/recovery.md explains how to skip a command that"
                            + " cannot be applied.");
        } else if (!copies.isEmpty() && copies.stream().noneMatch(ReplicaStatus::isClosed)) {
            lines.add(majority(view, copies.get(0)));
        }
        lines.add(place);
        lines.addAll(replicas);
    }

    /** Returns which voters a shard without a leader needs for an election. */
    private static String majority(ClusterView view, ReplicaStatus any) {
        List<String> up = new ArrayList<>();
        List<String> down = new ArrayList<>();
        any.roles().forEach((member, role) -> {
            if (!role.equals("learner")) {
                (view.replicas().containsKey(member) ? up : down).add(member);
            }
        });
        int voters = up.size() + down.size();
        int needed = voters / 2 + 1;
        if (up.size() >= needed) {
            return "A majority of its voters replies (" + String.join(", ", up) + "), so they will elect a leader.";
        }
        // If one voter is missing, any of them is enough.
        String choice = needed - up.size() == 1 ? " or " : " and ";
        return needed + " of " + voters + " voters are needed and "
                + (up.isEmpty() ? "none is" : "only " + String.join(", ", up) + " is") + " up. Start "
                + String.join(choice, down) + ".";
    }
}
