package io.raftkv.kvserver.shard;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftkv.kvserver.engine.PageEngine;
import io.raftkv.kvserver.engine.View;
import io.raftkv.kvserver.resources.HeapTurn;
import io.raftkv.ledger.Ledger;
import io.raftkv.resp.PackedItems;
import io.raftkv.resp.RespValue;
import java.time.Duration;
import java.util.Collections;
import org.junit.jupiter.api.Test;

class ReadRoomTest {
    private static final long MIB = 1 << 20;

    @Test
    void aLargeReadKeepsLongWritesFromTheFreeHeapUntilItsEnd() {
        View view = new PageEngine().read(0, 0);
        try (ReadRoom room = new ReadRoom(new Ledger(128 * MIB), 8 * MIB)) {
            room.guard(view, MIB);
            view.allocate(100 * MIB);
            assertThat(HeapTurn.tryTake(Duration.ZERO)).isFalse();
            assertThatThrownBy(() -> view.allocate(100 * MIB)).hasMessageStartingWith("OOM the read needs more than");
        }
        assertThat(HeapTurn.tryTake(Duration.ofMinutes(1))).isTrue();
        HeapTurn.release();
    }

    @Test
    void aReplyIsPackedIfItsObjectsExceedItsReservationInAFullHeap() {
        RespValue reply = RespValue.array(Collections.nCopies(100_000, RespValue.bulk("member")));
        View view = new PageEngine().read(0, 0);
        try (ReadRoom room = new ReadRoom(new Ledger(32 * MIB), 8 * MIB)) {
            room.guard(view, MIB);
            view.allocate(MIB);
            assertThat(room.keep(reply)).isSameAs(reply);

            view.allocate(3 * MIB);
            assertThat(room.keep(reply)).matches(PackedItems::isPacked).isEqualTo(reply);
        }
    }
}
