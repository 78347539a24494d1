package io.raftkv.cli.combined;

import io.netty.channel.EventLoopGroup;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.raftkv.access.ProcessSecurity;
import io.raftkv.admin.Page;
import io.raftkv.admin.PageGate;
import io.raftkv.callback.CoordinatorClient;
import io.raftkv.config.NodeAddress;
import io.raftkv.coordinator.DashboardGuard;
import io.raftkv.kvserver.KvServer;
import io.raftkv.ledger.HeapWatch;
import io.raftkv.ledger.Ledger;
import io.raftkv.node.NodeConfiguration;
import io.raftkv.overview.dashboard.Dashboard;
import io.raftkv.resp.RespClient;
import io.raftkv.transfer.Poll;
import java.io.IOException;
import java.time.Duration;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A KV server and a coordinator node in this process. The ports for Redis clients open when the server has the users of the configuration.
 *
 * <p>Threads: any. One thread of its own opens the ports, and one runs the {@link NodeWatch}.
 */
final class RunningNode implements KvServer.InNode, AutoCloseable {
    private static final long WATCH_MS = 1_000;
    private static final Duration POLL_PAUSE = Duration.ofMillis(20);
    private static final int REQUEST_MS = 2_000;
    /** The shards may have a majority while the coordinator has none. */
    private static final Duration COORDINATOR_PATIENCE = Duration.ofSeconds(3);
    /** Until the shard map has the new address of a single node, tools find no server. */
    private static final Duration ADDRESS_PATIENCE = Duration.ofSeconds(30);

    private final NodePlan plan;
    private final NodeFolder folder;
    private final Ledger ledger = Ledger.ofHeap();
    private final NodeCoordinator coordinator;
    private final LineSender lines;
    private final ScheduledExecutorService threads =
            Executors.newScheduledThreadPool(2, new DefaultThreadFactory("raftkv-node", true));

    private final CompletableFuture<Throwable> failure = new CompletableFuture<>();
    private final CompletableFuture<@Nullable Void> listening = new CompletableFuture<>();
    private final CompletableFuture<@Nullable Void> shutdownRequest = new CompletableFuture<>();

    /** In the order in which they are closed. */
    private final Deque<AutoCloseable> parts = new ConcurrentLinkedDeque<>();

    private volatile @Nullable NodeWatch watch;
    private BooleanSupplier lastSave = () -> true;
    private volatile boolean isClosed;

    private RunningNode(NodePlan plan, NodeFolder folder, LineSender lines) {
        this.lines = lines;
        this.plan = plan;
        this.folder = folder;
        this.coordinator = new NodeCoordinator(plan, folder, ledger, lines, failure::complete);
        parts.push(coordinator);
    }

    /**
     * Returns when the server has opened its shards.
     *
     * @param messages receives the changes of the node's state
     * @param said the state that the caller reports itself, or null
     */
    static RunningNode start(NodePlan plan, NodeFolder folder, Consumer<String> messages, @Nullable String said)
            throws IOException {
        RunningNode node =
                new RunningNode(plan, folder, new LineSender(plan.lines(), plan.founding(), folder, messages));
        try {
            node.start(messages, said);
            return node;
        } catch (IOException | RuntimeException e) {
            try {
                node.close();
            } catch (IOException onTop) {
                e.addSuppressed(onTop);
            }
            throw e;
        }
    }

    private void start(Consumer<String> messages, @Nullable String said) throws IOException {
        // Side by side, because the server may load its shards for long, and others may need this coordinator node for
        // a majority.
        threads.execute(guarded(coordinator::start));
        KvServer server = KvServer.start(plan.server(), ledger, this);
        parts.push(server);
        server.failure().thenAccept(failure::complete);
        if (folder.state().stage() != NodeFolder.Stage.IMPORTING) {
            NodeSaveTarget target = new NodeSaveTarget(plan.files(), server.id());
            target.deleteLeftovers();
            server.saveTo(target, plan.files().savePoints());
        }
        lastSave = server::prepareShutdown;
        server.onShutdown(() -> shutdownRequest.complete(null));
        parts.push(HeapWatch.start(ledger));
        CoordinatorClient client = CoordinatorClient.open(plan.client().withRequestTimeoutMs(REQUEST_MS));
        parts.push(client);

        NodeWatch started = new NodeWatch(plan, folder, coordinator, server, client, messages, said);
        watch = started;
        threads.execute(guarded(() -> open(server, client)));
        threads.scheduleWithFixedDelay(
                guarded(() -> started.check(listening.isDone())), WATCH_MS, WATCH_MS, TimeUnit.MILLISECONDS);
    }

