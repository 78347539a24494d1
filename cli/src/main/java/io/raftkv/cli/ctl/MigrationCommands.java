package io.raftkv.cli.ctl;

import io.raftkv.cli.console.ExitCode;
import io.raftkv.cli.options.ClusterOptions;
import io.raftkv.overview.ClusterView;
import io.raftkv.overview.MigrationProgress;
import io.raftkv.protocol.Feature;
import io.raftkv.protocol.Migration;
import io.raftkv.protocol.ShardMap;
import io.raftkv.protocol.SlotSets;
import java.time.Duration;
import java.util.BitSet;
import java.util.Objects;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * The commands that move hash slots between shards. Each command is a method.
 *
 * <p>Threads: one.
 */
final class MigrationCommands {
    private final CtlSession session;

    /** Whether and how long a command waits for the end of the migration. */
    static final class Waiting {
        @Option(names = "--no-wait", description = "Return at once. Follow with: ctl wait.")
        private boolean returnsAtOnce;

        @Option(
                names = "--for",
                paramLabel = "TIME",
                description = "The longest time to wait. The slots continue to move afterwards. Default: 10m.")
        private String longest = "10m";
    }

    MigrationCommands(CtlSession session) {
        this.session = session;
    }

    @Command(
            description = "Give the upper half of a shard to a new shard in the same group, while both serve.",
            footer = "Example: split 3")
    int split(
            @Parameters(paramLabel = "SHARD", description = "The number of the shard, from 0.") int shard,
            @Option(
                            names = "--at",
                            paramLabel = "SLOT",
                            description = "The first hash slot that moves. Default: the middle of the data.")
                    @Nullable
                    Integer at,
            @Mixin Waiting waiting) {
        return run(shard, waiting, () -> session.coordinator()
                .split(shard, at != null ? at : Math.max(0, session.view().middleOf(shard))));
    }

    @Command(
            description = "Give all hash slots of a shard to another one, while both serve.",
            footer = "Example: merge 4 3")
    int merge(
            @Parameters(paramLabel = "SHARD", description = "The shard that gives its slots.") int shard,
            @Parameters(paramLabel = "INTO", description = "The shard that receives them.") int into,
            @Mixin Waiting waiting) {
        return run(shard, waiting, () -> session.coordinator().merge(shard, into));
    }

    @Command(
            description = "End a split or merge early. The slots that have moved stay in their new shard.",
            footer = "Example: cancel 3")
    int cancel(
            @Parameters(paramLabel = "SHARD", description = "One of the two shards.") int shard,
            @Mixin Waiting waiting) {
        return run(shard, waiting, () -> session.coordinator().cancelMigration(shard));
    }

    /** @param change returns the version of the new map */
    private int run(int shard, Waiting waiting, LongSupplier change) {
        Duration longest = ClusterOptions.duration("--for", waiting.longest);
        int level = session.coordinator().levels().cluster();
        if (!Feature.SPLITS.isIn(level)) {
            // A coordinator of an earlier release would only say that it knows no such command.
            throw new IllegalStateException("a split or merge " + Feature.SPLITS.missingAt(level));
        }
        ShardMap map = session.coordinator().query(change.getAsLong());
        Migration migration = Objects.requireNonNull(map.layout().migrationOf(shard));
        session.warn("map " + map.version() + ": the " + migration.text()
                + (migration.isCancelled() ? " is cancelled" : " has begun")
                + (waiting.returnsAtOnce ? "; follow with: ctl wait" : ""));
        if (waiting.returnsAtOnce) {
            session.print("ok");
            return ExitCode.OK;
        }
        return report(migration, awaitEnd(migration, longest));
    }

    /** Returns the first map without the migration. */
    private ShardMap awaitEnd(Migration migration, Duration longest) {
        ShardMap map;
        try (WaitProgress progress = new WaitProgress(session.console())) {
            map = new ClusterWaiter(session, longest, progress).until(() -> poll(migration, progress));
        } catch (ClusterWaiter.NotReady e) {
            throw new IllegalStateException(e.getMessage() + "; it continues; follow with: ctl wait", e);
        }
        for (ShardMap earlier = before(map); find(migration, earlier) == null; earlier = before(map)) {
            map = earlier;
        }
        return map;
    }

    private ClusterWaiter.Attempt<ShardMap> poll(Migration migration, WaitProgress progress) {
        ClusterView view = session.view();
        MigrationProgress state = MigrationProgress.from(view, view.shards().get(migration.source()));
        if (state == null || state.migration().id() != migration.id()) {
            progress.end("ended");
            return ClusterWaiter.Attempt.ready(view.map());
        }
        progress.show(state.part(), state.text());
        return ClusterWaiter.Attempt.notYet(state.text());
    }

    /** Prints what has moved and what has stayed. A split or merge has failed if it was cancelled, or has moved nothing. */
    private int report(Migration asked, ShardMap end) {
        ShardMap last = before(end);
        boolean wasCancelled = Objects.requireNonNull(find(asked, last)).isCancelled();
        BitSet stayed = asked.slotsLeft(end.owners());
        BitSet moved = asked.slotsLeft(last.owners());
        moved.andNot(stayed);
        session.print(
                moved.isEmpty()
                        ? "no slot has moved"
                        : "moved " + slots(moved) + " from shard " + asked.source() + " to shard " + asked.target());
        if (stayed.isEmpty()) {
            return ExitCode.OK;
        }
        session.print("left " + slots(stayed) + " in shard " + asked.source() + ": "
                + (wasCancelled ? "cancelled" : "too large for a split, or for the free space"));
        return asked.isCancelled() || !(wasCancelled || moved.isEmpty()) ? ExitCode.OK : ExitCode.FAILED;
    }

    private ShardMap before(ShardMap map) {
        return session.coordinator().query(map.version() - 1);
    }

    private static @Nullable Migration find(Migration migration, ShardMap map) {
        Migration found = map.layout().migrationOf(migration.source());
        return found != null && found.id() == migration.id() ? found : null;
    }

    private static String slots(BitSet slots) {
        return (slots.cardinality() == 1 ? "slot " : "slots ") + SlotSets.text(slots);
    }
}
