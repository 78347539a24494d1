package io.raftkv.cli.combined;

import io.raftkv.access.RuleException;
import io.raftkv.access.User;
import io.raftkv.access.Users;
import io.raftkv.cli.conf.ConfFile;
import io.raftkv.cli.conf.Directive;
import io.raftkv.config.ConfigException;
import io.raftkv.config.Secret;
import io.raftkv.protocol.UserLines;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The users that the configuration of a node names, with {@code requirepass}.
 *
 * <p>Threads: immutable.
 *
 * @param lines the rules of each user, with hashes in place of passwords
 * @param withQuotes the same as release 0.4 has read them, which took the quotes in an ACL file as those of redis.conf
 */
record FileUsers(Lines lines, Lines withQuotes) {
    static final FileUsers NONE = new FileUsers(Lines.NONE, Lines.NONE);
    static final String DELETE = "USER.DELETE";

    private static final String RESET = "reset";

    /**
     * Reads the ACL file as Redis does. A file that Redis refuses may have the form of redis.conf.
     *
     * @throws ConfigException if a rule is not valid
     */
    static FileUsers of(NodeSettings settings, Secret password) {
        Path file = settings.path(NodeOption.ACLFILE);
        if (file == null) {
            Lines lines = linesOf(settings, password, List.of());
            return new FileUsers(lines, lines);
        }
        String content = ConfFile.contentOf(file);
        List<Lines> valid = new ArrayList<>();
        List<ConfigException> faults = new ArrayList<>();
        for (ConfFile.Syntax syntax : List.of(ConfFile.Syntax.ACL_FILE, ConfFile.Syntax.REDIS_CONF)) {
            try {
                valid.add(linesOf(settings, password, ConfFile.read(file, content, syntax)));
            } catch (ConfigException e) {
                faults.add(e);
            }
        }
        if (valid.isEmpty()) {
            throw faults.get(0);
        }
        return new FileUsers(valid.get(0), valid.get(valid.size() - 1));
    }

    private static Lines linesOf(NodeSettings settings, Secret password, List<Directive> ofFile) {
        List<Directive> lines = new ArrayList<>(settings.users());
        lines.addAll(ofFile);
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
        return new Lines(rules);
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

    /** Returns these users as release 0.4 has read them. */
    FileUsers asReleased() {
        return new FileUsers(withQuotes, withQuotes);
    }

    /** Returns whether the configuration has rules for the default user, beyond a password. */
    boolean definesDefault() {
        return definesDefault(lines);
    }

    private static boolean definesDefault(Lines some) {
        return words(ofDefault(some)).contains(RESET);
    }

    /** Returns whether a client needs a password or a name. */
    boolean protectsDefault() {
        return !User.DEFAULT.with(words(ofDefault(lines))).isOpen();
    }

    private static String ofDefault(Lines some) {
        return some.byName().getOrDefault(User.DEFAULT_NAME, "");
    }

    /**
     * Returns the users that a start sends: the edited ones, and a default user whom any client can be against the configuration. A node that
     * comes to a cluster with users sends no other, because its configuration may be older.
     */
    SortedSet<String> dueAtStart(@Nullable Lines recorded, UserLines present) {
        SortedSet<String> due = lines.editedSince(recorded);
        boolean restrictsDefault = recorded == null ? !ofDefault(lines).isEmpty() : protectsDefault();
        if (restrictsDefault
                && User.parse(present.lines().getOrDefault(User.DEFAULT_NAME, User.DEFAULT.line()))
                        .isOpen()) {
            due.add(User.DEFAULT_NAME);
        }
        return due;
    }

    /** Returns the users that ACL LOAD sends: all that differ. But a default user who never had a line here stays as it is. */
    SortedSet<String> dueAtLoad(@Nullable Lines recorded, UserLines present) {
        SortedSet<String> due = new TreeSet<>(present.lines().keySet());
        due.remove(User.DEFAULT_NAME);
        due.addAll(lines.byName().keySet());
        due.removeIf(name -> {
            String line = present.lines().get(name);
            return line != null && isInForce(User.parse(line));
        });
        due.addAll(lines.editedSince(recorded));
        return due;
    }

    /**
     * Returns the commands for the coordinator that give some users the rules of their lines. They may be repeated. Deletions come last, so
     * that an interruption locks no administrator out.
     *
     * @param mayOpen whether the default user returns to all rights when its line is gone
     */
    List<String[]> changes(Set<String> names, @Nullable Lines recorded, boolean mayOpen) {
        List<String[]> changes = new ArrayList<>();
        List<String[]> deletions = new ArrayList<>();
        for (String name : names) {
            String rules = lines.get(name);
            boolean isDefault = name.equals(User.DEFAULT_NAME);
            boolean hadRules = recorded != null && definesDefault(recorded);
            if (isDefault && mayOpen && (rules == null || hadRules)) {
                changes.add(set(name, RESET + User.DEFAULT.line().substring(name.length()) + " " + ofDefault(lines)));
            } else if (rules != null) {
                changes.add(set(name, rules));
            } else if (!isDefault) {
                deletions.add(new String[] {DELETE, name});
            }
        }
        changes.addAll(deletions);
        return changes;
    }

    private static String[] set(String name, String rules) {
        String initial = name.equals(User.DEFAULT_NAME) ? User.DEFAULT.line() : "";
        return Stream.concat(Stream.of("USER.SET", name, initial), words(rules).stream())
                .toArray(String[]::new);
    }

    private boolean isInForce(User present) {
        String rules = lines.get(present.name());
        return rules != null && areEqual(present, present.with(words(rules)));
    }

    /** Ignores the flag for payloads, which has no effect, and which {@code reset} adds. */
    private static boolean areEqual(User one, User other) {
        List<String> flag = List.of("sanitize-payload");
        return one.with(flag).line().equals(other.with(flag).line());
    }

    /** Returns one sentence for each line that is not in force. */
    List<String> notInForce(Users present, String remedy) {
        List<String> lost = new ArrayList<>();
        for (String name : lines.byName().keySet()) {
            User user = present.find(name);
            if (user == null || !isInForce(user)) {
                lost.add(label(name) + ": the cluster has "
                        + (user == null ? "no such user" : "other passwords or rules") + ". Change the line, or send "
                        + remedy);
            }
        }
        return lost;
    }

    /** Names the users of the cluster that the lines of this node do not explain. */
    List<String> withoutLine(Users present) {
        return present.all().stream()
                .filter(user -> !isExplained(user))
                .map(user -> label(user.name()))
                .toList();
    }

    private boolean isExplained(User user) {
        if (!user.name().equals(User.DEFAULT_NAME)) {
            return lines.get(user.name()) != null;
        }
        List<String> rules = words(ofDefault(lines));
        return areEqual(user.with(rules), User.DEFAULT.with(rules));
    }

    private static String label(String name) {
        return "user " + name + (name.equals(User.DEFAULT_NAME) ? " (requirepass)" : "");
    }
}
