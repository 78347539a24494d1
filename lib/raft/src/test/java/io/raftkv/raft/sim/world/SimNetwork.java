package io.raftkv.raft.sim.world;

import io.raftkv.raft.transport.Lane;
import io.raftkv.raft.transport.Transport;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongPredicate;
import java.util.function.Predicate;
import java.util.zip.CRC32C;

/**
 * The links between the servers, one for each direction. A link delays frames. It may lose, repeat or reorder them, be
 * reset (frames in flight are lost) or be cut.
 */
public final class SimNetwork {
    /** The share of repeated frames that arrive much later. */
    private static final double REPEATED_LATE = 0.2;

    private final SimWorld world;
    private final int servers;
    private final Link[][] links;
    private final Endpoint[] endpoints;
    private final FrameListener listener;
    private double delayNanos;
    private double bulkDelayNanos;
    private boolean reorders;
    private double loss;
    private double repeats;
    private Predicate<ByteBuffer> lost = frame -> false;

    /** Receives each frame before the network delays, loses or repeats it. */
    public interface FrameListener {
        void sent(long from, long to, ByteBuffer frame);
    }

    public SimNetwork(SimWorld world, int servers, FrameListener listener) {
        this.world = world;
        this.servers = servers;
        this.listener = listener;
        this.links = new Link[servers + 1][servers + 1];
        this.endpoints = new Endpoint[servers + 1];
        for (int from = 1; from <= servers; from++) {
            for (int to = 1; to <= servers; to++) {
                links[from][to] = new Link();
            }
        }
    }

    /**
     * Sets the normal delays.
     *
     * @param delayNanos the mean delay of a frame
     * @param bulkDelayNanos the mean delay of a snapshot chunk
     */
    public void behave(double delayNanos, double bulkDelayNanos, boolean reorders) {
        this.delayNanos = delayNanos;
        this.bulkDelayNanos = bulkDelayNanos;
        this.reorders = reorders;
    }

    public void misbehave(double loss, double repeats) {
        this.loss = loss;
        this.repeats = repeats;
    }

    /** Loses all later frames that match {@code such}. */
    public void lose(Predicate<ByteBuffer> such) {
        lost = such;
    }

    public Transport attach(SimProcess process, int server) {
        Endpoint endpoint = new Endpoint(process, server);
        endpoints[server] = endpoint;
        return endpoint;
    }

    public void cut(int from, int to) {
        links[from][to].cut = true;
    }

    public boolean isCut(int from, int to) {
        return links[from][to].cut;
    }

    public void cutBoth(int one, int other) {
        cut(one, other);
        cut(other, one);
    }

    /** Disconnects a server from all others. */
    public void isolate(int server) {
        for (int other = 1; other <= servers; other++) {
            if (other != server) {
                cutBoth(server, other);
            }
        }
    }

    /** Delays all frames until {@code nanos}, as a connection does that hangs and recovers. */
    public void clog(int from, int to, long nanos) {
        links[from][to].cloggedUntil = nanos;
    }

    public void heal(int from, int to) {
        links[from][to].cut = false;
    }

    public void healBoth(int one, int other) {
        heal(one, other);
        heal(other, one);
    }

    public void healAll() {
        for (int from = 1; from <= servers; from++) {
            for (int to = 1; to <= servers; to++) {
                heal(from, to);
                clog(from, to, 0);
            }
        }
        misbehave(0, 0);
        lose(frame -> false);
    }

    /** Loses all frames in flight between two servers, and reports the broken link to both. */
    public void reset(int one, int other) {
        links[one][other].epoch++;
        links[other][one].epoch++;
        tellBroken(one, other);
        tellBroken(other, one);
    }

    public void resetAll(int server) {
        for (int other = 1; other <= servers; other++) {
            if (other != server) {
                reset(server, other);
            }
        }
    }

