package io.raftkv.kvserver.tools;

import io.raftkv.kvserver.cluster.SharedSettings;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.pubsub.PeerMessages;
import io.raftkv.kvserver.shard.CacheBudget;
import io.raftkv.resp.RespClient;
import io.raftkv.resp.RespValue;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Changes settings. Those that clients expect of one Redis are changed at all servers, and outlast restarts. The others depend on the machine.
 *
 * <p>Threads: any.
 */
final class SettingChanges {
    private static final Logger LOG = LoggerFactory.getLogger(SettingChanges.class);

    private static final Set<String> OF_CLUSTER = Set.of(
            "acllog-max-len",
            "follower-reads",
            "latency-monitor-threshold",
            "leaders",
            "maxmemory-policy",
            "maxmemory-policy-overrides",
            "notify-keyspace-events",
            "slowlog-log-slower-than",
            "slowlog-max-len",
            "tcp-keepalive",
            "timeout");

    /** These depend on the machine. But a client that sees one Redis cannot know which server leads, so all get its value until they restart. */
    private static final Set<String> LIMITS = Set.of("maxmemory", "maxdisk-mb");

    private final Settings settings;
    private final SharedSettings shared;
    private final PeerMessages peers;
    private final CacheBudget cache;

    SettingChanges(Settings settings, SharedSettings shared, PeerMessages peers, CacheBudget cache) {
        this.cache = cache;
        this.settings = settings;
        this.shared = shared;
        this.peers = peers;
    }

    /** Uses the settings of the cluster from now on. They replace those of the configuration file. */
    void follow() {
        shared.follow(values -> cache.together(() -> values.forEach(this::use)));
    }

    private void use(String name, String value) {
        try {
            if (!OF_CLUSTER.contains(name)) {
                throw new CommandException("it is no setting of the cluster");
            }
            settings.check(List.of(Map.entry(name, value))).run();
            LOG.info("the cluster has the setting {} = '{}'", name, value);
        } catch (CommandException e) {
            LOG.warn("ignoring a setting of the cluster, which this release cannot use: {}", e.getMessage());
        }
    }

    /**
     * Changes all settings or none. The result completes when all servers that reply in time use them, and never fails.
     *
     * @param isPlain whether the client sees one Redis. If the cluster cannot store the settings, they are still passed to all servers
     */
    CompletableFuture<?> set(List<Map.Entry<String, String>> changes, boolean isPlain) throws CommandException {
        cache.together(settings.check(changes));
        Map<String, String> ofCluster = new TreeMap<>();
        Map<String, String> limits = new TreeMap<>();
        for (Map.Entry<String, String> change : changes) {
            String name = change.getKey().toLowerCase(Locale.ROOT);
            if (OF_CLUSTER.contains(name)) {
                ofCluster.put(name, settings.value(name));
            } else if (isPlain && LIMITS.contains(name)) {
                limits.put(name, change.getValue());
            }
        }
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
