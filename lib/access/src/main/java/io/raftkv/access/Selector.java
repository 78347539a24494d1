package io.raftkv.access;

import java.util.List;
import java.util.SortedSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Some commands that a user may execute with some keys, channels and databases. Each user has one selector, and may have others in parentheses.
 *
 * <p>Threads: immutable.
 */
final class Selector {
    private final AllowedCommands commands;
    private final boolean hasAllKeys;
    private final List<KeyPattern> keys;
    private final boolean hasAllChannels;
    private final List<TextPattern> channels;
    private final boolean readsAllKeys;

    /** Null for all databases. */
    private final @Nullable SortedSet<Integer> databases;

    /**
     * @param keys null means all keys
     * @param channels null means all channels
     * @param databases null means all databases
     */
    Selector(
            AllowedCommands commands,
            @Nullable List<KeyPattern> keys,
            @Nullable List<TextPattern> channels,
            @Nullable SortedSet<Integer> databases) {
        this.commands = commands;
        this.databases = databases;
        this.hasAllKeys = keys == null;
        this.keys = keys == null ? List.of() : List.copyOf(keys);
        this.hasAllChannels = channels == null;
        this.channels = channels == null ? List.of() : List.copyOf(channels);
        readsAllKeys = hasAllKeys
                || this.keys.stream()
                        .anyMatch(key -> (key.rights() & KeyPattern.READ) != 0
                                && key.pattern().toString().equals("*"));
    }

    /** Returns whether this selector allows everything. */
    boolean isUnrestricted() {
        return hasAllKeys && hasAllChannels && databases == null && commands.areAll();
    }

    /** Returns why this selector does not allow a request, or null. */
    @Nullable
    MissingRight check(GuardedCommand command, byte[][] args, int database) {
        if (!command.isFree() && !commands.allow(command, args)) {
            return command.missingRight();
        }
        MissingRight missing = databases == null ? null : command.databases().check(databases, database, args);
        missing = missing != null || hasAllKeys ? missing : command.checkKeys(this, args);
        return missing != null || hasAllChannels ? missing : command.checkChannels(this, args);
    }

    /** See {@link User#mayRead}. */
    boolean allowsReading(GuardedCommand command, int database, byte @Nullable [] key) {
        return commands.allow(command, new byte[1][0])
                && (databases == null || databases.contains(database))
                && (key == null || allowsKey(key, KeyPattern.READ));
    }

    /** Returns whether a command may do what it {@code needs} with a key. */
    boolean allowsKey(byte[] key, int needs) {
        if (hasAllKeys) {
            return true;
        }
        for (KeyPattern pattern : keys) {
            if (pattern.allows(key, needs)) {
                return true;
            }
        }
        return false;
    }

    /**
     * Returns whether a channel is allowed. A pattern of channels is allowed only if the user has exactly this pattern, because nothing else
     * says which channels it matches.
     */
    boolean allowsChannel(byte[] channel, boolean isPattern) {
        if (hasAllChannels) {
            return true;
        }
        for (TextPattern pattern : channels) {
            if (isPattern ? pattern.is(channel) : pattern.matches(channel)) {
                return true;
            }
        }
        return false;
    }

    /** Returns whether all keys may be read, as GET and BY of SORT need. */
    boolean readsAllKeys() {
        return readsAllKeys;
    }

    AllowedCommands commands() {
        return commands;
    }

    /** Returns the rules for keys, in the form of ACL GETUSER. */
    String keyRules() {
        return hasAllKeys ? "~*" : keys.stream().map(KeyPattern::toString).collect(Collectors.joining(" "));
    }

    /** Returns the rules for channels, in the form of ACL GETUSER. */
    String channelRules() {
        return hasAllChannels
                ? "&*"
                : channels.stream().map(channel -> "&" + channel).collect(Collectors.joining(" "));
    }

    /** Returns the rule for databases, as Valkey writes it. It is empty for all databases, so that Redis and earlier releases can read it. */
    String databaseRules() {
        if (databases == null) {
            return "";
        }
        return databases.isEmpty()
                ? "resetdbs"
                : databases.stream().map(String::valueOf).collect(Collectors.joining(",", "db=", ""));
    }

    /** Returns an editor with the rules of this selector. */
    SelectorRules edit() {
        return new SelectorRules(
                commands.rules(), hasAllKeys ? null : keys, hasAllChannels ? null : channels, databases);
    }

    /** Returns all rules, in the form of ACL LIST. */
    @Override
    public String toString() {
        return line(commands.toString());
    }

    /** Returns the rules for some commands, see {@link User#line(java.util.Collection, boolean)}. */
    String line(List<GuardedCommand> some, boolean forbidsOthers) {
        return line(commands.rulesFor(some, forbidsOthers));
    }

    private String line(String commandRules) {
        String channelWords = hasAllChannels ? "&*" : ("resetchannels " + channelRules()).strip();
        return Stream.of(keyRules(), channelWords, databaseRules(), commandRules)
                .filter(rules -> !rules.isEmpty())
                .collect(Collectors.joining(" "));
    }
}
