package io.raftkv.protocol;

import io.raftkv.resp.CommandSpec;
import io.raftkv.resp.CommandTable;
import io.raftkv.resp.ConnectionCommands;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The commands of a KV server, one row each. The server adds a function to each row. Clients read from the rows which commands write, and
 * where their keys are.
 *
 * <p>Threads: any.
 */
public final class KvCommands {
    private static final String[] ADMIN = {"admin", "noscript", "loading", "stale"};
    private static final String[] EXEC = {"noscript", "loading", "stale", "skip_slowlog"};
    /** Flags of commands that are executed at once, also within a transaction. */
    private static final String[] FIRST = {"noscript", "loading", "stale", "fast", "allow_busy"};

    private static final Map<String, CommandSpec> ROWS = new LinkedHashMap<>();

    static {
        new CommandTable().register(new ConnectionCommands(Map.of())).specs().forEach(KvCommands::add);

        StringRows.all().forEach(KvCommands::add);
        BitmapRows.all().forEach(KvCommands::add);
        HashRows.all().forEach(KvCommands::add);
        SetRows.all().forEach(KvCommands::add);
        SortedSetRows.all().forEach(KvCommands::add);
        GeoRows.all().forEach(KvCommands::add);
        ListRows.all().forEach(KvCommands::add);
        StreamRows.all().forEach(KvCommands::add);
        HyperLogLogRows.all().forEach(KvCommands::add);
        ScriptRows.all().forEach(KvCommands::add);
        GenericRows.all().forEach(KvCommands::add);
        PubSubRows.all().forEach(KvCommands::add);
        keys("memory", -2, 2, 2, 1, "server", "Returns the memory of a key, or of the server.", "readonly");

        keyless("scan", -2, "generic", "Returns a page of the keys that this server leads.", "readonly");
        keyless("keys", 2, "generic", "Returns the keys that match a pattern and that this server leads.", "readonly");
        keyless("randomkey", 1, "generic", "Returns a random key that this server leads.", "readonly");
        keys("move", 3, 1, 1, 1, "generic", "Moves a key to another database.", "write", "fast");
        keyless("swapdb", 3, "server", "Exchanges the keys of two databases.", "write", "fast");
        keyless("script", -2, "scripting", "Stores and deletes scripts on all shards.");
        keyless("function", -2, "scripting", "Stores, lists and deletes functions on all shards.");
        keyless("multi", 1, "transactions", "Begins a transaction.", FIRST);
        keyless("exec", 1, "transactions", "Executes the queued commands of a transaction.", EXEC);
        keyless("discard", 1, "transactions", "Drops the queued commands.", FIRST);
        keys("watch", -2, 1, -1, 1, "transactions", "Lets EXEC fail if a key changes before.", FIRST);
        keyless("unwatch", 1, "transactions", "Forgets the watched keys.", FIRST);
        keyless("wait", 3, "generic", "Returns how many other servers have stored the writes.", "noscript");
        keyless("dbsize", 1, "server", "Returns the number of keys that this server leads.", "readonly", "fast");
        keyless("info", -1, "server", "Returns the state of this server as text.", "loading", "stale");
        keyless("acl", -2, "server", "Returns and changes users and their rights.");
        keyless("config", -2, "server", "Returns and changes settings.");
        keyless("slowlog", -2, "server", "Returns slow commands.");
        keyless("latency", -2, "server", "Returns how long commands took.");
        keyless("monitor", 1, "server", "Returns all commands that this server receives.", ADMIN);
        keyless("module", -2, "server", "Returns an empty list of modules.");
        keyless("role", 1, "server", "Returns that this server is a master.", "noscript", "loading", "stale", "fast");
        keyless(
                "sentinel",
                -2,
                "server",
                "Names this server as the master, at the port without cluster support.",
                ADMIN);
        keyless("lolwut", -1, "server", "Draws a picture, and returns the release.", "readonly", "fast");
        keyless("time", 1, "server", "Returns the time of this server.", "loading", "stale", "fast");
        keyless("flushall", -1, "server", "Deletes all keys of the cluster.", "write");
        keyless("flushdb", -1, "server", "Deletes all keys of the cluster.", "write");
        keyless("cluster", -2, "cluster", "Returns the state of shards and servers.");
        keyless("routing", 2, "cluster", "Returns the shard map and the leaders of the shards.", "stale");
        keyless(
                "readonly",
                1,
                "cluster",
                "Does nothing, because the leader serves all reads.",
                "loading",
                "stale",
                "fast");
        keyless(
                "readwrite",
                1,
                "cluster",
                "Does nothing, because the leader serves all reads.",
                "loading",
                "stale",
                "fast");
        keyless("rkv.scan", -2, "raftkv", "Returns a page of the keys of the cluster.", "readonly");
        keyless(
                "rkv.forward",
                -3,
                "raftkv",
                "Lets the leader of a shard do something for the clients of another server.",
                "write",
                "internal");
        keyless("rkv.hotkeys", -1, "raftkv", "Returns the keys that this server's clients use most.", "admin");
        keyless(
                "rkv.bigkeys",
                -1,
                "raftkv",
                "Returns the keys of this server that take the most bytes.",
                "readonly",
                "admin",
                "noscript");
        keyless("rkv.transfer", 3, "raftkv", "Lets another server lead a shard.", "admin");
        keyless("rkv.metrics", 1, "raftkv", "Returns the metrics of this server in the text format of Prometheus.");
        keyless(
                "rkv.publish",
                3,
                "raftkv",
                "Sends a message to the subscribers at this server only.",
                "fast",
                "internal");
        keyless(
                "rkv.spublish",
                3,
                "raftkv",
                "Sends a message of SPUBLISH to clients without cluster support, at this server only.",
                "fast",
                "internal");
        keyless(
                "rkv.pubsub",
                -2,
                "raftkv",
                "Returns channels and numbers of subscribers at this server to another one.",
                "internal");
        keyless("rkv.status", 1, "raftkv", "Returns the state of this server's replicas.");
        keyless(
                "rkv.backup",
                -3,
                "raftkv",
                "Returns the data of a shard at one moment, part by part, in the format of RDB files.",
                "admin",
                "noscript");
        keyless("rkv.version", 1, "raftkv", "Returns the release.");
        keys(
                "rkv.session",
                -3,
                2,
                2,
                1,
                "raftkv",
                "Opens, closes or acknowledges a session with the shard of a key.",
                "write",
                "fast");
        keys("rkv.once", -6, 1, 1, 1, "raftkv", "Executes a write once, however often it is sent.", "write", "denyoom");

        subcommands("acl", SubcommandRows.acl());
        subcommands("client", SubcommandRows.client());
        subcommands("cluster", SubcommandRows.cluster());
        subcommands("config", SubcommandRows.config());
        subcommands("latency", SubcommandRows.latency());
        subcommands("memory", SubcommandRows.memory());
        subcommands("module", SubcommandRows.module());
        subcommands("object", SubcommandRows.object());
        subcommands("pubsub", SubcommandRows.pubsub());
        subcommands("script", SubcommandRows.script());
        subcommands("function", SubcommandRows.function());
        subcommands("slowlog", SubcommandRows.slowlog());
        subcommands("xgroup", SubcommandRows.xgroup());
        subcommands("xinfo", SubcommandRows.xinfo());
    }

