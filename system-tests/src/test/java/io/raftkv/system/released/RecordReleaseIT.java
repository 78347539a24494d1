package io.raftkv.system.released;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftkv.system.harness.Build;
import io.raftkv.system.released.SmallCluster.Kind;
import io.raftkv.testkit.FreePorts;
import io.raftkv.testkit.Releases;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;

/** Builds the commit of a release, and lets it write the files that later builds are compared with. See system-tests/RELEASES.md. */
@EnabledIfSystemProperty(named = "record", matches = ".+")
class RecordReleaseIT {
    private static final String LIBRARIES =
            "(kvclient|callback-api|protocol|raft|raft-service|resp|net|ledger|testing|raftkv-spring-boot)-\\d.*";

    /** {@link Build#of} builds only the programs. */
    private static final String BUILD_LIBRARIES =
            "./mvnw -B -q -DskipTests -Dspotless.check.skip -pl lib/service,testing,spring-boot -am package";

    private final String commit = System.getProperty("record");

    @TempDir
    Path folder;

    @Test
    void record() throws Exception {
        assertThat(file("lib")).as("the record of a release is never replaced").doesNotExist();
        Build release = Build.of(commit);
        Build.output(release.home(), List.of(BUILD_LIBRARIES.split(" ")));
        Files.createDirectories(file("lib"));
        for (Path jar : Jars.own(release)) {
            if (jar.getFileName().toString().matches(LIBRARIES)) {
                Files.copy(jar, file("lib").resolve(jar.getFileName()));
            }
        }
        Zip.copy(release.home().resolve("config"), file("config"));
        Files.write(file("flags.txt"), Interfaces.ofPrograms(release, release::run));
        recordServers(release);
        for (Kind kind : Kind.ALL) {
            recordData(release, kind);
        }
        recordRestore(release);
        recordLibrary();
    }

    private void recordServers(Build release) throws Exception {
        try (SmallCluster cluster = new SmallCluster(release, folder.resolve("new"), Kind.DEFAULT)) {
            cluster.start();
            Jars.run(
                    commit,
                    ClientProgram.class,
                    cluster.coordinator()); // Some metrics exist only after their first event.
            Files.write(file("servers.txt"), Interfaces.ofServers(cluster));
        }
    }

    private void recordData(Build release, Kind kind) throws Exception {
        Path running = folder.resolve(kind.toString());
        Path crashed = folder.resolve(kind + "-crashed");
        try (SmallCluster cluster = new SmallCluster(release, running, kind)) {
            cluster.start();
            new SampleData(cluster, kind).write();
            await().untilAsserted(() ->
                    assertThat(running.resolve("coordinator")).isDirectoryRecursivelyContaining("glob:**.snap"));
            cluster.kill();
            Zip.copy(running, crashed);
            deleteNativeLibrary(crashed);

            cluster.start();
            Files.write(crashed.resolve("state.txt"), Contents.state(cluster, commit));
            Files.write(crashed.resolve("data.txt"), Contents.data(cluster, commit));
            if (kind.equals(Kind.DEFAULT)) {
                Path backup = folder.resolve("backup");
                release.run("backup", "--coordinators", cluster.coordinator(), backup.toString());
                Zip.pack(backup, file("backup.zip"));
            }
            cluster.assertHealthy();
        }
        Zip.pack(crashed, file(kind + ".zip"));
    }

    private void recordRestore(Build release) throws Exception {
        try (SmallCluster cluster = new SmallCluster(release, folder.resolve("restored"), Kind.DEFAULT)) {
            cluster.start();
            release.run(
                    "restore",
                    "--coordinators",
                    cluster.coordinator(),
                    folder.resolve("backup").toString());
            Files.write(file("restored.txt"), Contents.restored(cluster, commit));
        }
    }

    /** RocksDB unpacks its 15 MB into the data folder at each start. */
    private static void deleteNativeLibrary(Path data) throws IOException {
        try (Stream<Path> files = Files.walk(data)) {
            for (Path file : files.filter(path -> path.getFileName().toString().startsWith("librocksdbjni"))
                    .toList()) {
                Files.delete(file);
            }
        }
    }

    private void recordLibrary() throws Exception {
        Path library = folder.resolve("library");
        List<String> arguments = new ArrayList<>(List.of(library.toString()));
        Stream.generate(FreePorts::next).limit(JournalProgram.SERVERS).forEach(port -> arguments.add(port.toString()));
        Jars.run(commit, JournalProgram.class, arguments.toArray(String[]::new));
        Zip.pack(library, file("library.zip"));
    }

    private Path file(String name) {
        return Releases.file(commit, name);
    }
}
