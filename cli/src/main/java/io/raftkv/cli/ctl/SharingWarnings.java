package io.raftkv.cli.ctl;

import io.raftkv.access.SharedReach;
import io.raftkv.access.User;
import io.raftkv.callback.CoordinatorException;
import io.raftkv.config.DatabasePolicies;
import io.raftkv.config.EvictionPolicy;
import io.raftkv.config.EvictionSettings;
import io.raftkv.protocol.Feature;
import io.raftkv.protocol.SharedPolicy;
import io.raftkv.resp.Fields;
import io.raftkv.resp.RespValue;
import io.raftkv.transfer.text.FailureText;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;

/**
 * Finds what an operator may not expect of a shared database: its eviction policy, and the users who reach its keys.
 *
 * <p>Threads: one.
 *
 * @param number of the database; -1 for none
 * @param servers of which any can be asked for its settings
 */
record SharingWarnings(CtlSession session, int number, Collection<String> servers) {

    /** Returns the warnings about a database that is shared. */
    List<String> present() {
        return number < 0 ? List.of() : collect(false);
    }

    /** Returns the same for a database that will be shared, and the policies that change then. */
    List<String> expected() {
        return collect(true);
    }

    private List<String> collect(boolean namesChanges) {
        List<String> warnings = new ArrayList<>();
        try {
            policy().ifPresent(shared -> {
                shared.warning().ifPresent(warnings::add);
                if (shared.protectsByNumber()
                        && !Feature.SHARED_NUMBER.isIn(session.coordinator().level())) {
                    warnings.add(
                            "servers of release 0.4 ignore the override of a shared database, and may evict its keys; send: "
                                    + shared.commandForBothNames());
                }
                if (namesChanges) {
                    change("database " + number, number, shared).ifPresent(warnings::add);
                    change("the keys of cluster clients", DatabasePolicies.CLUSTER, shared)
                            .ifPresent(warnings::add);
                }
            });
            warnings.addAll(SharedReach.warnings(users(), number));
        } catch (CoordinatorException | IllegalArgumentException e) {
            warnings.add("could not check the policy and the users of database " + number + ": " + FailureText.of(e));
        }
        return warnings.stream().map(warning -> "warning: " + warning).toList();
    }

    private static Optional<String> change(String keys, int database, SharedPolicy shared) {
        EvictionPolicy before = shared.settings().policyOf(database);
        return before == shared.policy()
                ? Optional.empty()
                : Optional.of("sharing changes the eviction policy of " + keys + " from " + before + " to "
                        + shared.policy() + "; see maxmemory-policy-overrides");
    }

    /** Returns nothing if no server replies, or if this user may only observe the cluster. */
    private Optional<RespValue> ask(String... command) {
        return servers.stream()
                .map(server -> session.servers()
                        .ask(server, command)
                        .exceptionally(silent -> RespValue.nil())
                        .join())
                .filter(reply -> !reply.isNull() && !reply.isError())
                .findFirst();
    }

    private List<User> users() {
        return ask("ACL", "LIST")
                .map(lines -> lines.asList(line -> User.parse(line.asText().substring("user ".length()))))
                .orElse(List.of());
    }

    private Optional<SharedPolicy> policy() {
        return ask("CONFIG", "GET", "maxmemory-policy*")
                .map(Fields::of)
                .map(values -> EvictionSettings.NONE
                        .withPolicy(EvictionPolicy.parse(
                                values.get("maxmemory-policy").asText()))
                        .withOverrides(DatabasePolicies.parse(
                                values.get("maxmemory-policy-overrides").asText())))
                .map(settings ->
                        SharedPolicy.of(settings, number, session.coordinator().settings()));
    }
}
