package io.raftkv.raft.session;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.raft.Bytes;
import io.raftkv.raft.DurableState;
import io.raftkv.raft.EntryInfo;
import io.raftkv.raft.ResultCodec;
import io.raftkv.raft.StateMachine;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.HashMap;
import java.util.Map;
import java.util.Random;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Sessions that a state machine stores with its state on disk. */
class DurableSessionsTest {
    private static final Bytes POSITION = Bytes.utf8("position");

    private final Map<Bytes, Bytes> disk = new HashMap<>();
    private boolean isBounded;

    /** Stores only the records. */
    private final class Recording implements BoundedResults, DurableState {
        private final RecordingMachine machine = new RecordingMachine();

        @Override
        public DurableState durableState() {
            return this;
        }

        @Override
        public @Nullable Object apply(EntryInfo entry, Bytes command) {
            return Bytes.wrap(new byte[command.length() % 100]);
        }

        @Override
        public boolean boundsResults() {
            return isBounded;
        }

        @Override
        public boolean boundsResultOf(Bytes command) {
            return command.length() >= 1_000;
        }

        @Override
        public Object applyWithin(EntryInfo entry, Bytes command, long maxBytes) {
            return command;
        }

        @Override
        public FrozenState freeze() {
            return machine.freeze();
        }

        @Override
        public Runnable load(InputStream in) throws IOException {
            return machine.load(in);
        }

        @Override
        public void clear() {
            disk.clear();
        }

        @Override
        public Map<Bytes, Bytes> records() {
            return Map.copyOf(disk);
        }

        @Override
        public void commit(Map<Bytes, Bytes> changed) {
            disk.putAll(changed);
            disk.values().removeIf(Bytes::isEmpty);
        }

        @Override
        public void sync() {}

        @Override
        public void close() {}
    }

    private SessionMachine machine() {
        return new SessionMachine(new Recording(), ResultCodec.BYTES);
    }

    private static byte[] snapshot(SessionMachine machine) throws IOException {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        try (StateMachine.FrozenState frozen = machine.freeze()) {
            frozen.writeTo(out);
        }
        return out.toByteArray();
    }

    private static void commit(SessionMachine machine, long index) throws IOException {
        machine.durableState().commit(Map.of(POSITION, Bytes.utf8(Long.toString(index))));
    }

    /** Equal snapshots have the same sessions, results and order of use. */
    @Test
    void aRestartFindsTheSessionsOfTheLastCommit() throws IOException {
        SessionLimits limits = new SessionLimits(6, 5, 200, 600);
        Random random = new Random(1);
        SessionMachine live = machine();
        for (int index = 1; index <= 3000; index++) {
            Bytes payload = Bytes.wrap(new byte[random.nextInt(200)]);
            long session = 1 + random.nextInt(9);
            long sequence = 1 + index / 100 + random.nextInt(4);
            Bytes command =
                    switch (random.nextInt(12)) {
                        case 0 -> SessionCommand.register("client", limits);
                        case 1 -> SessionCommand.close(session);
                        case 2 -> SessionCommand.expire(20, 1);
                        default -> SessionCommand.openingCommand(session, sequence, Math.max(1, sequence - 1), payload);
                    };
            // Several commands have the same time.
            live.apply(new EntryInfo(index, index / 5, index / 5), command);
            if (random.nextInt(3) == 0) {
                commit(live, index);
                SessionMachine restarted = machine();
                assertThat(restarted.durableState().records())
                        .isEqualTo(Map.of(POSITION, Bytes.utf8(Integer.toString(index))));
                assertThat(snapshot(restarted)).isEqualTo(snapshot(live));
                if (random.nextInt(4) == 0) {
                    live = restarted;
                }
            }
        }
        assertThat(live.sessions()).isPositive();
    }

    @Test
    void piecesReplaceALargeRecordAndLeaveWithTheirResult() throws IOException {
        Random random = new Random(1);
        SessionMachine live = machine();
        for (int index = 1; index <= 100; index++) {
            isBounded = index > 10;
            byte[] result = new byte[random.nextInt(4) * SessionSnapshot.PIECE_BYTES + random.nextInt(3) * 30_000];
            random.nextBytes(result);
            long ackedBelow = Math.max(1, index - random.nextInt(3));
            live.apply(
                    new EntryInfo(index, 1, 1),
                    SessionCommand.openingCommand(7, index, ackedBelow, Bytes.wrap(result)));
            commit(live, index);

            if (isBounded) {
                assertThat(disk.values()).allMatch(piece -> piece.length() <= SessionSnapshot.PIECE_BYTES);
            } else {
                assertThat(disk).hasSize(3);
            }
            SessionMachine restarted = machine();
            assertThat(restarted.durableState().records()).containsOnlyKeys(POSITION);
            assertThat(snapshot(restarted)).isEqualTo(snapshot(live));
            live = random.nextBoolean() ? restarted : live;
        }
        live.apply(new EntryInfo(101, 1, 1), SessionCommand.close(7));
        commit(live, 101);
        assertThat(disk).containsOnlyKeys(POSITION, Bytes.utf8("sessions"));
    }

    /** The file has each key and each value behind its u32 length. */
    @Test
    void theRecordsOfTheGoldenFileAreReadAndWritten() throws IOException {
        isBounded = true;
        Bytes large = Bytes.utf8("0123456789".repeat(7_000));
        SessionMachine live = machine();
        live.apply(new EntryInfo(1, 1, 1), SessionCommand.openingCommand(7, 1, 1, large));
        live.apply(new EntryInfo(2, 2, 2), SessionCommand.openingCommand(7, 2, 1, Bytes.utf8("short")));
        live.apply(new EntryInfo(3, 3, 3), SessionCommand.openingCommand(8, 1, 1, Bytes.utf8("other")));
        commit(live, 3);
        Map<Bytes, Bytes> written = Map.copyOf(disk);

        disk.clear();
        DataInputStream in =
                new DataInputStream(new ByteArrayInputStream(GoldenSessionTest.golden("session-records.bin")));
        while (in.available() > 0) {
            disk.put(Bytes.wrap(in.readNBytes(in.readInt())), Bytes.wrap(in.readNBytes(in.readInt())));
        }
        assertThat(disk).isEqualTo(written);
        SessionMachine restarted = machine();
        assertThat(restarted.durableState().records()).containsOnlyKeys(POSITION);
        assertThat(restarted.apply(new EntryInfo(4, 4, 4), SessionCommand.command(7, 1, 1, Bytes.EMPTY)))
                .isEqualTo(new SessionReply(SessionReply.Status.REPEATED, 0, large));
    }

    @Test
    void aLoadedSnapshotReplacesAllSessions() throws IOException {
        SessionMachine other = machine();
        other.apply(new EntryInfo(1, 1, 1), SessionCommand.openingCommand(7, 1, 1, Bytes.utf8("a")));
        byte[] snapshot = snapshot(other);
        SessionMachine machine = machine();
        machine.apply(new EntryInfo(1, 1, 1), SessionCommand.openingCommand(8, 1, 1, Bytes.utf8("b")));
        commit(machine, 1);

        machine.clear();
        assertThat(machine().durableState().records()).isEmpty();
        machine.load(new ByteArrayInputStream(snapshot)).run();
        commit(machine, 1);

        SessionMachine restarted = machine();
        restarted.durableState().records();
        assertThat(snapshot(restarted)).isEqualTo(snapshot);
    }
}
