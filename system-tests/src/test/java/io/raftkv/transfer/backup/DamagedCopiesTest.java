package io.raftkv.transfer.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftkv.config.DatabaseSet;
import io.raftkv.system.harness.Processes;
import io.raftkv.system.harness.Run;
import io.raftkv.system.tools.OneServerCluster;
import io.raftkv.transfer.ClusterServers;
import io.raftkv.transfer.TransferListener;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.SplittableRandom;
import java.util.concurrent.FutureTask;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Damages backups and archives, and stops {@code backup --keep}. {@code -Dkeep.runs} and {@code -Dkeep.seed} set the stopped runs. */
@Tag("full")
class DamagedCopiesTest {
    private static OneServerCluster cluster;

    @TempDir
    Path folder;

    private final Messages messages = new Messages();
    private Instant now = Instant.parse("2026-01-01T00:00:00Z");

    @BeforeAll
    static void start(@TempDir Path data) throws Exception {
        cluster = new OneServerCluster(data, 2, ClusterServers.NONE_SHARED);
        cluster.plain().call(0, "SET", "key", "1");
    }

    @AfterAll
    static void stop() throws IOException {
        cluster.close();
    }

    /** Reads only names, because an archiver renames its drafts meanwhile. */
    private List<Path> files(String start) {
        return Stream.of(folder.toFile().listFiles())
                .flatMap(copy -> Stream.ofNullable(copy.listFiles()).flatMap(Stream::of))
                .filter(file -> file.getName().startsWith(start))
                .map(File::toPath)
                .sorted()
                .toList();
    }

    private static void change(Path file) throws IOException {
        byte[] bytes = Files.readAllBytes(file);
        bytes[bytes.length / 2] ^= 1;
        Files.write(file, bytes);
    }

    private Run verify(String... options) {
        return Run.with(
                "",
                Stream.concat(Stream.of("backup", "verify", folder.toString()), Stream.of(options))
                        .toArray(String[]::new));
    }

    private static String bookmarks(int shard) throws IOException {
        return cluster.servers()
                .ask(server -> server.call("RKV.BOOKMARK", "LIST", Integer.toString(shard)))
                .asList(bookmark -> bookmark.asList().get(0).asText())
                .toString();
    }

    @Test
    void anArchiverReportsDamageAndMakesThePresentRestorableAgain() throws Exception {
        String alert = "archive:" + folder + ":damaged";
        cluster.ok("backup --keep 1 " + folder);
        FutureTask<Run> archiver = new FutureTask<>(() -> cluster.run("backup --follow --interval 100ms " + folder));
        Thread thread = new Thread(archiver, "archiver");
        thread.start();
        Path emptied;
        try {
            Processes.patiently()
                    .until(() -> files("log-").size() > 4 && !files("set-").isEmpty());
            Processes.patiently().untilAsserted(() -> assertThat(verify().succeeded())
                    .contains("sound: the archive", "restorable: ", "sound: 1 keys"));
            assertThat(bookmarks(0)).doesNotContain(alert);
            emptied = files("log-").get(3);
            Files.write(emptied, new byte[0]);
            assertThat(verify().code()).isOne();

            Processes.patiently()
                    .until(() -> bookmarks(0).contains(alert) && bookmarks(1).contains(alert));
            Processes.patiently().until(() -> files("set-").size() == 2);
            // New snapshots may cover no time until a further round.
            Processes.patiently()
                    .untilAsserted(() ->
                            assertThat(verify().out()).contains("restorable: ").doesNotContain("cannot be restored"));
        } finally {
            thread.interrupt();
        }
        assertThat(archiver.get().err())
                .containsOnlyOnce("WARNING: " + emptied + " is damaged")
                .contains("forget " + alert);
        Run verified = verify("--replay");
        verified.failed(1);
        assertThat(verified.out())
                .contains("NOT SOUND: the archive", emptied + " is damaged", "replayed: 1 keys", "sound: 1 keys")
                .doesNotContain("has failed");

        cluster.ok("ctl split 0");
        DamageAlarm restarted = new DamageAlarm(cluster.servers(), "archive:" + folder);
        Processes.patiently().untilAsserted(() -> {
            restarted.publish();
            assertThat(bookmarks(2)).contains(alert);
        });
        cluster.ok("ctl feed forget " + alert);
        restarted.publish();
        assertThat(cluster.ok("ctl feed status")).doesNotContain(alert);
    }

    @Test
    void theVerdictEndsWithTheLastRoundThatIsThere() throws Exception {
        Thread thread = new Thread(() -> cluster.run("backup --follow --interval 100ms " + folder), "archiver");
        thread.start();
        try {
            Processes.patiently().until(() -> verify().code() == 0);
            int rounds = files("log-").size();
            Processes.patiently().until(() -> files("log-").size() > rounds + 2);
        } finally {
            thread.interrupt();
            thread.join();
        }
        String whole = lastTime(verify().succeeded());
        List<Path> rounds = files("log-");
        Files.delete(rounds.get(rounds.size() - 1));

        String shortened = verify().succeeded();
        assertThat(lastTime(shortened)).isLessThan(whole);
        assertThat(shortened).contains(", up to " + lastTime(shortened), "cannot show");
    }

