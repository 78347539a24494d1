package io.raftkv.resp;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Implements {@code COMMAND} and its subcommands. Replies have the form of Redis 7, which redis-cli, Jedis, Lettuce and
 * redis-py parse.
 *
 * <p>Threads: any.
 */
final class CommandDocs {
    private static final CommandSpec SPEC = CommandSpec.keyless(
                    "command", -1, "server", "Describes the commands of this server.", "loading", "stale")
            .with(new CommandDetails(
                    "", Set.of("@connection"), List.of("nondeterministic_output_order"), List.of(), List.of()));

    /** A description has several kilobytes. A request could name the longest one a million times. */
    private static final int MAX_NAMES = 1_000;

    private static final int MAX_KEYS = 10_000;

    private final CommandTable table;

    CommandDocs(CommandTable table) {
        this.table = table;
    }

    SubcommandTable table() {
        SubcommandTable subcommands = new SubcommandTable(SPEC)
                .alone((connection, args, reply) -> reply.send(list(table.specs(), this::info)));
        add(subcommands, "count", 2, "", "Returns the number of commands.", this::count);
        add(subcommands, "info", -2, "[<name> ...]", "Returns arity, flags and keys of commands.", this::info);
        add(subcommands, "docs", -2, "[<name> ...]", "Returns summary, version and group of commands.", this::docs);
        add(
                subcommands,
                "list",
                -2,
                "[FILTERBY (PATTERN <pattern> | ACLCAT <category> | MODULE <name>)]",
                "Returns the names of commands.",
                this::names);
        add(subcommands, "getkeys", -3, "<full-command>", "Returns the keys in a command.", this::keys);
        add(
                subcommands,
                "getkeysandflags",
                -3,
                "<full-command>",
                "Returns the keys in a command, and what the command does with them.",
                this::keysAndFlags);
        return subcommands;
    }

    private static void add(
            SubcommandTable table, String name, int arity, String usage, String summary, CommandHandler handler) {
        CommandSpec spec =
                CommandSpec.subcommand("command|" + name, arity, "server", usage, summary, "loading", "stale");
        List<String> tips =
                List.of("docs", "info", "list").contains(name) ? SPEC.details().tips() : List.of();
        table.register(
                spec.with(new CommandDetails(usage, Set.of("@connection"), tips, List.of(), List.of())), handler);
    }

    private void count(RespConnection connection, byte[][] args, Reply reply) {
        reply.integer(table.specs().size());
    }

    private void info(RespConnection connection, byte[][] args, Reply reply) {
        if (args.length == 2) {
            reply.send(list(table.specs(), this::info));
            return;
        }
        if (areTooMany(args, reply)) {
            return;
        }
        List<RespValue> rows = new ArrayList<>();
        for (int i = 2; i < args.length; i++) {
            CommandSpec spec = named(args[i]);
            rows.add(spec == null ? RespValue.nil() : info(spec));
        }
        reply.send(RespValue.array(rows));
    }

    private static boolean areTooMany(byte[][] args, Reply reply) {
        boolean areTooMany = args.length > MAX_NAMES + 2;
        if (areTooMany) {
            reply.error("ERR " + (args.length - 2) + " commands are named, allowed are " + MAX_NAMES);
        }
        return areTooMany;
    }

    /** Returns a command such as {@code config}, or a subcommand such as {@code config|get}, or null. */
    private @Nullable CommandSpec named(byte[] name) {
        String[] words = text(name).split("\\|", 2);
        CommandSpec spec = table.find(words[0].getBytes(StandardCharsets.UTF_8));
        if (spec == null || words.length == 1) {
            return spec;
        }
        return spec.details().subcommands().stream()
                .filter(sub -> sub.lastWord().equalsIgnoreCase(words[1]))
                .findFirst()
                .orElse(null);
    }

    /** Returns ten elements, as Redis 7 does. */
    private RespValue info(CommandSpec spec) {
        return RespValue.array(
                RespValue.bulk(spec.name()),
                RespValue.integer(spec.arity()),
                KeySpec.words(spec.flags()),
                RespValue.integer(spec.firstKey()),
                RespValue.integer(spec.lastKey()),
                RespValue.integer(spec.keyStep()),
                KeySpec.words(spec.categories()),
                new RespValue.SetValue(
                        spec.details().tips().stream().map(RespValue::bulk).toList()),
                new RespValue.SetValue(
                        spec.details().keySpecs().stream().map(KeySpec::toReply).toList()),
                list(spec.details().subcommands(), this::info));
    }

