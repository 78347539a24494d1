package io.raftkv.coordinator.bootstrap;

import io.raftkv.coordinator.bootstrap.NodeAnnouncement.Stage;
import io.raftkv.coordinator.state.Node;
import java.io.IOException;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Founds a cluster, once, or joins an existing one. Nodes repeat their {@link NodeAnnouncement}s, and each node continues with
 * what it has received:
 *
 * <ol>
 *   <li>When exactly {@code clusterSize} new nodes are present, the node with the lowest id writes a founding list: a random
 *       cluster id, the members and the {@link ClusterPlan}.
 *   <li>Each listed node promises to found this cluster. The promise is on its disk before it is announced, and a node never
 *       makes a second one.
 *   <li>When a node has received the promises of all listed nodes, the cluster exists.
 * </ol>
 *
 * So two founding lists that share a node cannot both succeed, whatever is lost or restarted in between. A node that was not
 * listed joins later, when a member announces that the cluster contains it.
 *
 * <p>Threads: one at a time. Writes to the disk on the calling thread: twice in all, and when the members change.
 */
public final class Bootstrap {
    private static final Logger LOG = LoggerFactory.getLogger(Bootstrap.class);
    /** Older announcements do not count, because the node may have stopped. */
    private static final long FORGET_NANOS = 3_000_000_000L;

    /** So long new founders listen for an older cluster, whose other nodes still search at their addresses. */
    private static final long LISTEN_NANOS = 3_000_000_000L;

    private final Node self;
    private final Settings settings;
    private final NodeFiles files;
    private final Supplier<UUID> ids;
    private final Map<Long, Received> received = new TreeMap<>();
    private final Set<String> warnings = new LinkedHashSet<>();
    /** Null until this node has promised to found a cluster, or joined one. */
    private @Nullable Cluster promised;

    /** Null until this node belongs to a cluster; then equal to {@link #promised}. */
    private @Nullable Cluster cluster;

    private MemberList members;

    /** Whether this placed node has received the announcement of a member. After that, the node never founds a cluster. */
    private boolean hasSeenCluster;

    /** Since when all founders are present; null while one is missing. */
    private @Nullable Long completeSinceNanos;

    private record Received(NodeAnnouncement announcement, long atNanos) {}

    /**
     * The cluster that this node is configured to found.
     * @param clusterSize 0 if this node only joins
     * @param members the addresses of all members; empty for any {@code clusterSize} nodes
     * @param isPlaced whether this is a part of {@code raftkv node}, so that the planner adds members, and no operator
     */
    public record Settings(
            String clusterName, int clusterSize, ClusterPlan plan, List<String> members, boolean isPlaced) {
        public Settings {
            members = List.copyOf(members);
        }
    }

    /**
     * Continues with what the data folder contains.
     *
     * @param ids makes random cluster ids
     */
    public Bootstrap(Node self, Settings settings, NodeFiles files, Supplier<UUID> ids) throws IOException {
        this.self = self;
        this.settings = settings;
        this.files = files;
        this.ids = ids;
        cluster = files.cluster();
        MemberList stored = files.members();
        members = stored != null ? stored : cluster != null ? new MemberList(0, cluster.nodes()) : MemberList.NONE;
        promised = cluster == null ? files.promise() : cluster;
        if (cluster != null && !settings.isPlaced()) {
            logIneffectiveSettings(cluster);
        }
    }

    private void logIneffectiveSettings(Cluster joined) {
        if (members.nodes().size() != settings.clusterSize()) {
            LOG.info(
                    "the cluster has {} nodes; the configured cluster size {} has no effect",
                    members.nodes().size(),
                    settings.clusterSize());
        }
        if (!joined.plan().equals(settings.plan())) {
            LOG.warn(
                    "the cluster was founded with {}; the configured values {} have no effect",
                    joined.plan(),
                    settings.plan());
        }
    }

    /** See {@link Settings#isPlaced}. */
    public boolean isPlaced() {
        return settings.isPlaced();
    }

