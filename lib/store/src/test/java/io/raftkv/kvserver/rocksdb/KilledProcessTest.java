package io.raftkv.kvserver.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.engine.StoredEngine;
import io.raftkv.kvserver.engine.View;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Kills a process that writes to a shard on disk. RocksDB may have written any part of the changes since the last checkpoint. */
@Timeout(180)
@Tag("full")
class KilledProcessTest {
    private static final long GROUP = 7;
    private static final int KEYS = 2_500;
    /** All values together are larger than a write buffer, so that RocksDB writes some of them before the checkpoint. */
    private static final int VALUE_BYTES = 4_500;

    @TempDir
    Path folder;

    /** Writes the number of the round to all keys, makes them durable, and prints the number. */
    static final class Writer {
        private Writer() {}

        public static void main(String[] args) throws Exception {
            ShardStores stores = new ShardStores(Path.of(args[0]), 1_000_000);
            StoredEngine engine = stores.open(GROUP, in -> {});
            Random random = new Random();
            long before = roundOf(engine, 0);
            for (long round = before + 1; round < before + 50; round++) { // The test kills this process much earlier.
                int first = random.nextInt(KEYS);
                for (int i = 0; i < KEYS; i++) {
                    byte[] value = new byte[VALUE_BYTES];
                    random.nextBytes(value);
                    ByteBuffer.wrap(value).putLong(round);
                    engine.engine().begin(0, round * KEYS + i, 1).set(key((first + i) % KEYS), value);
                }
                engine.checkpoint(out -> {}).get();
                System.out.println(round);
            }
        }
    }

    private static Key key(int number) {
        return Key.of("key" + number);
    }

    private static long roundOf(StoredEngine engine, int key) {
        View view = engine.engine().read(0, 1);
        byte[] value = view.get(key(key));
        return value == null ? 0 : ByteBuffer.wrap(value).getLong();
    }

    @Test
    void eachStartContinuesWithACompleteCheckpoint() throws Exception {
        long last = 0;
        for (int kills = 0; kills < 3; kills++) {
            last = runAndKill(1 + kills % 2);
            try (ShardStores stores = new ShardStores(folder, 1_000_000)) {
                StoredEngine engine = stores.open(GROUP, in -> {});
                long round = roundOf(engine, 0);
                assertThat(round).isGreaterThanOrEqualTo(last);
                for (int i = 0; i < KEYS; i++) {
                    assertThat(roundOf(engine, i)).isEqualTo(round);
                }
                engine.close();
            }
        }
        assertThat(folder.resolve("0000000000000007/damaged")).doesNotExist();
    }

    /** Returns a round that is known to be durable. */
    private long runAndKill(int rounds) throws IOException, InterruptedException {
        Process process = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-Xmx100m",
                        "-XX:+UseSerialGC",
                        "-cp",
                        System.getProperty("java.class.path"),
                        Writer.class.getName(),
                        folder.toString())
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        try (BufferedReader lines = process.inputReader()) {
            return lines.lines()
                    .filter(line -> line.matches("\\d+"))
                    .mapToLong(Long::parseLong)
                    .skip(rounds - 1L)
                    .findFirst()
                    .orElseThrow();
        } finally {
            process.destroyForcibly().waitFor();
        }
    }
}
