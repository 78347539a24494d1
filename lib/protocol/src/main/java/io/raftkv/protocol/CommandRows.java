package io.raftkv.protocol;

import io.raftkv.resp.CommandSpec;
import io.raftkv.resp.CommandSpec.KeyFinder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Collects the descriptions of the commands on one type. */
final class CommandRows {
    private final String group;
    private final List<CommandSpec> rows = new ArrayList<>();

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
            return new Keys(0, 0, 0, args -> countedKeys(args, count, new int[0]));
        }

        /** A destination, and as many keys as the argument behind it says. */
        static Keys storedCounted() {
            return new Keys(1, 1, 1, args -> countedKeys(args, 2, new int[] {1}));
        }

        /** The first half of the arguments behind the option {@code STREAMS}. */
        static Keys streams() {
            return new Keys(0, 0, 0, Keys::streamKeys);
        }

        private static int[] streamKeys(byte[][] args) {
            int first = 1;
            while (first < args.length && !is(args[first], "streams")) {
                if (is(args[first], "block") || is(args[first], "count")) {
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

        private static int[] countedKeys(byte[][] args, int count, int[] before) {
            long keys = count < args.length ? number(args[count]) : 0;
            if (keys < 1 || keys > args.length - count - 1) {
                return new int[0]; // The command itself replies with the error.
            }
            int[] places = Arrays.copyOf(before, before.length + (int) keys);
            for (int i = 0; i < keys; i++) {
                places[before.length + i] = count + 1 + i;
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
        rows.add(new CommandSpec(
                name, arity, flags, keys.first, keys.last, keys.step, summary, group, "1.0.0", keys.finder));
        return this;
    }

    List<CommandSpec> all() {
        return rows;
    }

    /** Returns whether an argument is an option, whose letter case does not matter. */
    static boolean is(byte[] arg, String option) {
        return arg.length == option.length() && new String(arg, StandardCharsets.ISO_8859_1).equalsIgnoreCase(option);
    }
}