    private KvCommands() {}

    private static void keys(
            String name,
            int arity,
            int firstKey,
            int lastKey,
            int keyStep,
            String group,
            String summary,
            String... flags) {
        add(new CommandSpec(name, arity, Set.of(flags), firstKey, lastKey, keyStep, summary, group, "1.0.0"));
    }

    private static void keyless(String name, int arity, String group, String summary, String... flags) {
        add(CommandSpec.keyless(name, arity, group, summary, flags));
    }

    private static void add(CommandSpec row) {
        ROWS.put(row.name(), row);
    }

    private static void subcommands(String name, List<CommandSpec> rows) {
        add(get(name).withSubcommands(rows));
    }

    /**
     * Returns the row of a subcommand.
     *
     * @param name both words, as in {@code config|get}
     */
    public static CommandSpec subcommand(String name) {
        return get(name.substring(0, name.indexOf('|'))).details().subcommands().stream()
                .filter(row -> row.name().equals(name))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException("KV servers have no command " + name));
    }

    /** Returns a description with what COMMAND tells client libraries besides. */
    public static CommandSpec withHints(CommandSpec row) {
        return ClientHints.complete(row);
    }

    /** Returns all commands. */
    public static Collection<CommandSpec> all() {
        return Collections.unmodifiableCollection(ROWS.values());
    }

    /** Returns the row of a command, or null if KV servers have no such command. Letter case does not matter. */
    public static @Nullable CommandSpec find(String name) {
        return ROWS.get(name.toLowerCase(Locale.ROOT));
    }

    /**
     * Returns the row of a command.
     *
     * @throws IllegalArgumentException if KV servers have no such command
     */
    public static CommandSpec get(String name) {
        CommandSpec row = find(name);
        if (row == null) {
            throw new IllegalArgumentException("KV servers have no command " + name);
        }
        return row;
    }
}
