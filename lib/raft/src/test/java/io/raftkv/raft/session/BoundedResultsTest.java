package io.raftkv.raft.session;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.raft.Bytes;
import io.raftkv.raft.EntryInfo;
import io.raftkv.raft.ResultCodec;
import io.raftkv.raft.StateMachine.FrozenState;
import io.raftkv.raft.session.SessionReply.Status;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.BitSet;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** A command is the length of its result. Two replicas apply it, and one of them may restart. */
class BoundedResultsTest {
    private static final int LIMIT = 100_000;
    private static final int LARGE = 30_000;

    private final SessionMachine machine = new SessionMachine(new Lengths(), ResultCodec.BYTES);
    private SessionMachine restarted = new SessionMachine(new Lengths(), ResultCodec.BYTES);
    private boolean isBounded = true;
    private long index;
    private long timeMs;

    private final class Lengths implements BoundedResults {
        private final RecordingMachine state = new RecordingMachine();

        @Override
        public boolean boundsResultOf(Bytes command) {
            return isBounded;
        }

        @Override
        public boolean boundsResults() {
            return isBounded;
        }

        @Override
        public Object applyWithin(EntryInfo entry, Bytes command, long maxBytes) {
            return Long.parseLong(command.toUtf8()) > maxBytes ? DECLINED : apply(entry, command);
        }

        @Override
        public Object apply(EntryInfo entry, Bytes command) {
            return state.apply(entry, command);
        }

        @Override
        public FrozenState freeze() {
            return state.freeze();
        }

        @Override
        public Runnable load(InputStream in) throws IOException {
            return state.load(in);
        }
    }

    private final class Client {
        final long session = apply(SessionCommand.register("", new SessionLimits(100, 8, 1_000, LIMIT)))
                .session();
        final BitSet received = new BitSet();

        int first() {
            return received.nextClearBit(1);
        }

        Status send(int sequence, int length) {
            return apply(SessionCommand.command(session, sequence, first(), Bytes.utf8(String.valueOf(length))))
                    .status();
        }
    }

    private SessionReply apply(Bytes command) {
        EntryInfo entry = new EntryInfo(++index, timeMs, timeMs);
        Object reply = machine.apply(entry, command);
        assertThat(restarted.apply(entry, command)).isEqualTo(reply);
        return (SessionReply) reply;
    }

    private void restart() throws IOException {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        try (FrozenState frozen = machine.freeze()) {
            frozen.writeTo(out);
        }
        restarted = new SessionMachine(new Lengths(), ResultCodec.BYTES);
        restarted.load(new ByteArrayInputStream(out.toByteArray())).run();
    }

    @Test
    void aResultAboveTheLimitIsKeptOnlyIfResultsAreBounded() {
        Client client = new Client();
        client.send(1, 2 * LIMIT);
        assertThat(client.send(1, 2 * LIMIT)).isEqualTo(Status.REPEATED);

        isBounded = false;
        client.received.set(1);
        client.send(2, 2 * LIMIT);
        assertThat(client.send(2, 2 * LIMIT)).isEqualTo(Status.RESULT_DROPPED);
    }

    @Test
    void aSilentClientHoldsUpOnlyLargeResultsAndNotForLong() {
        Client silent = new Client();
        Client large = new Client();
        Client small = new Client();
        silent.send(1, LIMIT);

        timeMs += BoundedResults.KEPT_MS;
        assertThat(large.send(1, LARGE)).isEqualTo(Status.GROUP_FULL);
        assertThat(large.send(2, 1)).isEqualTo(Status.GROUP_FULL);
        assertThat(small.send(1, 400)).isEqualTo(Status.EXECUTED);
        assertThat(small.send(2, 400)).isEqualTo(Status.EXECUTED);

        timeMs++;
        assertThat(large.send(1, LARGE)).isEqualTo(Status.EXECUTED);
        assertThat(silent.send(1, LIMIT)).isEqualTo(Status.RESULT_DROPPED);
    }

    @Test
    void aLaterResultDoesNotHoldUpTheCommandThatItsAcknowledgementNeeds() {
        Client client = new Client();
        assertThat(client.send(2, 2 * LIMIT)).isEqualTo(Status.EXECUTED);
        assertThat(client.send(1, LARGE)).isEqualTo(Status.EXECUTED);
    }

    @Test
    void clientsThatLoseRepliesGetThemAllWithinBoundedMemory() throws IOException {
        List<Client> clients = Stream.generate(Client::new).limit(30).toList();
        Random random = new Random(1);
        for (int step = 0; step < 10_000; step++) {
            Client client = clients.get(random.nextInt(clients.size()));
            int sequence = client.first() + random.nextInt(3);
            timeMs += random.nextInt(20);

            Status status = client.send(sequence, LARGE >> sequence % 4 * 3);

            assertThat(status).isNotEqualTo(Status.RESULT_DROPPED);
            assertThat(machine.resultBytes()).isLessThan(LIMIT + LIMIT / 4 + 2 * LARGE);
            if ((status == Status.EXECUTED || status == Status.REPEATED) && random.nextBoolean()) {
                client.received.set(sequence);
            }
            if (step % 100 == 0) {
                restart();
            }
        }
        assertThat(clients).allMatch(client -> client.first() > 1);
    }
}
