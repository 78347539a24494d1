package io.raftkv.cli.bench;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftkv.cli.FakeStore;
import io.raftkv.cli.Run;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

class BenchTest {
    @Test
    void measuresAndReports() throws Exception {
        try (FakeStore store = new FakeStore()) {
            Run run = bench(
                    store,
                    "--workload",
                    "mixed",
                    "--pids",
                    Long.toString(ProcessHandle.current().pid()));
            assertThat(run.code()).isZero();
            assertThat(run.out()).contains("raftkv mixed", "ops/s", "p99.9", "errors 0", "servers ");
        }
    }

    @Test
    void reportsAsJsonAndCountsErrorsApart() throws Exception {
        try (FakeStore store = new FakeStore()) {
            String port = store.address().substring(store.address().indexOf(':') + 1);
            // The fake does not support WAIT, so every batch of writes fails.
            Run run = bench(store, "--target", "redis", "--port", port, "--wait", "1", "--workload", "set", "--json");
            assertThat(run.code()).isEqualTo(1);
            assertThat(run.out()).contains("\"target\":\"redis WAIT 1\"", "\"operations\":0", "\"errors\":{\"ERR\":");
        }
    }

    @Test
    @Tag("full")
    void keepsToARateAndTellsItMeanwhile() throws Exception {
        try (FakeStore store = new FakeStore()) {
            Run run = bench(store, 3, "--workload", "set", "--rate", "400", "--every", "1");
            assertThat(run.code()).isZero();
            assertThat(run.out()).contains("400 ops/s requested").containsPattern("\\n[1-9][0-9]{0,2} ops/s");
            assertThat(run.err()).containsPattern(" 1 s: [1-9][0-9]{0,2} ops/s");
            assertThat(bench(store, "--rate", "1").err()).contains("--rate 1 is too little");
        }
    }

    @Test
    void waitingForTheTurnCountsWhenALaneIsLate() {
        Plan plan = CommandLine.populateCommand(
                new Plan(), "--clients", "2", "--in-flight", "2", "--pipeline", "3", "--rate", "120");
        Schedule second = Schedule.of(plan, 1, 1_000);
        assertThat(second.next(0)).isEqualTo(25_001_000);
        assertThat(second.next(1_000_000_000)).isEqualTo(125_001_000);
        assertThat(Schedule.unlimited().next(7)).isEqualTo(7);
    }

    @Test
    void writesAgainWhatFailedWhileALeaderChanged() {
        KeyLoader filling = new KeyLoader(2, i -> new byte[][] {{'S'}, {(byte) i}});
        byte[][] first = next(filling);
        byte[][] second = next(filling);
        assertThat(next(filling)).isNull();
        filling.replied(first, "MOVED", System.nanoTime());
        filling.replied(second, null, System.nanoTime());
        assertThat(next(filling)).isSameAs(first);
        filling.replied(first, null, System.nanoTime());
        assertThat(next(filling)).isNull();
        filling.check();
    }

    @Test
    void aFillGivesUpWhenTheErrorWillNotPass() {
        KeyLoader full = new KeyLoader(2, i -> new byte[][] {{'S'}, {(byte) i}});
        full.replied(next(full), "OOM", System.nanoTime());
        assertThat(next(full)).isNull();
        assertThatThrownBy(full::check).hasMessage("the keys could not be written: OOM");

        KeyLoader leaderless = new KeyLoader(2, i -> new byte[][] {{'S'}, {(byte) i}});
        long patience = TimeUnit.SECONDS.toNanos(KeyLoader.TIMEOUT_SECONDS + 1);
        leaderless.replied(next(leaderless), "CLUSTERDOWN", System.nanoTime() + patience);
        assertThatThrownBy(leaderless::check).hasMessage("the keys could not be written: CLUSTERDOWN");
    }

    private static byte[][] next(KeyLoader filling) {
        return filling.next(new SplittableRandom(1));
    }

    private static Run bench(FakeStore store, String... more) {
        return bench(store, 1, more);
    }

    private static Run bench(FakeStore store, int seconds, String... more) {
        List<String> args = new ArrayList<>(List.of("bench", "--coordinators", store.address()));
        args.addAll(List.of("--clients", "2", "--in-flight", "4", "--keys", "100"));
        args.addAll(List.of("--seconds", Integer.toString(seconds), "--warmup", "0"));
        args.addAll(List.of(more));
        return Run.with("", args.toArray(String[]::new));
    }
}
