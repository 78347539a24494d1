package io.raftkv.raft.rollback;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.raft.EventLoop;
import io.raftkv.raft.RaftMetrics;
import io.raftkv.raft.core.Message;
import io.raftkv.raft.log.LogException;
import io.raftkv.raft.sim.world.SimDisk;
import io.raftkv.raft.transport.BadFrameException;
import io.raftkv.raft.transport.FrameCodec;
import io.raftkv.raft.transport.FrameContents;
import io.raftkv.raft.transport.Lane;
import io.raftkv.raft.transport.Transport;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** Handshakes between servers over a network that delivers on request. */
class BootHandshakeTest {
    private final Map<Long, Server> running = new HashMap<>();
    private final Deque<Runnable> wire = new ArrayDeque<>();
    private final SplittableRandom random = new SplittableRandom(1);
    private long nowNanos;

    /** Runs tasks immediately. The test sets the time. */
    private final class Loop implements EventLoop {
        @Override
        public boolean inLoop() {
            return true;
        }

        @Override
        public long nowNanos() {
            return nowNanos;
        }

        @Override
        public long wallClockMs() {
            return 0;
        }

        @Override
        public Scheduled schedule(long delayNanos, Runnable task) {
            throw new UnsupportedOperationException();
        }

        @Override
        public void execute(Runnable task) {
            task.run();
        }
    }

    /** A server between two restarts. */
    private final class Server implements Transport, Transport.Receiver, BootHandshake.DataLossHandler {
        final long id;
        final SimDisk disk;
        final BootHandshake handshake;
        final List<Long> received = new ArrayList<>();
        final List<String> losses = new ArrayList<>();
        final List<Throwable> failures = new ArrayList<>();
        boolean isDataLossKnown;
        Executor diskThread = Runnable::run;

        Server(long id, SimDisk disk) throws IOException {
            this.id = id;
            this.disk = disk;
            Loop loop = new Loop();
            handshake = new BootHandshake(
                    id,
                    this,
                    loop,
                    BootHistory.read(disk).orElse(BootHistory.empty(random.nextLong() | 1)),
                    new BootHistoryWriter(disk, write -> diskThread.execute(write), loop, failures::add),
                    random.split(),
                    RaftMetrics.NONE,
                    this,
                    failures::add);
            running.put(id, this);
            handshake.start(this);
        }

        /** Sends a frame with {@code what}, and the handshake messages before it. */
        void say(long to, long what) {
            // Longer than the pause between two HELLO messages.
            nowNanos += TimeUnit.SECONDS.toNanos(10);
            handshake.send(to, Lane.CONTROL, FrameCodec.encodeServerHeartbeat(0, what));
        }

        BootHistory history() throws IOException {
            return BootHistory.read(disk).orElseThrow();
        }

        @Override
        public void start(Receiver receiver) {}

        @Override
        public void send(long server, Lane lane, ByteBuffer frame) {
            wire.add(() -> {
                Server to = running.get(server);
                if (to != null) {
                    to.handshake.received(id, frame);
                }
            });
        }

        @Override
        public long queuedBytes(long server) {
            return 0;
        }

        @Override
        public void close() {}

        @Override
        public void received(long server, ByteBuffer frame) {
            try {
                FrameCodec.decode(server, id, frame, new FrameContents() {
                    @Override
                    public void message(Message.Envelope envelope) {}

                    @Override
                    public void serverHeartbeat(long what) {
                        received.add(what);
                    }
                });
            } catch (BadFrameException e) {
                throw new AssertionError(e);
            }
        }

        @Override
        public void linkChanged(long server, boolean up) {}

        @Override
        public void dataLost(String why, Runnable stored) {
            losses.add(why);
            isDataLossKnown = true;
            stored.run();
        }

        @Override
        public boolean isDataLossKnown() {
            return isDataLossKnown;
        }
    }

    private void deliver() {
        while (!wire.isEmpty()) {
            wire.poll().run();
        }
    }

    /** Starts the server, which sends a message to the others. All messages arrive. */
    private Server boot(long id, SimDisk disk, long... others) throws IOException {
        Server server = new Server(id, disk);
        for (long other : others) {
            server.say(other, 0);
        }
        deliver();
        return server;
    }

    private static SimDisk.Image imageOf(Server server) {
        return server.disk.image();
    }

    private Server restored(Server server, SimDisk.Image image, long... others) throws IOException {
        server.disk.restore(image);
        return boot(server.id, server.disk, others);
    }

    @Test
    void messagesAreIgnoredBeforeTheirEpochIsStored() throws IOException {
        Server second = new Server(2, new SimDisk(2));
        Server first = new Server(1, new SimDisk(1));
        first.say(2, 5);
        assertThat(first.handshake.isAcceptedBy(2)).isFalse();
        wire.removeFirst();
        deliver();
        assertThat(second.received).as("sent in an unknown epoch").isEmpty();

        first.say(2, 6);
        deliver();
        assertThat(second.received).containsExactly(6L);
        assertThat(first.handshake.isAcceptedBy(2)).isTrue();
        assertThat(second.history().peers().get(1L).epoch())
                .isEqualTo(first.history().current());
    }