    private void tellBroken(int server, int peer) {
        Endpoint endpoint = endpoints[server];
        if (endpoint != null) {
            world.after(world.exponential(delayNanos), () -> endpoint.linkChanged(peer, false));
        }
    }

    private void send(int from, int to, Lane lane, ByteBuffer frame) {
        byte[] bytes = new byte[frame.remaining()];
        frame.get(bytes);
        CRC32C crc = new CRC32C();
        crc.update(bytes, 0, bytes.length);
        world.mix(from * 31L + to);
        world.mix(crc.getValue());
        listener.sent(from, to, ByteBuffer.wrap(bytes));
        Link link = links[from][to];
        if (link.cut || world.chance(loss) || lost.test(ByteBuffer.wrap(bytes))) {
            return;
        }
        deliverLater(link, lane, from, to, bytes);
        if (world.chance(repeats)) {
            if (world.chance(REPEATED_LATE)) {
                // Possibly under another leader.
                world.after(world.exponential(1.5e9), () -> deliverLater(link, lane, from, to, bytes));
            } else {
                deliverLater(link, lane, from, to, bytes);
            }
        }
    }

    private void deliverLater(Link link, Lane lane, int from, int to, byte[] bytes) {
        double mean = lane == Lane.BULK ? bulkDelayNanos : delayNanos;
        world.faultLastsUntil(link.cloggedUntil);
        long arrival = Math.max(world.nowNanos(), link.cloggedUntil) + world.exponential(mean);
        if (!reorders) {
            arrival = Math.max(arrival, link.lastArrival[lane.ordinal()]);
            link.lastArrival[lane.ordinal()] = arrival;
        }
        long epoch = link.epoch;
        link.bytesUnderWay += bytes.length;
        world.at(arrival, null, () -> {
            link.bytesUnderWay -= bytes.length;
            Endpoint endpoint = endpoints[to];
            if (link.epoch == epoch && !link.cut && endpoint != null) {
                endpoint.deliver(from, bytes);
            }
        });
    }

    /** Returns all pairs of servers of which {@code first} is true for exactly one. */
    public List<int[]> pairsAcross(LongPredicate first) {
        List<int[]> pairs = new ArrayList<>();
        for (int a = 1; a <= servers; a++) {
            for (int b = a + 1; b <= servers; b++) {
                if (first.test(a) != first.test(b)) {
                    pairs.add(new int[] {a, b});
                }
            }
        }
        return pairs;
    }

    private static final class Link {
        private boolean cut;
        private long epoch;
        private long cloggedUntil;
        /** The last arrival by lane, because frames of different lanes are not ordered. */
        private final long[] lastArrival = new long[Lane.values().length];

        private long bytesUnderWay;
    }

    /** The transport of one process. */
    private final class Endpoint implements Transport {
        private final SimProcess process;
        private final int server;
        private Receiver receiver;

        Endpoint(SimProcess process, int server) {
            this.process = process;
            this.server = server;
        }

        @Override
        public void start(Receiver receiver) {
            this.receiver = receiver;
        }

        @Override
        public void send(long peer, Lane lane, ByteBuffer frame) {
            if (process.alive()) {
                SimNetwork.this.send(server, (int) peer, lane, frame);
            }
        }

        @Override
        public long queuedBytes(long peer) {
            return links[server][(int) peer].bytesUnderWay;
        }

        void deliver(int from, byte[] bytes) {
            onArrival(() -> receiver.received(from, ByteBuffer.wrap(bytes.clone())));
        }

        void linkChanged(int peer, boolean up) {
            onArrival(() -> receiver.linkChanged(peer, up));
        }

        private void onArrival(Runnable task) {
            if (!process.alive() || receiver == null) {
                return;
            }
            if (process.pausedUntil() > world.nowNanos()) {
                // A paused process reads its messages after the pause.
                world.at(world.nowNanos(), process, task);
            } else {
                task.run();
            }
        }

        @Override
        public void close() {
            receiver = null;
        }
    }
}
