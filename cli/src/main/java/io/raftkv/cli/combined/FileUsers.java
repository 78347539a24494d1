package io.raftkv.cli.combined;

import io.raftkv.access.RuleException;
import io.raftkv.access.User;
import io.raftkv.cli.conf.ConfFile;
import io.raftkv.cli.conf.Directive;
import io.raftkv.config.Secret;
import io.raftkv.transfer.file.WholeFile;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The users that the configuration of a node names, with {@code requirepass}. Users belong to the cluster, so the node sends a user there when
 * its rules in the configuration have changed. Changes by {@code ACL SETUSER} last until then. A node that comes to a cluster with users
 * neither adds nor overwrites one, because its configuration may be older.
 *
 * <p>Threads: immutable.
 *
 * @param rules by the name of the user, with hashes in place of passwords
 */
record FileUsers(SortedMap<String, String> rules) {
    static final FileUsers NONE = new FileUsers(new TreeMap<>());
    static final String DELETE = "USER.DELETE";

    private static final Logger LOG = LoggerFactory.getLogger(FileUsers.class);
    private static final String RESET = "reset";

    /** @throws ConfigException if a rule is not valid */
    static FileUsers of(NodeSettings settings, Secret password) {
        List<Directive> lines = new ArrayList<>(settings.users());
        Path file = settings.path(NodeOption.ACLFILE);
        lines.addAll(file == null ? List.of() : ConfFile.read(file));
        String channels = settings.find(NodeOption.ACL_PUBSUB_DEFAULT)
                .map(FileUsers::channels)
                .orElse("resetchannels");

        SortedMap<String, String> rules = new TreeMap<>();
        for (Directive line : lines) {
            if (!line.name().equals("user") || line.values().isEmpty()) {
                throw line.wrong("is no user; allowed: user NAME RULE...");
            }
            String name = line.values().get(0);
            if (rules.put(name, RESET + userOf(line, channels).line().substring(name.length())) != null) {
                throw line.wrong(name + " is named twice; allowed: one line for each user");
            }
        }
        String ofDefault = rules.getOrDefault(User.DEFAULT_NAME, "");
        if (!password.isEmpty() && User.DEFAULT.with(words(ofDefault)).needsNoPassword()) {
            rules.put(
                    User.DEFAULT_NAME,
                    (ofDefault + " resetpass "
                                    + hashed(List.of(">" + password.reveal())).get(0))
                            .strip());
        }
        return new FileUsers(rules);
    }

    private static String channels(Directive directive) {
        if (!directive.value().matches("(?i)(all|reset)channels")) {
            throw directive.wrong("'" + directive.value() + "' is unknown; allowed: allchannels or resetchannels");
        }
        return directive.value();
    }

    private static User userOf(Directive line, String channels) {
        try {
            return User.named(line.values().get(0))
                    .with(List.of(channels))
                    .with(hashed(line.values().subList(1, line.values().size())));
        } catch (RuleException e) {
            throw line.wrong(String.valueOf(e.getMessage()));
        }
    }

    private static List<String> hashed(List<String> rules) {
        return User.rules(
                rules.stream()
                        .map(rule -> rule.getBytes(StandardCharsets.UTF_8))
                        .toArray(byte[][]::new),
                0);
    }

    private static List<String> words(String rules) {
        return List.of(rules.split(" "));
    }

    /** Returns whether the configuration has rules for the default user, beyond a password. */
    boolean definesDefault() {
        return rules.getOrDefault(User.DEFAULT_NAME, "").startsWith(RESET);
    }

    /** Returns whether a client needs a password or a name. */
    boolean protectsDefault() {
        return !isOpen(User.DEFAULT.with(words(rules.getOrDefault(User.DEFAULT_NAME, ""))));
    }

    /** Returns the users that a node has sent last; null if it has never come so far. */
    static @Nullable FileUsers load(Path file) throws IOException {
        if (!Files.exists(file)) {
            return null;
        }
        SortedMap<String, String> rules = new TreeMap<>();
        for (String line : Files.readAllLines(file)) {
            String[] nameAndRules = line.split(" ", 2);
            rules.put(nameAndRules[0], nameAndRules.length < 2 ? "" : nameAndRules[1]);
        }
        return new FileUsers(rules);
    }

    void store(Path file) throws IOException {
        WholeFile.write(
                file,
                rules.entrySet().stream()
                        .map(user -> user.getKey() + " " + user.getValue() + "\n")
                        .collect(Collectors.joining()));
    }

    /**
     * Returns the commands for the coordinator that bring the changes to the cluster. They may be repeated.
     *
     * @param sent see {@link #load}
     * @param present the lines of the users of the cluster
     * @param mayOpen whether the default user loses its password when the configuration has none any more
     */
    List<String[]> changes(@Nullable FileUsers sent, Map<String, String> present, boolean mayOpen) {
        List<String[]> commands = new ArrayList<>();
        rules.forEach((name, wanted) -> {
            boolean isDue =
                    sent == null ? mayOverwrite(name, present.get(name), wanted) : !wanted.equals(sent.rules.get(name));
            if (isDue) {
                commands.add(set(name, wanted));
            }
        });
        Set<String> removed = new TreeSet<>(sent == null ? Set.of() : sent.rules.keySet());
        removed.removeAll(rules.keySet());
        for (String name : removed) {
            if (!name.equals(User.DEFAULT_NAME)) {
                commands.add(new String[] {DELETE, name});
            } else if (mayOpen) {
                commands.add(set(name, RESET + User.DEFAULT.line().substring(name.length())));
            } else {
                LOG.warn(
                        "the default user keeps its password and rules, which all nodes share; change them by ACL SETUSER");
            }
        }
        return commands;
    }

    /** Returns whether a node that is new in its cluster sends a user: only to restrict a default user whom anyone can be. */
    private static boolean mayOverwrite(String name, @Nullable String line, String wanted) {
        User present = line == null ? null : User.parse(line);
        if (name.equals(User.DEFAULT_NAME) && (present == null || isOpen(present))) {
            return true;
        } else if (present == null || !present.with(words(wanted)).line().equals(line)) {
            LOG.warn(
                    "user {} of the configuration is not taken, because the cluster has its users already; change them by ACL SETUSER",
                    name);
        }
        return false;
    }

    private static boolean isOpen(User user) {
        return user.isOn() && user.needsNoPassword();
    }

    private static String[] set(String name, String rules) {
        String initial = name.equals(User.DEFAULT_NAME) ? User.DEFAULT.line() : "";
        return Stream.concat(Stream.of("USER.SET", name, initial), words(rules).stream())
                .toArray(String[]::new);
    }

    /** Shows no hashes. */
    @Override
    public String toString() {
        return rules.keySet().toString();
    }
}
