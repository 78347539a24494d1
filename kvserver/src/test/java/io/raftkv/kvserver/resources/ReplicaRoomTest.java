package io.raftkv.kvserver.resources;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftkv.kvserver.engine.Engine;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.engine.NoRoomException;
import io.raftkv.kvserver.engine.PageEngine;
import io.raftkv.raft.MemoryState;
import io.raftkv.testkit.OwnThread;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** An engine in a heap of 16 MiB. */
class ReplicaRoomTest {
    private static final int KEYS = 15_000;
    private static final int FULL_KEYS = 20_000;

    private final ServerMemory memory = new ServerMemory(11 << 20, 16 << 20);
    private final ReplicaRoom room = new ReplicaRoom(memory, () -> true);
    private final PageEngine engine = new PageEngine(room);
    private long index;

    private void write(int keys) {
        for (int i = 0; i < keys; i++) {
            engine.begin(0, ++index, 0).set(Key.of("k" + i), new byte[400]);
        }
    }

    private void tidy() {
        while (engine.tidy(1_000)) {}
    }

    @Test
    void anEngineStopsBeforeTheHeapEndsAndReturnsAllItsMemory() {
        assertThatThrownBy(() -> write(100_000)).isInstanceOf(NoRoomException.class);
        assertThat(memory.ledger().usedBytes()).isLessThan(memory.heapBytes());
        assertThat(memory.state()).isEqualTo(MemoryState.EXHAUSTED);

        room.close();
        assertThat(memory.ledger().freeBytes())
                .isEqualTo(new ServerMemory(11 << 20, 16 << 20).ledger().freeBytes());
    }

    @Test
    void aLongWriteThatIsUndoneNeverMakesTheServerFull() {
        Engine.Savepoint savepoint = engine.save();
        room.countLongWrite(0);
        write(FULL_KEYS);
        assertThat(memory.state()).isEqualTo(MemoryState.FREE);

        savepoint.undo();
        room.endLongWrite();
        assertThat(memory.state()).isEqualTo(MemoryState.FREE);
        assertThat(memory.dataBytes()).isLessThan(1 << 20);
    }

    @Test
    void aLongWriteThatIsKeptCountsAsData() {
        Engine.Savepoint savepoint = engine.save();
        room.countLongWrite(0);
        write(FULL_KEYS);

        savepoint.keep();
        room.endLongWrite();
        assertThat(memory.state()).isNotEqualTo(MemoryState.FREE);
        assertThat(memory.longWrites.usedBytes()).isZero();
    }

    @Test
    void aDroppedStateCountsUntilItsLastReaderHasEnded() {
        long empty = memory.ledger().usedBytes();
        write(KEYS);
        Engine.Frozen backup = engine.freeze();
        Engine.Frozen snapshot = engine.freeze();

        room.close();
        backup.endReading();
        backup.close();
        assertThat(memory.hasDroppedStates()).isTrue();
        assertThat(memory.bytesUntilClosing()).isLessThan(memory.heapBytes() - empty - KEYS * 400L);

        snapshot.close();
        assertThat(memory.ledger().usedBytes()).isLessThan(empty);
    }

    @Test
    void commandsWaitForTheReaderOfAFrozenStateInsteadOfCopyingAllPages() {
        write(KEYS);
        tidy();
        long excess = memory.excessBytes();
        assertThat(memory.pressure()).isLessThan(1);
        Engine.Frozen frozen = engine.freeze();

        CompletableFuture<Void> rewritten = CompletableFuture.runAsync(() -> write(KEYS), OwnThread::start);
        await().until(() -> memory.ledger().freeBytes() < 0);
        assertThat(memory.pausesWrites()).isTrue();
        assertThat(memory.pressure()).isOne();
        assertThat(memory.state()).isEqualTo(MemoryState.FREE);
        assertThat(memory.excessBytes()).as("old pages cause no eviction").isLessThan(excess + (256 << 10));
        assertThat(frozen.read(0).size()).isEqualTo(KEYS);
        assertThat(rewritten).isNotDone();

        frozen.endReading();
        await().until(rewritten::isDone);
        assertThat(rewritten).isCompleted();
        frozen.close();
        tidy();
        assertThat(engine.oldBytes()).isZero();
        assertThat(memory.pausesWrites()).isFalse();
    }

    @Test
    void aCompactionTakesSmallStepsUnlessMemoryIsShort() {
        int calm = callsToCompact();
        memory.heldRequests.add(memory.ledger().freeBytes());
        assertThat(callsToCompact()).isPositive().isLessThan(calm / 8);
    }

    private int callsToCompact() {
        write(KEYS / 4);
        for (int i = 0; i < KEYS / 4; i += 2) {
            engine.begin(0, ++index, 0).remove(Key.of("k" + i));
        }
        int calls = 0;
        while (engine.tidy(24)) {
            calls++;
        }
        return calls;
    }

    @Test
    void theSlotsOfAFewRandomKeysReturnToAShortPool() {
        write(KEYS);
        long free = memory.ledger().freeBytes();
        for (int i = 0; i < KEYS; i += 6) {
            engine.begin(0, ++index, 0).remove(Key.of("k" + i));
        }
        memory.heldRequests.add(free);
        tidy();
        memory.heldRequests.release(free);

        assertThat(engine.freeBytes()).isLessThan(engine.heapBytes() / 16);
        assertThat(memory.ledger().freeBytes() - free).isGreaterThan(KEYS / 6 * 400L / 2);
    }
}