    private interface Step {
        void run() throws IOException, InterruptedException;
    }

    private Runnable guarded(Step step) {
        return () -> {
            try {
                step.run();
            } catch (IOException | InterruptedException | RuntimeException e) {
                if (!isClosed) {
                    failure.complete(e);
                }
            }
        };
    }

    @Override
    public boolean isListening() {
        return listening.isDone();
    }

    @Override
    public NodeConfiguration configuration() {
        return lines;
    }

    @Override
    public Map<String, String> shownSettings() {
        return plan.shownSettings();
    }

    @Override
    public Map<String, Page> pages(ProcessSecurity security, EventLoopGroup loops) {
        DashboardGuard guard = new DashboardGuard(PageGate.of(security));
        Dashboard dashboard =
                new Dashboard(this::member, loops, RespClient.Options.DEFAULT.withTls(security.toMembers()));
        Map<String, Page> pages = new HashMap<>(dashboard.pages(guard, plan.dashboardKeys()));
        pages.put("/metrics/coordinator", guard.guard("coord.metrics", coordinator::sendMetrics));
        return pages; // The dashboard ends with the loops.
    }

    private String member() {
        NodeWatch started = watch;
        return (started == null ? plan.founding().address().coordinator() : started.member()).toString();
    }

    private void open(KvServer server, CoordinatorClient client) throws IOException, InterruptedException {
        await(() -> !server.clusterId().isEmpty() && server.users().areKnown());
        Optional<NodeAddress> stranger =
                plan.founding().isAlone() ? new Neighbours(plan).inOtherCluster(server.clusterId()) : Optional.empty();
        if (stranger.isPresent()) {
            throw new IllegalArgumentException(folder.path() + " belongs to a cluster of this node alone, and "
                    + stranger.get() + " to another one; to join that, name an empty folder by --data");
        }
        boolean isMember = folder.state().stage() != NodeFolder.Stage.IMPORTING;
        if (isMember) {
            folder.markMember(plan.founding());
            boolean isUrgent = lines.isUrgent();
            long begin = System.nanoTime();
            lines.send(server, client, () -> isUrgent || System.nanoTime() - begin < COORDINATOR_PATIENCE.toNanos());
            if (plan.founding().isAlone()) {
                await(() -> server.isKnownByItsAddress() || System.nanoTime() - begin > ADDRESS_PATIENCE.toNanos());
            }
            await(server.greetOthers()::isDone); // Again, because a new node knows the others only now.
        } else {
            await(server::hasReplicas); // An import refuses a cluster without a group.
        }
        plan.ports().open(server);
        listening.complete(null);
        if (isMember) {
            lines.send(server, client, () -> true);
            lines.finishComparison(server);
        }
    }

    private static void await(BooleanSupplier condition) throws InterruptedException {
        while (!condition.getAsBoolean()) {
            Poll.pause(POLL_PAUSE);
        }
    }

    /** Completes when the ports for Redis clients are open. */
    CompletableFuture<@Nullable Void> listening() {
        return listening;
    }

    /** Completes with the reason if the node cannot continue. */
    CompletableFuture<Throwable> failure() {
        return failure;
    }

    /** See {@link NodeWatch#waitsForOthers}. */
    CompletableFuture<String> waitsForOthers() {
        return Objects.requireNonNull(watch).waitsForOthers();
    }

    /** Completes when a client has sent SHUTDOWN, and its RDB file is written. */
    CompletableFuture<@Nullable Void> shutdownRequest() {
        return shutdownRequest;
    }

    /** Writes the RDB file if Redis would after a signal. Returns false if that has failed. */
    boolean prepareShutdown() {
        return !listening.isDone() || lastSave.getAsBoolean();
    }

    @Override
    public String toString() {
        return "node " + plan.founding().address();
    }

    /** Closes the server before the coordinator node, so that it can end its session. */
    @Override
    public void close() throws IOException {
        isClosed = true;
        threads.shutdownNow();
        IOException failed = null;
        parts.push(() -> threads.awaitTermination(10, TimeUnit.SECONDS));
        for (AutoCloseable part = parts.poll(); part != null; part = parts.poll()) {
            try {
                part.close();
            } catch (Exception e) {
                failed = failed == null ? new IOException(e) : failed;
            }
        }
        if (failed != null) {
            throw failed;
        }
    }
}