    @Test
    void acceptsAServerAfterMissedRestarts() throws IOException {
        Server second = boot(2, new SimDisk(2));
        Server first = boot(1, new SimDisk(1), 2);
        for (int missed = 0; missed < 3; missed++) {
            first = boot(1, first.disk);
        }
        first = boot(1, first.disk, 2);
        assertThat(first.losses).isEmpty();
        assertThat(first.handshake.isAcceptedBy(2)).isTrue();
        assertThat(second.history().peers().get(1L).epoch())
                .isEqualTo(first.history().current());
    }

    @Test
    void anOlderCopyIsDetectedAndContinuesInALaterBoot() throws IOException {
        boot(2, new SimDisk(2));
        Server first = boot(1, new SimDisk(1), 2);
        SimDisk.Image image = imageOf(first);
        first = boot(1, first.disk, 2);
        long forgotten = first.history().current().bootCount();

        Server copy = restored(first, image, 2);
        assertThat(copy.losses).singleElement().asString().contains("the folder is an older copy");
        assertThat(copy.history().forgotten()).isEqualTo(forgotten);
        assertThat(copy.history().current().bootCount()).isGreaterThan(forgotten);
        copy.say(2, 7);
        deliver();
        assertThat(copy.handshake.isAcceptedBy(2)).isTrue();
        assertThat(running.get(2L).received).endsWith(7L);

        assertThat(boot(1, copy.disk, 2).losses).as("at the next start").isEmpty();
    }

    /** Like the image of a virtual machine that continues to run. */
    @Test
    void aCopyOfTheSameBootIsDetectedAfterAnEpoch() throws IOException {
        boot(2, new SimDisk(2));
        Server first = boot(1, new SimDisk(1), 2);
        SimDisk.Image image = imageOf(first);
        assertThat(restored(first, image, 2).losses).as("nothing was new").isEmpty();

        first = boot(1, first.disk, 2);
        image = imageOf(first);
        first.handshake.startEpoch();
        deliver();
        assertThat(restored(first, image, 2).losses).hasSize(1);
    }

    /** Two followers send each other nothing that would repeat a HELLO. */
    @Test
    void aPeerWithASlowDiskStoresTheLastEpoch() throws IOException {
        Server second = boot(2, new SimDisk(2));
        Server first = boot(1, new SimDisk(1), 2);
        Deque<Runnable> writes = new ArrayDeque<>();
        second.diskThread = writes::add;
        for (int epochs = 0; epochs < 3; epochs++) {
            first.handshake.startEpoch();
            deliver();
        }
        while (!writes.isEmpty()) {
            writes.poll().run();
            deliver();
        }
        assertThat(second.history().peers().get(1L).epoch())
                .isEqualTo(first.history().current());
    }

    /** The peer is an older copy as well. It saw the server in an epoch from which the server has recovered already. */
    @Test
    void aPeerWithAnOlderEpochCausesNoSecondRecovery() throws IOException {
        boot(3, new SimDisk(3));
        Server second = boot(2, new SimDisk(2));
        Server first = boot(1, new SimDisk(1), 2, 3);
        SimDisk.Image image = imageOf(first);
        first = boot(1, first.disk, 2, 3);
        SimDisk.Image ofPeer = imageOf(second);
        first = boot(1, first.disk, 2, 3);
        Server copy = restored(first, image, 3);
        assertThat(copy.losses).hasSize(1);

        second.disk.restore(ofPeer);
        boot(2, second.disk);
        copy.say(2, 7);
        deliver();
        assertThat(copy.losses).hasSize(1);
        assertThat(copy.handshake.isAcceptedBy(2)).isTrue();
    }

    @Test
    void anotherFolderIsRefusedUnlessItReplacesALostOne() throws IOException {
        boot(2, new SimDisk(2));
        boot(1, new SimDisk(1), 2);
        Server another = boot(1, new SimDisk(3), 2);
        assertThat(another.failures)
                .isNotEmpty()
                .allSatisfy(failure -> assertThat(failure)
                        .isInstanceOf(LogException.class)
                        .hasMessageContaining("another data folder"));
        assertThat(another.losses).isEmpty();
        assertThat(another.handshake.isAcceptedBy(2)).isFalse();

        Server replacement = new Server(1, new SimDisk(4));
        replacement.isDataLossKnown = true;
        replacement.say(2, 0);
        deliver();
        assertThat(replacement.failures).isEmpty();
        assertThat(replacement.losses).singleElement().asString().contains("the folder replaces a lost one");
        assertThat(replacement.handshake.isAcceptedBy(2)).isTrue();
    }
}
