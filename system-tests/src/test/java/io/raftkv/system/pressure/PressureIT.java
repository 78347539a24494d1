package io.raftkv.system.pressure;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Lets several {@linkplain User users of memory} work on full servers at once. A seed picks the users and the {@link Setup}, but does not fix
 * the timing of the processes.
 *
 * <ul>
 *   <li>{@code -Dpressure.seeds=0..199} selects the seeds, see {@link Series#parse}.
 *   <li>{@code -Dpressure.nodeSeeds=0..199} selects those for {@code raftkv node}.
 *   <li>{@code -Dpressure.users=TRACKING,BACKUP} replaces the users of each seed.
 *   <li>{@code -Dpressure.seconds=20} lets the users work longer.
 *   <li>{@code -Dpressure.launcher=true} lets {@code bin/raftkv} choose the heap. That of the seeds 130 to 139 is then elastic.
 *   <li>{@code -Dpressure.home=FOLDER} runs another build.
 * </ul>
 */
@Tag("full")
@Tag("alone")
class PressureIT {
    private static final String SEEDS = System.getProperty("pressure.seeds", Series.SEEDS);
    private static final String NODE_SEEDS = System.getProperty("pressure.nodeSeeds", Series.NODE_SEEDS);
    private static final String USERS = System.getProperty("pressure.users", "");
    private static final Duration TIME = Duration.ofSeconds(Integer.getInteger("pressure.seconds", 4));
    private static final int FAILURE_LINES = 12;

    @TempDir
    Path folder;

    @Test
    void fullServersSurviveTheirUsers() throws IOException, InterruptedException {
        run(SEEDS, false);
    }

    @Test
    void nodesKeepTheirCoordinatorBesideFullServers() throws IOException, InterruptedException {
        run(NODE_SEEDS, true);
    }

    private void run(String seeds, boolean areNodes) throws IOException, InterruptedException {
        List<String> failures = new ArrayList<>();
        for (Series series : Series.parse(seeds, areNodes)) {
            List<Integer> rest = series.seeds();
            while (!rest.isEmpty()) {
                rest = rest.subList(runOnOneCluster(series.setup(), rest, failures), rest.size());
            }
        }
        assertThat(failures).withFailMessage(() -> String.join("\n", failures)).isEmpty();
    }

    /** Runs the seeds until one fails. Returns how many have run. */
    private int runOnOneCluster(Setup setup, List<Integer> seeds, List<String> failures)
            throws IOException, InterruptedException {

        try (Trial trial = new Trial(setup, folder)) {
            for (int count = 1; count <= seeds.size(); count++) {
                int seed = seeds.get(count - 1);
                Set<User> users = usersOf(seed, setup);
                String title = "seed " + seed + " (" + setup + ") " + users;
                try {
                    Trial.Outcome outcome = trial.press(users, seed, TIME);
                    if (!outcome.differences().isEmpty()) {
                        throw new AssertionError(String.join("\n", outcome.differences()));
                    }
                    System.out.println("passed " + title + ": " + outcome.times());
                } catch (IOException | RuntimeException | AssertionError e) {
                    String failure = "FAILED " + title + ": " + e.toString().strip();
                    // A build server shows only the summary. That needs the accounts and the largest classes.
                    failures.add(failure.lines().limit(FAILURE_LINES).collect(Collectors.joining("\n")));
                    System.out.println(failure);
                    e.printStackTrace(System.out);
                    System.out.printf(
                            "repeat: ./mvnw -pl system-tests -am verify -Dtest=none -Dsurefire.failIfNoSpecifiedTests=false"
                                    + " -Dit.test='PressureIT#%s=%s%n%s%n",
                            setup.areNodes() ? "nodes*' -Dpressure.nodeSeeds" : "full*' -Dpressure.seeds",
                            seeds.stream().limit(count).map(String::valueOf).collect(Collectors.joining(",")),
                            trial.cluster().describe());
                    return count;
                }
            }
        }
        return seeds.size();
    }

    private static Set<User> usersOf(int seed, Setup setup) {
        return USERS.isEmpty()
                ? User.of(seed, setup.areNodes())
                : Stream.of(USERS.split(",")).map(User::valueOf).collect(Collectors.toCollection(TreeSet::new));
    }

    /** Plants a fault: the account of the subscriptions counts nothing. */
    @Test
    @Tag("soak")
    void theBackstopSavesAServerWithAnUncountedAccountAndTheAuditFindsIt() throws IOException, InterruptedException {
        try (Trial trial = new Trial(Setup.smallCache("-Draftkv.uncounted=subscriptions"), folder)) {
            List<String> differences = List.of();
            try {
                // On a slow machine, the clients of one round may subscribe to too little.
                for (int seed = 0; seed < 5 && differences.isEmpty(); seed++) {
                    differences =
                            trial.press(Set.of(User.SUBSCRIPTIONS), seed, TIME).differences();
                }
            } catch (IOException | RuntimeException | AssertionError e) {
                throw new AssertionError(e + "\n" + trial.cluster().describe(), e);
            }
            assertThat(differences).isNotEmpty().allSatisfy(difference -> assertThat(difference)
                    .contains("but the live heap has", "subscriptions=0"));
        }
    }
}
