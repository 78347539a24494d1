package io.raftkv.cli.combined;

import io.raftkv.cli.conf.Deviations;
import io.raftkv.cli.conf.Directive;
import io.raftkv.cli.conf.OtherDirectives;
import io.raftkv.cli.console.Console;
import io.raftkv.cli.console.Suggestion;
import io.raftkv.cli.node.Logging;
import io.raftkv.config.ConfigBuilder;
import io.raftkv.config.ConfigException;
import io.raftkv.config.CoordinatorConfig;
import io.raftkv.config.DefaultPassword;
import io.raftkv.config.Secret;
import io.raftkv.config.ServerConfig;
import io.raftkv.config.SettingRow;
import io.raftkv.protocol.DisabledCommands;
import io.raftkv.protocol.RedisNames;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The directives of a node, sorted: its own {@link NodeOption}s, the settings of its KV server, and those without effect. The last one of a
 * name counts, as in Redis.
 *
 * <p>Threads: immutable.
 */
final class NodeSettings {
    static final int DEFAULT_PORT = 6379;

    /** The settings of a server that a node derives, with what takes their place. */
    private static final Map<String, String> DERIVED = Map.of(
            "ip",
            "address",
            "announce",
            "address",
            "coordinator",
            "join",
            "service",
            "join",
            "plain",
            "port",
            "peerKey",
            "key-file");

    /** The names of Valkey for settings of the server. */
    private static final Map<String, String> ALIASES = Map.of(
            "availability-zone", "zone",
            "commandlog-execution-slower-than", "slowlog-log-slower-than",
            "commandlog-slow-execution-max-len", "slowlog-max-len");

    private static final Map<String, NodeOption> OPTIONS =
            Stream.of(NodeOption.values()).collect(Collectors.toMap(NodeOption::toString, option -> option));

    /** By each name in lower case. */
    private static final Map<String, SettingRow> ROWS = rows();

    private final Map<NodeOption, Directive> own = new EnumMap<>(NodeOption.class);
    private final Map<SettingRow, Directive> ofServer = new LinkedHashMap<>();
    private final List<Directive> users = new ArrayList<>();
    private final Deviations deviations = new Deviations();
    private final List<Directive> saves = new ArrayList<>();
    private final SortedMap<String, Directive> disabled = new TreeMap<>();

    /** @throws ConfigException if a directive is refused or unknown */
    NodeSettings(List<Directive> directives) {
        List<String> taken = Stream.concat(OPTIONS.keySet().stream(), ROWS.keySet().stream())
                .sorted()
                .toList();
        for (Directive directive : directives) {
            NodeOption option = OPTIONS.get(directive.name());
            SettingRow row = ROWS.get(ALIASES.getOrDefault(directive.name(), directive.name()));
            if (option == NodeOption.USER) {
                users.add(directive);
            } else if (option == NodeOption.SAVE) {
                saves.add(directive);
            } else if (option == NodeOption.RENAME_COMMAND) {
                disabled.put(disabledBy(directive), directive);
            } else if (option != null) {
                own.put(option, directive);
            } else if (row != null && DERIVED.containsKey(row.name())) {
                throw directive.wrong("belongs to raftkv server; a node has: " + DERIVED.get(row.name()));
            } else if (row != null) {
                ofServer.put(row, directive);
            } else if (directive.file() != null || !Logging.FORMAT.equals("--" + directive.name())) {
                OtherDirectives.requireHarmless(directive, taken);
                deviations.leaveOut(directive);
            }
        }
        own.replaceAll((option, directive) -> deviations.nearest(option.toString(), directive));
        ofServer.replaceAll((row, directive) -> deviations.nearest(row.redisName(), directive));
    }

    private static String disabledBy(Directive directive) {
        List<String> words = directive.values();
        if (words.size() != 2 || !words.get(1).isEmpty()) {
            throw directive.wrong(
                    "RaftKV renames no command; disable it by the new name \"\", or take it from some users by their rules");
        }
        String name = words.get(0).toLowerCase(Locale.ROOT);
        if (!RedisNames.all().contains(name)) {
            throw directive.wrong(
                    "'" + words.get(0) + "' is no command of Redis" + Suggestion.of(name, RedisNames.all()));
        }
        return name;
    }

    private static Map<String, SettingRow> rows() {
        Map<String, SettingRow> rows = new HashMap<>();
        for (SettingRow row : ServerConfig.SETTINGS.rows()) {
            Stream.of(row.name(), row.redisName(), row.option().substring(2))
                    .forEach(name -> rows.put(name.toLowerCase(Locale.ROOT), row));
        }
        return rows;
    }

    /** Reports wrong values before a folder is made. A mistyped {@code dir} would look like a loss of all data. */
    void check() {
        server();
        coordinator();
        plainPort();
        if (!Files.isDirectory(dir())) {
            throw find(NodeOption.DIR).orElseThrow().wrong("there is no folder " + dir() + "; create it");
        }
    }

    Optional<Directive> find(NodeOption option) {
        return Optional.ofNullable(own.get(option));
    }

    /** @param name of a setting of the server, as in its files */
    Optional<Directive> find(String name) {
        return Optional.ofNullable(ofServer.get(ROWS.get(name.toLowerCase(Locale.ROOT))));
    }

    String text(NodeOption option, String standard) {
        return find(option).map(Directive::value).orElse(standard);
    }

