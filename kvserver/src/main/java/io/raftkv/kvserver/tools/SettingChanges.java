package io.raftkv.kvserver.tools;

import io.raftkv.access.Users;
import io.raftkv.config.SettingRow;
import io.raftkv.config.SettingScope;
import io.raftkv.kvserver.cluster.SharedSettings;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.pubsub.PeerMessages;
import io.raftkv.kvserver.route.LocalShards;
import io.raftkv.node.NodeConfiguration;
import io.raftkv.protocol.AcrossSlots;
import io.raftkv.protocol.ConfigReport;
import io.raftkv.protocol.DisabledCommands;
import io.raftkv.resp.RespClient;
import io.raftkv.resp.RespValue;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Brings changes of settings to the servers that their {@link SettingScope} names, and uses the values that the cluster has stored.
 *
 * <p>Threads: any.
 */
public final class SettingChanges {
    private static final Logger LOG = LoggerFactory.getLogger(SettingChanges.class);

    private final Settings settings;
    private final SharedSettings shared;
    private final PeerMessages peers;
    private final LocalShards shards;
    private final SettingReports reports;
    final SharedLimits sharedLimits;
    private final @Nullable NodeConfiguration node;
    /** The last values of the cluster. */
    private Map<String, String> received = Map.of();
    /** The lines that were not in force with these values. */
    private List<String> logged = List.of();

    SettingChanges(Settings settings, SharedSettings shared, PeerMessages peers, LocalShards shards, Users users) {
        this.settings = settings;
        this.shared = shared;
        this.peers = peers;
        this.shards = shards;
        this.node = shared.node();
        this.sharedLimits = new SharedLimits(settings, peers, shards.table);
        this.reports = new SettingReports(settings, shards, users, peers, node);
    }

    /** Adds a setting that clients can read and not change. Must precede the first client. */
    public void show(String name, String value) {
        settings.show(name, () -> value);
    }

    /** Uses the values in the data folder. Must precede the first shard, which could evict keys by a line that is not in force. */
    public void useSaved() {
        apply(shards.table.state().settings().values());
        if (node != null) {
            node.useGate(shards.disabled);
        }
    }

    /** Uses the settings of the configuration file, and over them those of the cluster from now on. */
    void start() {
        settings.start();
        shared.follow(this::use);
        shared.completeBy(reports::agreed);
        if (node != null) {
            node.sent().thenRun(this::useAgain);
        }
    }

    private synchronized void useAgain() {
        use(received);
    }

    private synchronized void use(Map<String, String> stored) {
        apply(stored);
        if (node == null) { // A node names these lines itself.
            List<String> lost = report().notInForce();
            lost.stream().filter(line -> !logged.contains(line)).forEach(line -> LOG.warn("not in force: {}", line));
            logged = lost;
        }
    }

    private synchronized void apply(Map<String, String> stored) {
        Map<String, String> values = new TreeMap<>(stored);
        values.remove(AcrossSlots.SETTING); // A fact, which no command changes.
        // An edit counts at once. An earlier policy could evict keys until the cluster has the new one.
        values.keySet().removeIf(name -> node != null && node.isPending(name));
        // Like a password, a line that disables a command is always in force at its own node.
        shards.disabled.set(
                DisabledCommands.in(stored).with(node == null ? DisabledCommands.NONE : node.disabledCommands()));
        values.remove(DisabledCommands.SETTING);
        useRows(values);
        received = Map.copyOf(stored);
    }

    private void useRows(Map<String, String> values) {
        List<Map.Entry<String, String>> usable = new ArrayList<>();
        values.forEach((name, value) -> {
            boolean isNew = !value.equals(received.get(name));
            try {
                check(name, value);
                usable.add(Map.entry(name, value));
                if (isNew) {
                    LOG.info("the cluster has the setting {} = '{}'", name, value);
                }
            } catch (IllegalArgumentException e) {
                if (isNew) {
                    LOG.warn(
                            "ignoring the setting {} = '{}' of the cluster, which this release cannot use: {}",
                            name,
                            value,
                            e.getMessage());
                }
            }
        });
        try {
            settings.set(usable);
        } catch (CommandException e) {
            LOG.warn("ignoring the settings of the cluster, which contradict each other: {}", e.getMessage());
        }
    }

    private void check(String name, String value) {
        SettingRow row = settings.row(name);
        if (row == null
                || row.scope() != SettingScope.CLUSTER
                || !row.redisName().equals(name)) {
            throw new IllegalArgumentException("it is no setting of the cluster");
        }
        settings.parse(row, value);
    }

    /** Returns the settings of this server with their sources. With many users, that is too long for an event loop. */
    public ConfigReport report() {
        return reports.own();
    }

    /** Returns the {@link ConfigReport#differences} among all servers; absent if one of them does not reply. */
    public CompletableFuture<Optional<List<String>>> differences() {
        return reports.ofAll()
                .thenApply(all -> all.isEmpty()
                        ? Optional.empty()
                        : Optional.of(ConfigReport.differences(
                                all, shards.table.state().map())));
    }

    /** Lets the other servers read the settings again. Completes when those that reply in time use them, and never fails. */
    public CompletableFuture<List<RespValue>> announce() {
        return peers.ask(bytes("RKV.SETTINGS"));
    }

    /**
     * Changes all settings of this server or none, and brings them to the others.
     *
     * @param isPlain whether the client sees one Redis. If the cluster cannot store the settings, they are still passed to all servers
     * @return the reply for the client: an error if a running server may lack a limit, which it cannot read later. Never fails
     */
    CompletableFuture<RespValue> set(List<Map.Entry<String, String>> changes, boolean isPlain) throws CommandException {
        Map<String, String> ofCluster = new TreeMap<>();
        Map<String, String> limits = new TreeMap<>();
        settings.set(changes).forEach((row, text) -> {
            if (row.scope() == SettingScope.CLUSTER) {
                ofCluster.put(row.redisName(), text);
            } else if (isPlain && row.scope() == SettingScope.SERVERS) {
                limits.put(row.redisName(), text);
            }
        });
        CompletableFuture<RespValue> passed =
                limits.isEmpty() ? CompletableFuture.completedFuture(RespValue.ok()) : sharedLimits.change(limits);
        return store(ofCluster, isPlain).thenCompose(stored -> passed);
    }

    private CompletableFuture<?> store(Map<String, String> ofCluster, boolean isPlain) {
        if (ofCluster.isEmpty()) {
            return CompletableFuture.completedFuture(null);
        }
        return shared.store(ofCluster)
                .handle((stored, failure) -> failure == null ? announce() : notStored(ofCluster, failure, isPlain))
                .thenCompose(asked -> asked);
    }

    private CompletableFuture<?> notStored(Map<String, String> values, Throwable failure, boolean isPlain) {
        LOG.warn(
                "the cluster has not stored the settings {}, so a restart before it has would undo their change: {}",
                values.keySet(),
                RespClient.causeOf(failure).getMessage());
        return isPlain ? passOn(values) : CompletableFuture.completedFuture(null);
    }

    /** A server that misses the values reads them when the cluster has stored them. */
    private CompletableFuture<?> passOn(Map<String, String> values) {
        List<byte[]> command = new ArrayList<>(List.of(bytes("CONFIG"), bytes("SET")));
        values.forEach((name, value) -> command.addAll(List.of(bytes(name), bytes(value))));
        return peers.ask(command.toArray(byte[][]::new));
    }

    /** Reads the settings of the cluster again. */
    public CompletableFuture<?> refresh() {
        return shared.refresh();
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }
}
