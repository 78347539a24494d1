package io.raftkv.resp;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assumptions.assumeThat;
import static org.awaitility.Awaitility.await;
import static org.hamcrest.Matchers.greaterThan;

import com.sun.management.UnixOperatingSystemMXBean;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.raftkv.ledger.Ledger;
import io.raftkv.net.HostLookup;
import io.raftkv.net.SocketIo;
import java.io.IOException;
import java.io.InputStream;
import java.lang.management.ManagementFactory;
import java.net.BindException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.FutureTask;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Server and client over real sockets. */
@Timeout(180)
class LoopbackTest {
    private static EventLoopGroup group;

    private final List<Reply> held = new CopyOnWriteArrayList<>();
    private final AtomicInteger commands = new AtomicInteger();
    private final AtomicInteger disconnected = new AtomicInteger();
    private final CommandTable table = new CommandTable() //
            .register(new ConnectionCommands(Map.of("mode", "test")))
            .register(CommandSpec.keyless("hold", -1, "test", "Waits."), (c, args, reply) -> held.add(reply))
            .register(CommandSpec.keyless("big", 2, "test", "Answers much."), (c, args, reply) -> {
                commands.incrementAndGet();
                reply.bulk(new byte[Integer.parseInt(new String(args[1], StandardCharsets.UTF_8))]);
            });
    private RespServer server;

    @BeforeAll
    static void startLoops() {
        group = SocketIo.newLoops(2, new DefaultThreadFactory("test-loop", true));
    }

    @AfterAll
    static void stopLoops() {
        group.shutdownGracefully(0, 1, SECONDS).syncUninterruptibly();
    }

    private RespServer.Builder builder() {
        return RespServer.builder().bossAndWorkers(group).handler(new RespHandler() {
            @Override
            public void command(RespConnection c, byte[][] args, Reply reply) {
                table.command(c, args, reply);
            }

            @Override
            public void disconnected(RespConnection c) {
                disconnected.incrementAndGet();
            }
        });
    }

    private void start(RespServer.Builder builder) throws BindException {
        server = builder.start();
    }

    private RespClient connect(RespClient.Options options) throws Exception {
        return RespClient.connect(group, "127.0.0.1", server.port(), options).get(30, SECONDS);
    }

    @AfterEach
    void stop() {
        if (server != null) {
            server.close();
            assertThat(server.connectionCount()).isZero();
        }
    }

    @Test
    void theCommandsOfAClosedConnectionCountUntilTheyEnd() throws Exception {
        Ledger ledger = new Ledger(1 << 30);
        start(builder().ledger(ledger));
        try (Socket client = dial(server.port())) {
            client.setSoLinger(true, 0); // After an orderly end, the server would still send its replies.
            String hold = "hold " + "x".repeat(1_000) + "\r\n";
            client.getOutputStream().write(hold.repeat(100).getBytes(StandardCharsets.UTF_8));
            await().until(() -> held.size() == 100);
        }
        await().until(() -> disconnected.get() == 1);
        assertThat(ledger.usedByName().get("clients")).isGreaterThan(100_000);

        held.forEach(Reply::ok);
        await().until(() -> ledger.usedByName().get("clients") == 0);
    }

    @Test
    void aRequestThatWaitsForMemoryLearnsThatItsConnectionIsClosed() throws Exception {
        start(builder());
        List<RespValue> ends = new CopyOnWriteArrayList<>();
        try (Socket client = dial(server.port())) {
            client.setSoLinger(true, 0);
            client.getOutputStream().write("hold\r\n".repeat(3).getBytes(StandardCharsets.UTF_8));
            await().until(() -> held.size() == 3);
            assertThat(held.get(1).reserve(32 << 20, () -> {}, ends::add)).isTrue();
            assertThat(held.get(2).reserve(32 << 20, () -> {}, ends::add)).isFalse();
        }
        await().until(() -> ends.size() == 1);
        assertThat(ends.get(0).errorMessage()).contains("closed");
    }

    private static Socket dial(int port) throws IOException {
        return new Socket(InetAddress.getLoopbackAddress(), port);
    }

    private static String readAll(Socket socket) throws IOException {
        return new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    }

