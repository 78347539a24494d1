package io.raftkv.system.released;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.assertj.core.api.Assertions.catchIOException;

import io.raftkv.coordinator.bootstrap.Cluster;
import io.raftkv.coordinator.bootstrap.NodeFiles;
import io.raftkv.coordinator.firstformat.OldCoordinator;
import io.raftkv.coordinator.state.CoordinatorState;
import io.raftkv.kvserver.apply.AnswerCodec;
import io.raftkv.kvserver.firstformat.OldKvServer;
import io.raftkv.kvserver.shard.state.ShardStateMachine;
import io.raftkv.raft.Bytes;
import io.raftkv.raft.EntryInfo;
import io.raftkv.raft.RaftOptions;
import io.raftkv.raft.ReplicaId;
import io.raftkv.raft.StateMachine;
import io.raftkv.raft.core.CommandBatch;
import io.raftkv.raft.core.Entry;
import io.raftkv.raft.core.HardState;
import io.raftkv.raft.firstformat.FolderConversion;
import io.raftkv.raft.firstformat.OldFolder;
import io.raftkv.raft.log.Disk;
import io.raftkv.raft.log.FileDisk;
import io.raftkv.raft.log.LogInspection;
import io.raftkv.raft.log.RecoveredGroup;
import io.raftkv.raft.log.SharedLog;
import io.raftkv.raft.rollback.BootHistory;
import io.raftkv.raft.server.RaftServer;
import io.raftkv.raft.session.SessionMachine;
import io.raftkv.raft.snapshot.SnapshotStore;
import io.raftkv.raft.snapshot.StoredSnapshot;
import io.raftkv.testkit.Releases;
import java.io.ByteArrayOutputStream;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Converts the folders that release 2e5ee30 has written. The README beside them describes their content. */
class FirstFormatTest {
    private static final long COORDINATOR_GROUP = 1;
    private static final long SHARD_WITH_SNAPSHOTS = (1L << 32) + 1;

    @TempDir
    Path folder;

    @Test
    void coordinatorsWithAndWithoutSnapshotsReachEqualStates() throws Exception {
        Path cluster = unpack("three-replicas");
        assertEqualStates(cluster, "coordinator", COORDINATOR_GROUP, disk -> {
            Cluster founded = new NodeFiles(disk).cluster();
            CoordinatorState state = new CoordinatorState(2, 0, founded.nodes(), CoordinatorState.Observer.NONE);
            return new SessionMachine(state, state.resultCodec());
        });
    }

    /** The states include the checksums that the replicas compare, the versions of the keys, and the replies in the sessions. */
    @Test
    void shardsWithAndWithoutSnapshotsReachEqualStates() throws Exception {
        Path cluster = unpack("three-replicas");
        assertEqualStates(
                cluster,
                "server",
                SHARD_WITH_SNAPSHOTS,
                disk -> new SessionMachine(new ShardStateMachine(null), AnswerCodec.INSTANCE));
    }

    private interface Machines {
        StateMachine create(Disk disk) throws IOException;
    }

    private static void assertEqualStates(Path cluster, String program, long group, Machines machines)
            throws IOException {
        List<Bytes> states = new ArrayList<>();
        List<Boolean> haveSnapshots = new ArrayList<>();
        for (int replica = 1; replica <= 3; replica++) {
            Disk disk = new FileDisk(cluster.resolve(program + "-" + replica));
            convert(disk);
            StateMachine machine = machines.create(disk);
            Optional<StoredSnapshot> snapshot = new SnapshotStore(disk, "snapshots").newest(group);
            haveSnapshots.add(snapshot.isPresent());
            if (snapshot.isPresent()) {
                try (InputStream in = snapshot.get().openState()) {
                    machine.load(in).run();
                }
            }
            applyLog(disk, group, machine);
            ByteArrayOutputStream out = new ByteArrayOutputStream();
            try (StateMachine.FrozenState frozen = machine.freeze()) {
                frozen.writeTo(out);
            }
            states.add(Bytes.wrap(out.toByteArray()));
        }
        assertThat(haveSnapshots).containsExactly(true, true, false);
        assertThat(states).containsOnly(states.get(0));
        assertThat(states.get(0).toUtf8()).contains("early", "late");
    }

