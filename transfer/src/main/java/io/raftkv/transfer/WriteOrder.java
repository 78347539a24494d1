package io.raftkv.transfer;

import io.raftkv.config.DatabasePolicies;
import io.raftkv.config.EvictionPolicy;
import io.raftkv.config.EvictionSettings;
import java.io.IOException;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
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
    private static final String OVERRIDES = "maxmemory-policy-overrides";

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
        EvictionSettings present = policiesOf(target);
        return new WriteOrder(with(present, saved.get(POLICY), saved.get(OVERRIDES)), present);
    }

    /** A user who may not read the settings gets no policy. A shared database has the policy of the keys of cluster clients. */
    static EvictionSettings policiesOf(ClusterServers cluster) throws IOException {
        EvictionSettings stored = with(EvictionSettings.NONE, cluster.setting(POLICY), cluster.setting(OVERRIDES));
        int shared = cluster.sharedDatabase();
        if (shared == ClusterServers.NONE_SHARED) {
            return stored;
        }
        SortedMap<Integer, EvictionPolicy> overrides =
                new TreeMap<>(stored.maxmemoryPolicyOverrides().byDatabase());
        overrides.put(shared, stored.policyOf(DatabasePolicies.CLUSTER));
        return stored.withOverrides(new DatabasePolicies(overrides));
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
