package io.raftkv.transfer;

import static io.raftkv.protocol.SharedPolicy.OVERRIDES;

import io.raftkv.config.DatabasePolicies;
import io.raftkv.config.EvictionPolicy;
import io.raftkv.config.EvictionSettings;
import io.raftkv.protocol.SharedPolicy;
import java.io.IOException;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Divides the keys of a transfer into stages, so that a cache cannot take the memory that other keys need.
 *
 * <p>Threads: immutable.
 *
 * @param ofSource the policies under which the keys were saved
 * @param ofTarget the policies of the cluster while the keys are written
 */
public record WriteOrder(EvictionSettings ofSource, EvictionSettings ofTarget) {
    /** Has one stage. */
    public static final WriteOrder NO_CACHES = new WriteOrder(EvictionSettings.NONE, EvictionSettings.NONE);

    private static final String POLICY = "maxmemory-policy";

    /** In the order of writing. */
    public enum Stage {
        /** The source could not evict these keys. */
        PROTECTED,
        /** The source could evict these keys, and the target cannot. */
        FORMER_CACHE,
        /** Both could evict these keys. Only these may be missing at the end. */
        CACHE
    }

    /**
     * Reads the present policies of the target.
     *
     * @param saved the settings of the source by name. The target's policies stand in for absent ones
     */
    public static WriteOrder of(ClusterServers target, Map<String, String> saved) throws IOException {
        EvictionSettings ofSource = settingsOf(target, saved);
        return new WriteOrder(new SharedPolicy(ofSource, target.sharedDatabase(), true).inForce(), policiesOf(target));
    }

    /** Returns the policies in force. That of a shared database depends on the release of the server, so the server names it. */
    static EvictionSettings policiesOf(ClusterServers cluster) throws IOException {
        EvictionSettings settings = settingsOf(cluster);
        int shared = cluster.sharedDatabase();
        if (shared == ClusterServers.NONE_SHARED || settings.equals(EvictionSettings.NONE)) {
            return settings;
        }
        String policy = cluster.ask(link -> link.info("memory").getOrDefault("maxmemory_policy", "noeviction"));
        return new SharedPolicy(settings, shared, true).with(EvictionPolicy.parse(policy));
    }

    /** Returns saved settings. Those of the target stand in for absent ones. */
    public static EvictionSettings settingsOf(ClusterServers target, Map<String, String> saved) throws IOException {
        return with(settingsOf(target), saved.get(POLICY), saved.get(OVERRIDES));
    }

    /** A user who may not read the settings gets no policy. */
    private static EvictionSettings settingsOf(ClusterServers cluster) throws IOException {
        return with(EvictionSettings.NONE, cluster.setting(POLICY), cluster.setting(OVERRIDES));
    }

    private static EvictionSettings with(EvictionSettings others, @Nullable String policy, @Nullable String overrides) {
        return others.withPolicy(policy == null ? others.maxmemoryPolicy() : EvictionPolicy.parse(policy))
                .withOverrides(
                        overrides == null ? others.maxmemoryPolicyOverrides() : DatabasePolicies.parse(overrides));
    }

    /** @param database of the plain port, or {@link DatabasePolicies#CLUSTER} */
    Stage stageOf(int database, boolean hasDeadline) {
        if (!evicts(ofSource.policyOf(database), hasDeadline)) {
            return Stage.PROTECTED;
        }
        return evicts(ofTarget.policyOf(database), hasDeadline) ? Stage.CACHE : Stage.FORMER_CACHE;
    }

    private static boolean evicts(EvictionPolicy policy, boolean hasDeadline) {
        return policy != EvictionPolicy.NOEVICTION && (hasDeadline || !policy.isVolatile());
    }
}
