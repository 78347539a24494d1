package io.raftkv.system.pressure;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.resp.RespValue;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;

/**
 * Fills a cluster at both ports until it refuses or evicts, and makes room again.
 *
 * <p>Threads: one.
 */
final class Fill {
    private static final byte[] VALUE = Writers.value(20_000);
    private static final int BATCH_KEYS = 100;
    private static final long BATCH_BYTES = (long) BATCH_KEYS * VALUE.length;

    private final Cluster cluster;
    private final Setup setup;
    /** The oldest comes first. */
    private final Deque<Batch> batches = new ArrayDeque<>();

    private int nextBatch;

    /** @param keys those whose write was acknowledged */
    private record Batch(Place place, List<String> keys) {}

    Fill(Cluster cluster) {
        this.cluster = cluster;
        this.setup = cluster.setup();
    }

    /** Writes until a server refuses or evicts. The engine rocksdb refuses nothing, so it gets {@link Setup#diskMb}. */
    void complete() {
        long evicted = evictedKeys();
        // Two groups hold less than twice the heap.
        long limit = setup.isOnDisk() ? (long) setup.diskMb() << 20 : 2 * setup.heapBytes();
        for (long bytes = setup.isOnDisk() ? batches.size() * BATCH_BYTES : 0; bytes < limit; bytes += BATCH_BYTES) {
            if (!cluster.eventually("the fill is accepted or refused", this::writeBatch)
                    || (setup.isCache() && evictedKeys() > evicted)) {
                return;
            }
        }
        assertThat(setup.isOnDisk())
                .withFailMessage("the servers have taken %d bytes, and neither refuse nor evict", limit)
                .isTrue();
    }

    /** Returns false if a write was refused for lack of memory. */
    private boolean writeBatch() throws IOException {
        int number = nextBatch++;
        Place place = new Place(cluster.group().get(0), number % 4 == 0 ? Place.FILLED : Place.CLUSTER, "f" + number);
        long deadline = System.nanoTime() + Cluster.PATIENCE.toNanos();
        try (Connection connection = place.connect()) {
            for (int i = 0; i < BATCH_KEYS; i++) {
                connection.send("SET", place.key(i), VALUE);
            }
            Batch batch = new Batch(place, new ArrayList<>());
            boolean hasRoom = true;
            for (int i = 0; i < BATCH_KEYS; i++) {
                if (connection.read() instanceof RespValue.Error error) {
                    // Without a leader, each of these writes waits for a minute.
                    if (System.nanoTime() - deadline > 0) {
                        throw new IOException(error.toString());
                    }
                    hasRoom &= !error.code().equals("OOM");
                } else {
                    batch.keys.add(place.key(i));
                }
            }
            if (!batch.keys.isEmpty()) {
                batches.add(batch);
            } else if (hasRoom) {
                throw new IOException("no write of a batch was accepted");
            }
            return hasRoom;
        }
    }

    private long evictedKeys() {
        return cluster.eventually("INFO replies", () -> {
            long keys = 0;
            for (int server : cluster.servers()) {
                keys += Long.parseLong(Cluster.info(server, "stats").get("evicted_keys"));
            }
            return keys;
        });
    }

    /** Checks that {@code DEL} works, and that writes then work again at both ports. Leaves room for the data of the next users. */
    void makeRoom() {
        deleteBatch();
        Place scratch = new Place(cluster.group().get(0), Place.SCRATCH, "again");
        cluster.run(scratch, "FLUSHDB");
        cluster.run(scratch, "SCRIPT", "FLUSH");
        for (long bytes = 0; !setup.isCache() && bytes < setup.heapBytes() / 12; bytes += BATCH_BYTES) {
            deleteBatch();
        }
        for (Place place : List.of(scratch, new Place(scratch.server(), Place.CLUSTER, "again"))) {
            cluster.eventually("a write works after DEL", () -> {
                try (Connection connection = place.connect()) {
                    return connection.require("SET", place.key(""), VALUE);
                } catch (IOException refused) {
                    // The users may have left more than was deleted, or the deleted keys were in another group.
                    deleteBatch();
                    throw refused;
                }
            });
        }
    }

    private void deleteBatch() {
        Batch batch = batches.poll();
        if (batch == null) {
            // The keys of the users have replaced the fill.
            cluster.run(new Place(cluster.group().get(0), Place.CLUSTER, ""), "FLUSHDB");
            return;
        }
        if (!setup.isCache()) {
            assertThat(cluster.run(batch.place, "EXISTS", batch.keys).asLong())
                    .as("the acknowledged keys at %s", batch.place)
                    .isEqualTo(batch.keys.size());
        }
        cluster.run(batch.place, "DEL", batch.keys);
    }
}
