package io.raftkv.protocol;

import io.raftkv.resp.Fields;
import io.raftkv.resp.RespValue;
import java.util.BitSet;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The part of a {@link ShardMap} that splits and merges change.
 *
 * <p>Threads: immutable.
 *
 * @param owners as they were when the last migration of each slot ended
 * @param migrations those in progress. A shard takes part in one at most
 * @param unused shards without slots and databases, in their order. Later splits use them again
 */
public record SlotLayout(SlotOwners owners, List<Migration> migrations, List<Integer> unused) {
    public SlotLayout {
        migrations = List.copyOf(migrations);
        unused = List.copyOf(unused);
    }

    /** Returns the layout of a new cluster with so many shards. */
    public static SlotLayout founding(int shards) {
        return new SlotLayout(SlotOwners.founding(Math.max(1, shards)), List.of(), List.of());
    }

    /** Returns whether this is still the layout of a new cluster. */
    public boolean isFounding() {
        return !owners.hasChanged() && migrations.isEmpty() && unused.isEmpty();
    }

    /** Returns the migration in which a shard takes part, or null. */
    public @Nullable Migration migrationOf(int shard) {
        return migrations.stream()
                .filter(migration -> migration.concerns(shard))
                .findFirst()
                .orElse(null);
    }

    /** Returns the migration whose source is this shard, or null. */
    public @Nullable Migration migrationFrom(int shard) {
        Migration migration = migrationOf(shard);
        return migration != null && migration.source() == shard ? migration : null;
    }

    /** Returns why a shard cannot give its slots from {@code firstSlot} on to a new shard; empty if it can. */
    public String obstacleToSplit(int shard, int firstSlot) {
        BitSet slots = owners.slotsOf(shard);
        String obstacle = obstacle(shard);
        if (!obstacle.isEmpty()) {
            return obstacle;
        } else if (slots.cardinality() == 1) {
            return "shard " + shard + " has only slot " + slots.nextSetBit(0) + ", and a slot cannot be split";
        } else if (firstSlot <= slots.nextSetBit(0) || firstSlot >= slots.length()) {
            return "a split at slot " + firstSlot + " would leave a shard without slots; for shard " + shard
                    + ", choose " + (slots.nextSetBit(0) + 1) + " to " + (slots.length() - 1);
        }
        return "";
    }

    /** Returns why a shard cannot give all its slots to another one; empty if it can. */
    public String obstacleToMerge(int shard, int into) {
        if (shard == into) {
            return "shard " + shard + " cannot be merged into itself";
        }
        String obstacle = obstacle(shard);
        return obstacle.isEmpty() ? obstacle(into) : obstacle;
    }

    private String obstacle(int shard) {
        Migration running = migrationOf(shard);
        if (running != null) {
            return "the " + running.text() + " must end first; follow with: ctl wait";
        }
        return owners.runsOf(shard).isEmpty() ? "shard " + shard + " has no slots" : "";
    }

    /** Reads {@code {owners, migrations: [migration, ...], unused: [shard, ...]}}. */
    public static SlotLayout of(RespValue reply) {
        Fields fields = Fields.of(reply);
        return new SlotLayout(
                SlotOwners.of(fields.get("owners")),
                fields.list("migrations", Migration::of),
                fields.list("unused", RespValue::asInt));
    }

    /** Returns the form that {@link #of} reads. */
    public RespValue toReply() {
        return new Fields()
                .add("owners", owners.toReply())
                .add("migrations", migrations, Migration::toReply)
                .add("unused", unused, shard -> RespValue.integer(shard))
                .toReply();
    }
}
