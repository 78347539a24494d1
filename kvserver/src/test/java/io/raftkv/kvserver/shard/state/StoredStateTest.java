package io.raftkv.kvserver.shard.state;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.raftkv.kvserver.apply.CommandLog;
import io.raftkv.kvserver.engine.CacheMemory;
import io.raftkv.kvserver.engine.CrashingStore;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.engine.StoredEngine;
import org.junit.jupiter.api.Test;

class StoredStateTest {
    /** No command is applied when space is freed. So an exception would end the timer of the shard, and not its replica. */
    @Test
    void aDiskThatFailsWhileSpaceIsFreedStopsTheReplicaLater() throws Exception {
        CrashingStore store = new CrashingStore();
        StoredState state = new StoredState(
                null,
                () -> 0,
                new CommandLog(),
                rest -> new StoredEngine(store, new CacheMemory(20_000), Runnable::run, rest));
        for (int i = 0; i < 100; i++) {
            state.engine().begin(0, i + 1, 1).set(Key.of("key" + i), new byte[1_000]);
        }
        store.failAfter(0);
        assertThat(state.tidy(1_000)).isFalse();
        assertThat(state.hasFailed()).isTrue();

        // The snapshot of a leader can arrive before the next command, when the disk works again.
        store.failAfter(Integer.MAX_VALUE);
        assertThatIOException().isThrownBy(state::clear).withMessageContaining("the cable was pulled");
        assertThat(state.hasFailed()).isTrue();
    }
}
