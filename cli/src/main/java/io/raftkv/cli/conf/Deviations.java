package io.raftkv.cli.conf;

import io.raftkv.config.DatabaseLayout;
import io.raftkv.config.ServerConfig;
import io.raftkv.config.TlsProtocols;
import io.raftkv.config.WithoutEffect;
import io.raftkv.config.units.Sizes;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;

/**
 * Collects where a node does less than its redis.conf says, for the warnings of the start. A value that Redis accepts and RaftKV does not have
 * becomes the nearest one, unless that would widen access. Other wrong values stay as they are, so that their setting refuses them.
 *
 * <p>Threads: one.
 */
public final class Deviations {
    private static final long LEAST_MAXMEMORY = 1 << 20;

    private final List<String> replaced = new ArrayList<>();

    /** By name, because the last directive of a name counts. */
    private final Map<String, WithoutEffect> missed = new LinkedHashMap<>();

    /** Notes a directive that is left out. */
    public void leaveOut(Directive directive) {
        String value = String.join(" ", directive.values());
        // This one has a line for each class of clients.
        String key = directive.name().equals("client-output-buffer-limit")
                ? value.replaceFirst(" .*", "")
                : directive.name();
        missed.remove(key);
        WithoutEffect.find(directive.name()).filter(row -> row.misleads(value)).ifPresent(row -> missed.put(key, row));
    }

    /**
     * Returns the directive with the nearest value that RaftKV has.
     *
     * @param name its name in Redis, which may differ from that in Valkey
     */
    public Directive nearest(String name, Directive directive) {

        return switch (name) {
            case "acllog-max-len",
                    "latency-monitor-threshold",
                    "maxclients",
                    "proto-max-bulk-len",
                    "slowlog-log-slower-than",
                    "slowlog-max-len",
                    "tcp-keepalive",
                    "tracking-table-max-keys" -> within(directive, 1, maxOf(name));
            case "maxmemory" -> within(directive, LEAST_MAXMEMORY, Long.MAX_VALUE);
            case "databases" -> within(directive, DatabaseLayout.COUNT, DatabaseLayout.COUNT);
            case "tls-protocols" -> protocols(directive);
            case "notify-keyspace-events" -> events(directive);
            case "appendonly" -> {
                leaveOut(directive); // It only chooses the file of the first import.
                yield directive;
            }
            default -> directive;
        };
    }

    private static long maxOf(String name) {
        return ServerConfig.SETTINGS.rows().stream()
                .filter(row -> row.redisName().equals(name))
                .findFirst()
                .orElseThrow()
                .max();
    }

    /** Changes only positive numbers. The others mean "off" or "no limit". */
    private Directive within(Directive directive, long min, long max) {
        String text = directive.value();
        boolean isSize = directive.name().matches("maxmemory|proto-max-bulk-len");
        if (!text.matches(isSize ? "(?i)[0-9]+[kmg]?b?" : "[0-9]+")) {
            return directive;
        }
        long wanted = text.matches("[0-9]{19,}") ? Long.MAX_VALUE : directive.value(Sizes::parse);
        long nearest = Math.max(min, Math.min(max, wanted));
        return wanted == 0 || wanted == nearest
                ? directive
                : replace(directive, Long.toString(nearest), "the nearest value that RaftKV has");
    }

    private Directive protocols(Directive directive) {
        String both = TlsProtocols.FROM_1_2.toString();
        String text = String.join(" ", directive.values()).toLowerCase(Locale.ROOT);
        if (text.isBlank()) {
            return withValue(directive, both); // The default of Redis.
        } else if (!directive.items().stream().allMatch(version -> version.matches("(?i)TLSv1(\\.[123])?"))) {
            return directive;
        }
        String nearest = text.contains("1.2") ? both : TlsProtocols.FROM_1_3.toString();
        boolean isSame =
                text.contains("1.3") && directive.items().stream().allMatch(version -> version.matches(".*[23]"));
        return isSame
                ? withValue(directive, nearest)
                : replace(directive, nearest, "RaftKV always accepts version 1.3, and none before 1.2");
    }

    private Directive events(Directive directive) {
        String letters = directive.value();
        String known = letters.replaceAll("[ocaSTIV]", "");
        return !letters.matches("[Ag$lshzxeKEtmdnocaSTIV]*") || known.equals(letters)
                ? directive
                : replace(directive, known, "RaftKV has no events of the other classes");
    }

    private Directive replace(Directive directive, String value, String reason) {
        replaced.add(directive.name() + " is '" + value + "' here, not '" + String.join(" ", directive.values()) + "' ("
                + reason + ")");
        return withValue(directive, value);
    }

    private static Directive withValue(Directive directive, String value) {
        return new Directive(directive.name(), List.of(value), directive.file(), directive.line());
    }

    /** Returns one line for each reason. */
    public List<String> warnings() {
        Map<String, Set<String>> namesByReason = new LinkedHashMap<>();
        for (WithoutEffect row : missed.values()) {
            namesByReason
                    .computeIfAbsent(row.reason(), reason -> new LinkedHashSet<>())
                    .add(row.name());
        }
        List<String> lines = new ArrayList<>(replaced);
        namesByReason.forEach((reason, names) -> lines.add(WithoutEffect.warning(names, reason)));
        return lines;
    }
}
