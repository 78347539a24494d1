package io.raftkv.cli.combined;

import io.raftkv.admin.PageReply;
import io.raftkv.admin.PageRequest;
import io.raftkv.config.HostPort;
import io.raftkv.config.NodeAddress;
import io.raftkv.coordinator.Coordinator;
import io.raftkv.ledger.Account;
import io.raftkv.ledger.Ledger;
import io.raftkv.protocol.CoordinatorNodes;
import java.io.IOException;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The coordinator node within a node. Each node has one, which is a member of the coordinator or waits to become one. It has a ledger of its
 * own, whose size the ledger of the process guarantees. So no fullness of the KV server takes memory from it.
 *
 * <p>Threads: any.
 */
final class NodeCoordinator implements AutoCloseable {
    private static final int HEAP_PART = 32;
    private static final long LEAST_BYTES = 12 << 20;
    private static final long MOST_BYTES = 256 << 20;

    private final NodePlan plan;
    private final NodeFolder folder;
    private final Account share;
    private final LineSender lines;
    private final Consumer<Throwable> onFailure;

    private volatile @Nullable Coordinator node;
    private @Nullable Ledger ledger;

    NodeCoordinator(
            NodePlan plan, NodeFolder folder, Ledger ofProcess, LineSender lines, Consumer<Throwable> onFailure) {
        this.lines = lines;
        this.plan = plan;
        this.folder = folder;
        this.share = ofProcess.open("coordinator", Account.Kind.LASTING, bytesOf(ofProcess.heapBytes()));
        this.onFailure = onFailure;
    }

    /** Returns the part of a heap that belongs to the coordinator node. */
    static long bytesOf(long heapBytes) {
        return Math.max(LEAST_BYTES, Math.min(MOST_BYTES, heapBytes / HEAP_PART));
    }

    synchronized void start() throws IOException {
        boolean isRemoved = Coordinator.isRemoved(folder.coordinator());
        if (isRemoved) {
            folder.delete(folder.coordinator());
        }
        start(
                !isRemoved && !plan.founding().founders().isEmpty(),
                plan.founding().seeds());
    }

    private void start(boolean mayFound, List<HostPort> seeds) throws IOException {
        Ledger own = new Ledger(share.guaranteedBytes());
        Coordinator started = Coordinator.start(
                plan.coordinator(),
                own,
                new Coordinator.InNode(mayFound, seeds, lines.openFrom(), lines.disabledGate()));
        started.failure().thenAccept(onFailure);
        ledger = own;
        node = started;
    }

    /**
     * Starts again with a new id if the cluster has removed this one, which can never be a member again.
     *
     * @param members as the leader has them
     */
    synchronized void renewIfRemoved(CoordinatorNodes members, List<HostPort> seeds) throws IOException {
        Coordinator present = node;
        if (present == null) {
            return;
        }
        CoordinatorNodes.Row own = members.node(Long.toHexString(present.id()));
        if (present.isRemoved() || own != null && own.state().equals("removed")) {
            close();
            folder.delete(folder.coordinator());
            start(false, seeds);
        }
    }

    /** Shows the use of the own ledger in that of the process. */
    synchronized void count() {
        share.add((ledger == null ? 0 : ledger.usedBytes()) - share.usedBytes());
    }

    /** Returns the nodes without which no cluster can be founded. */
    List<String> missingFounders() {
        Coordinator present = node;
        List<String> missing = present == null ? List.of() : present.missingFounders();
        return plan.founding().founders().stream()
                .filter(founder -> missing.contains(founder.coordinator().toString()))
                .map(NodeAddress::toString)
                .toList();
    }

    /** Sends the metrics. Checks no rights. */
    void sendMetrics(PageRequest request, PageReply reply) {
        Coordinator present = node;
        if (present == null) {
            reply.send(503, PageReply.TEXT, "the coordinator node is starting\n");
        } else {
            present.metricsPage().get(request, reply);
        }
    }

    @Override
    public synchronized void close() {
        Coordinator present = node;
        node = null;
        if (present != null) {
            present.close();
        }
    }
}
