package io.raftkv.kvserver.tools;

import io.raftkv.config.SettingRow;
import io.raftkv.config.SettingScope;
import io.raftkv.kvserver.cluster.SharedSettings;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.pubsub.PeerMessages;
import io.raftkv.protocol.AcrossSlots;
import io.raftkv.resp.RespClient;
import io.raftkv.resp.RespValue;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Brings changes of settings to the servers that their {@link SettingScope} names, and uses the values that the cluster has stored.
 *
 * <p>Threads: any.
 */
final class SettingChanges {
    private static final Logger LOG = LoggerFactory.getLogger(SettingChanges.class);

    private final Settings settings;
    private final SharedSettings shared;
    private final PeerMessages peers;
    /** The values of the cluster that were logged last. */
    private Map<String, String> logged = Map.of();

    SettingChanges(Settings settings, SharedSettings shared, PeerMessages peers) {
        this.settings = settings;
        this.shared = shared;
        this.peers = peers;
    }

    /** Uses the settings of the configuration file, and over them those of the cluster from now on. */
    void start() {
        settings.start();
        shared.follow(this::use);
    }

    private synchronized void use(Map<String, String> stored) {
        List<Map.Entry<String, String>> usable = new ArrayList<>();
        stored.forEach((name, value) -> {
            if (name.equals(AcrossSlots.SETTING)) {
                return; // A fact, which no command changes.
            }
            boolean isNew = !value.equals(logged.get(name));
            try {
                SettingRow row = check(name, value);
                usable.add(Map.entry(name, value));
                if (isNew) {
                    logStored(row, value);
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
        logged = Map.copyOf(stored);
        try {
            settings.set(usable);
        } catch (CommandException e) {
            LOG.warn("ignoring the settings of the cluster, which contradict each other: {}", e.getMessage());
        }
    }

    private SettingRow check(String name, String value) {
        SettingRow row = settings.row(name);
        if (row == null
                || row.scope() != SettingScope.CLUSTER
                || !row.redisName().equals(name)) {
            throw new IllegalArgumentException("it is no setting of the cluster");
        }
        settings.parse(row, value);
        return row;
    }

    private void logStored(SettingRow row, String value) {
        String own = row.redisText(settings.atStart());
        if (own.equals(value)) {
            LOG.info("the cluster has the setting {} = '{}'", row.redisName(), value);
        } else {
            LOG.info(
                    "the cluster has the setting {} = '{}' from CONFIG SET; it replaces '{}' from this server's file, options or defaults",
                    row.redisName(),
                    value,
                    own);
        }
    }

    /**
     * Changes all settings or none. The result completes when all servers that reply in time use them, and never fails.
     *
     * @param isPlain whether the client sees one Redis. If the cluster cannot store the settings, they are still passed to all servers
     */
    CompletableFuture<?> set(List<Map.Entry<String, String>> changes, boolean isPlain) throws CommandException {
        Map<String, String> ofCluster = new TreeMap<>();
        Map<String, String> limits = new TreeMap<>();
        settings.set(changes).forEach((row, text) -> {
            if (row.scope() == SettingScope.CLUSTER) {
                ofCluster.put(row.redisName(), text);
            } else if (isPlain && row.scope() == SettingScope.SERVERS) {
                limits.put(row.redisName(), text);
            }
        });
        return limits.isEmpty()
                ? store(ofCluster, isPlain)
                : CompletableFuture.allOf(passOn(limits), store(ofCluster, true));
    }

    private CompletableFuture<?> store(Map<String, String> ofCluster, boolean isPlain) {
        if (ofCluster.isEmpty()) {
            return CompletableFuture.completedFuture(null);
        }
        return shared.store(ofCluster)
                .handle((stored, failure) ->
                        failure == null ? peers.ask(bytes("RKV.SETTINGS")) : notStored(ofCluster, failure, isPlain))
                .thenCompose(asked -> asked);
    }

    private CompletableFuture<List<RespValue>> notStored(
            Map<String, String> values, Throwable failure, boolean isPlain) {
        LOG.warn(
                "the cluster has not stored the settings {}, so a restart before it has would undo their change: {}",
                values.keySet(),
                RespClient.causeOf(failure).getMessage());
        return isPlain ? passOn(values) : CompletableFuture.completedFuture(List.of());
    }

    private CompletableFuture<List<RespValue>> passOn(Map<String, String> values) {
        List<byte[]> command = new ArrayList<>(List.of(bytes("CONFIG"), bytes("SET")));
        values.forEach((name, value) -> command.addAll(List.of(bytes(name), bytes(value))));
        return peers.ask(command.toArray(byte[][]::new));
    }

    /** Reads the settings that another server has changed. */
    CompletableFuture<?> refresh() {
        return shared.refresh();
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }
}
