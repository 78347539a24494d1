package io.raftkv.cli.conf;

import io.raftkv.cli.console.Suggestion;
import io.raftkv.config.WithoutEffect;
import java.util.Collection;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Sorts the directives of Redis and Valkey that RaftKV does not take: most have no effect, and the others are refused. A directive that
 * restricts access, or without which an application would not work, is never among the first.
 *
 * <p>Threads: any; no state.
 */
public final class OtherDirectives {
    /** @param harmless the value with which Redis does nothing either */
    private record Refused(String reason, @Nullable String harmless) {}

    private static final Refused REPLICA = new Refused(
            "a node is no replica of Redis; add nodes by --join, and take over a running Redis by: raftkv import --from HOST:PORT --follow",
            "no one");
    private static final Refused CIPHERS = new Refused(
            "RaftKV has no choice of ciphers; remove this line, and limit the versions by tls-protocols", "");

    private static final Map<String, Refused> REFUSED = Map.ofEntries(
            Map.entry("replicaof", REPLICA),
            Map.entry("slaveof", REPLICA),
            Map.entry(
                    "loadmodule",
                    new Refused("RaftKV has no modules; remove this line if no application needs the module", null)),
            Map.entry(
                    "sentinel",
                    new Refused("this is the configuration of a Sentinel; each node is one, see sentinel-port", null)),
            Map.entry(
                    "cluster-enabled",
                    new Refused(
                            "cluster clients use the port of --address, and its keys come by: raftkv import --from HOST:PORT; remove this line",
                            "no")),
            Map.entry("rdma-port", new Refused("RaftKV has no RDMA; let clients use the port", "0")),
            Map.entry("gopher-enabled", new Refused("RaftKV has no Gopher", "no")),
            Map.entry("client-default-resp", new Refused("clients begin with RESP2, and choose RESP3 by HELLO", "2")),
            Map.entry("tls-ciphers", CIPHERS),
            Map.entry("tls-ciphersuites", CIPHERS),
            Map.entry(
                    "tls-ca-cert-dir",
                    new Refused("put the certificates into one file, and name it as tls-ca-cert-file", "")),
            Map.entry(
                    "tls-key-file-pass",
                    new Refused("RaftKV reads no encrypted key; decrypt it by: openssl pkey", "")));

    private OtherDirectives() {}

    /**
     * Returns if a directive may be left out.
     *
     * @param taken the names that RaftKV takes, for a suggestion
     * @throws ConfigException with the reason and the line, if it is refused or unknown
     */
    public static void requireHarmless(Directive directive, Collection<String> taken) {
        String name = directive.name();
        Refused refused = REFUSED.get(name);
        if (refused != null) {
            if (!String.join(" ", directive.values()).equalsIgnoreCase(refused.harmless())) {
                throw directive.wrong(refused.reason());
            }
        } else if (name.contains(".") || name.matches("(search|ts|bf|cf)-.*")) {
            throw directive.wrong("is a setting of a module, and RaftKV has none; remove it");
        } else if (WithoutEffect.find(name).isEmpty()) {
            throw directive.wrong("is unknown"
                    + Suggestion.of(
                            name,
                            Stream.concat(
                                            taken.stream(),
                                            WithoutEffect.ALL.stream()
                                                    .map(WithoutEffect::name)
                                                    .filter(known -> known.matches("[a-z_-]+")))
                                    .toList()));
        }
    }
}