    boolean isYes(NodeOption option, boolean standard) {
        return find(option).map(Directive::isYes).orElse(standard);
    }

    boolean isYes(String name) {
        return find(name).map(Directive::isYes).orElse(false);
    }

    List<Directive> saves() {
        return List.copyOf(saves);
    }

    List<Directive> users() {
        return List.copyOf(users);
    }

    /** Returns where the node does less than its directives say. */
    List<String> warnings() {
        return deviations.warnings();
    }

    DisabledCommands disabledCommands() {
        return new DisabledCommands(new TreeSet<>(disabled.keySet()));
    }

    /** Returns where the settings of the server and of the cluster stand, by their names in Redis. */
    Map<String, String> places() {
        Map<String, String> places = new HashMap<>();
        ofServer.forEach((row, directive) -> {
            if (!isUnlimited(row, directive)) {
                places.put(row.redisName(), directive.place());
            }
        });
        disabled.values().forEach(directive -> places.putIfAbsent(DisabledCommands.SETTING, directive.place()));
        return places;
    }

    Path dir() {
        return find(NodeOption.DIR).map(dir -> dir.value(Path::of)).orElse(Path.of(""));
    }

    /** Returns the path that an option names, or null. */
    @Nullable
    Path path(NodeOption option) {
        return find(option)
                .filter(directive -> !directive.value().isEmpty())
                .map(directive -> directive.value(dir()::resolve))
                .orElse(null);
    }

    Path data() {
        return Objects.requireNonNullElse(path(NodeOption.DATA), dir().resolve(NodeFolder.DEFAULT_NAME))
                .toAbsolutePath()
                .normalize();
    }

    int port() {
        return port(NodeOption.PORT, DEFAULT_PORT);
    }

    int tlsPort() {
        return port(NodeOption.TLS_PORT, 0);
    }

    private int port(NodeOption option, int standard) {
        return find(option)
                .map(directive -> directive.value(NodeSettings::port))
                .orElse(standard);
    }

    private static int port(String text) {
        if (!text.matches("[0-9]{1,5}") || Integer.parseInt(text) > 65_535) {
            throw new IllegalArgumentException("'" + text + "' is not a port; allowed: 0 to 65535");
        }
        return Integer.parseInt(text);
    }

    /** Returns the port from which the default ports of the node follow. */
    int plainPort() {
        if (PlainPorts.hasOnlySocket(this)) {
            return DEFAULT_PORT;
        } else if (port() == 0 && tlsPort() == 0) {
            throw find(NodeOption.PORT)
                    .orElseThrow()
                    .wrong("is 0, and there is no tls-port or unixsocket; a node needs one of them");
        }
        return port() == 0 ? tlsPort() : port();
    }

    /** Returns the password of the default user, from the environment, a file or the directive. */
    Secret password(Console console) {
        Optional<Directive> file = find("requirepass-file");
        Supplier<Secret> search = () -> Secret.find(
                "requirepass",
                Secret.of(text(NodeOption.REQUIREPASS, "")),
                file.map(directive -> directive.value(dir()::resolve)).orElse(Path.of("")),
                console.environment().apply(DefaultPassword.VARIABLE));
        return file.isEmpty() ? search.get() : file.get().check(search);
    }

    /** Returns the settings of the KV server that directives name, without passwords. */
    ConfigBuilder<ServerConfig> server() {
        ConfigBuilder<ServerConfig> server = ServerConfig.builder();
        ofServer.forEach((row, directive) -> {
            if (!row.name().equals("requirepass-file") && !isUnlimited(row, directive)) {
                directive.check(() -> server.set(row.name(), valueOf(row, directive)));
            }
        });
        return server;
    }

    private static boolean isUnlimited(SettingRow row, Directive directive) {
        return row.name().equals("maxmemory") && directive.value().matches("0+[a-zA-Z]{0,2}");
    }

    private Object valueOf(SettingRow row, Directive directive) {
        if (row.label().isEmpty()) {
            return directive.isYes();
        }
        String text = directive.value();
        if (text.isEmpty()) {
            return row.name().equals("notify-keyspace-events") ? "off" : text;
        }
        return row.label().equals("FILE") ? dir().resolve(text) : text;
    }

    /** Returns the settings of the coordinator that concern a new cluster. */
    ConfigBuilder<CoordinatorConfig> coordinator() {
        ConfigBuilder<CoordinatorConfig> coordinator = CoordinatorConfig.builder();
        for (NodeOption option : List.of(NodeOption.SHARDS, NodeOption.READS, NodeOption.DATABASES)) {
            find(option)
                    .filter(directive -> option != NodeOption.DATABASES || !isNumberOfDatabases(directive))
                    .ifPresent(directive -> directive.value(text -> coordinator.set(option.toString(), text)));
        }
        return coordinator;
    }

    private static boolean isNumberOfDatabases(Directive directive) {
        return directive.value().matches("[0-9]+");
    }

    /** Builds the settings of the server. A fault names the line of its setting. */
    ServerConfig build(ConfigBuilder<ServerConfig> server) {
        try {
            return server.build();
        } catch (ConfigException fault) {
            throw find(Objects.requireNonNullElse(fault.key(), ""))
                    .map(directive -> directive.placed(fault))
                    .orElse(fault);
        }
    }
}