    /** Returns the cluster that this node belongs to; null before that. */
    public @Nullable Cluster cluster() {
        return cluster;
    }

    /** Returns the latest members that this node has received. For a new node, these are the members of a cluster that it may join. */
    public MemberList members() {
        if (cluster != null) {
            return members;
        }
        return peers().stream()
                .map(NodeAnnouncement::members)
                .max(Comparator.comparingLong(MemberList::version))
                .orElse(MemberList.NONE);
    }

    private List<NodeAnnouncement> peers() {
        return received.values().stream().map(Received::announcement).toList();
    }

    /** Replaces the members. The new list is durable when this returns. */
    public void updateMembers(MemberList current) throws IOException {
        if (!current.equals(members)) {
            files.members(current);
            members = current;
        }
    }

    /** Returns the present announcement of this node. */
    public NodeAnnouncement announcement() {
        Stage stage = cluster != null ? Stage.MEMBER : promised != null ? Stage.PROMISED : Stage.NEW;
        return new NodeAnnouncement(
                self,
                foundingSize(),
                settings.plan(),
                stage,
                promised,
                cluster == null ? MemberList.NONE : members,
                "");
    }

    /**
     * Takes the announcement of a peer, and continues the founding.
     *
     * @return whether {@link #announcement} has changed
     */
    public boolean receive(NodeAnnouncement peer, long nowNanos) throws IOException {
        if (peer.id() == self.id()) {
            return false;
        }
        received.put(peer.id(), new Received(peer, nowNanos));
        hasSeenCluster |= settings.isPlaced() && peer.stage() == Stage.MEMBER;
        if (cluster != null) {
            warnAboutForeigner(cluster, peer);
            return false;
        }
        return join(peer) || advance(nowNanos);
    }

    /**
     * Joins the cluster of a member whose list contains this node. Members announce only committed lists. The new replica starts
     * empty, and votes only after the leader has added it to the Raft configuration.
     */
    private boolean join(NodeAnnouncement member) throws IOException {
        Cluster theirs = member.cluster();
        if (member.stage() != Stage.MEMBER
                || theirs == null
                || !member.members().names(self.id())) {
            return false;
        }
        if (promised != null && !promised.id().equals(theirs.id())) {
            warnOnce("this " + describe(self) + " was added to cluster " + theirs.publicId()
                    + ", but has promised to found cluster " + promised.publicId()
                    + "; start it with an empty data folder, and add it again");
            return false;
        }
        updateMembers(member.members());
        files.cluster(theirs);
        promised = theirs;
        cluster = theirs;
        LOG.info("joined cluster {} of {}", theirs.publicId(), members.addresses());
        return true;
    }

    /**
     * Continues the founding. To be called regularly.
     *
     * @return whether {@link #announcement} has changed
     */
    public boolean advance(long nowNanos) throws IOException {
        if (cluster != null) {
            return false;
        }
        received.values().removeIf(peer -> nowNanos - peer.atNanos > FORGET_NANOS);
        Stage before = announcement().stage();
        if (promised == null && foundingSize() > 0) {
            promise(nowNanos);
        }
        if (promised != null) {
            found(promised);
        }
        return announcement().stage() != before;
    }

    /** Returns whether this node takes part in a founding, and knows of no cluster that exists. */
    public boolean isFounding() {
        return members().nodes().isEmpty() && (promised != null || foundingSize() > 0);
    }

    private int foundingSize() {
        return hasSeenCluster ? 0 : settings.clusterSize();
    }

    private void promise(long nowNanos) throws IOException {
        Cluster offered = offered();
        Cluster list = offered != null ? offered : afterListening(foundingList(), nowNanos);
        if (list != null) {
            files.promise(list);
            promised = list;
            LOG.info("promised to found cluster {} of {}", list.publicId(), addresses(list.nodes()));
        }
    }

