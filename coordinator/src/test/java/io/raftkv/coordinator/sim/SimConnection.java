package io.raftkv.coordinator.sim;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.util.concurrent.Ticker;
import io.raftkv.resp.ConnectionUser;
import io.raftkv.resp.Reply;
import io.raftkv.resp.RespClient;
import io.raftkv.resp.RespConnection;
import io.raftkv.resp.RespValue;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** A connection between a real {@link RespClient} and a {@link SimCoordinator}. As TCP does, it keeps the order, and is late or breaks. */
final class SimConnection {
    private final Program client;
    private final SimCoordinator server;
    private final int node;
    private final long id;
    private final EmbeddedChannel channel;
    private final ByteBuf input = Unpooled.buffer();
    private final RespConnection serverSide = Machine.proxy(RespConnection.class, this::onConnection);
    /** The replies that are due. Each has a value when its command has ended. */
    private final Deque<Due> replies = new ArrayDeque<>();

    private long lastUpNanos;
    private long lastDownNanos;
    private int protocol = 2;
    private ConnectionUser user;
    private boolean isOpenAtClient = true;
    private boolean isOpenAtServer = true;

    private static final class Due {
        String command;
        RespValue value;
    }

    SimConnection(Program client, SimCoordinator server, int node, long id) {
        this.client = client;
        this.server = server;
        this.node = node;
        this.id = id;
        Ticker clock =
                Machine.proxy(Ticker.class, (name, args) -> name.equals("nanoTime") ? client.machine.nowNanos() : 0L);
        channel = EmbeddedChannel.builder().ticker(clock).build();
        channel.config().setAllocator(new UnpooledByteBufAllocator(false));
        server.connections.add(this);
        toServer(() -> server.commands.connected(serverSide));
    }

    CompletableFuture<RespClient> open(RespClient.Options options) {
        // Lets the channel see its time limit for HELLO.
        client.machine.nettyLoop.schedule(() -> {}, options.connectTimeoutMs() + 1L, TimeUnit.MILLISECONDS);
        return RespClient.over(channel, SimCoordinator.address(node), options);
    }

    /** Sends what the client has written. Returns false if the client has closed this connection. */
    boolean flush() {
        channel.runPendingTasks();
        for (ByteBuf bytes; (bytes = channel.readOutbound()) != null; bytes.release()) {
            input.writeBytes(bytes);
        }
        while (input.isReadable()) {
            byte[][] request = new byte[readLength()][];
            for (int i = 0; i < request.length; i++) {
                request[i] = new byte[readLength()];
                input.readBytes(request[i]).skipBytes(2);
            }
            toServer(() -> execute(request));
        }
        input.clear();
        if (isOpenAtClient && !channel.isOpen()) {
            isOpenAtClient = false;
            closeFromClient();
        }
        return isOpenAtClient;
    }

    private int readLength() {
        int digits = input.skipBytes(1).bytesBefore((byte) '\r');
        int length = Integer.parseInt(
                input.readCharSequence(digits, StandardCharsets.US_ASCII).toString());
        input.skipBytes(2);
        return length;
    }

    void closeFromClient() {
        toServer(this::closeAtServer);
    }

    void closeFromServer() {
        server.machine.nettyLoop.execute(this::closeAtServer);
        toClient(channel::close);
    }

    private void closeAtServer() {
        if (isOpenAtServer) {
            isOpenAtServer = false;
            server.connections.remove(this);
            server.commands.disconnected(serverSide);
        }
    }

    private void toServer(Runnable task) {
        lastUpNanos = Math.max(lastUpNanos, client.route.requestArrives(node));
        deliver(server.machine, lastUpNanos, () -> {
            if (isOpenAtServer) {
                task.run();
            }
        });
    }

    private void toClient(Runnable task) {
        lastDownNanos = Math.max(lastDownNanos, client.route.replyArrives(node));
        deliver(client.machine, lastDownNanos, () -> {
            if (channel.isOpen()) {
                task.run();
            }
        });
    }

    private static void deliver(Machine to, long atNanos, Runnable task) {
        to.world.at(atNanos, to.process, () -> to.nettyLoop.execute(task));
    }

    private void execute(byte[][] request) {
        Due due = new Due();
        due.command = new String(request[0], StandardCharsets.UTF_8);
        replies.add(due);
        server.commands.command(serverSide, request, Machine.proxy(Reply.class, (name, args) -> switch (name) {
            case "send" -> reply(due, (RespValue) args[0]);
            case "error" -> reply(due, RespValue.error((String) args[0]));
            case "alone" -> alone(due, (Runnable) args[0]);
            case "connection" -> serverSide;
            default -> Machine.Methods.OTHER;
        }));
    }

    /** Only HELLO runs alone. It is the first command of a client, so it never has to wait. */
    private Object alone(Due due, Runnable task) {
        if (replies.peek() != due) {
            throw client.machine.world.failure(client + " sent " + due.command + " behind an open command");
        }
        task.run();
        return null;
    }

    private Object reply(Due due, RespValue value) {
        if (value.isError() && value.errorMessage().startsWith("ERR")) {
            throw client.machine.world.failure(client + " got an error: " + value.errorMessage());
        }
        due.value = value;
        while (!replies.isEmpty() && replies.peek().value != null) {
            Due next = replies.remove();
            send(next.value, next.command.equals("SESSION.RESUME") && !next.value.isError());
        }
        return null;
    }

    private void send(RespValue value, boolean resumes) {
        if (isOpenAtServer) {
            toClient(() -> {
                client.cluster = resumes ? server.cluster : client.cluster;
                channel.writeInbound(Unpooled.wrappedBuffer(value.toBytes()));
            });
        }
    }

    private Object onConnection(String name, Object[] args) {
        switch (name) {
            case "setProtocol" -> protocol = (int) args[0];
            case "setUser" -> user = (ConnectionUser) args[0];
            case "push" -> send((RespValue) args[0], false);
            case "close" -> closeFromServer();
            default -> {
                return property(name);
            }
        }
        return null;
    }

    private Object property(String name) {
        return switch (name) {
            case "id" -> id;
            case "protocol" -> protocol;
            case "user" -> user;
            case "eventLoop" -> server.machine.nettyLoop;
            case "remoteAddress" -> new InetSocketAddress("127.0.0.1", 1);
            default -> Machine.Methods.OTHER;
        };
    }
}
