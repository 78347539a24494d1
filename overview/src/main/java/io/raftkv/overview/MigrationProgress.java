package io.raftkv.overview;

import io.raftkv.protocol.Migration;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * How far a split or merge is, as the leader of its source reports.
 *
 * <p>Threads: immutable.
 *
 * @param moved the number of hash slots that have left the source
 * @param total the number that it has to give
 * @param waitsFor why no slots move now; or empty
 */
public record MigrationProgress(Migration migration, int moved, int total, String waitsFor) {
    /** Returns the progress of the migration whose source is this shard, or null if there is none. */
    public static @Nullable MigrationProgress from(ClusterView view, ClusterView.Shard source) {
        Migration migration = view.map().layout().migrationFrom(source.number());
        if (migration == null) {
            return null;
        }
        int total = migration.slotsLeft(view.map().owners()).cardinality();
        ReplicaStatus leader = source.status();
        if (leader == null || !leader.serves()) {
            return new MigrationProgress(migration, 0, total, "shard " + source.number() + " has no leader");
        }
        // The status is newer than the map, and may show a later migration.
        int moved = Math.max(0, Math.min(total, source.slots() - leader.slots()));
        return new MigrationProgress(migration, moved, total, leader.migration());
    }

    /** Returns the progress from 0 to 1. */
    public double part() {
        return (double) moved / Math.max(1, total);
    }

    /** Returns a text such as "splitting into shard 4, 100 of 2048 slots moved". */
    public String text() {
        return (migration.isMerge() ? "merging" : "splitting") + " into shard " + migration.target() + ", " + moved
                + " of " + total + " slots moved" + (migration.isCancelled() ? ", cancelled" : "")
                + (waitsFor.isEmpty() ? "" : ", waiting: " + waitsFor);
    }

    /** Returns the fields for a JSON document. */
    public Map<String, Object> toFields() {
        Map<String, Object> fields = new LinkedHashMap<>();
        fields.put("kind", migration.isMerge() ? "merge" : "split");
        fields.put("target", migration.target());
        fields.put("moved", moved);
        fields.put("total", total);
        fields.put("cancelled", migration.isCancelled());
        fields.put("waiting", waitsFor);
        return fields;
    }
}