    private @Nullable Cluster afterListening(@Nullable Cluster list, long nowNanos) {
        long sinceNanos = Objects.requireNonNullElse(completeSinceNanos, nowNanos);
        completeSinceNanos = list == null ? null : sinceNanos;
        boolean listens = settings.isPlaced() && settings.clusterSize() > 1 && nowNanos - sinceNanos < LISTEN_NANOS;
        return listens ? null : list;
    }

    /** Returns the founding list of another node that contains this node; null if there is none, or two different lists. */
    private @Nullable Cluster offered() {
        Cluster offer = null;
        for (NodeAnnouncement peer : peers()) {
            Cluster list = peer.cluster();
            if (peer.stage() == Stage.PROMISED && list != null && isAcceptable(list)) {
                if (offer != null && !offer.equals(list)) {
                    warnOnce("two founding lists contain this node, " + offer.publicId() + " and " + list.publicId()
                            + "; stop the nodes that were started by mistake");
                    return null;
                }
                offer = list;
            }
        }
        return offer;
    }

    private boolean isAcceptable(Cluster list) {
        return isSelf(list.node(self.id()))
                && list.name().equals(settings.clusterName())
                && list.nodes().size() == settings.clusterSize()
                && list.plan().equals(settings.plan())
                && matchesSettings(list.nodes());
    }

    /** This node may have been upgraded since it was listed. */
    private boolean isSelf(@Nullable Node listed) {
        return listed != null
                && listed.address().equals(self.address())
                && listed.peerPort() == self.peerPort()
                && listed.level() <= self.level();
    }

    private boolean matchesSettings(Collection<Node> nodes) {
        return settings.members().isEmpty()
                || nodes.stream().map(Node::address).collect(Collectors.toSet()).equals(Set.copyOf(settings.members()));
    }

    /** Returns a new founding list, if all its nodes are present and this node has the lowest id. */
    private @Nullable Cluster foundingList() {
        TreeMap<Long, Node> candidates = new TreeMap<>();
        candidates.put(self.id(), self);
        for (NodeAnnouncement peer : peers()) {
            if (peer.stage() == Stage.MEMBER) {
                warnOnce("this " + notAMember(self, peer));
                return null;
            }
            if (peer.stage() != Stage.NEW) {
                return null; // Other nodes found a cluster; this node waits for their list.
            }
            if (peer.clusterSize() == 0 || settings.isPlaced() && settings.clusterSize() == 1) {
                continue;
            }
            if (peer.clusterSize() != settings.clusterSize() || !peer.plan().equals(settings.plan())) {
                warnOnce(peer.node().address() + " is configured for " + peer.clusterSize() + " nodes, " + peer.plan()
                        + ", this node for " + settings.clusterSize() + " nodes, " + settings.plan()
                        + "; make the configurations equal");
                return null;
            }
            if (settings.members().isEmpty()
                    || settings.members().contains(peer.node().address())) {
                candidates.put(peer.id(), peer.node());
            }
        }
        if (candidates.size() > settings.clusterSize()) {
            warnOnce(tooMany(candidates.values()));
        }
        boolean isComplete = candidates.size() == settings.clusterSize() && matchesSettings(candidates.values());
        return isComplete && candidates.firstKey() == self.id()
                ? new Cluster(ids.get(), settings.clusterName(), settings.plan(), List.copyOf(candidates.values()))
                : null;
    }

    private String tooMany(Collection<Node> candidates) {
        return candidates.size() + " new nodes have the cluster name " + settings.clusterName() + " ("
                + addresses(candidates) + "), but the cluster size is " + settings.clusterSize() + "; stop "
                + (candidates.size() - settings.clusterSize()) + " of them, or use different cluster names";
    }

