package io.raftkv.raft.session;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftkv.raft.Bytes;
import io.raftkv.raft.EntryInfo;
import io.raftkv.raft.ResultCodec;
import io.raftkv.raft.StateMachine.FrozenState;
import io.raftkv.raft.session.SessionReply.Status;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class SessionMachineTest {
    private static final SessionLimits SMALL = new SessionLimits(3, 8, 100, 1000);

    private RecordingMachine inner = new RecordingMachine();
    private SessionMachine machine = new SessionMachine(inner, ResultCodec.BYTES);
    private long index;
    private long timeMs = 1000;

    private @Nullable Object apply(Bytes command) {
        return machine.apply(new EntryInfo(++index, timeMs, timeMs), command);
    }

    private SessionReply reply(Bytes command) {
        Object result = apply(command);
        assertThat(result).isInstanceOf(SessionReply.class);
        return (SessionReply) result;
    }

    private long register() {
        SessionReply reply = reply(SessionCommand.register("test", SMALL));
        assertThat(reply.status()).isEqualTo(Status.REGISTERED);
        return reply.session();
    }

    private SessionReply run(long session, long sequence, long ackedBelow, String command) {
        return reply(SessionCommand.command(session, sequence, ackedBelow, Bytes.utf8(command)));
    }

    private static SessionReply executed(String result) {
        return new SessionReply(Status.EXECUTED, 0, Bytes.utf8(result));
    }

    private static SessionReply repeated(String result) {
        return new SessionReply(Status.REPEATED, 0, Bytes.utf8(result));
    }

    private byte[] snapshot(SessionMachine of) throws IOException {
        FrozenState frozen = of.freeze();
        try {
            return bytes(frozen);
        } finally {
            frozen.close();
        }
    }

    private static byte[] bytes(FrozenState frozen) throws IOException {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        frozen.writeTo(out);
        return out.toByteArray();
    }

    private void restart(byte[] snapshot) throws IOException {
        inner = new RecordingMachine();
        machine = new SessionMachine(inner, ResultCodec.BYTES);
        machine.load(new ByteArrayInputStream(snapshot)).run();
    }

    @Test
    void passesPlainCommandsOn() {
        assertThat(apply(SessionCommand.plain(Bytes.utf8("a")))).isEqualTo(Bytes.utf8("a"));
        assertThat(apply(SessionCommand.plain(Bytes.utf8("a")))).isEqualTo(Bytes.utf8("aa"));
        assertThat(apply(SessionCommand.plain(Bytes.utf8("null")))).isNull();
    }

    @Test
    void executesARepeatedCommandOnceAndReturnsItsResultAgain() {
        long session = register();
        assertThat(run(session, 1, 1, "a")).isEqualTo(executed("a"));
        assertThat(run(session, 2, 1, "b")).isEqualTo(executed("ab"));
        assertThat(run(session, 1, 1, "a")).isEqualTo(repeated("a"));
        assertThat(run(session, 2, 1, "b")).isEqualTo(repeated("ab"));
        assertThat(inner.executed).isEqualTo("ab");
    }

    @Test
    void showsWhetherACommandWasExecuted() {
        long session = register();
        Bytes first = SessionCommand.command(session, 1, 1, Bytes.utf8("a"));
        assertThat(machine.wasExecuted(first)).isFalse();
        apply(first);
        assertThat(machine.wasExecuted(first)).isTrue();
        assertThat(machine.wasExecuted(SessionCommand.command(session, 2, 1, Bytes.utf8("a"))))
                .isFalse();
        assertThat(machine.wasExecuted(SessionCommand.plain(Bytes.utf8("a")))).isFalse();
    }

    @Test
    void remembersTheResultNull() {
        long session = register();
        assertThat(run(session, 1, 1, "null")).isEqualTo(new SessionReply(Status.EXECUTED, 0, null));
        assertThat(run(session, 1, 1, "null")).isEqualTo(new SessionReply(Status.REPEATED, 0, null));
    }

    @Test
    void executesEachCommandOnceInAnyOrder() {
        long session = register();
        for (long sequence : List.of(3L, 1L, 8L, 3L, 2L, 1L, 8L)) {
            run(session, sequence, 1, "<" + sequence + ">");
        }
        assertThat(inner.executed).isEqualTo("<3><1><8><2>");
    }

    @Test
    void aLateCopyOfAnAcknowledgedCommandIsNotExecuted() {
        long session = register();
        run(session, 1, 1, "a");
        run(session, 2, 2, "b");
        assertThat(run(session, 1, 1, "a").status()).isEqualTo(Status.ALREADY_ACKED);
        // The client gave the command up before it was executed, so it must never be executed.
        run(session, 5, 4, "c");
        assertThat(run(session, 3, 3, "never").status()).isEqualTo(Status.ALREADY_ACKED);
        assertThat(inner.executed).isEqualTo("abc");
    }

    @Test
    void executesNothingWithoutASession() {
        long session = register();
        assertThat(run(session + 1, 1, 1, "a").status()).isEqualTo(Status.NO_SESSION);
        assertThat(reply(SessionCommand.close(session)).status()).isEqualTo(Status.CLOSED);
        assertThat(reply(SessionCommand.close(session)).status()).isEqualTo(Status.CLOSED);
        assertThat(run(session, 1, 1, "a").status()).isEqualTo(Status.NO_SESSION);
        assertThat(inner.executed).isEmpty();
    }

    private SessionReply runOpening(long session, long sequence, String command) {
        return reply(SessionCommand.openingCommand(session, sequence, 1, Bytes.utf8(command)));
    }

    @Test
    void anOpeningCommandCreatesItsSession() throws IOException {
        long chosen = -5;
        SessionReply first = runOpening(chosen, 1, "a");
        assertThat(first.status()).isEqualTo(Status.EXECUTED);
        restart(snapshot(machine));
        assertThat(runOpening(chosen, 1, "a")).isEqualTo(new SessionReply(Status.REPEATED, 0, first.result()));
        assertThat(run(chosen, 2, 1, "b").status()).isEqualTo(Status.EXECUTED);
        assertThat(runOpening(index + 1, 1, "c").status()).isEqualTo(Status.EXECUTED);
        assertThat(register()).as("an id that is free").isNotEqualTo(index - 1);
        assertThat(machine.sessions()).isEqualTo(3);
    }

    @Test
    void refusesOpeningCommandsAboveTheSessionLimit() {
        register();
        for (int i = machine.sessions(); i < SMALL.maxSessions(); i++) {
            runOpening(-1 - i, 1, "a");
        }
        assertThat(runOpening(-100, 1, "a").status()).isEqualTo(Status.TOO_MANY_SESSIONS);
    }

    @Test
    void aCommandWithoutAKeptResultCanBeRepeated() {
        machine = new SessionMachine(inner, new Codec());
        assertThat(runOpening(1, 1, "later").status()).isEqualTo(Status.EXECUTED);
        assertThat(runOpening(1, 1, "later").status()).isEqualTo(Status.EXECUTED);
        assertThat(runOpening(1, 1, "now").status()).isEqualTo(Status.EXECUTED);
        assertThat(runOpening(1, 1, "now").status()).isEqualTo(Status.REPEATED);
    }

    /** Keeps all results except those that end with "later". */
    private static final class Codec implements ResultCodec {
        @Override
        public Bytes encode(Object result) {
            return (Bytes) result;
        }

        @Override
        public Object decode(Bytes bytes) {
            return bytes;
        }

        @Override
        public boolean isKept(Object result) {
            return !((Bytes) result).toUtf8().endsWith("later");
        }
    }

    @Test
    void commandsOfOtherReleasesCannotBeApplied() {
        assertThat(machine.canApply(SessionCommand.plain(Bytes.EMPTY))).isTrue();
        assertThat(machine.canApply(SessionCommand.close(1))).isTrue();
        assertThat(machine.canApply(Bytes.wrap(new byte[] {1, 99}))).isFalse();
    }

    @Test
    void allRepliesCanBeSentToOtherServers() {
        ResultCodec codec = machine.resultCodec();
        List<Object> replies = List.of(
                Bytes.utf8("of a plain command"),
                Bytes.EMPTY,
                executed("result"),
                new SessionReply(Status.REPEATED, 0, null),
                new SessionReply(Status.REGISTERED, Long.MIN_VALUE, null),
                new SessionReply(Status.SESSIONS_EXPIRED, 0, 17),
                SessionReply.MALFORMED);
        for (Object reply : replies) {
            assertThat(codec.decode(codec.encode(reply))).isEqualTo(reply);
        }
        assertThatThrownBy(() -> codec.decode(Bytes.EMPTY)).isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> codec.decode(Bytes.wrap(new byte[] {99})))
                .isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    void sessionIdsAreNeverUsedTwice() throws IOException {
        index = 41;
        Bytes register = SessionCommand.register("", SMALL);
        long first = ((SessionReply) machine.apply(new EntryInfo(42, timeMs, timeMs), register)).session();
        long second = ((SessionReply) machine.apply(new EntryInfo(42, timeMs, timeMs), register)).session();
        assertThat(first).isEqualTo(42);
        assertThat(second).isEqualTo(43);
        apply(SessionCommand.close(first));
        apply(SessionCommand.close(second));
        restart(snapshot(machine));
        assertThat(((SessionReply) machine.apply(new EntryInfo(43, timeMs, timeMs), register)).session())
                .isEqualTo(44);
    }

    @Test
    void refusesNewSessionsAboveTheLimitAndKeepsLivingOnes() {
        long oldest = register();
        register();
        long newest = register();
        assertThat(reply(SessionCommand.register("one too many", SMALL)).status())
                .isEqualTo(Status.TOO_MANY_SESSIONS);
        assertThat(run(oldest, 1, 1, "a")).isEqualTo(executed("a"));
        apply(SessionCommand.close(newest));
        register();
        assertThat(machine.sessions()).isEqualTo(3);
    }

    @Test
    void refusesCommandsBeyondTheWindowButNeverTheFirstUnacknowledgedOne() {
        long session = register();
        assertThat(run(session, 9, 1, "far").status()).isEqualTo(Status.WINDOW_FULL);
        assertThat(run(session, 8, 1, "100")).extracting(SessionReply::status).isEqualTo(Status.EXECUTED);
        assertThat(run(session, 2, 1, "full").status()).isEqualTo(Status.WINDOW_FULL);
        assertThat(run(session, 1, 1, "first").status()).isEqualTo(Status.EXECUTED);
        assertThat(run(session, 2, 2, "second").status()).isEqualTo(Status.EXECUTED);
        assertThat(run(session, 8, 2, "100").status()).isEqualTo(Status.REPEATED);
        assertThat(run(session, 9, 9, "far").status()).isEqualTo(Status.EXECUTED);
        assertThat(inner.executed).isEqualTo("100firstsecondfar");
    }

    @Test
    void anIdleSessionWithLargeResultsDoesNotBlockTheOthers() throws IOException {
        long idle = register();
        long busy = register();
        run(idle, 2, 1, "small");
        run(idle, 1, 1, "600");
        assertThat(run(busy, 1, 1, "600").status()).isEqualTo(Status.EXECUTED);
        assertThat(run(busy, 2, 2, "a").status()).isEqualTo(Status.EXECUTED);
        // The most recently used session keeps its results. The idle one only learns that its command was executed.
        assertThat(run(busy, 2, 2, "a").status()).isEqualTo(Status.REPEATED);
        String executed = inner.executed;
        restart(snapshot(machine));
        assertThat(run(idle, 1, 1, "600").status()).isEqualTo(Status.RESULT_DROPPED);
        assertThat(run(idle, 2, 1, "small").status()).isEqualTo(Status.REPEATED);
        assertThat(inner.executed).isEqualTo(executed);
        assertThat(machine.resultBytes()).isLessThan(1000);
        apply(SessionCommand.close(idle));
        apply(SessionCommand.close(busy));
        assertThat(machine.resultBytes()).isZero();
    }

    @Test
    void aResultAboveTheLimitIsDroppedImmediately() {
        long session = register();
        assertThat(run(session, 1, 1, "2000").status()).isEqualTo(Status.EXECUTED);
        assertThat(run(session, 1, 1, "2000").status()).isEqualTo(Status.RESULT_DROPPED);
        assertThat(run(session, 2, 2, "600").status()).isEqualTo(Status.EXECUTED);
        assertThat(run(session, 2, 2, "600").status()).isEqualTo(Status.REPEATED);
    }

    @Test
    void aFrozenStateKeepsTheResultsThatAreDroppedLater() throws IOException {
        long idle = register();
        long busy = register();
        run(idle, 1, 1, "600");
        byte[] before = snapshot(machine);
        FrozenState frozen = machine.freeze();
        run(busy, 1, 1, "600");
        assertThat(bytes(frozen)).isEqualTo(before);
        frozen.close();
        assertThat(run(idle, 1, 1, "600").status()).isEqualTo(Status.RESULT_DROPPED);
    }

    @Test
    void resultsCountUntilTheFrozenStateIsClosed() {
        long closed = register();
        long busy = register();
        run(closed, 1, 1, "400");
        run(busy, 1, 1, "400");
        long before = machine.heapBytes();
        FrozenState frozen = machine.freeze();
        assertThat(machine.frozenBytes()).isZero();

        apply(SessionCommand.close(closed));
        run(busy, 2, 2, "a");
        apply(SessionCommand.close(busy));
        assertThat(machine.heapBytes()).isZero();
        assertThat(machine.frozenBytes()).isEqualTo(before).isGreaterThan(800);

        frozen.close();
        assertThat(machine.frozenBytes()).isZero();
    }

    @Test
    void anIdleClientAcknowledgesWithoutACommand() {
        long session = register();
        run(session, 1, 1, "600");
        assertThat(reply(SessionCommand.acknowledge(session, 2)).status()).isEqualTo(Status.ACKNOWLEDGED);
        assertThat(machine.resultBytes()).isZero();
        assertThat(run(session, 1, 1, "600").status()).isEqualTo(Status.ALREADY_ACKED);
        assertThat(run(session, 2, 2, "a").status()).isEqualTo(Status.EXECUTED);
        assertThat(reply(SessionCommand.acknowledge(99, 2)).status()).isEqualTo(Status.NO_SESSION);
    }

    @Test
    void expiresIdleSessionsByLogTimeOnly() {
        long idle = register();
        timeMs += 50;
        long busy = register();
        timeMs += 51;
        // This command entered the log in time, so it keeps its session.
        run(idle, 1, 1, "a");
        assertThat(reply(SessionCommand.expire(100, 10)).result()).isEqualTo(0);
        timeMs += 50;
        assertThat(reply(SessionCommand.expire(100, 10)).result()).isEqualTo(1);
        assertThat(run(busy, 1, 1, "b").status()).isEqualTo(Status.NO_SESSION);
        assertThat(run(idle, 1, 1, "a").status()).isEqualTo(Status.REPEATED);
        timeMs += 101;
        assertThat(reply(SessionCommand.expire(100, 10)).result()).isEqualTo(1);
        assertThat(machine.sessions()).isZero();
    }

    @Test
    void expiresAtMostTheRequestedNumberOfSessions() {
        register();
        register();
        register();
        timeMs += 1000;
        assertThat(reply(SessionCommand.expire(1, 2)).result()).isEqualTo(2);
        assertThat(reply(SessionCommand.expire(1, 2)).result()).isEqualTo(1);
    }

    @Test
    void snapshotsContainTheSessions() throws IOException {
        long session = register();
        long other = register();
        run(session, 1, 1, "a");
        run(session, 2, 2, "b");
        run(session, 4, 2, "null");
        byte[] snapshot = snapshot(machine);
        restart(snapshot);
        assertThat(snapshot(machine)).isEqualTo(snapshot);
        assertThat(run(session, 2, 2, "b")).isEqualTo(repeated("ab"));
        assertThat(run(session, 4, 2, "null")).isEqualTo(new SessionReply(Status.REPEATED, 0, null));
        assertThat(run(session, 1, 1, "a").status()).isEqualTo(Status.ALREADY_ACKED);
        assertThat(run(session, 3, 2, "c")).isEqualTo(executed("abnullc"));
        assertThat(run(session, 10, 2, "far").status()).isEqualTo(Status.WINDOW_FULL);
        assertThat(run(other, 1, 1, "d")).isEqualTo(executed("abnullcd"));
    }

    @Test
    void aFrozenStateDoesNotChange() throws IOException {
        long session = register();
        long closed = register();
        run(session, 1, 1, "a");
        byte[] before = snapshot(machine);
        FrozenState frozen = machine.freeze();
        run(session, 2, 2, "b");
        run(session, 3, 2, "c");
        apply(SessionCommand.close(closed));
        run(register(), 1, 1, "d");
        assertThat(bytes(frozen)).isEqualTo(before);
        frozen.close();
        assertThat(run(session, 2, 2, "b")).isEqualTo(repeated("ab"));
        assertThat(snapshot(machine)).isNotEqualTo(before);
    }

    @Test
    void equalHistoriesMakeEqualSnapshots() throws IOException {
        for (int i = 0; i < 3; i++) {
            register();
        }
        run(2, 1, 1, "x");
        run(1, 1, 1, "y");
        byte[] one = snapshot(machine);
        run(1, 2, 1, "z");
        byte[] two = snapshot(machine);
        restart(one);
        run(1, 2, 1, "z");
        assertThat(snapshot(machine)).isEqualTo(two);
    }

    @Test
    void refusesMalformedCommands() {
        long session = register();
        Bytes command = SessionCommand.command(session, 1, 1, Bytes.EMPTY);
        for (int length = 0; length < command.length(); length++) {
            assertThat(reply(command.slice(0, length)).status()).isEqualTo(Status.MALFORMED);
        }
        assertThat(reply(Bytes.wrap(new byte[] {2, 0})).status()).isEqualTo(Status.MALFORMED);
        assertThat(reply(Bytes.wrap(new byte[] {1, 99})).status()).isEqualTo(Status.MALFORMED);
        byte[] ackedBeyondItself = command.toArray();
        ackedBeyondItself[25] = 2;
        assertThat(reply(Bytes.wrap(ackedBeyondItself)).status()).isEqualTo(Status.MALFORMED);
        assertThatThrownBy(() -> SessionCommand.command(session, 1, 2, Bytes.EMPTY))
                .isInstanceOf(IllegalArgumentException.class);
        assertThat(inner.executed).isEmpty();
    }

    @Test
    void refusesTheSnapshotOfAnotherMachine() {
        assertThatThrownBy(() -> machine.load(new ByteArrayInputStream(new byte[100])))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("does not contain sessions");
    }

    /** Clients choose the numbers. The table must stay small and correct for any of them. */
    @Test
    void acceptsHugeAndDistantSequenceNumbers() {
        long session = register();
        long huge = SessionCommand.MAX_SEQUENCE;
        run(session, 1, 1, "a");
        assertThat(run(session, huge, huge, "b").status()).isEqualTo(Status.EXECUTED);
        assertThat(run(session, huge, huge, "b").status()).isEqualTo(Status.REPEATED);
        assertThat(run(session, 1, 1, "a").status()).isEqualTo(Status.ALREADY_ACKED);
        assertThat(inner.executed).isEqualTo("ab");
    }
}