    private static String lastTime(String report) {
        return report.replaceFirst("(?s).*  to  ([^\\n]*).*", "$1");
    }

    /** Does what {@code backup --keep} does, an hour after the last call. */
    private void backup(BackupStore store, int count, boolean hasOnlyKeys, Step beforeDeletion) throws IOException {
        now = now.plusSeconds(3_600);
        BackupSeries series = new BackupSeries(store, messages);
        String id = cluster.servers().id();
        BackupStore target = series.next(id, DatabaseSet.NONE, now);
        new BackupRun(messages, cluster.servers(), target, DatabaseSet.NONE, now).run(hasOnlyKeys);
        beforeDeletion.run();
        series.keep(count, id, target);
    }

    @Test
    void aDamagedBackupReplacesNoSoundOne() throws IOException {
        BackupStore store = new LocalStore(folder);
        backup(store, 1, false, () -> {});
        Path sound = files("keys-0").get(0);
        assertThatThrownBy(() ->
                        backup(store, 1, false, () -> change(files("keys-0").get(1))))
                .hasMessageContaining("its checksum is wrong");
        assertThat(sound).exists();

        backup(store, 1, true, () -> {});
        assertThat(sound).as("the last sound copy of the users").exists();
        Files.write(files("keys-0").get(2), new byte[1]);
        backup(store, 2, false, () -> {});
        assertThat(messages.lines).anyMatch(line -> line.matches("WARNING: a damaged backup .* length is wrong"));

        backup(store, 2, false, () -> {});
        assertThat(files("backup.json")).hasSize(2);
    }

    @Test
    void aWholeBackupRemainsWhereverTheCommandIsStopped() throws IOException {
        SplittableRandom random = new SplittableRandom(Long.getLong("keep.seed", 1));
        BackupStore store = new LocalStore(folder);
        backup(store, 1, false, () -> {});
        int stopped = 0;
        for (int run = 0; run < Integer.getInteger("keep.runs", 30); run++) {
            // Half of the runs count from the beginning of the deletion.
            int steps = random.nextInt(40);
            int[] left = {run % 2 == 0 ? steps : Integer.MAX_VALUE};
            Step guard = () -> {
                if (left[0]-- <= 0) {
                    throw new IOException("stopped");
                }
            };
            try {
                backup(
                        new GuardedStore(store, random.nextBoolean(), guard),
                        1,
                        random.nextInt(3) == 0,
                        () -> left[0] = Math.min(left[0], steps));
            } catch (IOException e) {
                assertThat(e).hasMessageContaining("stopped");
                stopped++;
            }
            verify().succeeded();
            var complete = new BackupSeries(store, messages).complete();
            assertThat(complete.values()).anyMatch(manifest -> manifest.coordinator() != null);
            for (String location : complete.keySet()) {
                StoredBackup.open(new LocalStore(Path.of(location)), messages).checkSums();
            }
        }
        assertThat(stopped).isPositive();
        backup(store, 1, false, () -> {});
        assertThat(files("keys-0")).as("what the stopped runs have left").hasSize(1);
    }

    private interface Step {
        void run() throws IOException;
    }

    /** Runs a guard before each operation, and before the deletion of each file. */
    private record GuardedStore(BackupStore store, boolean mayWriteLate, Step guard) implements BackupStore {
        private BackupStore guarded() throws IOException {
            guard.run();
            return store;
        }

        @Override
        public String location(String name) {
            return store.location(name);
        }

        @Override
        public BackupStore child(String name) {
            return new GuardedStore(store.child(name), mayWriteLate, guard);
        }

        @Override
        public SortedSet<String> children() throws IOException {
            return guarded().children();
        }

        @Override
        public SortedMap<String, Long> files() throws IOException {
            return guarded().files();
        }

        @Override
        public InputStream open(String name) throws IOException {
            return guarded().open(name);
        }

        @Override
        public Path draft(String name) throws IOException {
            return guarded().draft(name);
        }

        @Override
        public void put(String name) throws IOException {
            guarded().put(name);
        }

        @Override
        public void delete(Predicate<String> names) throws IOException {
            for (String name : store.files().keySet().stream().filter(names).toList()) {
                guarded().delete(name::equals);
            }
        }

        @Override
        public void close() {}
    }

    private static final class Messages implements TransferListener, TransferListener.Progress {
        final List<String> lines = new ArrayList<>();

        @Override
        public void result(String line) {
            lines.add(line);
        }

        @Override
        public void message(String line) {
            lines.add(line);
        }

        @Override
        public Progress progress() {
            return this;
        }

        @Override
        public void show(String state) {}

        @Override
        public void end() {}
    }
}
