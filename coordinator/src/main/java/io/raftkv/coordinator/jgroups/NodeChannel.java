package io.raftkv.coordinator.jgroups;

import io.raftkv.net.tls.PeerKey;
import io.raftkv.protocol.ClusterKey;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.jgroups.Address;
import org.jgroups.BytesMessage;
import org.jgroups.JChannel;
import org.jgroups.Message;
import org.jgroups.PhysicalAddress;
import org.jgroups.Receiver;
import org.jgroups.View;
import org.jgroups.protocols.UNICAST3;
import org.jgroups.util.MessageBatch;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends frames between the nodes of a coordinator, over a JGroups channel. Nodes are addressed by their persistent ids. The JGroups
 * address of a node is taken from the last frame that it sent. Frames need no common view, which can take seconds after a restart.
 *
 * <p>Frames of one sender arrive in order. A frame is dropped if the address of the peer is not known, or its queue is full.
 *
 * <p>JGroups keeps each frame until the peer has acknowledged it, and has no limit for a peer outside its view. So such a peer is <i>silent</i>
 * after {@link #WINDOW_BYTES} without a frame from it. It then gets only short frames of Raft, in any order, and JGroups keeps none of them.
 *
 * <p>Threads: any. The listener is called on threads of JGroups and must not block.
 */
public final class NodeChannel implements AutoCloseable {
    /** The bytes that may be on their way to a peer before its senders should wait. */
    public static final int WINDOW_BYTES = 512 << 10;

    private static final Logger LOG = LoggerFactory.getLogger(NodeChannel.class);
    private static final long MAX_QUEUED_BYTES = 64L * 1024 * 1024;
    /**
     * Announcements overtake other frames and need no credits. They are repeated anyway, so JGroups does not number them: a node drops
     * those of a new member until it has the new view, and that gap would block later views until a retransmission.
     */
    private static final Message.Flag[] ANNOUNCEMENT_FLAGS = {
        Message.Flag.OOB, Message.Flag.NO_FC, Message.Flag.NO_RELIABILITY
    };

    private static final Message.Flag[] SILENT_FLAGS = {Message.Flag.NO_RELIABILITY, Message.Flag.NO_FC};
    /** Heartbeats and votes are shorter. */
    private static final int SHORT_BYTES = 512;
    /** The heap of a message of JGroups, besides its frame. */
    private static final int MESSAGE_BYTES = 256;

    private final Options options;
    private final JChannel channel;
    private final Map<Long, Address> addresses = new ConcurrentHashMap<>();
    private final Map<Long, Outlet> outlets = new ConcurrentHashMap<>();
    private final Set<String> refusedOnce = ConcurrentHashMap.newKeySet();
    private final SendQueue announcements;
    private volatile List<PhysicalAddress> known = List.of();
    private volatile Set<Address> view = Set.of();
    private volatile UUID clusterId = FrameHeader.NO_CLUSTER;
    private volatile boolean closed;

    /**
     * The settings of a channel.
     *
     * @param clusterName only channels with the same name connect
     * @param node the id of this node
     * @param host the host to listen on, and to search for other nodes
     * @param port the port to listen on
     * @param peers the addresses of the peers; empty to search for them
     * @param known further addresses, from the last run of this node
     * @param peerKey the key that all nodes must have; null to accept all
     */
    public record Options(
            String clusterName,
            long node,
            String host,
            int port,
            List<InetSocketAddress> peers,
            List<InetSocketAddress> known,
            @Nullable PeerKey peerKey) {
        public Options {
            // Strangers could answer a search by multicast, so it is not used with a peer key.
            peers = peers.isEmpty() && peerKey != null ? NeighbourPing.neighbours(host, port) : List.copyOf(peers);
            known = List.copyOf(known);
        }
    }

    /** Receives frames and changes. Called on threads of JGroups, and must not block. */
    public interface Listener {
        /** A frame of this cluster has arrived, or an announcement of any cluster. The listener may keep the body. */
        void received(long node, FrameType type, ByteBuffer body);

        /** Other nodes may have joined and need an announcement. */
        void viewChanged();

        /** A peer became reachable or unreachable: a hint. */
        void linkChanged(long node, boolean up);
    }

    /**
     * Sets up a channel that is not connected yet: frames that are sent are dropped.
     *
     * @throws IOException if the options cannot be used
     */
    public NodeChannel(Options options) throws IOException {
        this.options = options;
        try {
            channel = new JChannel(ChannelStack.protocols(options));
        } catch (IOException e) {
            throw e;
        } catch (Exception e) { // JChannel declares no narrower exception.
            throw new IOException("cannot set up the channel between coordinator nodes: " + e.getMessage(), e);
        }
        announcements = new SendQueue("raftkv-coordinator-announcement", MAX_QUEUED_BYTES, this::announce);
    }

    /**
     * Connects; returns once this node is in a view, alone or with others.
     *
     * @throws IOException if the port is taken, or the network cannot be used; the channel must then be closed
     */
    public void connect(Listener listener) throws IOException {
        channel.setReceiver(new Inlet(listener));
        if (!options.known().isEmpty()) {
            know(options.known());
        }
        try {
            channel.connect(options.clusterName());
        } catch (Exception e) { // JChannel declares no narrower exception.
            throw new IOException(
                    "cannot open port " + options.port() + " of " + options.host()
                            + " for the other coordinator nodes: " + e.getMessage()
                            + "; if another process has it, end that process, or choose other ports for this node",
                    e);
        }
    }

    /** Marks all later frames with this cluster id, and refuses frames of other clusters. */
    public void joinCluster(UUID cluster) {
        clusterId = cluster;
    }

    /**
     * Replaces the further addresses at which to search for peers, and resolves the names of the configured peers again, which may block.
     * Peers that were found once stay connected; the addresses matter before that, and after a long partition.
     */
    public void know(Collection<InetSocketAddress> peers) {
        List<InetSocketAddress> listed = options.peers().stream()
                .map(peer -> new InetSocketAddress(peer.getHostString(), peer.getPort()))
                .toList();
        ChannelStack.know(channel.getProtocolStack(), listed, peers);
        known = ChannelStack.physical(peers);
    }

    /** Sends a frame to one node; returns false if it was dropped. */
    public boolean send(long node, FrameType type, ByteBuffer body) {
        if (closed || !addresses.containsKey(node)) {
            return false;
        }
        return outlets.computeIfAbsent(node, Outlet::new).offer(type, body);
    }

    /** Sends an announcement to the nodes of the view, and to the addresses of {@link #know}. A node may get it twice, or not at all. */
    public void sendToAll(ByteBuffer body) {
        announcements.offer(frame(FrameType.ANNOUNCEMENT, body));
    }

    /** Returns the heap of the frames to a node that wait here, or that were sent since the last frame from that node. */
    public long queuedBytes(long node) {
        Outlet outlet = outlets.get(node);
        return outlet == null ? 0 : outlet.queue.queuedBytes() + outlet.unansweredBytes.get();
    }

    /** Returns the ids of the nodes that JGroups considers alive, without this node. */
    public Set<Long> reachable() {
        Set<Long> nodes = new TreeSet<>();
        addresses.forEach((node, address) -> {
            if (view.contains(address)) {
                nodes.add(node);
            }
        });
        return nodes;
    }

    private ByteBuffer frame(FrameType type, ByteBuffer body) {
        ByteBuffer frame = ByteBuffer.allocate(FrameHeader.BYTES + body.remaining());
        new FrameHeader(type, clusterId, options.node()).putTo(frame);
        return frame.put(body).flip();
    }

    private void announce(ByteBuffer frame) {
        sendNow(null, frame, ANNOUNCEMENT_FLAGS);
        known.forEach(peer -> sendNow(peer, frame, ANNOUNCEMENT_FLAGS));
    }

    private void sendNow(@Nullable Address to, ByteBuffer frame, Message.Flag... flags) {
        try {
            channel.send(new BytesMessage(to, frame.array(), frame.arrayOffset() + frame.position(), frame.remaining())
                    .setFlag(flags));
            // JChannel declares no narrower exception. The frame is lost, which the protocol allows.
        } catch (Exception e) {
            if (!closed) {
                LOG.debug("could not send a frame to {}", to == null ? "all" : to, e);
            }
        }
    }

    @Override
    public void close() {
        closed = true;
        announcements.close();
        outlets.values().forEach(outlet -> outlet.queue.close());
        channel.close();
        try {
            announcements.join();
            for (Outlet outlet : outlets.values()) {
                outlet.queue.join();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Sends the frames to one node. */
    private final class Outlet {
        private final long node;
        private final AtomicLong unansweredBytes = new AtomicLong();
        private final SendQueue queue;
        /** Whether JGroups may keep frames. Only the thread of the queue uses it. */
        private boolean hasKeptFrames;

        Outlet(long node) {
            this.node = node;
            this.queue =
                    new SendQueue("raftkv-coordinator-send-" + Long.toHexString(node), MAX_QUEUED_BYTES, this::send);
        }

        boolean offer(FrameType type, ByteBuffer body) {
            boolean isAllowed = !isSilent() || type == FrameType.RAFT && queue.queuedBytes() == 0;
            return isAllowed && queue.offer(frame(type, body));
        }

        private void send(ByteBuffer frame) {
            if (!isSilent()) {
                unansweredBytes.addAndGet(MESSAGE_BYTES + frame.remaining());
                hasKeptFrames = true;
                sendNow(address(), frame);
                return;
            }
            if (hasKeptFrames) { // A frozen peer stays in the view for seconds, and gets far more than the window.
                hasKeptFrames = false;
                channel.getProtocolStack()
                        .<UNICAST3>findProtocol(UNICAST3.class)
                        .removeSendConnection(address());
            }
            if (frame.remaining() <= SHORT_BYTES) {
                sendNow(address(), frame, SILENT_FLAGS);
            }
        }

        private boolean isSilent() {
            return unansweredBytes.get() > WINDOW_BYTES && !view.contains(address());
        }

        private Address address() {
            return Objects.requireNonNull(addresses.get(node));
        }
    }

    /** Receives frames and views from JGroups. */
    private final class Inlet implements Receiver {
        private final Listener listener;

        Inlet(Listener listener) {
            this.listener = listener;
        }

        @Override
        public void receive(Message message) {
            byte[] array = message.getArray();
            if (array == null || channel.address().equals(message.getSrc())) {
                return;
            }
            ByteBuffer frame = ByteBuffer.wrap(array, message.getOffset(), message.getLength());
            FrameHeader header = FrameHeader.takeFrom(frame);
            if (header == null) {
                refuse(
                        "unreadable",
                        "refused a frame from " + message.getSrc() + ", because this release cannot read it");
            } else if (header.node() == options.node()) {
                refuse("double", "another coordinator node has the id of this node; its data folder may be a copy");
            } else if (header.type() != FrameType.ANNOUNCEMENT && clusterId.equals(FrameHeader.NO_CLUSTER)) {
                return; // This node has not received the message about its addition. The sender tries again.
            } else if (header.type() != FrameType.ANNOUNCEMENT
                    && !header.clusterId().equals(clusterId)) {
                refuse(
                        header.clusterId() + "/" + header.node(),
                        "refused frames from node " + Long.toHexString(header.node()) + ", which belongs to cluster "
                                + ClusterKey.idOf(header.clusterId().toString()) + " and not to "
                                + ClusterKey.idOf(clusterId.toString()));
            } else {
                learn(header.node(), message.getSrc());
                listener.received(header.node(), header.type(), frame.slice());
            }
        }

        /** Overridden, because the inherited method discards exceptions. */
        @Override
        public void receive(MessageBatch batch) {
            for (Message message : batch) {
                receive(message);
            }
        }

        @Override
        public void viewAccepted(View accepted) {
            Set<Address> before = view;
            view = Set.copyOf(accepted.getMembers());
            addresses.forEach((node, address) -> {
                boolean up = view.contains(address);
                if (up != before.contains(address)) {
                    listener.linkChanged(node, up);
                }
            });
            listener.viewChanged();
        }

        private void learn(long node, Address address) {
            Address before = addresses.put(node, address);
            Outlet outlet = outlets.get(node);
            if (outlet != null) {
                outlet.unansweredBytes.set(0);
            }
            if (!address.equals(before)) {
                LOG.debug("node {} is at {}", Long.toHexString(node), address);
                listener.linkChanged(node, true);
            }
        }

        private void refuse(String key, String text) {
            // Bounded, because a foreign process can produce any number of keys.
            if (refusedOnce.size() < 100 && refusedOnce.add(key)) {
                LOG.warn("{}", text);
            }
        }
    }
}
