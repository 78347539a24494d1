package io.raftkv.coordinator.jgroups;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftkv.testkit.FreePorts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import org.awaitility.Awaitility;
import org.jgroups.BytesMessage;
import org.jgroups.JChannel;
import org.jgroups.Message;
import org.jgroups.Receiver;
import org.jgroups.protocols.PerDestinationBundler;
import org.jgroups.protocols.TCP;
import org.jgroups.protocols.UNICAST3;
import org.jgroups.stack.IpAddress;
import org.jgroups.stack.Protocol;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Uses real channels on the loopback interface. */
@Timeout(180)
class NodeChannelTest {
    /** On a busy machine, JGroups can split the group, and merges it only now and then. */
    private static final Duration LONG = Duration.ofSeconds(50);

    private static final UUID CLUSTER = new UUID(1, 2);
    private final String name = "test-" + UUID.randomUUID();
    private final List<Node> nodes = new ArrayList<>();

    private final class Node implements NodeChannel.Listener {
        final List<String> heard = new CopyOnWriteArrayList<>();
        final NodeChannel channel;

        Node(long id, UUID cluster, int port, List<InetSocketAddress> peers) throws IOException {
            channel = new NodeChannel(new NodeChannel.Options(name, id, "127.0.0.1", port, peers, List.of(), null));
            channel.connect(this);
            channel.joinCluster(cluster);
            nodes.add(this);
        }

        @Override
        public void received(long node, FrameType type, ByteBuffer body) {
            byte[] bytes = new byte[body.remaining()];
            body.get(bytes);
            heard.add(node + " " + type + " " + (bytes.length > 100 ? bytes.length : new String(bytes, UTF_8)));
        }

        @Override
        public void viewChanged() {}

        @Override
        public void linkChanged(long node, boolean up) {}

        void announcement() {
            channel.sendToAll(ByteBuffer.wrap("hi".getBytes(UTF_8)));
        }

        boolean send(long to, String text) {
            return channel.send(to, FrameType.RAFT, ByteBuffer.wrap(text.getBytes(UTF_8)));
        }
    }

    @AfterEach
    void close() {
        nodes.forEach(node -> node.channel.close());
    }

    /** Sends announcements until each node can reach all others. */
    private void acquaint() {
        Awaitility.await().atMost(LONG).until(() -> {
            nodes.forEach(Node::announcement);
            return nodes.stream().allMatch(node -> node.channel.reachable().size() == nodes.size() - 1);
        });
    }

    /** A single thread would block on an unreachable host, and delay the frames to all other peers. */
    @Test
    void eachPeerHasItsOwnSenderThread() throws IOException {
        NodeChannel.Options options = new NodeChannel.Options("c", 1, "127.0.0.1", 0, List.of(), List.of(), null);
        TCP transport = (TCP) ChannelStack.protocols(options).get(0);
        assertThat(transport.getBundler())
                .isInstanceOfSatisfying(
                        PerDestinationBundler.class,
                        bundler -> assertThat(bundler.useSingleSenderThread()).isFalse());
    }

    @Test
    void framesArriveWholeAndInOrderByNodeId() throws IOException {
        Node one = new Node(1, CLUSTER, FreePorts.next(), List.of());
        Node two = new Node(2, CLUSTER, FreePorts.next(), List.of());
        new Node(3, CLUSTER, FreePorts.next(), List.of());
        assertThat(one.send(99, "to nobody")).isFalse();
        acquaint();
        two.heard.clear();
        for (int i = 0; i < 200; i++) {
            assertThat(one.send(2, "frame " + i)).isTrue();
        }
        assertThat(one.send(2, "x".repeat(3_000_000))).isTrue();
        Awaitility.await().atMost(LONG).until(() -> raft(two).size() == 201);
        for (int i = 0; i < 200; i++) {
            assertThat(raft(two).get(i)).isEqualTo("1 RAFT frame " + i);
        }
        assertThat(raft(two).get(200)).isEqualTo("1 RAFT 3000000");
        assertThat(two.send(1, "received")).isTrue();
        Awaitility.await().atMost(LONG).until(() -> one.channel.queuedBytes(2) == 0);
    }

    @Test
    void aDeadPeerCostsOneWindowAndGetsFramesAfterItsRestart() throws IOException {
        Node one = new Node(1, CLUSTER, FreePorts.next(), List.of());
        new Node(2, CLUSTER, FreePorts.next(), List.of());
        acquaint();
        nodes.remove(1).channel.close();
        Awaitility.await().atMost(LONG).until(() -> one.channel.reachable().isEmpty());

        for (int i = 0; i < 20_000; i++) {
            one.send(2, i % 100 == 0 ? "x".repeat(50_000) : "heartbeat");
        }
        Awaitility.await()
                .atMost(LONG)
                .untilAsserted(() -> assertThat(one.channel.queuedBytes(2))
                        .isBetween((long) NodeChannel.WINDOW_BYTES, NodeChannel.WINDOW_BYTES + 51_000L));

        Node again = new Node(2, CLUSTER, FreePorts.next(), List.of());
        acquaint();
        assertThat(one.send(2, "x".repeat(1_000_000))).isTrue();
        Awaitility.await().atMost(LONG).until(() -> raft(again).contains("1 RAFT 1000000"));
    }

