package io.raftkv.protocol;

import io.raftkv.resp.CommandDetails;
import io.raftkv.resp.CommandSpec;
import io.raftkv.resp.CommandSpec.KeyFinder;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Collects the rows of a group of commands. {@link #uses} and the methods behind it complete the last row.
 *
 * <p>Each row names its {@link Sharing}. Only reads, writes and scripts do not: a shard executes them, and has no access to the connection.
 */
final class CommandRows {
    private final String group;
    private final Map<String, KvRow> rows = new LinkedHashMap<>();
    private String last = "";

    CommandRows(String group) {
        this.group = group;
    }

    /** The places of the keys among the arguments, see {@link CommandSpec}. */
    record Keys(int first, int last, int step, @Nullable KeyFinder finder) {
        static final Keys FIRST = new Keys(1, 1, 1, null);
        static final Keys SECOND = new Keys(2, 2, 1, null);
        static final Keys TWO = new Keys(1, 2, 1, null);
        static final Keys ALL = new Keys(1, -1, 1, null);
        /** All but the last argument. */
        static final Keys ALL_BUT_LAST = new Keys(1, -2, 1, null);

        static final Keys FROM_SECOND = new Keys(2, -1, 1, null);
        /** Each key is followed by its value. */
        static final Keys PAIRS = new Keys(1, -1, 2, null);

        /** The first key, and others whose places depend on the arguments. */
        static Keys found(KeyFinder finder) {
            return new Keys(1, 1, 1, finder);
        }

        /** As many keys as the argument at {@code count} says, which follow this argument. */
        static Keys counted(int count) {
            return new Keys(0, 0, 0, args -> countedKeys(args, count, 1, new int[0]));
        }

        /** As many keys as the first argument says, each followed by its value. */
        static Keys countedPairs() {
            return new Keys(0, 0, 0, args -> countedKeys(args, 1, 2, new int[0]));
        }

        /** A destination, and as many keys as the argument behind it says. */
        static Keys storedCounted() {
            return new Keys(1, 1, 1, args -> countedKeys(args, 2, 1, new int[] {1}));
        }

        /** The first half of the arguments behind the option {@code STREAMS}. */
        static Keys streams() {
            return new Keys(0, 0, 0, Keys::streamKeys);
        }

        private static int[] streamKeys(byte[][] args) {
            int first = 1;
            while (first < args.length && !is(args[first], "streams")) {
                if (is(args[first], "block") || is(args[first], "count") || is(args[first], "claim")) {
                    first += 2;
                } else if (is(args[first], "group")) {
                    first += 3;
                } else if (is(args[first], "noack")) {
                    first++;
                } else {
                    return new int[0]; // The command itself replies with the error.
                }
            }
            first++;
            int streams = Math.max(0, args.length - first);
            return IntStream.range(first, first + (streams % 2 == 0 ? streams / 2 : 0))
                    .toArray();
        }

        private static int[] countedKeys(byte[][] args, int count, int step, int[] before) {
            long keys = count < args.length ? number(args[count]) : 0;
            if (keys < 1 || keys * step > args.length - count - 1) {
                return new int[0]; // The command itself replies with the error.
            }
            int[] places = Arrays.copyOf(before, before.length + (int) keys);
            for (int i = 0; i < keys; i++) {
                places[before.length + i] = count + 1 + i * step;
            }
            return places;
        }

        /** Reads the first number in a text, as Redis does. The command itself refuses all but digits. */
        private static long number(byte[] text) {
            int at = 0;
            while (at < text.length && text[at] == ' ') {
                at++;
            }
            at += at < text.length && text[at] == '+' ? 1 : 0;
            long number = 0;
            for (; at < text.length && text[at] >= '0' && text[at] <= '9' && number <= Integer.MAX_VALUE; at++) {
                number = 10 * number + text[at] - '0';
            }
            return number;
        }
    }

    /** Adds a command that reads its first argument. */
    CommandRows read(String name, int arity, String summary, String... flags) {
        return read(name, arity, Keys.FIRST, summary, flags);
    }

    /** Adds a command that changes its first argument. */
    CommandRows write(String name, int arity, String summary, String... flags) {
        return write(name, arity, Keys.FIRST, summary, flags);
    }

    CommandRows read(String name, int arity, Keys keys, String summary, String... flags) {
        return add(name, arity, keys, summary, "readonly", flags);
    }

    CommandRows write(String name, int arity, Keys keys, String summary, String... flags) {
        return add(name, arity, keys, summary, "write", flags);
    }

    /** Adds a command whose effect depends on a script. */
    CommandRows script(String name, int arity, Keys keys, String summary, String... flags) {
        return add(name, arity, keys, summary, "may_replicate", flags);
    }

    private CommandRows add(String name, int arity, Keys keys, String summary, String kind, String... more) {
        Set<String> flags = new TreeSet<>(Set.of(more));
        flags.add(kind);
        return onKeys(name, arity, keys, Sharing.SHARED, summary, flags.toArray(String[]::new));
    }

    /** Adds a command with exactly these flags. */
    CommandRows onKeys(String name, int arity, Keys keys, Sharing sharing, String summary, String... flags) {
        return add(
                new CommandSpec(
                        name,
                        arity,
                        Set.of(flags),
                        keys.first,
                        keys.last,
                        keys.step,
                        summary,
                        group,
                        "1.0.0",
                        keys.finder),
                sharing);
    }

    CommandRows keyless(String name, int arity, Sharing sharing, String summary, String... flags) {
        return add(CommandSpec.keyless(name, arity, group, summary, flags), sharing);
    }

    /** Adds a subcommand without keys, such as {@code config|get}. The usage is the text that HELP shows behind the name. */
    CommandRows subcommand(String name, int arity, Sharing sharing, String usage, String summary, String... flags) {
        return add(CommandSpec.subcommand(name, arity, group, usage, summary, flags), sharing);
    }

    /** Adds a subcommand that reads the key in its third word. */
    CommandRows readingSubcommand(String name, int arity, String usage, String summary) {
        return read(name, arity, Keys.SECOND, summary).withUsage(usage);
    }

    /** Adds a subcommand that changes the key in its third word. */
    CommandRows writingSubcommand(String name, int arity, String usage, String summary, String... flags) {
        return write(name, arity, Keys.SECOND, summary, flags).withUsage(usage);
    }

    private CommandRows withUsage(String usage) {
        return add(
                last().spec().with(new CommandDetails(usage, Set.of(), List.of(), List.of(), List.of())),
                last().sharing());
    }

    CommandRows add(CommandSpec spec, Sharing sharing) {
        return put(KvRow.of(spec, sharing));
    }

    /** Adds commands with their subcommands. */
    CommandRows addAll(Collection<CommandSpec> specs, Function<String, Sharing> sharingByName) {
        for (CommandSpec spec : specs) {
            add(spec, sharingByName.apply(spec.name())).addAll(spec.details().subcommands(), sharingByName);
        }
        return this;
    }

    /** Makes an earlier row the last one. */
    CommandRows amend(String name) {
        last = name;
        return this;
    }

    private KvRow last() {
        return Objects.requireNonNull(rows.get(last), last);
    }

    private CommandRows put(KvRow row) {
        last = row.spec().name();
        rows.put(last, row);
        return this;
    }

    /** Says what happens to the keys. Without this call they are only read, so each write needs it. */
    CommandRows uses(KeyUse... uses) {
        KvRow row = last();
        return put(new KvRow(
                row.spec(), row.sharing(), List.of(uses), row.event(), row.tips(), row.categories(), row.difference()));
    }

    /** Names the keyspace event for each changed key. */
    CommandRows event(char type, String name) {
        return event(new KeyEvent(type, name, false));
    }

    /** Names the keyspace event for each changed key that exists afterwards. */
    CommandRows eventIfKept(char type, String name) {
        return event(new KeyEvent(type, name, true));
    }

    private CommandRows event(KeyEvent event) {
        KvRow row = last();
        return put(new KvRow(
                row.spec(), row.sharing(), row.uses(), event, row.tips(), row.categories(), row.difference()));
    }

    /** See {@link KvRow#tips}. */
    CommandRows tips(String... tips) {
        KvRow row = last();
        return put(new KvRow(
                row.spec(), row.sharing(), row.uses(), row.event(), List.of(tips), row.categories(), row.difference()));
    }

    /** See {@link KvRow#categories}. */
    CommandRows categories(String... categories) {
        KvRow row = last();
        return put(new KvRow(
                row.spec(), row.sharing(), row.uses(), row.event(), row.tips(), Set.of(categories), row.difference()));
    }

    /** Says how the command differs from that of Redis, and why. */
    CommandRows differs(String difference) {
        KvRow row = last();
        return put(new KvRow(
                row.spec(), row.sharing(), row.uses(), row.event(), row.tips(), row.categories(), difference));
    }

    /** @throws IllegalStateException if a row would let users write with the right to read */
    List<KvRow> all() {
        for (KvRow row : rows.values()) {
            CommandSpec spec = row.spec();
            boolean writes = spec.flags().contains("write") || spec.flags().contains("may_replicate");
            if (writes
                    && (spec.firstKey() > 0 || spec.finder() != null)
                    && row.uses().isEmpty()) {
                throw new IllegalStateException("the row of " + spec.name() + " must say how it uses its keys");
            }
        }
        return List.copyOf(rows.values());
    }

    /** Returns whether an argument is an option, whose letter case does not matter. */
    static boolean is(byte[] arg, String option) {
        return arg.length == option.length() && new String(arg, StandardCharsets.ISO_8859_1).equalsIgnoreCase(option);
    }
}
