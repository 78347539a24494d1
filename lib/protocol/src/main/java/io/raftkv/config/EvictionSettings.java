package io.raftkv.config;

import io.raftkv.config.units.In;
import io.raftkv.config.units.Unit;

/**
 * Whether a KV server removes keys when it is full.
 *
 * <p>Threads: immutable.
 */
public record EvictionSettings(
        @Setting(
                name = "maxmemory-policy",
                text = "Which keys are removed to stay below `maxmemory`, as in Redis.",
                defaultValue = "noeviction")
        @Changeable(SettingScope.CLUSTER)
        EvictionPolicy maxmemoryPolicy,

        @Setting(
                name = "maxmemory-policy-overrides",
                text =
                        "The databases that have another policy, so that a cache and a job queue can share a cluster. `cluster` stands"
                                + " for the keys of cluster clients.",
                defaultValue = "none")
        @Changeable(SettingScope.CLUSTER)
        DatabasePolicies maxmemoryPolicyOverrides,

        @Setting(
                name = "maxdisk-mb",
                text =
                        "With the engine `rocksdb`: the MiB of keys and values above which the policy removes keys. With 0 it removes none.",
                defaultValue = "0")
        @In(Unit.MEBIBYTES)
        @Changeable(SettingScope.SERVERS)
        int maxdiskMb) {
    /** Removes no key. */
    public static final EvictionSettings NONE =
            new EvictionSettings(EvictionPolicy.NOEVICTION, DatabasePolicies.NONE, 0);

    /** Returns the policy of a database of the plain port, or of {@link DatabasePolicies#CLUSTER}. */
    public EvictionPolicy policyOf(int database) {
        return maxmemoryPolicyOverrides.byDatabase().getOrDefault(database, maxmemoryPolicy);
    }

    public EvictionSettings withPolicy(EvictionPolicy policy) {
        return new EvictionSettings(policy, maxmemoryPolicyOverrides, maxdiskMb);
    }

    public EvictionSettings withOverrides(DatabasePolicies overrides) {
        return new EvictionSettings(maxmemoryPolicy, overrides, maxdiskMb);
    }

    public EvictionSettings withMaxdiskMb(int megabytes) {
        return new EvictionSettings(maxmemoryPolicy, maxmemoryPolicyOverrides, megabytes);
    }
}
