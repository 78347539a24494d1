package io.raftkv.coordinator.plan;

import io.raftkv.coordinator.plan.GroupUse.Resource;
import io.raftkv.coordinator.plan.GroupUse.Shard;
import io.raftkv.coordinator.state.Balancing;
import io.raftkv.coordinator.state.Command;
import io.raftkv.coordinator.state.Inventory;
import io.raftkv.coordinator.state.Limits;
import io.raftkv.protocol.BalanceSettings;
import io.raftkv.protocol.Plan;
import io.raftkv.protocol.ShardLoad;
import io.raftkv.protocol.ShardMap;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Computes the next splits and moves from the state of the cluster and the use of its groups. Equal arguments give equal results.
 *
 * <p>Under a steady load the actions end. Each split takes a notable part off a shard. Each move narrows the gap between two groups by more than
 * the noise of the reports, and opens no gap in the other resource.
 *
 * <p>Threads: any; {@link #plan} shares no state.
 */
public final class Balancer {
    private static final long BUSY_MS = 300_000;

    /** A group gives shards away if it uses more than this, and {@link #GAP} more than another. */
    private static final double HIGH = 0.5;

    private static final double GAP = 0.2;

    /** No move fills a group beyond this. */
    private static final double FULL = 0.8;

    /** Differences below this are noise. */
    private static final double NOISE = 0.02;

    /** A shard that takes less is not worth a move. */
    private static final double NEGLIGIBLE = 0.000_5;

    /** A split must take this much off: of the load, or of the size limit. */
    private static final int LEAST_PERCENT = 20;

    /**
     * @param action what to do now; null for nothing
     * @param steps this action, later ones, and those that are left to the operator
     * @param hotKeys by shard. The steps name no keys, because more users may read them
     */
    public record Decision(
            Command.@Nullable Planned action, List<Plan.Step> steps, SortedMap<Integer, String> hotKeys) {}

    private final ShardMap map;
    private final Balancing state;
    private final List<GroupUse> groups;
    private final long timeMs;

    /** The groups that take part in a step. */
    private final Set<Integer> taken = new HashSet<>();

    private final List<Plan.Step> steps = new ArrayList<>();
    private final SortedMap<Integer, String> hotKeys = new TreeMap<>();
    private Command.@Nullable Planned action;

    private Balancer(Inventory cluster, List<GroupUse> groups, long timeMs) {
        this.map = cluster.map();
        this.state = cluster.balancing();
        this.groups = groups;
        this.timeMs = timeMs;
    }

    /** @param timeMs cluster time */
    public static Decision plan(Inventory cluster, List<GroupUse> groups, long timeMs) {
        Balancer balancer = new Balancer(cluster, groups, timeMs);
        if (cluster.balancing().settings().mode() != BalanceSettings.Mode.OFF) {
            balancer.even(Resource.SPACE, FULL); // A split frees nothing, and may lack the space.
            groups.forEach(balancer::splitLarge);
            groups.forEach(balancer::splitBusy);
            balancer.even(Resource.SPACE, HIGH);
            balancer.even(Resource.CPU, HIGH);
        }
        return new Decision(balancer.action, List.copyOf(balancer.steps), balancer.hotKeys);
    }

    private void splitLarge(GroupUse group) {
        long limit = state.settings().shardBytes(group.isOnDisk());
        for (Shard shard : largestFirst(group, Resource.SPACE)) {
            long bytes = shard.load().bytes();
            ShardLoad.Cut cut = shard.load().bySize();
            if (bytes > limit && isFree(group, Resource.SPACE)) {
                String reason = "it has " + size(bytes) + ", more than " + size(limit);
                if ((double) bytes * cut.percent() >= (double) limit * LEAST_PERCENT) {
                    split(group, shard, cut, reason);
                } else if (!cut.cause().isEmpty()) {
                    leave(
                            "shrink shard " + shard.number(),
                            reason + ", but no split helps: most of it is in " + cut.cause());
                }
            }
        }
    }

    private void splitBusy(GroupUse group) {
        for (Shard shard : largestFirst(group, Resource.CPU)) {
            ShardLoad.Cut cut = shard.load().byLoad();
            if (shard.busyForMs() < 0 || cut.cause().isEmpty()) {
                continue;
            }
            String reason = "it takes " + GroupUse.percent(shard.busy()) + "% of a core";
            if (cut.percent() < LEAST_PERCENT) {
                leave(
                        "relieve shard " + shard.number(),
                        reason + ", but no split helps: most requests are for " + cut.cause());
                if (!shard.load().hotKey().isEmpty()) {
                    hotKeys.put(shard.number(), shard.load().hotKey());
                }
            } else if (shard.busyForMs() >= BUSY_MS && isFree(group, Resource.CPU)) {
                split(group, shard, cut, reason + ", and has been busy for " + shard.busyForMs() / 60_000 + " minutes");
            } else if (shard.busyForMs() < BUSY_MS && isOn()) {
                steps.add(new Plan.Step(BUSY_MS - shard.busyForMs(), "split shard " + shard.number(), reason));
            }
        }
    }

    private void split(GroupUse group, Shard shard, ShardLoad.Cut cut, String reason) {
        String what = "split shard " + shard.number();
        if (!state.maySplit(shard.number(), timeMs)) {
            leave(what, reason + ", but it rests, because its last split was cancelled or has moved nothing");
        } else if (map.shards() >= Limits.MAX_SHARDS && map.layout().unused().isEmpty()) {
            leave(what, reason + ", but there can be " + Limits.MAX_SHARDS + " shards; use: ctl merge");
        } else {
            taken.add(group.gid());
            decide(
                    new Command.PlannedSplit(map.version(), shard.number(), cut.slot(), reason),
                    "split " + shard.number() + " --at " + cut.slot());
        }
    }

    /** Relieves the groups that use more than a part of a resource, the fullest first. */
    private void even(Resource resource, double part) {
        List<GroupUse> rising = groups.stream()
                .sorted(Comparator.comparingDouble(resource::usedBy))
                .toList();
        for (int i = rising.size() - 1; i >= 0; i--) {
            GroupUse source = rising.get(i);
            double used = resource.usedBy(source);
            if (used > part && isFree(source, resource)) {
                relieve(
                        source,
                        rising.stream()
                                .takeWhile(target -> used - resource.usedBy(target) > GAP)
                                .toList(),
                        resource);
            }
        }
    }

    /** @param targets the emptiest first */
    private void relieve(GroupUse source, List<GroupUse> targets, Resource resource) {
        List<Move> moves = targets.stream()
                .filter(target -> isFree(target, resource))
                .map(target -> new Move(source, target, resource))
                .toList();
        for (Move move : moves) {
            Optional<Shard> best = source.shards().stream()
                    .filter(shard -> move.fits(shard, 1))
                    .min(Comparator.comparingDouble(shard -> move.gapAfter(shard, 1)));
            if (best.isPresent()) {
                int gid = move.target.gid();
                taken.addAll(List.of(source.gid(), gid));
                decide(
                        new Command.PlannedMove(map.version(), best.get().number(), gid, move.reason()),
                        "move " + best.get().number() + " " + gid);
                return;
            }
        }
        if (moves.isEmpty() || moves.size() < targets.size()) {
            return; // A group that is not free now may take a shard later.
        }
        Move move = moves.get(0);
        for (Shard shard : largestFirst(source, resource)) {
            ShardLoad.Cut cut = resource.cutOf(shard);
            if (cut.percent() >= LEAST_PERCENT && move.fits(shard, cut.percent() / 100.0)) {
                split(source, shard, cut, move.reason() + "; only a part of the shard fits there");
                return;
            }
        }
        leave(
                "relieve group " + source.gid(),
                move.reason() + ", but its shards are pinned, rest, or do not fit there");
    }

    /** Judges the shards that could go from one group to another. A {@code part} of 1 is the whole shard. */
    private final class Move {
        private final GroupUse source;
        private final GroupUse target;
        private final Resource resource;

        Move(GroupUse source, GroupUse target, Resource resource) {
            this.source = source;
            this.target = target;
            this.resource = resource;
        }

        boolean fits(Shard shard, double part) {
            double gap = resource.usedBy(source) - resource.usedBy(target);
            double narrowed = gap - gapAfter(shard, part);
            boolean overshoots = targetAfter(resource, shard, part) > sourceAfter(resource, shard, part);
            return narrowed > (overshoots ? NOISE : NEGLIGIBLE)
                    && targetAfter(resource, shard, part) < FULL
                    && targetAfter(resource.other(), shard, part) < FULL
                    && !opensGap(resource.other(), shard, part)
                    && state.mayMove(shard.number(), target.gid(), timeMs);
        }

        double gapAfter(Shard shard, double part) {
            return Math.abs(sourceAfter(resource, shard, part) - targetAfter(resource, shard, part));
        }

        /** Returns whether the other resource would call for the opposite move. */
        private boolean opensGap(Resource other, Shard shard, double part) {
            double after = targetAfter(other, shard, part);
            return after > HIGH
                    && after - sourceAfter(other, shard, part) > GAP
                    && after - other.usedBy(target) > NOISE;
        }

        private double sourceAfter(Resource of, Shard shard, double part) {
            return of.usedBy(source) - part * of.takenBy(shard, source, source);
        }

        private double targetAfter(Resource of, Shard shard, double part) {
            return of.usedBy(target) + part * of.takenBy(shard, source, target);
        }

        String reason() {
            return "group " + source.gid() + " uses " + GroupUse.percent(resource.usedBy(source)) + "% of its "
                    + resource.text + ", group " + target.gid() + " " + GroupUse.percent(resource.usedBy(target)) + "%";
        }
    }

    private static List<Shard> largestFirst(GroupUse group, Resource resource) {
        return group.shards().stream()
                .sorted(Comparator.comparingDouble(shard -> -resource.takenBy(shard, group, group)))
                .toList();
    }

    /** Returns whether a group has no action, and its figures for a resource no longer show the last one. */
    private boolean isFree(GroupUse group, Resource resource) {
        return group.waitsFor().isEmpty()
                && !taken.contains(group.gid())
                && (resource == Resource.SPACE || group.calmMs() >= LoadWatch.AVERAGE_MS);
    }

    private boolean isOn() {
        return state.settings().mode() == BalanceSettings.Mode.ON;
    }

    /** @param typed the command of {@code ctl} that does the same */
    private void decide(Command.Planned command, String typed) {
        if (isOn()) {
            steps.add(new Plan.Step(0, command.action(), command.reason()));
            action = action == null ? command : action;
        } else {
            leave(command.action(), command.reason() + "; use: ctl " + typed);
        }
    }

    private void leave(String what, String reason) {
        Plan.Step step = new Plan.Step(Plan.Step.NOT_PLANNED, what, reason);
        if (!steps.contains(step)) {
            steps.add(step);
        }
    }

    private static String size(long bytes) {
        return bytes < 1 << 30
                ? String.format(Locale.ROOT, "%.1f MiB", bytes / 0x1p20)
                : String.format(Locale.ROOT, "%.2f GiB", bytes / 0x1p30);
    }
}