    private static List<String> raft(Node node) {
        return node.heard.stream().filter(text -> text.contains("RAFT")).toList();
    }

    @Test
    void refusesFramesOfAnotherClusterButNotItsAnnouncements() throws IOException {
        Node one = new Node(1, CLUSTER, FreePorts.next(), List.of());
        Node foreign = new Node(2, new UUID(3, 4), FreePorts.next(), List.of());
        acquaint();
        assertThat(foreign.send(1, "from elsewhere")).isTrue();
        foreign.channel.joinCluster(CLUSTER);
        assertThat(foreign.send(1, "from here")).isTrue();
        Awaitility.await().atMost(LONG).until(() -> !raft(one).isEmpty());
        assertThat(raft(one)).containsExactly("2 RAFT from here");
        assertThat(one.heard).contains("2 ANNOUNCEMENT hi");
    }

    @Test
    void aLateNodeThatKnowsOnePeerFindsAll() throws IOException {
        List<InetSocketAddress> first = new ArrayList<>();
        for (int id = 1; id <= 3; id++) {
            int port = FreePorts.next();
            first.add(new InetSocketAddress("127.0.0.1", port));
            new Node(id, CLUSTER, port, first);
        }
        acquaint();
        int port = FreePorts.next();
        Node late = new Node(4, CLUSTER, port, List.of(new InetSocketAddress("127.0.0.1", port)));

        late.channel.know(List.of(first.get(2)));

        acquaint();
        assertThat(late.channel.reachable()).containsExactly(1L, 2L, 3L);
    }

    @Test
    void configuredPeersFindEachOther() throws IOException {
        List<InetSocketAddress> peers = new ArrayList<>();
        for (int i = 0; i < 3; i++) {
            peers.add(new InetSocketAddress("127.0.0.1", FreePorts.next()));
        }
        for (int i = 0; i < 3; i++) {
            new Node(i + 1, CLUSTER, peers.get(i).getPort(), peers);
        }
        acquaint();
        nodes.remove(2).channel.close();
        Awaitility.await()
                .atMost(LONG)
                .until(() -> nodes.get(0).channel.reachable().equals(java.util.Set.of(2L)));
    }

    @Test
    @Tag("full")
    void findsAPeerAtAnAddressThatIsAddedLater() throws IOException {
        List<InetSocketAddress> ports = new ArrayList<>();
        for (int i = 0; i < 3; i++) {
            ports.add(new InetSocketAddress("127.0.0.1", FreePorts.next()));
        }
        for (int i = 0; i < 3; i++) {
            new Node(i + 1, CLUSTER, ports.get(i).getPort(), List.of(ports.get(i)));
        }
        nodes.get(0).channel.know(List.of(ports.get(1)));
        Awaitility.await().atMost(LONG).until(() -> {
            nodes.forEach(Node::announcement);
            return nodes.get(0).channel.reachable().equals(java.util.Set.of(2L))
                    && nodes.get(1).channel.reachable().equals(java.util.Set.of(1L));
        });
        nodes.get(0).channel.know(List.of(ports.get(1), ports.get(2)));
        nodes.get(1).channel.know(List.of(ports.get(2)));
        acquaint();
    }

    /** The peer has no protocol for views, like a node whose merge is delayed. */
    @Test
    void framesReachAKnownNodeOutsideTheView() throws Exception {
        int port = FreePorts.next();
        List<InetSocketAddress> peers = List.of(new InetSocketAddress("127.0.0.1", port));
        List<Protocol> stack =
                ChannelStack.protocols(new NodeChannel.Options(name, 2, "127.0.0.1", port, peers, List.of(), null));
        List<FrameType> received = new CopyOnWriteArrayList<>();
        try (JChannel peer = new JChannel(stack.get(0), stack.get(1), new UNICAST3())) {
            peer.setReceiver(new Receiver() {
                @Override
                public void receive(Message message) {
                    ByteBuffer frame = ByteBuffer.wrap(message.getArray(), message.getOffset(), message.getLength());
                    received.add(FrameHeader.takeFrom(frame).type());
                }
            });
            peer.connect(name);
            int own = FreePorts.next();
            Node one = new Node(1, CLUSTER, own, List.of(new InetSocketAddress("127.0.0.1", own)));
            one.channel.know(peers);
            ByteBuffer announcement = ByteBuffer.allocate(FrameHeader.BYTES);
            new FrameHeader(FrameType.ANNOUNCEMENT, CLUSTER, 2).putTo(announcement);

            Awaitility.await().atMost(LONG).until(() -> {
                one.announcement();
                peer.send(new BytesMessage(new IpAddress("127.0.0.1", own), announcement.array())
                        .setFlag(Message.Flag.NO_RELIABILITY));
                one.send(2, "vote");
                return received.containsAll(List.of(FrameType.ANNOUNCEMENT, FrameType.RAFT));
            });
            assertThat(one.channel.reachable()).isEmpty();
        }
    }

    @Test
    void theErrorNamesAPortThatIsInUse() throws IOException {
        try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            int port = taken.getLocalPort();
            assertThatThrownBy(() -> new Node(1, CLUSTER, port, List.of()))
                    .isInstanceOf(IOException.class)
                    .hasMessageContaining("cannot open port " + port)
                    .hasMessageNotContaining("--"); // Several commands start nodes, with different options.
        }
    }
}
