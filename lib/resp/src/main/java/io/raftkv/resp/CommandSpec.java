package io.raftkv.resp;

import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Describes a command, in the terms of Redis.
 *
 * @param name in lower case; the constructor converts it
 * @param arity the exact number of arguments including the name; if negative, minus the smallest number
 * @param flags such as {@code readonly}, {@code write}, {@code fast}, {@code admin}
 * @param firstKey index of the first key among the arguments, where the name has index 0; 0 if the command has no keys
 * @param lastKey index of the last key; negative values count from the end, -1 is the last argument
 * @param keyStep distance from one key to the next; 0 if the command has no keys
 * @param summary one sentence for the help
 * @param group such as {@code string} or {@code connection}
 * @param since the first version with this command
 * @param finder finds keys that {@code firstKey}, {@code lastKey} and {@code keyStep} do not describe; null if there are none
 * @param details what only COMMAND returns
 */
public record CommandSpec(
        String name,
        int arity,
        Set<String> flags,
        int firstKey,
        int lastKey,
        int keyStep,
        String summary,
        String group,
        String since,
        @Nullable KeyFinder finder,
        CommandDetails details) {
    /** Finds the keys of a command whose arguments have no fixed form, such as {@code SORT key STORE destination}. */
    @FunctionalInterface
    public interface KeyFinder {
        /** Returns the indices of the keys among the arguments, where the name has index 0. Empty if the arguments are not valid. */
        int[] keys(byte[][] args);
    }

    public CommandSpec {
        name = name.toLowerCase(Locale.ROOT);
        if (name.isEmpty() || arity == 0) {
            throw new IllegalArgumentException("a command needs a name and an arity: '" + name + "', " + arity);
        }
        if (firstKey < 0 || (firstKey > 0) != (keyStep > 0)) {
            throw new IllegalArgumentException(name + ": keys from " + firstKey + " in steps of " + keyStep);
        }
        flags = Collections.unmodifiableSet(new LinkedHashSet<>(new TreeSet<>(flags))); // Sorted, and quick to search.
    }

    /** Creates the description of a command whose keys have fixed places. */
    public CommandSpec(
            String name,
            int arity,
            Set<String> flags,
            int firstKey,
            int lastKey,
            int keyStep,
            String summary,
            String group,
            String since) {
        this(name, arity, flags, firstKey, lastKey, keyStep, summary, group, since, null);
    }

    public CommandSpec(
            String name,
            int arity,
            Set<String> flags,
            int firstKey,
            int lastKey,
            int keyStep,
            String summary,
            String group,
            String since,
            @Nullable KeyFinder finder) {
        this(name, arity, flags, firstKey, lastKey, keyStep, summary, group, since, finder, CommandDetails.NONE);
    }

    /** Creates the description of a command without keys. */
    public static CommandSpec keyless(String name, int arity, String group, String summary, String... flags) {
        return new CommandSpec(name, arity, Set.of(flags), 0, 0, 0, summary, group, "1.0.0");
    }

    /** Returns this description with other details. */
    public CommandSpec with(CommandDetails newDetails) {
        return new CommandSpec(
                name, arity, flags, firstKey, lastKey, keyStep, summary, group, since, finder, newDetails);
    }

    /** Returns this description with further subcommands. */
    public CommandSpec withSubcommands(Collection<CommandSpec> more) {
        return with(details.withSubcommands(more));
    }

    /**
     * Creates the description of a subcommand without keys.
     *
     * @param name both words, as in {@code config|get}
     * @param arity as in {@link #arity}, with both words
     * @param usage the arguments as HELP shows them; may be empty
     */
    public static CommandSpec subcommand(
            String name, int arity, String group, String usage, String summary, String... flags) {
        return keyless(name, arity, group, summary, flags).with(CommandDetails.NONE.withUsage(usage));
    }

    /** Returns a word of a request, such as the name of a command, in lower case. */
    public static String lowerCase(byte[] word) {
        return new String(word, StandardCharsets.ISO_8859_1).toLowerCase(Locale.ROOT);
    }

    /** Returns the second word of the name of a subcommand, or the whole name of a command. */
    String lastWord() {
        return name.substring(name.indexOf('|') + 1);
    }

    /** Returns the categories of Redis's ACL, such as {@code @read}. Most follow from the flags. */
    public Set<String> categories() {
        Set<String> categories = new TreeSet<>(details.categories());
        if (flags.contains("write")) {
            categories.add("@write");
        } else if (flags.contains("readonly") && !group.equals("scripting")) {
            categories.add("@read");
        }
        if (flags.contains("admin")) {
            categories.addAll(List.of("@admin", "@dangerous"));
        }
        if (flags.contains("pubsub")) {
            categories.add("@pubsub");
        }
        if (flags.contains("blocking")) {
            categories.add("@blocking");
        }
        categories.add(flags.contains("fast") ? "@fast" : "@slow");
        return categories;
    }

    /**
     * Returns the most precise description for a request: this one if the command has no subcommands, or null if the subcommand is unknown.
     *
     * @param args the name and the arguments
     */
    public @Nullable CommandSpec forRequest(byte[][] args) {
        if (details.subcommands().isEmpty() || args.length < 2) {
            return this;
        }
        String word = new String(args[1], StandardCharsets.ISO_8859_1);
        for (CommandSpec subcommand : details.subcommands()) {
            if (subcommand.lastWord().equalsIgnoreCase(word)) {
                return subcommand;
            }
        }
        return null;
    }

    /** Returns whether a request with this many arguments, including the name, matches the arity. */
    public boolean accepts(int argumentCount) {
        return arity > 0 ? argumentCount == arity : argumentCount >= -arity;
    }

    /**
     * Returns the description of the subcommand that a request names, or null if it does not exist. A command without subcommands returns its
     * own description.
     */
    public @Nullable CommandSpec find(byte[][] args) {
        if (details.subcommands().isEmpty()) {
            return this;
        }
        String word = args.length < 2
                ? ""
                : new String(args[1], 0, Math.min(args[1].length, 32), StandardCharsets.ISO_8859_1);
        for (CommandSpec subcommand : details.subcommands()) {
            if (subcommand.lastWord().equalsIgnoreCase(word)) {
                return subcommand;
            }
        }
        return null;
    }

    /**
     * Returns what the command does with one of its keys, such as {@code RO} and {@code access}. Returns an empty list if the description has no
     * key specifications.
     *
     * @param key an index that {@link #keys} has returned
     */
    public List<String> keyFlags(int key, byte[][] args) {
        List<String> flags = List.of();
        boolean isCertain = false;
        for (KeySpec spec : details.keySpecs()) {
            if ((spec.hasPlace() || !isCertain) && spec.covers(key, args)) {
                flags = spec.flags();
                isCertain = spec.hasPlace();
            }
        }
        return VariableFlags.resolve(name, flags, args);
    }

    /**
     * Returns the indices of the keys among the arguments, where the name has index 0. Returns an empty array if there are none, or if the
     * arguments are too few.
     */
    public int[] keys(byte[][] args) {
        if (finder != null) {
            return finder.keys(args);
        }
        int last = lastKey < 0 ? args.length + lastKey : lastKey;
        if (firstKey == 0 || last >= args.length || last < firstKey) {
            return new int[0];
        }
        int[] keys = new int[(last - firstKey) / keyStep + 1];
        for (int i = 0; i < keys.length; i++) {
            keys[i] = firstKey + i * keyStep;
        }
        return keys;
    }
}
