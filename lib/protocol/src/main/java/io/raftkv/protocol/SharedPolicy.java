package io.raftkv.protocol;

import io.raftkv.config.DatabasePolicies;
import io.raftkv.config.EvictionPolicy;
import io.raftkv.config.EvictionSettings;
import io.raftkv.config.Internal;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Decides the eviction policy of the cluster's keys, which a shared database shows too. An override for {@code cluster} wins, then one for the
 * number of the database.
 *
 * <p>Release 0.4 ignored that number. An upgrade must not expose further keys to eviction, so an old override that would is not in force.
 *
 * <p>Threads: immutable.
 *
 * @param database the shared one, as clients number it; -1 for none
 * @param isChosen whether the overrides were set since the upgrade
 */
@Internal
public record SharedPolicy(EvictionSettings settings, int database, boolean isChosen) {
    public static final String OVERRIDES = "maxmemory-policy-overrides";

    /** @param stored the settings of the cluster, which may be newer than {@code settings} */
    public static SharedPolicy of(EvictionSettings settings, int database, SettingValues stored) {
        return new SharedPolicy(
                settings,
                database,
                stored.isChosenSinceSources(OVERRIDES)
                        && isTextOf(
                                settings.maxmemoryPolicyOverrides(),
                                stored.values().getOrDefault(OVERRIDES, "")));
    }

    private static boolean isTextOf(DatabasePolicies overrides, String text) {
        try {
            return DatabasePolicies.parse(text).equals(overrides);
        } catch (IllegalArgumentException ofLaterRelease) {
            return false;
        }
    }

    /** Returns the policy of the shared keys. */
    public EvictionPolicy policy() {
        EvictionPolicy ofCluster = settings.policyOf(DatabasePolicies.CLUSTER);
        EvictionPolicy own = settings.policyOf(database);
        return !overrides(DatabasePolicies.CLUSTER) && (isChosen || reachOf(own) <= reachOf(ofCluster))
                ? own
                : ofCluster;
    }

    /** Returns whether only the number protects some keys. A server that takes them for those of cluster clients could evict them. */
    public boolean protectsByNumber() {
        return reachOf(policy()) < reachOf(settings.policyOf(DatabasePolicies.CLUSTER));
    }

    /** Returns whether an override for the number would evict further keys if it were set again. */
    public boolean isHeldBack() {
        return policy() != new SharedPolicy(settings, database, true).policy();
    }

    /** Returns the command that gives the {@link #policy} to both names of the shared keys. */
    public String commandForBothNames() {
        return "CONFIG SET " + OVERRIDES + " " + inForce().maxmemoryPolicyOverrides();
    }

    private boolean overrides(int number) {
        return settings.maxmemoryPolicyOverrides().byDatabase().containsKey(number);
    }

    /** Orders policies by the keys that they may evict: none, those with a deadline, all. */
    private static int reachOf(EvictionPolicy policy) {
        return policy == EvictionPolicy.NOEVICTION ? 0 : policy.isVolatile() ? 1 : 2;
    }

    /** Returns the settings with {@link #policy} for both names of the shared keys. */
    public EvictionSettings inForce() {
        return with(policy());
    }

    /** Returns the settings with a policy for both names of the shared keys. */
    public EvictionSettings with(EvictionPolicy policy) {
        SortedMap<Integer, EvictionPolicy> all =
                new TreeMap<>(settings.maxmemoryPolicyOverrides().byDatabase());
        all.put(database, policy);
        all.put(DatabasePolicies.CLUSTER, policy);
        return settings.withOverrides(new DatabasePolicies(all));
    }

    /** Describes an override for the number that is not in force, with the remedy. */
    public Optional<String> warning() {
        if (!overrides(database) || settings.policyOf(database) == policy()) {
            return Optional.empty();
        }
        return Optional.of("the override " + database + "=" + settings.policyOf(database)
                + " is not in force; the shared database has " + policy()
                + (overrides(DatabasePolicies.CLUSTER)
                        ? ", by the override for cluster. Remove one of the two"
                        : ". To let it evict, also the keys of cluster clients, finish any upgrade and send: CONFIG SET "
                                + OVERRIDES + " " + settings.maxmemoryPolicyOverrides()));
    }
}
