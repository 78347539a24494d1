package io.raftkv.coordinator.jgroups;

import io.raftkv.net.tls.PeerKey;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jgroups.PhysicalAddress;
import org.jgroups.protocols.FD_ALL3;
import org.jgroups.protocols.FD_SOCK2;
import org.jgroups.protocols.FRAG4;
import org.jgroups.protocols.MERGE3;
import org.jgroups.protocols.MFC;
import org.jgroups.protocols.PerDestinationBundler;
import org.jgroups.protocols.TCP;
import org.jgroups.protocols.TCPPING;
import org.jgroups.protocols.UFC;
import org.jgroups.protocols.UNICAST3;
import org.jgroups.protocols.VERIFY_SUSPECT2;
import org.jgroups.protocols.pbcast.GMS;
import org.jgroups.protocols.pbcast.NAKACK2;
import org.jgroups.protocols.pbcast.STABLE;
import org.jgroups.stack.IpAddress;
import org.jgroups.stack.Protocol;
import org.jgroups.stack.ProtocolStack;
import org.jgroups.util.DefaultThreadFactory;
import org.jspecify.annotations.Nullable;

/** Configures the protocols of the channel. Comments give the reason for settings that differ from the default. */
final class ChannelStack {
    /** Nodes that start together often begin with separate views. Merging these must not delay the start. */
    private static final int MERGE_MIN_MS = 300;

    private static final int MERGE_MAX_MS = 1_000;
    /** How long the first node searches for others. A longer search only delays the start, because views merge later. */
    private static final int JOIN_TIMEOUT_MS = 300;
    /** A node cannot send while it joins, and JGroups repeats the request also to a member that has left. It stops after two. */
    private static final int JOIN_ATTEMPTS = 3;
    /** No node joins or leaves while JGroups waits for the acknowledgements of a view. Nothing here depends on them. */
    private static final int VIEW_ACK_MS = 200;

    private static final int CONNECT_TIMEOUT_MS = 300;
    private static final int SILENCE_MS = 3_000;
    /** The distance of the failure detector's port. Another cluster on this host may use the port, hence the range. */
    private static final int DETECTOR_PORT_OFFSET = 100;

    private static final int DETECTOR_PORT_RANGE = 50;
    private static final int FRAGMENT_BYTES = 60_000;

    private ChannelStack() {}

    static List<Protocol> protocols(NodeChannel.Options options) throws UnknownHostException {
        InetAddress host = InetAddress.getByName(options.host());
        List<Protocol> stack = new ArrayList<>();
        stack.add(transport(host, options.port(), options.peerKey()));
        stack.add(discovery(options.clusterName(), host, options.port(), options.peers()));
        stack.add(new MERGE3().setMinInterval(MERGE_MIN_MS).setMaxInterval(MERGE_MAX_MS));
        if (options.peerKey() == null) {
            FD_SOCK2 sockets = new FD_SOCK2().setBindAddress(host).setOffset(DETECTOR_PORT_OFFSET);
            stack.add(sockets.setPortRange(DETECTOR_PORT_RANGE));
        }
        stack.add(new FD_ALL3().setTimeout(SILENCE_MS).setInterval(500));
        // A wrong suspicion costs only a merge, so a short check is sufficient.
        stack.add(new VERIFY_SUSPECT2().setTimeout(200));
        stack.add(new NAKACK2().useMcastXmit(false));
        stack.add(new UNICAST3());
        stack.add(new STABLE());
        stack.add(new GMS()
                .setJoinTimeout(JOIN_TIMEOUT_MS)
                .setMaxJoinAttempts(JOIN_ATTEMPTS)
                .setViewAckCollectionTimeout(VIEW_ACK_MS)
                .printLocalAddress(false));
        stack.add(new MFC());
        stack.add(new UFC());
        FRAG4 fragments = new FRAG4();
        fragments.setFragSize(FRAGMENT_BYTES);
        stack.add(fragments);
        return stack;
    }

    private static Protocol transport(InetAddress host, int port, @Nullable PeerKey peerKey) {
        TCP tcp = new TCP();
        tcp.setBindAddress(host);
        tcp.setBindPort(port);
        // Peers expect this node at a known port, so a port that is in use must be an error.
        tcp.setPortRange(0);
        tcp.tcpNodelay(true);
        tcp.setSockConnTimeout(CONNECT_TIMEOUT_MS);
        tcp.useVirtualThreads(false);
        if (Thread.currentThread().isDaemon()) {
            tcp.setThreadFactory(new Daemons());
        }
        tcp.getThreadPool().setMaxThreads(20);
        PerDestinationBundler bundler = new PerDestinationBundler();
        // One thread per peer. A single thread would block on each connection to an unreachable host, and delay the
        // frames to all other peers.
        bundler.useSingleSenderThread(false);
        tcp.setBundler(bundler);
        tcp.setSocketFactory(new NodeSockets(peerKey));
        if (peerKey != null) {
            // Replaces FD_SOCK2, whose port cannot use TLS.
            tcp.enableSuspectEvents(true);
        }
        return tcp;
    }

    /**
     * Replaces the further addresses at which to search for peers.
     *
     * @param listed the configured addresses, which stay
     * @param known the further addresses
     */
    static void know(ProtocolStack stack, List<InetSocketAddress> listed, Collection<InetSocketAddress> known) {
        NeighbourPing ping = stack.findProtocol(NeighbourPing.class);
        if (ping != null) {
            ping.know(physical(known));
            return;
        }
        Set<InetSocketAddress> all = new LinkedHashSet<>(listed);
        all.addAll(known);
        TCPPING listing = stack.findProtocol(TCPPING.class);
        listing.setInitialHosts2(physical(all));
    }

    /** Leaves out names that have no address yet. */
    static List<PhysicalAddress> physical(Collection<InetSocketAddress> addresses) {
        return addresses.stream()
                .filter(address -> !address.isUnresolved())
                .<PhysicalAddress>map(IpAddress::new)
                .toList();
    }

    private static Protocol discovery(String clusterName, InetAddress host, int port, List<InetSocketAddress> peers) {
        if (peers.isEmpty()) {
            return new NeighbourPing(clusterName, host, port).asyncDiscovery(true);
        }
        TCPPING listed = new TCPPING();
        listed.setInitialHosts2(physical(peers));
        listed.setPortRange(0);
        // A new node may know only one peer. Without the addresses of the others, a merge would split their view.
        listed.returnEntireCache(true);
        return listed.asyncDiscovery(true);
    }

    /** A node that a daemon thread has started must not keep the JVM alive. */
    private static final class Daemons extends DefaultThreadFactory {
        Daemons() {
            super("jgroups", true, true);
        }

        @Override
        protected Thread newThread(Runnable task, String name, String address, String cluster) {
            // A subclass, because the bundler of JGroups clears the flag of a plain Thread.
            Thread thread = new Thread(task, getThreadName(name, address, cluster)) {};
            thread.setDaemon(true);
            return thread;
        }
    }
}
