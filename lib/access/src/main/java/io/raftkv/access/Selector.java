package io.raftkv.access;

import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Some commands that a user may execute with some keys and channels. Each user has one selector, and may have others in parentheses.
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

    /**
     * @param keys null means all keys
     * @param channels null means all channels
     */
    Selector(AllowedCommands commands, @Nullable List<KeyPattern> keys, @Nullable List<TextPattern> channels) {
        this.commands = commands;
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
        return hasAllKeys && hasAllChannels && commands.areAll();
    }

    /** Returns why this selector does not allow a request, or null. */
    @Nullable
    MissingRight check(GuardedCommand command, byte[][] args) {
        if (!command.isFree() && !commands.allow(command, args)) {
            return command.missingRight();
        }
        MissingRight missing = hasAllKeys ? null : command.checkKeys(this, args);
        return missing != null || hasAllChannels ? missing : command.checkChannels(this, args);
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

    /** Returns an editor with the rules of this selector. */
    SelectorRules edit() {
        return new SelectorRules(commands.rules(), hasAllKeys ? null : keys, hasAllChannels ? null : channels);
    }

    /** Returns all rules, in the form of ACL LIST. */
    @Override
    public String toString() {
        return line(commands.toString());
    }

    /** Returns the rules for some commands, see {@link User#line(java.util.Collection)}. */
    String line(List<GuardedCommand> some) {
        return line(commands.rulesFor(some));
    }

    private String line(String commandRules) {
        String channelWords = hasAllChannels ? "&*" : ("resetchannels " + channelRules()).strip();
        return (keyRules() + " " + channelWords + " " + commandRules).strip();
    }
}
