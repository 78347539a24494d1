package io.raftkv.kvserver.shard.state;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftkv.kvserver.apply.CommandEncoder;
import io.raftkv.kvserver.apply.DataCommands;
import io.raftkv.kvserver.apply.Ownership;
import io.raftkv.kvserver.command.Command;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.Limits;
import io.raftkv.kvserver.resources.ServerMemory;
import io.raftkv.kvserver.script.ScriptException;
import io.raftkv.protocol.FeatureLevel;
import io.raftkv.raft.Bytes;
import io.raftkv.raft.EntryInfo;
import io.raftkv.raft.StateDoesNotFit;
import io.raftkv.raft.StateMachine;
import io.raftkv.raft.session.SessionCommand;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

/** Two replicas in a heap of 32 MiB. */
class ShardStateMachineTest {
    private static final Limits LIMITS = new Limits(1024, 1 << 16);
    private static final Command SET = DataCommands.all().stream()
            .filter(command -> command.spec().name().equals("set"))
            .findFirst()
            .orElseThrow();

    private final ServerMemory memory = new ServerMemory(22 << 20, 32 << 20);
    private final long emptyBytes = memory.ledger().usedBytes();
    private final ShardStateMachine first = new ShardStateMachine(null, Ownership.ALL, memory);
    private final ShardStateMachine second = new ShardStateMachine(null, Ownership.ALL, memory);
    private long index;

    @Test
    void aStateThatDoesNotFitKeepsItsRoomUntilItIsDropped() throws CommandException {
        fill(first);
        write(second, 10); // It is not closed with the first one.

        bothStayWithinTheHeap();
    }

    @Test
    void aStateThatHasMovedAwayKeepsItsRoomUntilItIsDropped() throws CommandException {
        write(first, 2_000);
        first.willDropData();
        first.willClose();

        bothStayWithinTheHeap();
    }

    @Test
    void theSessionsOfAFrozenStateCountAsOldPages() throws CommandException {
        AtomicLong frozenBytes = new AtomicLong(5 << 20);
        first.countAlso(() -> 0, frozenBytes::get);
        StateMachine.FrozenState frozen = first.freeze();
        write(first, 1);
        assertThat(memory.oldPageBytes()).isGreaterThanOrEqualTo(5 << 20);

        frozenBytes.set(0);
        frozen.close();
        assertThat(memory.oldPageBytes()).isLessThan(1 << 20);
    }

    @Test
    void aReplicaIsClosedIfItsSessionsDoNotFit() {
        first.countAlso(() -> 30 << 20, () -> 0);
        first.tidy(1);

        assertThatThrownBy(() -> apply(first, CommandEncoder.time())).isInstanceOf(StateDoesNotFit.class);
    }

    @Test
    void noWriteGetsTheRoomOfAReplicaThatTheOtherServersHave() throws CommandException {
        write(first, 1_000);
        write(second, 500);
        long besideBoth = allowedBytes();

        first.dropData();
        second.clear();
        assertThat(allowedBytes()).isLessThan(besideBoth + (1 << 20));

        first.willClose();
        second.willClose();
        second.dropData();
        assertThat(allowedBytes()).isGreaterThan(besideBoth + (10 << 20));
    }

    @Test
    void largeCodeCountsOnceUntilItsLastReplicaDropsIt() throws ScriptException {
        for (ShardStateMachine state : List.of(first, second)) {
            state.scripts().load(("return {" + "1,".repeat(50_000) + "}").getBytes(UTF_8));
            state.tidy(1);
        }
        assertThat(memory.dataBytes()).isBetween(800_000L, 850_000L);

        first.dropData();
        assertThat(memory.dataBytes()).isBetween(700_000L, 750_000L);

        second.scripts().flush();
        second.tidy(1);
        assertThat(memory.dataBytes()).isLessThan(50_000);
    }

    @Test
    void dataLeaveTheRoomToCompileAStoredScriptAgain() throws ScriptException {
        long before = memory.dataLimit();
        first.scripts().load(("return {" + "1,".repeat(100_000) + "}").getBytes(UTF_8));
        first.tidy(1);
        assertThat(memory.dataLimit()).isLessThan(before - 8_000_000);

        first.scripts().flush();
        first.tidy(1);
        assertThat(memory.dataLimit()).isEqualTo(before);
    }

    private long allowedBytes() {
        return memory.allowance(memory.state(), 0, 0).bytes();
    }

    private void bothStayWithinTheHeap() {
        fill(second);
        assertThat(emptyBytes + first.engine().heapBytes() + second.engine().heapBytes())
                .isLessThan(memory.heapBytes());

        first.dropData();
        second.dropData();
        first.willDropData(); // A closed replica may move away.
        assertThat(memory.ledger().usedBytes()).isEqualTo(emptyBytes);
    }

    private void fill(ShardStateMachine state) {
        assertThatThrownBy(() -> write(state, 10_000)).isInstanceOf(StateDoesNotFit.class);
    }

    private void write(ShardStateMachine state, int keys) throws CommandException {
        for (int i = 0; i < keys; i++) {
            byte[][] args = {"SET".getBytes(UTF_8), ("k" + index).getBytes(UTF_8), new byte[8_000]};
            apply(state, CommandEncoder.encode(SET, FeatureLevel.NEWEST, args, LIMITS));
        }
    }

    private void apply(ShardStateMachine state, Bytes write) {
        state.apply(new EntryInfo(++index, 0, 0), write.slice(SessionCommand.payloadAt(write), write.length()));
    }
}