    private void docs(RespConnection connection, byte[][] args, Reply reply) {
        if (areTooMany(args, reply)) {
            return;
        }
        Collection<CommandSpec> specs = table.specs();
        if (args.length > 2) {
            specs = new ArrayList<>();
            for (byte[] name : Arrays.copyOfRange(args, 2, args.length)) {
                CommandSpec spec = named(name);
                if (spec != null) {
                    specs.add(spec);
                }
            }
        }
        reply.send(docs(specs));
    }

    private static RespValue docs(Collection<CommandSpec> specs) {
        List<RespValue> flat = new ArrayList<>();
        for (CommandSpec spec : specs) {
            flat.add(RespValue.bulk(spec.name()));
            Fields fields = new Fields()
                    .add("summary", spec.summary())
                    .add("since", spec.since())
                    .add("group", spec.group());
            if (!spec.details().subcommands().isEmpty()) {
                fields.add("subcommands", docs(spec.details().subcommands()));
            }
            flat.add(fields.toReply());
        }
        return new RespValue.MapValue(flat);
    }

    private void names(RespConnection connection, byte[][] args, Reply reply) {
        if (args.length == 2) {
            reply.send(names(spec -> true));
            return;
        }
        if (args.length != 5 || !word(args[2]).equals("FILTERBY")) {
            reply.error("ERR syntax error");
            return;
        }
        String wanted = text(args[4]).toLowerCase(Locale.ROOT);
        switch (word(args[3])) {
            case "PATTERN" -> reply.send(matching(new Glob(wanted.getBytes(StandardCharsets.UTF_8))));
            case "ACLCAT" -> reply.send(names(spec -> spec.categories().contains("@" + wanted)));
            case "MODULE" -> reply.send(names(spec -> false));
            default -> reply.error("ERR syntax error");
        }
    }

    private RespValue matching(Glob pattern) {
        RespValue names = names(spec -> pattern.matches(spec.name().getBytes(StandardCharsets.UTF_8)));
        return pattern.isSpent() ? Glob.SPENT : names;
    }

    private RespValue names(Predicate<CommandSpec> filter) {
        List<CommandSpec> found = table.specs().stream()
                .flatMap(spec -> Stream.concat(Stream.of(spec), spec.details().subcommands().stream()))
                .filter(filter)
                .toList();
        return list(found, spec -> RespValue.bulk(spec.name()));
    }

    private void keys(RespConnection connection, byte[][] args, Reply reply) {
        byte[][] command = Arrays.copyOfRange(args, 2, args.length);
        int[] keys = keysOf(command, reply);
        if (keys != null) {
            reply.send(RespValue.array(Arrays.stream(keys)
                    .mapToObj(key -> RespValue.bulk(command[key]))
                    .toList()));
        }
    }

    private void keysAndFlags(RespConnection connection, byte[][] args, Reply reply) {
        byte[][] command = Arrays.copyOfRange(args, 2, args.length);
        int[] keys = keysOf(command, reply);
        if (keys != null && keys.length > MAX_KEYS) {
            reply.error("ERR the command has " + keys.length + " keys, allowed are " + MAX_KEYS);
        } else if (keys != null) {
            CommandSpec spec = Objects.requireNonNull(table.find(command));
            reply.send(RespValue.array(Arrays.stream(keys)
                    .mapToObj(key ->
                            RespValue.array(RespValue.bulk(command[key]), KeySpec.words(spec.keyFlags(key, command))))
                    .toList()));
        }
    }

    /** Returns the keys of a command. If it lacks them, sends an error and returns null. */
    private int @Nullable [] keysOf(byte[][] command, Reply reply) {
        CommandSpec container = table.find(command[0]);
        CommandSpec spec = container == null || command.length == 1 ? container : container.find(command);
        if (spec == null) {
            reply.error("ERR Invalid command specified");
            return null;
        }
        int[] keys = spec.accepts(command.length) ? spec.keys(command) : new int[0];
        if (keys.length > 0 || spec.accepts(command.length) && spec.flags().contains("no_mandatory_keys")) {
            return keys;
        }
        if (spec.firstKey() == 0 && spec.finder() == null) {
            reply.error("ERR The command has no key arguments");
        } else if (!spec.accepts(command.length)) {
            reply.error("ERR Invalid number of arguments specified for command");
        } else {
            reply.error("ERR Invalid arguments specified for command");
        }
        return null;
    }

    private static <T> RespValue list(Collection<T> items, Function<T, RespValue> form) {
        return RespValue.array(items.stream().map(form).toList());
    }

    private static String text(byte[] arg) {
        return new String(arg, StandardCharsets.UTF_8);
    }

    private static String word(byte[] arg) {
        return text(arg).toUpperCase(Locale.ROOT);
    }
}
