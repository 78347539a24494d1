package io.raftkv.kvserver.shard.state;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftkv.kvserver.apply.CommandLog;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.rocksdb.ShardStores;
import io.raftkv.testkit.Patience;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** RocksDB returns the space of deleted data, although no further write follows. */
@Tag("full")
class DeletedDataTest {
    private static final int KEYS = 200;
    private static final int VALUE_BYTES = 20_000;

    @TempDir
    Path folder;

    private static StoredState open(ShardStores stores) throws IOException {
        return new StoredState(Runnable::run, () -> 0, new CommandLog(), rest -> stores.open(7, rest));
    }

    private static byte[] value(int key) {
        byte[] value = new byte[VALUE_BYTES];
        new Random(key).nextBytes(value);
        return value;
    }

    /** With {@code keptEach} = 4, each file keeps some valid pages. */
    @ParameterizedTest
    @CsvSource({"200, false", "4, false", "4, true"})
    void filesShrinkAfterDeletions(int keptEach, boolean restarts) throws Exception {
        try (ShardStores stores = new ShardStores(folder, 1_000_000)) {
            StoredState first = open(stores);
            for (int i = 0; i < KEYS; i++) {
                first.engine().begin(0, 1 + i, 1).set(Key.of("key" + i), value(i));
            }
            first.commit(Map.of());
            Patience.get(first.checkpoint());
            assertThat(stores.status().dataBytes()).isGreaterThan(KEYS * VALUE_BYTES);

            for (int i = 0; i < KEYS; i++) {
                if (i % keptEach != 0) {
                    first.engine().begin(0, 1 + KEYS + i, 1).remove(Key.of("key" + i));
                }
            }
            first.commit(Map.of());
            if (restarts) {
                first.close();
            }
            StoredState state = restarts ? open(stores) : first;
            try {
                await().pollInSameThread()
                        .until(() -> !state.tidy(50_000)
                                && stores.status().dataBytes() < KEYS / keptEach * VALUE_BYTES + 500_000);
            } finally {
                state.close();
            }

            StoredState last = open(stores);
            assertThat(last.engine().size()).isEqualTo(KEYS / keptEach);
            for (int i = 0; i < KEYS; i += keptEach) {
                assertThat(last.engine().read(0, 1).get(Key.of("key" + i))).isEqualTo(value(i));
            }
            last.close();
        }
    }
}
