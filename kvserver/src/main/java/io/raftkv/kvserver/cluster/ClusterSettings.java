package io.raftkv.kvserver.cluster;

import io.raftkv.callback.CoordinatorClient;
import io.raftkv.kvserver.resources.SideThread;
import io.raftkv.node.NodeConfiguration;
import io.raftkv.protocol.Feature;
import io.raftkv.protocol.SettingEdit;
import io.raftkv.protocol.SettingValues;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Brings the settings of the cluster to this server, and their changes to the coordinator. The data folder contains the last values, so they
 * are in use after a restart while the coordinator is down.
 *
 * <p>Threads: any.
 */
public final class ClusterSettings implements SharedSettings {
    /** Applications change settings when they start, and many wait only 2 s for a reply. */
    private static final int TIMEOUT_MS = 1_000;

    private final ShardTable table;
    private final ClusterFile file;
    private final CoordinatorClient coordinator;
    private final Consumer<Exception> onFatal;
    private final @Nullable NodeConfiguration node;
    private final Executor writer = SideThread.named("settings");
    private final CompletableFuture<@Nullable Void> learned = new CompletableFuture<>();
    /** Values that are in use here, and that the coordinator has not confirmed. */
    private final Map<String, String> unstored = new ConcurrentHashMap<>();

    private Consumer<Map<String, String>> listener = values -> {};
    private volatile Function<SettingValues, CompletableFuture<List<SettingEdit>>> proposer =
            stored -> CompletableFuture.completedFuture(List.of());

    /** @param onFatal called if the data folder cannot be written */
    public ClusterSettings(
            ShardTable table,
            ClusterFile file,
            CoordinatorClient coordinator,
            @Nullable NodeConfiguration node,
            Consumer<Exception> onFatal) {
        this.node = node;
        this.table = table;
        this.file = file;
        this.coordinator = coordinator.withRequestTimeoutMs(TIMEOUT_MS);
        this.onFatal = onFatal;
    }

    @Override
    public @Nullable NodeConfiguration node() {
        return node;
    }

    @Override
    public void completeBy(Function<SettingValues, CompletableFuture<List<SettingEdit>>> newProposer) {
        proposer = newProposer;
    }

    @Override
    public synchronized void follow(Consumer<Map<String, String>> newListener) {
        listener = newListener;
        listener.accept(table.state().settings().values());
    }

    @Override
    public CompletableFuture<?> store(Map<String, String> values) {
        if (!hasLevel()) {
            return CompletableFuture.failedFuture(
                    new IllegalStateException("that needs feature level " + Feature.CLUSTER_SETTINGS.level()));
        }
        unstored.putAll(values);
        return send(values);
    }

    private CompletableFuture<Void> send(Map<String, String> values) {
        List<String> command = new ArrayList<>(List.of("SETTINGS.SET"));
        values.forEach((name, value) -> command.addAll(List.of(name, value)));
        return coordinator
                .call(command.toArray(String[]::new))
                .thenRun(() -> values.forEach(unstored::remove))
                .thenCompose(stored -> read());
    }

    @Override
    public CompletableFuture<?> refresh() {
        if (hasLevel()) {
            return read();
        }
        // A new node may not know the level yet, and must not open its port with its own values.
        return node == null ? CompletableFuture.completedFuture(null) : learned.copy();
    }

    private boolean hasLevel() {
        return Feature.CLUSTER_SETTINGS.isIn(table.state().level());
    }

    private CompletableFuture<Void> read() {
        // Not on the loop of the connection, because the values are written to the disk.
        return coordinator
                .call("SETTINGS")
                .thenAcceptAsync(
                        reply -> {
                            try {
                                received(SettingValues.of(reply));
                            } catch (IOException e) {
                                onFatal.accept(e);
                                throw new CompletionException(e);
                            }
                        },
                        writer);
    }

    /** Reads the settings, in case this server has missed a change, and sends those again that are not stored. Blocks. */
    void learn(CoordinatorClient session) throws IOException {
        if (hasLevel()) {
            received(session.settings());
            storeAgain();
        }
        learned.complete(null);
        if (Feature.SETTING_SOURCES.isIn(table.state().level())) {
            complete(table.state().settings()); // If it fails, the next round repeats it.
        }
    }

    private CompletableFuture<Void> complete(SettingValues stored) {
        return proposer.apply(stored)
                .thenCompose(edits -> edits.isEmpty()
                        ? CompletableFuture.completedFuture(null)
                        : coordinator
                                .call(SettingEdit.command(stored.version(), edits))
                                .thenCompose(done -> read()));
    }

    private void storeAgain() {
        Map<String, String> values = new TreeMap<>(unstored);
        if (!values.isEmpty()) {
            send(values); // If it fails, the next round repeats it.
        }
    }

    /** Stores settings durably, and uses them from now on. Older ones have no effect. */
    private synchronized void received(SettingValues read) throws IOException {
        if (read.version() > table.state().settings().version()) {
            Map<String, String> before = table.state().settings().values();
            // A value that was stored meanwhile is newer than one that waits here.
            unstored.keySet()
                    .removeIf(name -> read.sourceOf(name).isChange()
                            && !Objects.equals(before.get(name), read.values().get(name)));
            table.update(state -> state.withSettings(read));
            file.save(table);
            Map<String, String> used = new TreeMap<>(read.values());
            used.putAll(unstored);
            listener.accept(used);
        }
    }
}
