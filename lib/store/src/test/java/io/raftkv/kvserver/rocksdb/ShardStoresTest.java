package io.raftkv.kvserver.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftkv.kvserver.engine.DamagedPageException;
import io.raftkv.kvserver.engine.DiskStatus;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.engine.StoredEngine;
import io.raftkv.kvserver.engine.Type;
import io.raftkv.testkit.OwnThread;
import io.raftkv.testkit.Patience;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ShardStoresTest {
    @TempDir
    Path folder;

    @Test
    void reportsTheDataOfAllShards() throws Exception {
        try (ShardStores stores = new ShardStores(folder, 1_000_000)) {
            assertThat(stores.status()).isEqualTo(DiskStatus.NONE);
            StoredEngine engine = stores.open(7, in -> {});
            engine.engine().begin(0, 1, 1).create(Key.of("key"), Type.SET).put(new byte[20_000], new byte[0]);
            engine.checkpoint(out -> {}).get();
            DiskStatus status = stores.status();
            assertThat(status.shards()).isEqualTo(1);
            assertThat(status.dataBytes()).isPositive();
            assertThat(status.cacheBytes()).isGreaterThan(20_000);
            engine.close();
            assertThat(stores.status().dataBytes()).isZero();
            stores.delete(7).get();
            assertThat(stores.status().shards()).isZero();
        }
    }

    @Test
    void otherAccountsCannotReadTheData() throws Exception {
        Path own = folder.resolve("own");
        try (ShardStores stores = new ShardStores(own, 1_000_000)) {
            assertThat(stores.groups()).isEmpty();
            assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(own)))
                    .isEqualTo("rwx------");
        }
    }

    /** RocksDB reads all keys again when it merges its files. Otherwise the server would stop after each start, with all its shards. */
    @Test
    void damageThatIsFoundWhileWritingStopsOnlyOneReplica() throws Exception {
        try (ShardStores stores = new ShardStores(folder, 1_000_000)) {
            StoredEngine engine = stores.open(7, in -> {});
            write(engine, 0, 3_000);
            damage(".sst");
            assertThatThrownBy(() -> {
                        for (int i = 1; i < 100; i++) {
                            write(engine, i * 3_000, 3_000);
                        }
                    })
                    // With an IOException as the cause, the server would stop.
                    .isInstanceOf(DamagedPageException.class)
                    .hasNoCause();
            engine.close();
            StoredEngine next = stores.open(7, in -> {});
            assertThat(next.engine().size()).isZero();
            next.close();
        }
    }

    /** For example because of missing rights. The data must stay where they are, because this may concern all servers at once. */
    @Test
    void aFileThatCannotBeReadIsNoDamage() throws Exception {
        try (ShardStores stores = new ShardStores(folder, 1_000_000)) {
            StoredEngine engine = stores.open(7, in -> {});
            write(engine, 0, 10);
            engine.close();
            Path file = files(".sst").get(0);
            Path kept = folder.resolve("kept");
            Files.move(file, kept);
            Files.createSymbolicLink(file, file);
            assertThatThrownBy(() -> stores.open(7, in -> {})).isInstanceOf(IOException.class);
            Files.move(kept, file, StandardCopyOption.REPLACE_EXISTING);
            StoredEngine next = stores.open(7, in -> {});
            assertThat(next.engine().size()).isEqualTo(10);
            next.close();
        }
    }

    /** A part of the data would be worse than none: the replica would return wrong replies. */
    @ParameterizedTest
    @CsvSource({
        "CURRENT, LOST",
        "CURRENT, EMPTY",
        "CURRENT, CHANGED",
        "MANIFEST, LOST",
        "MANIFEST, EMPTY",
        "MANIFEST, HALF",
        "MANIFEST, CHANGED",
        ".sst, LOST",
        ".sst, EMPTY",
        ".sst, HALF",
        ".sst, CHANGED",
        ".blob, LOST",
        ".blob, EMPTY",
        ".blob, HALF",
        ".blob, CHANGED",
        "IDENTITY, LOST",
        "IDENTITY, EMPTY",
        "OPTIONS, LOST",
        "OPTIONS, EMPTY"
    })
    @Tag("full")
    void aDamagedFileLeavesAllDataOrNone(String name, Damage damage) throws Exception {
        int keys = 3_000;
        try (ShardStores stores = new ShardStores(folder, 1_000_000)) {
            StoredEngine engine = stores.open(7, in -> {});
            write(engine, 0, keys);
            engine.close();
            damage.damage(files(name).get(0));
            for (int start = 0; start < 2; start++) {
                StoredEngine next = stores.open(7, in -> {});
                try {
                    assertThat(next.engine().size()).isIn(0L, (long) keys);
                    for (int i = 0; i < next.engine().size(); i++) {
                        assertThat(next.engine().read(0, 1).get(Key.of("key" + i)))
                                .hasSize(1_500);
                    }
                } catch (DamagedPageException e) {
                    assertThat(start).isZero();
                } finally {
                    next.close();
                }
            }
        }
    }

    private enum Damage {
        LOST,
        EMPTY,
        HALF,
        CHANGED;

        void damage(Path file) throws IOException {
            byte[] bytes = Files.readAllBytes(file);
            Files.delete(file);
            if (this == CHANGED) {
                for (int i = 0; i < bytes.length; i += 100) {
                    bytes[i] ^= 1;
                }
            }
            if (this != LOST) {
                Files.write(
                        file, Arrays.copyOf(bytes, this == EMPTY ? 0 : this == HALF ? bytes.length / 2 : bytes.length));
            }
        }
    }

    private static void write(StoredEngine engine, int first, int count) throws Exception {
        for (int i = first; i < first + count; i++) {
            engine.engine().begin(0, i + 1, 1).set(Key.of("key" + i), new byte[1_500]);
        }
        try {
            engine.checkpoint(out -> {}).get();
        } catch (ExecutionException e) {
            throw (Exception) e.getCause();
        }
    }

    /** Changes the content of all files, in place. */
    private void damage(String suffix) throws IOException {
        List<Path> files = files(suffix);
        assertThat(files).isNotEmpty();
        for (Path file : files) {
            byte[] bytes = Files.readAllBytes(file);
            for (int i = 0; i < bytes.length / 2; i++) {
                bytes[i] ^= 1;
            }
            Files.write(file, bytes, StandardOpenOption.WRITE);
        }
    }

    private List<Path> files(String part) throws IOException {
        try (Stream<Path> all = Files.walk(folder)) {
            return all.filter(file -> file.getFileName().toString().contains(part))
                    .toList();
        }
    }

    /** Otherwise RocksDB would write a file for each few pages. */
    @Test
    @Tag("full")
    void manyShardsShareTheWriteBuffers() throws Exception {
        try (ShardStores stores = new ShardStores(folder, 100_000)) {
            List<StoredEngine> engines = new ArrayList<>();
            for (int i = 0; i < 80; i++) {
                engines.add(stores.open(i, in -> {}));
            }
            for (StoredEngine engine : engines) {
                for (int i = 0; i < 50; i++) {
                    engine.engine().begin(0, i + 1, 1).set(Key.of("key" + i), new byte[1_000]);
                }
            }
            assertThat(files(".sst")).isEmpty();
            engines.forEach(StoredEngine::close);
        }
    }

    /** Otherwise the next server could create the shard again, and lose its new files. */
    @Test
    void deletesNothingAfterTheEnd() throws Exception {
        ShardStores stores = new ShardStores(folder, 1_000_000);
        stores.open(7, in -> {}).close();
        Path many = Files.createDirectories(folder.resolve("0000000000000007/many"));
        for (int i = 0; i < 2_000; i++) {
            Files.createFile(many.resolve("file " + i));
        }
        CompletableFuture<Void> deletion = stores.delete(7);
        stores.close();
        assertThat(deletion).isDone();
    }

    /** The deletion of a large shard can take seconds, in which the commands of all other shards would wait. */
    @Test
    void writesPagesWhileShardsAreDeleted() throws Exception {
        Thread test = Thread.currentThread();
        CompletableFuture<Void> end = new CompletableFuture<>();
        try (ShardStores stores = new ShardStores(folder, 1_000_000)) {
            StoredEngine engine = stores.open(7, in -> {});
            for (int group = 1; group <= 4; group++) {
                Path deleted = Files.createDirectory(folder.resolve("000000000000000" + group));
                for (int i = 0; i < 500; i++) {
                    Files.createFile(deleted.resolve("file " + i));
                }
                // The thread that has deleted the files stays busy, unless it has ended before this call.
                stores.delete(group).thenRun(() -> {
                    if (Thread.currentThread() != test) {
                        end.join();
                    }
                });
            }
            engine.engine().begin(0, 1, 1).set(Key.of("key"), new byte[1_500]);
            try {
                Patience.get(engine.checkpoint(out -> {}));
            } finally {
                end.complete(null);
            }
            engine.close();
        }
    }

    /** A replica can move away while the files of the state before its last snapshot are still being deleted. */
    @Test
    void twoThreadsCanDeleteTheSameFolder() throws Exception {
        for (int round = 0; round < 20; round++) {
            Path tree = Files.createDirectories(folder.resolve("shard/deleted"));
            for (int i = 0; i < 200; i++) {
                Files.createFile(tree.resolve("file " + i));
            }
            CompletableFuture<Void> other = CompletableFuture.runAsync(() -> delete(tree), OwnThread::start);
            delete(folder.resolve("shard"));
            other.get();
            assertThat(folder.resolve("shard")).doesNotExist();
        }
    }

    private static void delete(Path tree) {
        try {
            RocksPageStore.delete(tree);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