    /** Completes the founding if all listed nodes have announced their promise. */
    private void found(Cluster list) throws IOException {
        for (Node node : list.nodes()) {
            if (node.id() == self.id()) {
                continue;
            }
            Received peer = received.get(node.id());
            Cluster theirs = peer == null ? null : peer.announcement.cluster();
            if (!list.equals(theirs)) {
                if (theirs != null) {
                    warnOnce(node.address() + " has promised to found another cluster than " + list.publicId()
                            + "; stop all nodes that have never served clients, and start exactly "
                            + settings.clusterSize() + " with empty data folders");
                }
                return;
            }
        }
        updateMembers(new MemberList(0, list.nodes()));
        files.cluster(list);
        cluster = list;
        LOG.info("founded cluster {} of {} with {}", list.publicId(), addresses(list.nodes()), list.plan());
    }

    private void warnAboutForeigner(Cluster mine, NodeAnnouncement peer) {
        Cluster theirs = peer.cluster();
        if (theirs != null && !theirs.id().equals(mine.id())) {
            warnOnce("refused " + describe(peer.node()) + ", because it belongs to another cluster with the name "
                    + mine.name() + ", " + theirs.publicId());
        } else if (theirs == null && !members.names(peer.id()) && !settings.isPlaced()) {
            warnOnce(notAMember(peer.node(), announcement()));
        }
    }

    /**
     * Explains how to add a new node.
     *
     * @param member an announcement of a member
     */
    private static String notAMember(Node node, NodeAnnouncement member) {
        String address = node.address();
        boolean isReplacement = member.members().nodes().stream()
                .anyMatch(other -> other.address().equals(address));
        Cluster cluster = member.cluster();
        return describe(node) + " is not a member of cluster " + (cluster == null ? "" : cluster.publicId()) + " of "
                + member.members().addresses()
                + (isReplacement
                        ? "; if it replaces the member with its address, which lost its data folder, run: "
                                + "raftkv ctl coordinator replace " + address + " " + address
                        : "; to add it, run: raftkv ctl coordinator add " + address);
    }

    private static String describe(Node node) {
        return "node " + Long.toHexString(node.id()) + " at " + node.address();
    }

    /** Returns the addresses of the founders that this node waits for. Empty if it founds no cluster now. */
    public List<String> missingFounders() {
        if (cluster != null || foundingSize() == 0) {
            return List.of();
        }
        Set<String> present = peers().stream()
                .filter(peer -> peer.clusterSize() > 0 && (promised == null || promised.equals(peer.cluster())))
                .map(peer -> peer.node().address())
                .collect(Collectors.toSet());
        return settings.members().stream()
                .filter(address -> !address.equals(self.address()) && !present.contains(address))
                .toList();
    }

    /** Describes what this node waits for; empty if it belongs to a cluster. */
    public String waitingFor() {
        if (cluster != null) {
            return "";
        }
        for (NodeAnnouncement peer : peers()) {
            if (peer.stage() == Stage.MEMBER && !Objects.equals(peer.cluster(), promised)) {
                return settings.isPlaced()
                        ? "this node is no member of the coordinator; ask "
                                + peer.members().addresses()
                        : "this " + notAMember(self, peer);
            }
        }
        Cluster list = promised;
        if (list != null) {
            List<Node> missing = list.nodes().stream()
                    .filter(node -> node.id() != self.id())
                    .filter(node -> {
                        Received peer = received.get(node.id());
                        return peer == null || !list.equals(peer.announcement.cluster());
                    })
                    .toList();
            return "the promise of " + addresses(missing) + " to found cluster " + list.publicId();
        }
        if (foundingSize() == 0) {
            return "this node is no member of the coordinator, and has not found one yet";
        }
        int present = 1 + received.size();
        return present > settings.clusterSize()
                ? "fewer nodes: " + present + " new coordinator nodes are present, for a cluster of "
                        + settings.clusterSize()
                : "more nodes: " + present + " of " + settings.clusterSize() + " new coordinator nodes are present";
    }

    private static String addresses(Collection<Node> nodes) {
        return nodes.stream().map(Node::address).collect(Collectors.joining(", "));
    }

    private void warnOnce(String text) {
        if (warnings.size() < 100 && warnings.add(text)) {
            LOG.warn("{}", text);
        }
    }
}
