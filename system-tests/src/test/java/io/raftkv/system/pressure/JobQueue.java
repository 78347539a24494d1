package io.raftkv.system.pressure;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.resp.RespValue;
import java.io.IOException;
import java.time.Duration;
import java.util.BitSet;
import java.util.List;

/**
 * A stream of numbered jobs in the database with {@code noeviction}. Each acknowledged job must arrive, no job twice, and no refused one. A
 * job whose outcome is unknown is not sent again.
 *
 * <p>Threads: one producer and one consumer.
 */
final class JobQueue {
    private static final String KEY = "jobs";
    private static final byte[] PAYLOAD = Writers.value(200);
    private static final int PIPELINE = 20;

    private final Cluster cluster;
    /** The three sets are guarded by this object. */
    private final BitSet acknowledged = new BitSet();

    private final BitSet refused = new BitSet();
    private final BitSet arrived = new BitSet();
    private int nextJob;
    /** The id of the last entry that the consumer has read. */
    private String position = "0-0";

    JobQueue(Cluster cluster) {
        this.cluster = cluster;
    }

    private Place placeAt(int server) {
        return new Place(cluster.group().get(server), Place.PROTECTED, "");
    }

    /** Adds the producer, which pauses after each pipeline. Its first jobs are written at once, while there is room. */
    void addProducer(Load load, Duration pause) {
        load.prepare(random -> {
            try (Connection connection = placeAt(0).connect()) {
                produce(connection);
            }
        });
        load.repeat(1, random -> {
            try (Connection connection = load.open(placeAt(random.nextInt(3)))) {
                while (load.lasts(pause)) {
                    produce(connection);
                }
            }
        });
    }

    void addConsumer(Load load) {
        load.repeat(1, random -> {
            try (Connection connection = load.open(placeAt(random.nextInt(3)))) {
                while (load.lasts(Duration.ofMillis(50))) {
                    consume(connection);
                }
            }
        });
    }

    private void produce(Connection connection) throws IOException {
        int first = nextJob;
        nextJob += PIPELINE;
        for (int job = first; job < nextJob; job++) {
            connection.send("XADD", KEY, "*", job, PAYLOAD);
        }
        for (int job = first; job < nextJob; job++) {
            note(job, connection.read());
        }
    }

    private synchronized void note(int job, RespValue reply) {
        if (!reply.isError()) {
            acknowledged.set(job);
        } else if (reply.errorMessage().startsWith("OOM ")) {
            refused.set(job);
        }
    }

    /** Reads all new jobs, and removes them from the stream. */
    private void consume(Connection connection) throws IOException {
        List<RespValue> entries;
        do {
            entries = connection
                    .require("XRANGE", KEY, "(" + position, "+", "COUNT", 1000)
                    .asList();
            for (RespValue entry : entries) {
                position = entry.asList().get(0).asText();
                arrive(entry.asList().get(1).asList().get(0).asInt());
            }
        } while (!entries.isEmpty());
        connection.call("XTRIM", KEY, "MINID", position);
    }

    private synchronized void arrive(int job) {
        assertThat(arrived.get(job))
                .withFailMessage("job %d has arrived twice", job)
                .isFalse();
        arrived.set(job);
    }

    /** Reads the remaining jobs after the load has ended, and checks all. Returns the number of acknowledged jobs. */
    int verify() {
        cluster.eventually("the queue can be read", () -> {
            try (Connection connection = placeAt(0).connect()) {
                consume(connection);
                return true;
            }
        });
        synchronized (this) {
            assertThat(acknowledged.stream().filter(job -> !arrived.get(job)).limit(20))
                    .as("acknowledged jobs that are lost")
                    .isEmpty();
            assertThat(refused.stream().filter(arrived::get).limit(20))
                    .as("refused jobs that have arrived")
                    .isEmpty();
            return acknowledged.cardinality();
        }
    }
}
