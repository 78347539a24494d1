package io.raftkv.kvserver.migration;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.raftkv.raft.sim.world.SimLoop;
import io.raftkv.raft.sim.world.SimWorld;
import io.raftkv.resp.RespClient;
import io.raftkv.resp.RespValue;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;

/**
 * The connection by which one {@link SimulatedServer} forwards work to another. The real client runs on it. As with TCP, nothing passes while
 * the network is cut, and what was sent may still arrive after the sender has closed the connection.
 */
final class SimulatedLink {
    private static final long DELAY_NANOS = SimWorld.millis(0.3);
    private static final long RESEND_NANOS = SimWorld.millis(20);

    final CompletableFuture<RespClient> client;

    private final SimulatedCluster cluster;
    private final SimulatedServer from;
    private final SimulatedServer to;
    private final SimLoop loop;
    private final EmbeddedChannel channel = new EmbeddedChannel();
    private final SimulatedConnection connection;
    private final Wire requests;
    private final Wire replies;
    private boolean isPumping;

    SimulatedLink(
            SimulatedCluster cluster,
            SimulatedServer from,
            SimLoop loop,
            SimulatedServer to,
            RespClient.Options options) {
        this.cluster = cluster;
        this.from = from;
        this.to = to;
        this.loop = loop;
        requests = new Wire(from.id, to.id);
        replies = new Wire(to.id, from.id);
        connection = to.connect(false);
        connection.onMessage = this::reply;
        client = RespClient.over(channel, "server " + to.id, options.withProtocol(2)); // Needs no greeting.
    }

    /** Sends what the client has written since the last event. Returns whether the link has ended. */
    boolean afterEvent() {
        if (!isPumping
                && channel.isOpen()
                && (channel.hasPendingTasks() || !channel.outboundMessages().isEmpty() || !to.process.alive())) {
            isPumping = true;
            loop.execute(this::pump);
        }
        return !channel.isOpen() || !from.process.alive();
    }

    private void pump() {
        isPumping = false;
        channel.runPendingTasks();
        ByteArrayOutputStream sent = new ByteArrayOutputStream();
        for (ByteBuf part = channel.readOutbound(); part != null; part = channel.readOutbound()) {
            sent.writeBytes(ByteBufUtil.getBytes(part));
            part.release();
        }
        for (ByteBuffer in = ByteBuffer.wrap(sent.toByteArray()); in.hasRemaining(); ) {
            byte[][] args = readCommand(in);
            requests.send(() -> connection.send(args, this::reply));
        }
        if (!to.process.alive()) {
            channel.close();
        }
    }

    /** Breaks the connection. */
    void reset() {
        loop.execute(channel::close);
    }

    private static byte[][] readCommand(ByteBuffer in) {
        byte[][] args = new byte[readLength(in)][];
        for (int i = 0; i < args.length; i++) {
            args[i] = new byte[readLength(in)];
            in.get(args[i]).getShort();
        }
        return args;
    }

    private static int readLength(ByteBuffer in) {
        int length = 0;
        in.get();
        for (byte digit = in.get(); digit != '\r'; digit = in.get()) {
            length = 10 * length + digit - '0';
        }
        in.get();
        return length;
    }

    private void reply(RespValue value) {
        if (value != SimulatedConnection.LOST) {
            replies.send(() -> loop.execute(() -> {
                if (channel.isOpen()) {
                    channel.writeInbound(Unpooled.wrappedBuffer(wireOf(value).getBytes(StandardCharsets.ISO_8859_1)));
                }
            }));
        }
    }

    private static String wireOf(RespValue value) {
        if (value instanceof RespValue.Push push) {
            return push.items().stream()
                    .map(SimulatedLink::wireOf)
                    .reduce(">" + push.items().size() + "\r\n", String::concat);
        } else if (value instanceof RespValue.Bulk bulk) {
            return "$" + bulk.bytes().length + "\r\n" + new String(bulk.bytes(), StandardCharsets.ISO_8859_1) + "\r\n";
        } else if (value instanceof RespValue.Int number) {
            return ":" + number.value() + "\r\n";
        }
        return (value.isError() ? "-" + value.errorMessage() : "+" + value.asText()) + "\r\n";
    }

    /** One direction. */
    private final class Wire {
        private final int sender;
        private final int receiver;
        private final Queue<Runnable> onTheWay = new ArrayDeque<>();

        Wire(int sender, int receiver) {
            this.sender = sender;
            this.receiver = receiver;
        }

        void send(Runnable arrival) {
            onTheWay.add(arrival);
            if (onTheWay.size() == 1) {
                cluster.world.after(DELAY_NANOS + cluster.world.exponential(DELAY_NANOS), this::deliver);
            }
        }

        private void deliver() {
            if (cluster.network.isCut(sender, receiver)) {
                cluster.world.after(RESEND_NANOS, this::deliver);
                return;
            }
            List<Runnable> arrived = List.copyOf(onTheWay);
            onTheWay.clear();
            arrived.forEach(Runnable::run);
        }
    }
}