    private static void write(Socket socket, String text) throws IOException {
        socket.getOutputStream().write(text.getBytes(StandardCharsets.UTF_8));
    }

    @Test
    void clientAndServerTalkInBothProtocols() throws Exception {
        start(builder());
        for (int protocol = 2; protocol <= 3; protocol++) {
            try (RespClient client = connect(RespClient.Options.DEFAULT.withProtocol(protocol))) {
                assertThat(client.send("PING").get()).isEqualTo(RespValue.simple("PONG"));
                assertThat(client.send("eCHo", "hi").get().asText()).isEqualTo("hi");
                assertThat(client.send("HELLO").get().asMap())
                        .containsEntry("proto", RespValue.integer(protocol))
                        .containsEntry("mode", RespValue.bulk("test"));
                assertThat(client.send("NOPE", "a").get().errorMessage())
                        .isEqualTo("ERR unknown command 'NOPE', with args beginning with: 'a' ");
                assertThat(client.send("BIG", "3000000").get()).isEqualTo(RespValue.bulk(new byte[3_000_000]));
            }
        }
    }

    @Test
    @Tag("full")
    void pipelinedRepliesArriveInOrderOfRequests() throws Exception {
        ExecutorService threads = Executors.newFixedThreadPool(4);
        try {
            start(builder().backPressure(200, 100_000).handler((c, args, reply) -> {
                if (ThreadLocalRandom.current().nextBoolean()) {
                    reply.bulk(args[1]);
                } else {
                    threads.execute(() -> reply.bulk(args[1]));
                }
            }));
            try (RespClient client = connect(RespClient.Options.DEFAULT.withMaxInFlight(100_000))) {
                List<CompletableFuture<RespValue>> answers = new ArrayList<>();
                for (int i = 0; i < 50_000; i++) {
                    answers.add(client.send("echo", "v" + i));
                }
                for (int i = 0; i < answers.size(); i++) {
                    assertThat(answers.get(i).get(30, SECONDS).asText()).isEqualTo("v" + i);
                }
                assertThat(client.inFlight()).isZero();
            }
        } finally {
            threads.shutdownNow();
        }
    }

