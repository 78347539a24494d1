package io.raftkv.system.pressure;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.awaitility.core.ConditionTimeoutException;

/** Compares the ledger of a quiet server with its live heap. */
final class Audit {
    private static final String ACCOUNT = "mem_account_";
    /** A difference counts once the figures have not changed for so long. Snapshots, moves and tidying may still run after a load. */
    private static final Duration STABLE = Duration.ofSeconds(5);

    private static final Duration PATIENCE = Duration.ofSeconds(60);
    /** Clients may have left complete commands in their sockets. These are still executed, and one may wait 15 s for memory. */
    private static final Duration RELEASE_PATIENCE = Duration.ofSeconds(60);

    private static final int HISTOGRAM_LINES = 18;
    /** A server without data has little more than the account {@code base}, which is a fixed estimate. */
    private static final long LEAST_TOLERANCE_BYTES = 4 << 20;
    /** The commands of the audit itself, and of other servers. */
    private static final long IDLE_CLIENTS_BYTES = 16 << 10;

    private Audit() {}

    /**
     * The bytes of a server at about one moment.
     *
     * @param histogram the classes whose objects take most of the heap
     */
    private record Figures(Map<String, Long> accounts, long live, String histogram) {
        long counted() {
            return accounts.values().stream().mapToLong(Long::longValue).sum() - accounts.get("unknown");
        }

        /** The accounts of clients also count reservations, and buffers outside the heap. */
        long surelyInHeap() {
            return counted() - bytesOfClients(accounts);
        }

        boolean agree() {
            long tolerance = Math.max(live / 10, LEAST_TOLERANCE_BYTES);
            return counted() >= live - tolerance && surelyInHeap() <= live + tolerance;
        }

        boolean areNear(Figures other) {
            return Math.abs(live - other.live) + Math.abs(counted() - other.counted()) < live / 50;
        }
    }

    /** Returns the difference of more than a tenth, if there is one. Fails if an account has no {@link User}. */
    static Optional<String> difference(Cluster cluster, int server) throws IOException, InterruptedException {
        Map<String, Long> accounts = accounts(server);
        if (accounts.isEmpty() && Cluster.isOtherBuild()) {
            return Optional.empty();
        }
        assertThat(accounts).containsKey("unknown");
        assertThat(accounts.keySet())
                .as("each account needs a user that presses it")
                .filteredOn(name -> !List.of("unknown", "base").contains(name))
                .isSubsetOf(User.pressedAccounts());
        Figures stable = measure(cluster, server);
        long start = System.nanoTime(); // On a busy machine, one measurement can take longer than STABLE.
        long stableSince = start;
        for (Figures now = stable; !now.agree(); now = measure(cluster, server)) {
            long time = System.nanoTime();
            if (!now.areNear(stable)) {
                stable = now;
                stableSince = time;
            }
            if (time - stableSince > STABLE.toNanos() || time - start > PATIENCE.toNanos()) {
                cluster.jcmd(server, "GC.heap_dump " + Cluster.heapDump(server));
                return Optional.of(
                        "the ledger of port %d has %,d bytes (%,d without clients), but the live heap has %,d%n%s%n%s"
                                .formatted(
                                        server,
                                        now.counted(),
                                        now.surelyInHeap(),
                                        now.live,
                                        now.accounts,
                                        now.histogram));
            }
            Thread.sleep(300); // Leaves the server time for its work between two full collections.
        }
        return Optional.empty();
    }

    /** Waits until the commands of the clients that have gone have returned their memory. Until then, they may leave none for this check. */
    static void awaitRelease(Cluster cluster, int server) throws IOException, InterruptedException {
        try {
            await("the memory of the clients of port " + server)
                    .atMost(RELEASE_PATIENCE)
                    .ignoreExceptionsMatching(Load::isAboutRoom)
                    .until(() -> accounts(server), accounts -> bytesOfClients(accounts) <= IDLE_CLIENTS_BYTES);
        } catch (ConditionTimeoutException e) {
            cluster.jcmd(server, "GC.heap_dump " + Cluster.heapDump(server));
            throw e;
        }
    }

    private static long bytesOfClients(Map<String, Long> accounts) {
        return Stream.of("clients", "plain-clients", "blocked-clients", "held-requests")
                .mapToLong(name -> accounts.getOrDefault(name, 0L))
                .sum();
    }

    private static Figures measure(Cluster cluster, int server) throws IOException, InterruptedException {
        // The histogram begins with a full collection. Its last line is "Total <objects> <bytes>".
        String histogram = cluster.jcmd(server, "GC.class_histogram").strip();
        return new Figures(
                accounts(server),
                Long.parseLong(histogram.substring(histogram.lastIndexOf(' ') + 1)) - fillerBytes(histogram),
                histogram.lines().skip(1).limit(HISTOGRAM_LINES).collect(Collectors.joining("\n")));
    }

    /** G1 leaves some garbage in place, and the histogram lists it as objects of this class. */
    private static long fillerBytes(String histogram) {
        return histogram
                .lines()
                .filter(line -> line.contains("jdk.internal.vm.Filler"))
                .mapToLong(line -> Long.parseLong(line.strip().split("\\s+")[2]))
                .sum();
    }

    private static Map<String, Long> accounts(int server) throws IOException {
        Map<String, Long> accounts = new TreeMap<>();
        Cluster.info(server, "memory").forEach((field, value) -> {
            if (field.startsWith(ACCOUNT)) {
                accounts.put(field.substring(ACCOUNT.length()).replace('_', '-'), Long.parseLong(value));
            }
        });
        return accounts;
    }
}