    private static void applyLog(Disk disk, long group, StateMachine machine) throws IOException {
        for (Entry entry : LogInspection.of(disk, "log").entries(disk, group, 1, Long.MAX_VALUE)) {
            if (entry.type() == Entry.Type.COMMANDS) {
                EntryInfo info = new EntryInfo(entry.index(), entry.timeMs(), entry.clusterTimeMs());
                CommandBatch.forEach(entry.payload(), (position, command) -> machine.apply(info, command));
            }
        }
    }

    @Test
    void replicasKeepTheirVotesIncarnationsAndLeases() throws IOException {
        Disk disk = new FileDisk(unpack("library").resolve("server-2"));
        String lives = OldFolder.read(disk, "lives").toUtf8();
        convert(disk);

        try (SharedLog log = SharedLog.open(disk, "log", new RaftOptions(), "journal", 2, Runnable::run)) {
            assertThat(log.recovered()).containsOnlyKeys(1L, 2L);
            RecoveredGroup alone = log.recovered().get(2L);
            assertThat(alone.incarnation()).isEqualTo(2);
            assertThat(alone.hardState()).isEqualTo(new HardState(1, new ReplicaId(2, 2)));
            assertThat(alone.genesis().leaseMs()).isEqualTo(600);
            assertThat(alone.log().lastIndex()).isEqualTo(2);
            assertThat(log.dropped(3)).isEqualTo(3);
        }
        BootHistory boots = BootHistory.read(disk).orElseThrow();
        assertThat(lives)
                .contains(
                        String.format("folder %016x", boots.folder()),
                        String.format("life %016x", boots.current().boot()));
        assertThat(boots.peers()).containsOnlyKeys(1L);
    }

    @ParameterizedTest
    @CsvSource({"library, server-2, identity", "start-script, coordinator-0, node", "start-script, server-0, server-id"
    })
    @Tag("full")
    void aCrashAtAnyChangeLosesNothing(String record, String server, String idFile) throws IOException {
        Path old = unpack(record).resolve(server);
        Path whole = copy(old, "whole");
        convert(new FileDisk(whole));

        for (int changes = 0; ; changes++) {
            Path crashed = copy(old, "crashed-" + changes);
            StoppingDisk disk = new StoppingDisk(new FileDisk(crashed), idFile, changes);
            IOException failure = catchIOException(() -> convert(disk));
            if (!disk.hasStopped()) {
                assertThat(failure).isNull();
                assertThat(disk.unsyncedAtSteps).isEmpty();
                assertThat(changes).isGreaterThan(10);
                return;
            }
            Map<String, Bytes> left = files(crashed);
            if (files(old).get(idFile).equals(left.get(idFile))) {
                assertThat(left)
                        .as("what the old release finds after %d changes", changes)
                        .containsAllEntriesOf(files(old));
            }
            convert(new StoppingDisk(new FileDisk(crashed), idFile, Integer.MAX_VALUE)); // Saves the time of the syncs.
            assertThat(files(crashed)).as("after %d changes", changes).isEqualTo(files(whole));
        }
    }

    @Test
    void aTornTailIsLeftOut() throws IOException {
        Path old = unpack("library").resolve("server-1");
        Path torn = copy(old, "torn");
        Path last = all(torn, ".wal").get(all(torn, ".wal").size() - 1);
        Files.write(
                last,
                Bytes.utf8("the beginning of a record that was never synced").toArray(),
                StandardOpenOption.APPEND);
        long seq = Long.parseLong(last.getFileName().toString().replace(".wal", ""), 16);
        Files.write(
                last.resolveSibling(String.format("%016x.wal", seq + 1)),
                new byte[10]); // A file that was being created.

        convert(new FileDisk(old));
        convert(new FileDisk(torn));

        assertThat(files(torn)).isEqualTo(files(old));
    }

