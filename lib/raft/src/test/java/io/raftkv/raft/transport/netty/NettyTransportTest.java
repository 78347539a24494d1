package io.raftkv.raft.transport.netty;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.raftkv.net.SocketIo;
import io.raftkv.net.tls.CertificateBuilder;
import io.raftkv.net.tls.IssuedCertificate;
import io.raftkv.net.tls.PeerKey;
import io.raftkv.raft.Bytes;
import io.raftkv.raft.transport.Lane;
import io.raftkv.raft.transport.Transport;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class NettyTransportTest {
    private final EventLoopGroup loops = SocketIo.newLoops(1, new DefaultThreadFactory("test-loop", true));
    private final Map<Long, InetSocketAddress> addresses = new ConcurrentHashMap<>();

    private final class Node implements Transport.Receiver, AutoCloseable {
        final NettyTransport transport;
        final Queue<String> events = new ConcurrentLinkedQueue<>();
        final AtomicLong reserved = new AtomicLong();
        volatile int room = Integer.MAX_VALUE;

        Node(String cluster, long id) throws IOException {
            this(cluster, id, null);
        }

        Node(String cluster, long id, @Nullable PeerKey key) throws IOException {
            transport = new NettyTransport(cluster, id, loops, addresses::get, 400).secure(key);
            transport.start(this);
            addresses.put(
                    id, new InetSocketAddress("127.0.0.1", transport.listen(new InetSocketAddress("127.0.0.1", 0))));
        }

        @Override
        public boolean reserve(int frameBytes) {
            boolean fits = frameBytes <= room;
            reserved.addAndGet(fits ? frameBytes : 0);
            return fits;
        }

        @Override
        public void release(int frameBytes) {
            reserved.addAndGet(-frameBytes);
        }

        @Override
        public void received(long server, ByteBuffer frame) {
            events.add(server + ":" + StandardCharsets.UTF_8.decode(frame));
        }

        @Override
        public void linkChanged(long server, boolean up) {
            events.add(server + (up ? " up" : " down"));
        }

        void send(long to, String text) {
            send(to, Lane.CONTROL, text);
        }

        void send(long to, Lane lane, String text) {
            transport.send(to, lane, ByteBuffer.wrap(text.getBytes(StandardCharsets.UTF_8)));
        }

        @Override
        public void close() {
            transport.close();
        }
    }

    private static PeerKey newKey(Path file) throws IOException {
        IssuedCertificate made = CertificateBuilder.named("members").selfSigned();
        return PeerKey.open(Files.writeString(file, made.pem()));
    }

    @Test
    @Tag("full")
    void linksWithAPeerKeyRefuseServersWithoutIt(@TempDir Path folder) throws IOException {
        PeerKey key = newKey(folder.resolve("ours.pem"));
        try (Node one = new Node("c", 1, key);
                Node two = new Node("c", 2, key);
                Node plain = new Node("c", 3);
                Node stranger = new Node("c", 4, newKey(folder.resolve("theirs.pem")))) {
            await().until(() -> {
                plain.send(1, "plain");
                stranger.send(1, "stranger");
                two.send(1, "two");
                return one.events.contains("2:two");
            });
            assertThat(one.events).noneMatch(event -> event.startsWith("3") || event.startsWith("4"));
        }
    }

    @AfterEach
    void stop() {
        loops.shutdownGracefully(0, 1, TimeUnit.SECONDS).awaitUninterruptibly();
    }

    @Test
    void deliversFramesInOrderAndReportsABrokenLink() throws IOException {
        try (Node a = new Node("c", 1)) {
            Node b = new Node("c", 2);
            await().until(() -> {
                a.send(2, "hello");
                return b.events.contains("1:hello");
            });
            String inPieces = "0123456789".repeat(100_000);
            a.send(2, inPieces);
            a.send(2, "x");
            a.send(2, "y");
            await().until(() -> b.events.contains("1:y"));
            assertThat(String.join(" ", b.events)).endsWith("1:" + inPieces + " 1:x 1:y");
            await().until(() -> a.transport.queuedBytes(2) == 0);
            b.close();
            await().until(() -> a.events.contains("2 down"));
        }
    }

    @Test
    void skipsAFrameWithoutRoomAndKeepsTheLink() throws IOException {
        try (Node a = new Node("c", 1);
                Node b = new Node("c", 2)) {
            b.room = 1_000;
            await().until(() -> {
                a.send(2, "hello");
                return b.events.contains("1:hello");
            });

            a.send(2, "x".repeat(1_000_000));
            a.transport.send(2, Lane.CONTROL, StandardCharsets.UTF_8.encode("head "), Bytes.utf8("tail"));

            await().until(() -> b.events.contains("1:head tail"));
            assertThat(b.events).containsOnly("1 up", "1:hello", "1:head tail");
            assertThat(b.reserved).hasValue(0);
        }
    }

    @Test
    void releasesAFrameWhoseSenderStops() throws IOException {
        try (Node b = new Node("c", 2)) {
            EmbeddedChannel link = new EmbeddedChannel(new InboundLink(b.transport));
            link.freezeTime();
            ByteBuf begin = Unpooled.buffer();
            new Handshake(Lane.CONTROL, 1, 2, "c").writeTo(begin);
            link.writeInbound(begin.writeInt(1_000_000));
            for (int i = 0; i < 5; i++) {
                link.writeInbound(Unpooled.buffer().writeZero(100));
                link.advanceTimeBy(OutboundLink.STALLED_NANOS, TimeUnit.NANOSECONDS);
                link.runPendingTasks();
                assertThat(b.reserved).as("a slow sender keeps its frame").hasValue(1_000_000);
            }

            link.advanceTimeBy(OutboundLink.STALLED_NANOS, TimeUnit.NANOSECONDS);
            link.runPendingTasks();

            assertThat(link.isOpen()).isFalse();
            link.finishAndReleaseAll();
            assertThat(b.reserved).hasValue(0);
        }
    }

    @Test
    void eachLaneHasItsOwnLink() throws IOException {
        try (Node a = new Node("c", 1);
                Node b = new Node("c", 2)) {
            await().until(() -> {
                a.send(2, Lane.BULK, "piece");
                return b.events.contains("1:piece");
            });
            // Only the bulk link is open, which does not tell whether the peer is alive.
            assertThat(b.events).doesNotContain("1 up");
            assertThat(a.events).isEmpty();
            await().until(() -> {
                a.send(2, "beat");
                return b.events.contains("1:beat");
            });
            assertThat(b.events).contains("1 up");
            assertThat(a.events).containsOnly("2 up");
        }
    }

    /** Sends more than all buffers can hold to a peer that does not read. */
    @Test
    void aFullBulkLinkDoesNotDelayTheControlLink() throws IOException {
        try (Node a = new Node("c", 1);
                ServerSocket peer = new ServerSocket(0, 10, InetAddress.getLoopbackAddress())) {
            addresses.put(2L, new InetSocketAddress("127.0.0.1", peer.getLocalPort()));
            peer.setSoTimeout(30_000);
            a.send(2, Lane.BULK, "");
            try (Socket bulk = peer.accept()) {
                assertThat(laneOf(bulk)).isEqualTo(Lane.BULK.ordinal());
                bulk.getOutputStream().write(Handshake.Reply.WELCOME.ordinal());
                for (int i = 0; i < 200; i++) {
                    a.send(2, Lane.BULK, "x".repeat(1 << 20));
                }
                a.send(2, "");
                try (Socket control = acceptControl(peer)) {
                    control.getOutputStream().write(Handshake.Reply.WELCOME.ordinal());
                    control.setSoTimeout(30_000);
                    await().until(() -> a.events.contains("2 up"));
                    a.send(2, "beat");
                    assertThat(control.getInputStream().readNBytes(8)).endsWith('b', 'e', 'a', 't');
                }
            }
        }
    }

    /** Skips further bulk links, which the node opens if the peer seems silent because the machine is slow. */
    private static Socket acceptControl(ServerSocket peer) throws IOException {
        while (true) {
            Socket link = peer.accept();
            if (laneOf(link) == Lane.CONTROL.ordinal()) {
                return link;
            }
            link.close();
        }
    }

    /** Reads a complete handshake. */
    private static int laneOf(Socket link) throws IOException {
        return link.getInputStream().readNBytes(hello(1, 2).length)[2];
    }

    @Test
    void refusesAnotherClusterAndAnotherServersAddress() throws IOException {
        try (Node a = new Node("ours", 1);
                Node b = new Node("theirs", 2);
                Node c = new Node("ours", 3)) {
            addresses.put(4L, addresses.get(3L));
            for (int i = 0; i < 3; i++) {
                a.send(2, "hello");
                a.send(4, "hello");
            }
            await().until(() -> {
                a.send(3, "hello");
                return c.events.contains("1:hello");
            });
            assertThat(b.events).isEmpty();
            assertThat(c.events).doesNotContain("4 up");
            assertThat(a.events).doesNotContain("2 up", "4 up");
        }
    }

    @Test
    void closesOnMalformedInput() throws IOException {
        try (Node a = new Node("c", 1);
                Socket socket = new Socket("127.0.0.1", addresses.get(1L).getPort())) {
            socket.setSoTimeout(30_000);
            socket.getOutputStream().write("GET / HTTP/1.1\r\n\r\n".getBytes(StandardCharsets.UTF_8));
            InputStream in = socket.getInputStream();
            assertThat(in.read()).isEqualTo(Handshake.Reply.OTHER_VERSION.ordinal());
            assertThat(in.read()).isEqualTo(-1);
            assertThat(a.events).isEmpty();
        }
    }

    /** Returns the handshake of a peer. */
    private static byte[] hello(long from, long to) {
        ByteBuf hello = Unpooled.buffer();
        new Handshake(Lane.CONTROL, from, to, "c").writeTo(hello);
        byte[] bytes = new byte[hello.readableBytes()];
        hello.readBytes(bytes);
        return bytes;
    }

    /**
     * In one case the peer does not reply to the handshake, in the other it sends nothing at all. Its links may be dead
     * without an error.
     */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("full")
    void opensANewLinkToASilentServer(boolean welcomes) throws IOException {
        try (Node a = new Node("c", 1);
                ServerSocket silent = new ServerSocket(0, 10, InetAddress.getLoopbackAddress())) {
            addresses.put(2L, new InetSocketAddress("127.0.0.1", silent.getLocalPort()));
            silent.setSoTimeout(10);
            List<Socket> links = new ArrayList<>();
            await().pollInterval(Duration.ofMillis(20)).until(() -> {
                a.send(2, "hello");
                try {
                    Socket link = silent.accept();
                    links.add(link);
                    if (welcomes) {
                        link.getOutputStream().write(Handshake.Reply.WELCOME.ordinal());
                    }
                } catch (SocketTimeoutException e) {
                    return false;
                }
                return links.size() == 2;
            });
            for (Socket link : links) {
                link.close();
            }
        }
    }

    /** The peer receives everything that is sent meanwhile, and no loss of the link is reported. */
    @Test
    void aSlowServerKeepsItsLinkUntilANewOneIsOpen() throws IOException {
        try (Node a = new Node("c", 1);
                ServerSocket slow = new ServerSocket(0, 10, InetAddress.getLoopbackAddress())) {
            addresses.put(2L, new InetSocketAddress("127.0.0.1", slow.getLocalPort()));
            slow.setSoTimeout(30_000);
            a.send(2, "");
            try (Socket first = slow.accept()) {
                laneOf(first);
                first.getOutputStream().write(Handshake.Reply.WELCOME.ordinal());
                await().until(() -> a.events.contains("2 up"));
                slow.setSoTimeout(10);
                List<Socket> second = new ArrayList<>();
                await().pollInterval(Duration.ofMillis(20)).until(() -> {
                    a.send(2, "beat");
                    try {
                        second.add(slow.accept());
                    } catch (SocketTimeoutException e) {
                        return false;
                    }
                    return true;
                });
                a.send(2, "last");
                first.setSoTimeout(30_000);
                String onFirst = "";
                while (!onFirst.endsWith("last")) {
                    int length = ByteBuffer.wrap(first.getInputStream().readNBytes(Integer.BYTES))
                            .getInt();
                    onFirst = new String(first.getInputStream().readNBytes(length), StandardCharsets.UTF_8);
                }
                laneOf(second.get(0));
                second.get(0).getOutputStream().write(Handshake.Reply.WELCOME.ordinal());
                assertThat(first.getInputStream().read()).as("closed by now").isEqualTo(-1);
                a.send(2, "new");
                assertThat(second.get(0).getInputStream().readNBytes(7)).endsWith('n', 'e', 'w');
                assertThat(a.events).doesNotContain("2 down");
                second.get(0).close();
            }
        }
    }

    /**
     * A host that can receive but not send does not replace its links, because it receives messages. Its peers receive
     * nothing.
     */
    @Test
    void replacesTheLinkToAServerThatOpensANewOne() throws Exception {
        try (Node a = new Node("c", 1);
                ServerSocket deaf = new ServerSocket(0, 10, InetAddress.getLoopbackAddress())) {
            addresses.put(2L, new InetSocketAddress("127.0.0.1", deaf.getLocalPort()));
            deaf.setSoTimeout(30_000);
            a.send(2, "");
            try (Socket first = deaf.accept()) {
                laneOf(first);
                first.getOutputStream().write(Handshake.Reply.WELCOME.ordinal());
                await().until(() -> a.events.contains("2 up"));
                long upSince = System.nanoTime();
                try (Socket in = linkToFirst()) {
                    assertThat(in.getInputStream().read()).isEqualTo(Handshake.Reply.WELCOME.ordinal());
                    await().until(() -> System.nanoTime() - upSince > 500_000_000L);
                    try (Socket again = linkToFirst();
                            Socket second = deaf.accept()) {
                        assertThat(laneOf(second)).isEqualTo(Lane.CONTROL.ordinal());
                        assertThat(again.getInputStream().read()).isEqualTo(Handshake.Reply.WELCOME.ordinal());
                    }
                }
            }
        }
    }

    private Socket linkToFirst() throws IOException {
        Socket link = new Socket("127.0.0.1", addresses.get(1L).getPort());
        link.setSoTimeout(30_000);
        link.getOutputStream().write(hello(2, 1));
        return link;
    }

    @Test
    void aNewInboundLinkReplacesTheOldOne() throws IOException {
        try (Node a = new Node("c", 1);
                Socket first = new Socket("127.0.0.1", addresses.get(1L).getPort());
                Socket second = new Socket("127.0.0.1", addresses.get(1L).getPort())) {
            for (Socket socket : List.of(first, second)) {
                socket.setSoTimeout(30_000);
                socket.getOutputStream().write(hello(2, 1));
                assertThat(socket.getInputStream().read()).isEqualTo(Handshake.Reply.WELCOME.ordinal());
            }
            assertThat(first.getInputStream().read()).isEqualTo(-1);
            // The end of the old link is not reported, because the peer has a new one.
            await().until(() -> List.copyOf(a.events).equals(List.of("2 up", "2 up")));
            second.shutdownOutput();
            await().until(() -> a.events.contains("2 down"));
        }
    }
}
