package io.raftkv.coordinator;

import io.raftkv.config.CoordinatorConfig;
import io.raftkv.config.HostPort;
import io.raftkv.coordinator.bootstrap.Bootstrap;
import io.raftkv.coordinator.bootstrap.MemberList;
import io.raftkv.coordinator.bootstrap.NodeAnnouncement;
import io.raftkv.coordinator.jgroups.NodeChannel;
import io.raftkv.coordinator.service.DiscoveredPeers;
import io.raftkv.coordinator.state.Node;
import io.raftkv.raft.EventLoop;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Finds the other nodes and remembers their announcements.
 *
 * <p>Threads: the group's loop.
 */
final class PeerDiscovery implements DiscoveredPeers {
    /** One and a half times the interval between two announcements of a member. */
    private static final long FORGET_NANOS = 3_000_000_000L;

    private final EventLoop loop;
    private final Executor background;
    private final Node self;
    private final Bootstrap bootstrap;
    private final NodeChannel channel;
    private final Map<Long, Received> received = new TreeMap<>();
    /** The searches that wait for the background thread, or run there. */
    private final AtomicInteger openSearches = new AtomicInteger();
    /** The client address of a node that is searched for besides the members. */
    private @Nullable HostPort searched;
    /** The searched address if this node began the search, else empty. The announcements of this node contain it. */
    private String own = "";

    private record Received(NodeAnnouncement announcement, long atNanos) {}

    /**
     * @param background resolves host names, which may block
     */
    PeerDiscovery(EventLoop loop, Executor background, Node self, Bootstrap bootstrap, NodeChannel channel) {
        this.loop = loop;
        this.background = background;
        this.self = self;
        this.bootstrap = bootstrap;
        this.channel = channel;
    }

    void add(NodeAnnouncement announcement) {
        received.put(announcement.id(), new Received(announcement, loop.nowNanos()));
        if (announcement.node().address().equals(own)) {
            own = "";
        }
    }

    /** Returns the address for which the other members should search too, or empty. */
    String searchedAddress() {
        return own;
    }

    /** Searches for a node that serves clients at this address. */
    void search(String address) {
        HostPort parsed = HostPort.parse(address);
        if (!parsed.equals(searched)) {
            searched = parsed;
            search();
        }
    }

    /** Passes the addresses of the members, and of the node that is searched for, to JGroups. */
    void search() {
        List<HostPort> addresses = new ArrayList<>(peerAddresses(bootstrap.members(), self.id()));
        HostPort client = searched;
        if (client != null) {
            addresses.add(client.withPort(CoordinatorConfig.jgroupsPortOf(client.port())));
        }
        openSearches.incrementAndGet();
        background.execute(() -> {
            try {
                channel.know(addresses.stream().map(HostPort::socketAddress).toList());
            } finally {
                openSearches.decrementAndGet();
            }
        });
    }

    /** Searches again while a node is missing, because its name may get an address, or another one. */
    void searchForMissing() {
        List<Node> members = bootstrap.members().nodes();
        Set<Long> seen = reachable();
        String wanted = searched == null ? self.address() : Node.normalAddress(searched.toString());
        boolean isComplete = members.stream().anyMatch(node -> node.address().equals(wanted))
                && members.stream().allMatch(node -> seen.contains(node.id()));
        if (!isComplete && openSearches.get() == 0) {
            search();
        }
    }

    /** Returns where the other members listen for their peers, as far as it is known. */
    static List<HostPort> peerAddresses(MemberList members, long self) {
        return members.nodes().stream()
                .filter(node -> node.id() != self && node.peerPort() != 0)
                .map(node -> HostPort.parse(node.address()).withPort(node.peerPort()))
                .toList();
    }

    @Override
    public void searchFor(String address) {
        if (address.indexOf(':') >= 0) { // An id cannot be searched for.
            search(address);
            own = address;
        }
    }

    @Override
    public Set<Long> reachable() {
        Set<Long> seen = new TreeSet<>(channel.reachable());
        seen.add(self.id());
        return seen;
    }

    @Override
    public Collection<NodeAnnouncement> announcements() {
        Set<Long> reachable = reachable();
        long now = loop.nowNanos();
        List<NodeAnnouncement> latest = new ArrayList<>(List.of(bootstrap.announcement()));
        received.forEach((id, peer) -> {
            if (id != self.id() && now - peer.atNanos <= FORGET_NANOS && reachable.contains(id)) {
                latest.add(peer.announcement);
            }
        });
        return latest;
    }

    @Override
    public String addressOf(long node) {
        Received known = received.get(node);
        if (node == self.id()) {
            return self.address();
        } else if (known != null) {
            return known.announcement().node().address();
        }
        return bootstrap.members().nodes().stream()
                .filter(member -> member.id() == node)
                .map(Node::address)
                .findFirst()
                .orElse(Long.toHexString(node));
    }

    @Override
    public String whyNoLeader() {
        if (bootstrap.cluster() == null) {
            return "there is no cluster yet; this node waits for " + bootstrap.waitingFor();
        }
        Set<Long> seen = reachable();
        List<Node> members = bootstrap.members().nodes();
        long present = members.stream().filter(node -> seen.contains(node.id())).count();
        String names = seen.stream().map(this::addressOf).collect(Collectors.joining(", "));
        return (present > members.size() / 2 ? "no leader is elected yet: " : "no majority is reachable: ") + present
                + " of " + members.size() + " coordinator nodes are reachable (" + names + ")";
    }
}