    @Test
    void aSlowReaderPausesTheExecutionOfCommands() throws Exception {
        start(builder());
        try (Socket socket = new Socket()) {
            socket.setReceiveBufferSize(64 * 1024);
            socket.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), server.port()));
            int count = 600;
            int size = 100_000;
            write(socket, ("big " + size + "\r\n").repeat(count));
            await().untilAtomic(commands, greaterThan(5));
            await().during(Duration.ofMillis(300)).until(() -> commands.get() < 300);
            InputStream in = socket.getInputStream();
            long expected = (long) count * ("$" + size + "\r\n\r\n").length() + (long) count * size;
            long read = 0;
            byte[] chunk = new byte[1 << 20];
            while (read < expected) {
                read += in.read(chunk);
            }
            assertThat(read).isEqualTo(expected);
            assertThat(commands).hasValue(count);
        }
    }

    /** As redis-py. The requests and the replies are both larger than the buffers of the sockets. */
    @Test
    void aClientMaySendAllCommandsBeforeItReads() throws Exception {
        start(builder());
        try (Socket socket = new Socket()) {
            socket.setReceiveBufferSize(64 * 1024);
            socket.setSendBufferSize(64 * 1024);
            socket.setSoTimeout(30_000);
            socket.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), server.port()));
            StringBuilder requests = new StringBuilder();
            StringBuilder replies = new StringBuilder();
            for (int i = 0; i < 2_000; i++) {
                String text = "$8000\r\n" + "x".repeat(7_994) + (100_000 + i) + "\r\n";
                requests.append("*2\r\n$4\r\nECHO\r\n").append(text);
                replies.append(text);
            }
            FutureTask<Void> sending = new FutureTask<>(() -> {
                write(socket, requests + "QUIT\r\n");
                return null;
            });
            new Thread(sending).start();
            sending.get(30, SECONDS);
            assertThat(readAll(socket).equals(replies + "+OK\r\n")).isTrue();
        }
    }

    /** A client that receives no error, but only a broken connection, would send the same request forever. */
    @Test
    void aRequestThatIsTooLargeGetsAnErrorAndTheConnectionStaysUsable() throws Exception {
        start(builder());
        try (Socket socket = dial(server.port())) {
            StringBuilder request = new StringBuilder("*201\r\n$4\r\nMSET\r\n");
            String value = "$100000\r\n" + "v".repeat(100_000) + "\r\n";
            for (int i = 0; i < 100; i++) {
                request.append("$2\r\nkk\r\n").append(value);
            }
            write(socket, request + "*1\r\n$4\r\nPING\r\nQUIT\r\n");
            assertThat(readAll(socket))
                    .isEqualTo("-ERR request of 10000204 bytes is larger than the limit of 8519680 bytes; send fewer or"
                            + " smaller values at once\r\n+PONG\r\n+OK\r\n");
        }
    }

    /** Silent clients must not use up the places of the servers' own protocol. */
    @Test
    void silentConnectionsDoNotKeepTheOtherProtocolOut() throws Exception {
        // One loop, which accepts the connections in their order.
        start(builder()
                .bossAndWorkers(group.next())
                .maxConnections(1)
                .otherProtocol((byte) 0xF7, channel -> channel.pipeline().addLast(new ChannelInboundHandlerAdapter() {
                    @Override
                    public void channelRead(ChannelHandlerContext ctx, Object message) {
                        ctx.writeAndFlush(message);
                    }
                })));
        List<Socket> silent = new ArrayList<>();
        try {
            for (int i = 0; i < 100; i++) {
                silent.add(dial(server.port()));
            }
            try (Socket other = dial(server.port())) {
                other.getOutputStream().write(0xF7);
                assertThat(other.getInputStream().read()).isEqualTo(0xF7);
            }
            assertThat(readAll(silent.get(0))).isEqualTo("-ERR max number of clients reached\r\n");
        } finally {
            for (Socket socket : silent) {
                socket.close();
            }
        }
    }

    @Test
    void repliesToAClientThatHasClosedItsOutput() throws Exception {
        start(builder());
        try (Socket socket = dial(server.port())) {
            write(socket, "hold\r\nping\r\n");
            socket.shutdownOutput();
            await().until(() -> held.size() == 1);
            held.get(0).ok();
            assertThat(readAll(socket)).isEqualTo("+OK\r\n+PONG\r\n");
        }
    }

    @Test
    void aClientHasLeftIfItsInputEnds() throws Exception {
        start(builder());
        try (Socket socket = dial(server.port())) {
            write(socket, "hold\r\n");
            await().until(() -> held.size() == 1);
            ServerConnection connection = (ServerConnection) held.get(0).connection();
            var loop = connection.eventLoop();
            assertThat(loop.submit(connection::hasClientLeft).get()).isFalse();
            socket.shutdownOutput();
            await().until(() -> loop.submit(connection::hasClientLeft).get());
            held.get(0).ok();
        }
    }

    /** Native sockets report the end of the input although the server has paused the connection. */
    @Test
    void executesAllCommandsOfAClientThatHasClosedItsOutput() throws Exception {
        start(builder().backPressure(4, 1_000_000));
        try (Socket socket = dial(server.port())) {
            write(socket, "hold\r\n" + "ping\r\n".repeat(9_000));
            socket.shutdownOutput();
            await().until(() -> held.size() == 1);
            held.get(0).connection().eventLoop().schedule(() -> held.get(0).ok(), 100, MILLISECONDS);
            assertThat(readAll(socket)).isEqualTo("+OK\r\n" + "+PONG\r\n".repeat(9_000));
        }
    }

    @Test
    void refusesMoreConnectionsThanAllowedButNotTheOtherProtocol() throws Exception {
        List<String> otherEvents = new CopyOnWriteArrayList<>();
        start(builder().maxConnections(1).otherProtocol((byte) 0xF7, channel -> channel.pipeline()
                .addLast(new ChannelInboundHandlerAdapter() {
                    @Override
                    public void channelActive(ChannelHandlerContext ctx) {
                        otherEvents.add("active");
                    }

                    @Override
                    public void channelRead(ChannelHandlerContext ctx, Object message) {
                        otherEvents.add("first byte " + ((ByteBuf) message).getUnsignedByte(0));
                        ctx.writeAndFlush(message);
                    }
                })));
        try (RespClient first = connect(RespClient.Options.DEFAULT);
                Socket second = dial(server.port());
                Socket other = dial(server.port())) {
            assertThat(first.send("PING").get().asText()).isEqualTo("PONG");
            write(second, "PING\r\n");
            assertThat(readAll(second)).isEqualTo("-ERR max number of clients reached\r\n");
            other.getOutputStream().write(0xF7);
            assertThat(other.getInputStream().read()).isEqualTo(0xF7);
            assertThat(otherEvents).containsExactly("active", "first byte 247");
            assertThat(server.connectionCount()).isEqualTo(1);
        }
    }

    /** A process that cannot open a file stops. Strangers could stop all servers of a cluster. */
    @Test
    void connectionsLeaveRoomForFiles() throws Exception {
        assumeThat(ManagementFactory.getOperatingSystemMXBean()).isInstanceOf(UnixOperatingSystemMXBean.class);
        long files =
                ((UnixOperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean()).getMaxFileDescriptorCount();
        AtomicReference<OpenConnections> connections = new AtomicReference<>();
        start(builder().maxConnections(Integer.MAX_VALUE).handler(new RespHandler() {
            @Override
            public void opened(OpenConnections opened) {
                connections.set(opened);
            }

            @Override
            public void command(RespConnection c, byte[][] args, Reply reply) {}
        }));
        assertThat(2L * connections.get().max()).isLessThan(files);
        connections.get().setMax(Integer.MAX_VALUE);
        assertThat(2L * connections.get().max()).isLessThan(files);
    }

    @Test
    void pushMessagesArriveBetweenReplies() throws Exception {
        List<RespValue.Push> pushes = new CopyOnWriteArrayList<>();
        start(builder());
        try (RespClient client =
                connect(RespClient.Options.DEFAULT.withProtocol(3).withOnPush(pushes::add))) {
            CompletableFuture<RespValue> answer = client.send("hold");
            await().until(() -> held.size() == 1);
            held.get(0).connection().push(RespValue.push("event", RespValue.integer(7)));
            held.get(0).ok();
            assertThat(answer.get()).isEqualTo(RespValue.ok());
            assertThat(pushes).containsExactly(RespValue.push("event", RespValue.integer(7)));
        }
    }

    @Test
    void aLostConnectionTellsWhichCommandsMayHaveRun() throws Exception {
        start(builder());
        CompletableFuture<Void> closed = new CompletableFuture<>();
        RespClient client = connect(RespClient.Options.DEFAULT.withOnClose(() -> closed.complete(null)));
        CompletableFuture<RespValue> answer = client.send("hold");
        await().until(() -> held.size() == 1);
        held.get(0).connection().close();
        assertThatThrownBy(answer::get).hasCauseInstanceOf(ConnectionLost.class).satisfies(e -> assertThat(
                        ((ConnectionLost) e.getCause()).sent())
                .isTrue());
        closed.get();
        assertThat(client.isOpen()).isFalse();
        assertThatThrownBy(() -> client.send("ping").get())
                .hasCauseInstanceOf(ConnectionLost.class)
                .satisfies(
                        e -> assertThat(((ConnectionLost) e.getCause()).sent()).isFalse());
        assertThat(client.inFlight()).isZero();
    }

    @Test
    void boundsTheCommandsInFlight() throws Exception {
        start(builder());
        try (RespClient client = connect(RespClient.Options.DEFAULT.withMaxInFlight(2))) {
            client.send("hold");
            CompletableFuture<RespValue> second = client.send("ping");
            assertThatThrownBy(() -> client.send("ping").get()).hasCauseInstanceOf(RespClient.TooManyInFlight.class);
            await().until(() -> held.size() == 1);
            held.get(0).ok();
            second.get();
            assertThat(client.send("ping").get().asText()).isEqualTo("PONG");
        }
    }

    @Test
    void connectFailuresNameTheServer() throws Exception {
        table.register(CommandSpec.keyless("hello", -1, "test", "No."), (c, args, reply) -> reply.error("ERR no"));
        start(builder());
        assertThatThrownBy(() -> connect(RespClient.Options.DEFAULT.withProtocol(3)))
                .isInstanceOf(ExecutionException.class)
                .cause()
                .isInstanceOf(IOException.class)
                .hasMessageContaining("HELLO 3 to 127.0.0.1:" + server.port() + " failed: ERR no");
        int port = server.port();
        server.close();
        assertThatThrownBy(() -> RespClient.connect(group, "127.0.0.1", port, RespClient.Options.DEFAULT)
                        .get())
                .hasCauseInstanceOf(ConnectException.class)
                .hasMessageContaining("127.0.0.1:" + port + " refused the connection");
    }

    @Test
    void aSlowNameServiceDoesNotStopTheLoop() throws Exception {
        start(builder());
        CountDownLatch reply = new CountDownLatch(1);
        HostLookup slow = host -> {
            awaitUninterruptibly(reply);
            throw new UnknownHostException(host);
        };
        EventLoop loop = group.next();
        CompletableFuture<RespClient> waiting = RespClient.connect(
                loop, "gone.example", 1, RespClient.Options.DEFAULT.withConnectTimeoutMs(60_000), slow);
        RespClient.connect(loop, "127.0.0.1", server.port(), RespClient.Options.DEFAULT)
                .get(30, SECONDS)
                .close();
        assertThat(waiting).isNotDone();
        reply.countDown();
        assertThatThrownBy(() -> waiting.get(30, SECONDS))
                .hasCauseInstanceOf(UnknownHostException.class)
                .hasMessageContaining("unknown host gone.example");
    }

    @Test
    void theConnectTimeOutIncludesTheNameService() {
        CountDownLatch never = new CountDownLatch(1);
        HostLookup silent = host -> {
            awaitUninterruptibly(never);
            return InetAddress.getLoopbackAddress();
        };
        assertThatThrownBy(() -> RespClient.connect(
                                group, "gone.example", 1, RespClient.Options.DEFAULT.withConnectTimeoutMs(50), silent)
                        .get(30, SECONDS))
                .hasCauseInstanceOf(SocketTimeoutException.class)
                .hasMessageContaining("gone.example");
        never.countDown();
    }

    private static void awaitUninterruptibly(CountDownLatch latch) {
        try {
            latch.await();
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }

    @Test
    void anAddressInUseIsNamed() throws Exception {
        start(builder());
        assertThatThrownBy(() -> builder().port(server.port()).start())
                .isInstanceOf(BindException.class)
                .hasMessageStartingWith("cannot listen at 127.0.0.1:" + server.port() + ": Address already in use");
    }

    @Test
    void closingSendsDueRepliesAndClosesAllConnections() throws Exception {
        start(builder().closeGraceMs(60_000));
        try (RespClient client = connect(RespClient.Options.DEFAULT);
                RespClient idle = connect(RespClient.Options.DEFAULT)) {
            assertThat(idle.send("PING").get().asText()).isEqualTo("PONG");
            CompletableFuture<RespValue> answer = client.send("hold");
            await().until(() -> held.size() == 1);
            held.get(0).connection().eventLoop().schedule(() -> held.get(0).ok(), 50, MILLISECONDS);
            server.close();
            assertThat(answer.get()).isEqualTo(RespValue.ok());
            assertThat(disconnected).hasValue(2);
            await().until(() -> !client.isOpen() && !idle.isOpen());
        }
    }

    @Test
    void closingDoesNotWaitForeverForReplies() throws Exception {
        start(builder().closeGraceMs(50));
        try (RespClient client = connect(RespClient.Options.DEFAULT)) {
            CompletableFuture<RespValue> answer = client.send("hold");
            await().until(() -> held.size() == 1);
            server.close();
            assertThatThrownBy(answer::get).hasCauseInstanceOf(ConnectionLost.class);
            held.get(0).ok();
        }
    }

    @Test
    void ownLoopsEndWithTheServer() throws Exception {
        RespServer own = RespServer.builder().handler(table).start();
        try (Socket socket = dial(own.port())) {
            write(socket, "PING\r\nQUIT\r\n");
            assertThat(readAll(socket)).isEqualTo("+PONG\r\n+OK\r\n");
        }
        own.close();
        // Netty reports the end of a loop shortly before its thread ends.
        await().until(() -> Thread.getAllStackTraces().keySet().stream()
                .noneMatch(thread -> thread.getName().startsWith("raftkv-resp-loop")));
    }
}
