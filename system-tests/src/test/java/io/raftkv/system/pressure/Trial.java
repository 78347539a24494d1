package io.raftkv.system.pressure;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;

/**
 * A cluster on which one set of users after the other runs. Each set finds the cluster full, and is followed by all checks.
 *
 * <p>Threads: one.
 */
final class Trial implements AutoCloseable {
    private static final Duration PAUSE = Duration.ofMillis(200);

    private final Cluster cluster;
    private final Fill fill;
    private final JobQueue jobs;
    private boolean hasStarted;

    /**
     * @param differences between ledgers and live heaps
     * @param times of the phases
     */
    record Outcome(List<String> differences, String times) {}

    Trial(Setup setup, Path folder) throws IOException {
        this.cluster = new Cluster(setup, folder);
        this.fill = new Fill(cluster);
        this.jobs = new JobQueue(cluster);
    }

    Cluster cluster() {
        return cluster;
    }

    /** Runs the users for this time. Throws if a check fails, except for the comparison with the live heap. */
    Outcome press(Set<User> users, long seed, Duration time) throws IOException, InterruptedException {
        Phases phases = new Phases();
        if (!hasStarted) {
            hasStarted = true;
            cluster.start();
            phases.end("start");
        }
        try (Load load = new Load(cluster, new SplittableRandom(seed))) {
            jobs.addProducer(load, PAUSE);
            users.forEach(user -> user.addTo(load));
            String before = cluster.termAndSessions();
            fill.complete();
            phases.end("fill");

            boolean hasVictim = users.stream().anyMatch(User::hasVictim);
            for (int server : cluster.servers()) {
                if (!hasVictim || server != load.victim()) {
                    addPings(load, server);
                }
            }
            load.start();
            load.lasts(time);
            load.stop();
            cluster.servers().forEach(load::awaitPing);
            if (cluster.setup().areNodes() && !hasVictim) {
                assertThat(cluster.termAndSessions())
                        .as("the coordinator beside full servers")
                        .isEqualTo(before);
            }
            phases.end("load");

            List<String> differences = new ArrayList<>();
            for (int server : cluster.servers()) {
                load.withRoom(() -> Audit.difference(cluster, server)).ifPresent(differences::add);
            }
            phases.end("audit");

            load.release();
            fill.makeRoom();
            jobs.verify();
            load.runEpilogue();
            for (int server : cluster.servers()) {
                Audit.awaitRelease(cluster, server);
            }
            cluster.assertNeverOutOfMemory();
            phases.end("checks");
            return new Outcome(differences, phases.toString());
        }
    }

    /** Adds a client for each port of a server. The server must reply to it, and must not disconnect it. */
    static void addPings(Load load, int server) {
        for (int port : List.of(server, Cluster.plainPort(server))) {
            load.operate(random -> {
                try (Connection connection = new Connection(port)) {
                    do {
                        connection.require("PING");
                    } while (load.lasts(PAUSE));
                } catch (IOException e) {
                    throw new AssertionError("PING got no reply at port " + port + ": " + e, e);
                }
            });
        }
    }

    @Override
    public void close() throws IOException {
        cluster.close();
    }

    private static final class Phases {
        private final List<String> ended = new ArrayList<>();
        private long since = System.nanoTime();

        void end(String name) {
            long now = System.nanoTime();
            ended.add("%s %.1f s".formatted(name, (now - since) / 1e9));
            since = now;
        }

        @Override
        public String toString() {
            return String.join(", ", ended);
        }
    }
}