    @ParameterizedTest
    @CsvSource({
        ".wal, 40, true",
        ".wal, 150, true",
        ".wal, 150, false",
        ".snap, 30, true",
        ".snap, 300, true",
        "lives, 20, true"
    })
    void aDamagedFolderIsRefusedAndStaysAsItIs(String suffix, int offset, boolean inFirstFile) throws IOException {
        Path server = unpack("library").resolve("server-1");
        List<Path> candidates = all(server, suffix);
        Path file = candidates.get(inFirstFile ? 0 : candidates.size() - 1);
        byte[] bytes = Files.readAllBytes(file);
        bytes[offset] ^= 1;
        Files.write(file, bytes);
        Map<String, Bytes> before = files(server);

        assertThatIOException()
                .isThrownBy(() -> convert(new FileDisk(server)))
                .withMessageContaining(file.getFileName().toString())
                .withMessageContaining("Its data is unchanged");

        assertThat(files(server)).isEqualTo(before);
    }

    @ParameterizedTest
    @ValueSource(strings = {".wal", ".snap"})
    void aFolderWithoutAFileThatItNeedsIsRefused(String suffix) throws IOException {
        Path server = unpack("library").resolve(suffix.equals(".wal") ? "server-3" : "server-2");
        Files.delete(all(server, suffix).get(0));

        assertThatIOException()
                .isThrownBy(() -> convert(new FileDisk(server)))
                .withMessageMatching("(?s).*(is missing|lacks the snapshot).*");
    }

    @Test
    @SuppressWarnings("try") // The lock is only kept, not used.
    void theFolderOfARunningServerIsNotConverted() throws IOException {
        Disk disk = new FileDisk(unpack("start-script").resolve("coordinator-0"));
        try (Closeable lock = disk.lock("log/LOCK")) {
            assertThatIOException().isThrownBy(() -> convert(disk)).withMessageContaining("is in use");
        }
    }

    @Test
    void theFolderOfAnotherProgramIsRefused() throws IOException {
        Path coordinator = unpack("start-script").resolve("coordinator-0");
        Map<String, Bytes> before = files(coordinator);

        assertThatIOException()
                .isThrownBy(() -> RaftServer.builder()
                        .clusterId("orders")
                        .dataFolder(coordinator)
                        .start())
                .withMessageContaining("belongs to a coordinator of release 2e5ee30");

        assertThat(files(coordinator)).isEqualTo(before);
    }

    private static void convert(Disk disk) throws IOException {
        OldKvServer.convert(disk, "KV server");
        OldCoordinator.convert(disk, "coordinator");
        FolderConversion.ofLibrary(disk, "Raft server");
    }

    private Path unpack(String name) throws IOException {
        return Zip.unpack(Releases.file(Releases.FIRST, name + ".zip"), folder.resolve(name));
    }

    private Path copy(Path from, String name) throws IOException {
        Zip.copy(from, folder.resolve(name));
        return folder.resolve(name);
    }

    private static List<Path> all(Path server, String suffix) throws IOException {
        try (Stream<Path> files = Files.walk(server)) {
            return files.filter(
                            file -> Files.isRegularFile(file) && file.toString().endsWith(suffix))
                    .sorted()
                    .toList();
        }
    }

    /** Returns the content of all files but the locks, by path. */
    private static Map<String, Bytes> files(Path server) throws IOException {
        Map<String, Bytes> files = new TreeMap<>();
        for (Path file : all(server, "")) {
            if (!file.endsWith("LOCK")) {
                files.put(server.relativize(file).toString(), Bytes.wrap(Files.readAllBytes(file)));
            }
        }
        return files;
    }
}
