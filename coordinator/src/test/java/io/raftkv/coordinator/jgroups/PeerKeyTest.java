package io.raftkv.coordinator.jgroups;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.net.tls.CertificateBuilder;
import io.raftkv.net.tls.IssuedCertificate;
import io.raftkv.net.tls.PeerKey;
import io.raftkv.testkit.FreePorts;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Connects nodes with the same and with other peer keys. */
@Timeout(180)
class PeerKeyTest {
    private static final Duration LONG = Duration.ofSeconds(50);

    private final String name = "test-" + UUID.randomUUID();
    private final List<AutoCloseable> open = new ArrayList<>();

    @TempDir
    Path folder;

    @AfterEach
    void close() throws Exception {
        for (AutoCloseable one : open) {
            one.close();
        }
    }

    private final class Node implements NodeChannel.Listener {
        final AtomicInteger received = new AtomicInteger();
        final NodeChannel channel;

        Node(long id, int port, List<InetSocketAddress> peers, PeerKey key) throws IOException {
            channel = new NodeChannel(new NodeChannel.Options(name, id, "127.0.0.1", port, peers, List.of(), key));
            channel.connect(this);
            open.add(channel);
        }

        @Override
        public void received(long node, FrameType type, ByteBuffer body) {
            received.incrementAndGet();
        }

        @Override
        public void viewChanged() {}

        @Override
        public void linkChanged(long node, boolean up) {}

        boolean hears(Node... others) {
            for (Node other : others) {
                other.channel.sendToAll(ByteBuffer.allocate(1));
            }
            return channel.reachable().size() == others.length;
        }
    }

    private PeerKey newKey(String file) throws IOException {
        IssuedCertificate made = CertificateBuilder.named("members").selfSigned();
        return PeerKey.open(Files.writeString(folder.resolve(file), made.pem()));
    }

    private static InetSocketAddress at(int port) {
        return new InetSocketAddress("127.0.0.1", port);
    }

    @Test
    @Tag("full")
    void onlyNodesWithTheSameKeyConnect() throws IOException {
        List<Integer> ports = List.of(FreePorts.next(), FreePorts.next(), FreePorts.next(), FreePorts.next());
        List<InetSocketAddress> peers = ports.stream().map(PeerKeyTest::at).toList();
        PeerKey key = newKey("ours.pem");
        Node stranger = new Node(4, ports.get(3), peers, newKey("theirs.pem"));
        Node plain = new Node(5, FreePorts.next(), peers, null);
        Node one = new Node(1, ports.get(0), peers, key);
        Node two = new Node(2, ports.get(1), peers, key);
        Awaitility.await().atMost(LONG).until(() -> one.hears(two) && two.hears(one));
        // Strangers that connect and say nothing do not keep a third node out.
        for (int i = 0; i < 300; i++) {
            open.add(new Socket("127.0.0.1", ports.get(i % 2)));
        }
        Node three = new Node(3, ports.get(2), peers, key);
        Awaitility.await().atMost(LONG).until(() -> three.hears(one, two) && one.hears(two, three));
        stranger.channel.sendToAll(ByteBuffer.allocate(1));
        plain.channel.sendToAll(ByteBuffer.allocate(1));
        assertThat(stranger.received).hasValue(0);
        assertThat(plain.received).hasValue(0);
        assertThat(stranger.channel.reachable()).isEmpty();
        assertThat(one.channel.reachable()).containsExactlyInAnyOrder(2L, 3L);
    }

    /**
     * JGroups detects the end of a process by its connection, also without the port of FD_SOCK2. It would need 3 seconds to detect the
     * silence. Measures until it succeeds, because a busy machine delays threads.
     */
    @Test
    void aClosedNodeIsUnreachableAtOnce() throws Exception {
        List<Integer> ports = List.of(FreePorts.next(), FreePorts.next());
        List<InetSocketAddress> peers = ports.stream().map(PeerKeyTest::at).toList();
        PeerKey key = newKey("ours.pem");
        Node one = new Node(1, ports.get(0), peers, key);
        Awaitility.await().atMost(LONG).until(() -> {
            Node two = new Node(2, ports.get(1), peers, key);
            Awaitility.await().atMost(LONG).until(() -> one.hears(two) && two.hears(one));
            long start = System.nanoTime();
            two.channel.close();
            Awaitility.await().atMost(LONG).until(() -> one.channel.reachable().isEmpty());
            return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - start) < 3_000;
        });
    }
}
