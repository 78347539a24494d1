package io.raftkv.transfer.backup;

import io.raftkv.protocol.Bookmark;
import io.raftkv.transfer.ClusterServers;
import java.io.IOException;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Raises the alert for a damaged archive, by a second bookmark that never advances. It stays until an operator forgets it, because new snapshots
 * do not bring the lost times back.
 *
 * <p>Threads: one.
 */
final class DamageAlarm {
    /** The lag from which the alert counts. */
    private static final Duration HEAD_START = Duration.ofMinutes(5);

    private final ClusterServers cluster;
    private final String name;
    /** Null unless the servers still lack the bookmark. */
    private @Nullable Bookmark raised;

    /** @param archive the name of the archive's own bookmark */
    DamageAlarm(ClusterServers cluster, String archive) {
        this.cluster = cluster;
        this.name = archive + ":damaged";
    }

    String name() {
        return name;
    }

    /** Takes effect with the next {@link #publish}. The index lets the servers keep no entry. */
    void raise() {
        raised = new Bookmark(name, Long.MAX_VALUE, System.currentTimeMillis() - HEAD_START.toMillis());
    }

    /** Also gives new shards the bookmark of shard 0. A shard that lacks the bookmark of an archive keeps its whole log. */
    void publish() throws IOException {
        Bookmark wanted = raised == null ? stored(0) : raised;
        if (wanted == null) {
            return;
        }
        for (int shard = 0, shards = cluster.routing().map().shards(); shard < shards; shard++) {
            if (stored(shard) == null) {
                String number = Integer.toString(shard);
                cluster.ask(link -> link.call(
                        "RKV.BOOKMARK",
                        "SET",
                        number,
                        name,
                        Long.toString(wanted.index()),
                        Long.toString(wanted.timeMs())));
            }
        }
        raised = null;
    }

    private @Nullable Bookmark stored(int shard) throws IOException {
        return cluster
                .ask(link -> link.call("RKV.BOOKMARK", "LIST", Integer.toString(shard)))
                .asList(Bookmark::of)
                .stream()
                .filter(bookmark -> bookmark.name().equals(name))
                .findAny()
                .orElse(null);
    }
}
