package io.raftkv.access;

import io.raftkv.protocol.CoordinatorCommands;
import io.raftkv.protocol.KvCommands;
import io.raftkv.protocol.RedisNames;
import io.raftkv.resp.CommandSpec;
import io.raftkv.resp.SubcommandTable;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * All commands to which rules can refer: those of KV servers and of coordinators, because both have the same users. Also has the names of the
 * commands of Redis that RaftKV does not support, so that the rules of existing applications are valid.
 *
 * <p>Threads: immutable.
 */
final class CommandCatalog {
    /** The order in which ACL CAT returns the categories. Others follow. */
    private static final List<String> CATEGORIES = List.of(
            "keyspace",
            "read",
            "write",
            "set",
            "sortedset",
            "list",
            "hash",
            "string",
            "bitmap",
            "hyperloglog",
            "geo",
            "stream",
            "pubsub",
            "admin",
            "fast",
            "slow",
            "blocking",
            "dangerous",
            "connection",
            "transaction",
            "scripting");

    /** Which program has a command. Only Redis has the last ones. */
    private enum Origin {
        KV_SERVER,
        COORDINATOR,
        REDIS
    }

    private static final CommandCatalog INSTANCE = new CommandCatalog();

    private final List<GuardedCommand> all = new ArrayList<>();
    private final Map<String, GuardedCommand> bySpec = new HashMap<>();
    private final Map<String, List<GuardedCommand>> byName = new HashMap<>();
    /** The commands by category, and for the name of a command also its subcommands. */
    private final Map<String, BitSet> byTarget = new HashMap<>();

    private final Map<String, BitSet> categories = new LinkedHashMap<>();

    private CommandCatalog() {
        CATEGORIES.forEach(name -> categories.put(name, new BitSet()));
        for (CommandSpec row : KvCommands.all()) {
            addAll(KvCommands.withHints(SubcommandTable.complete(row)), Origin.KV_SERVER);
        }
        for (CommandSpec row : CoordinatorCommands.all()) {
            addAll(SubcommandTable.complete(row), Origin.COORDINATOR);
        }
        for (String name : RedisNames.all()) {
            if (!byName.containsKey(name)) {
                add(CommandSpec.keyless(name, -1, "unsupported", ""), Origin.REDIS);
            }
        }
    }

    static CommandCatalog instance() {
        return INSTANCE;
    }

    private void addAll(CommandSpec row, Origin origin) {
        GuardedCommand command = add(row, origin);
        BitSet withSubcommands = bit(command);
        for (CommandSpec subcommand : row.details().subcommands()) {
            withSubcommands.or(bit(add(subcommand, origin)));
        }
        bits(byTarget, row.name()).or(withSubcommands);
        for (String category : command.categories()) {
            bits(categories, category).or(withSubcommands); // As in Redis, a category of a command has all subcommands.
        }
    }

    private GuardedCommand add(CommandSpec spec, Origin origin) {
        GuardedCommand known = bySpec.get(id(spec));
        if (known != null) {
            return known; // The commands on connections are the same at all servers.
        }
        GuardedCommand command = new GuardedCommand(all.size(), spec, categories(spec, origin));
        all.add(command);
        bySpec.put(id(spec), command);
        byName.computeIfAbsent(spec.name(), name -> new ArrayList<>()).add(command);
        bits(byTarget, spec.name()).set(command.number);
        for (String category : command.categories()) {
            bits(categories, category).set(command.number);
        }
        return command;
    }

    private static Set<String> categories(CommandSpec spec, Origin origin) {
        Set<String> names = new TreeSet<>();
        if (origin != Origin.REDIS) {
            spec.categories().forEach(category -> names.add(category.substring(1)));
        }
        if (origin == Origin.COORDINATOR) {
            names.removeAll(Set.of("read", "write")); // These are rights to keys.
        }
        return names;
    }

    private static BitSet bits(Map<String, BitSet> sets, String name) {
        return sets.computeIfAbsent(name, added -> new BitSet());
    }

    private static BitSet bit(GuardedCommand command) {
        BitSet bits = new BitSet();
        bits.set(command.number);
        return bits;
    }

    /** KV servers and coordinators both have ROUTING, in different groups. */
    private static String id(CommandSpec spec) {
        return spec.name() + " of " + spec.group();
    }

    int size() {
        return all.size();
    }

    /**
     * Returns a command of this catalog.
     *
     * @throws IllegalArgumentException if neither KV servers nor coordinators have it
     */
    GuardedCommand of(CommandSpec spec) {
        GuardedCommand command = bySpec.get(id(spec));
        if (command == null) {
            throw new IllegalArgumentException("no user can have a right to the unknown command " + id(spec));
        }
        return command;
    }

    /** Returns commands, with subcommands in place of those that have some. */
    List<GuardedCommand> all(Collection<CommandSpec> specs) {
        return specs.stream()
                .map(this::of)
                .flatMap(command -> command.spec().details().subcommands().isEmpty()
                        ? Stream.of(command)
                        : command.spec().details().subcommands().stream().map(this::of))
                .toList();
    }

    /** Returns the commands with a name such as {@code get} or {@code config|get}. Letter case does not matter. */
    List<GuardedCommand> named(String name) {
        return byName.getOrDefault(name.toLowerCase(Locale.ROOT), List.of());
    }

    boolean hasSubcommands(String name) {
        return named(name).stream()
                .anyMatch(command -> !command.spec().details().subcommands().isEmpty());
    }

    /** Returns the names of all categories, without their {@code @}. */
    Collection<String> categories() {
        return Collections.unmodifiableCollection(categories.keySet());
    }

    /** Returns the names of the commands of a category, or null if there is no such category. */
    @Nullable
    Collection<String> category(String name) {
        if (!categories.containsKey(name.toLowerCase(Locale.ROOT))) {
            return null;
        }
        Collection<String> names = new TreeSet<>();
        for (GuardedCommand command : all) {
            if (command.categories().contains(name.toLowerCase(Locale.ROOT))) {
                names.add(command.name());
            }
        }
        return names;
    }

    /**
     * Returns the commands that a rule means, or null if this release does not know them.
     *
     * @param target a category such as {@code @read}, a command with all its subcommands, or a subcommand; in lower case
     */
    @Nullable
    BitSet commands(String target) {
        return target.startsWith("@") ? categories.get(target.substring(1)) : byTarget.get(target);
    }
}
