package io.raftkv.protocol;

import static io.raftkv.protocol.KeyUse.LOOK;
import static io.raftkv.protocol.KeyUse.NO_KEY;
import static io.raftkv.protocol.KeyUse.READ_AND_UPDATE;
import static io.raftkv.protocol.Sharing.CLOSING;
import static io.raftkv.protocol.Sharing.HANDSHAKE;
import static io.raftkv.protocol.Sharing.LOGIN;
import static io.raftkv.protocol.Sharing.OWN_CONNECTION;
import static io.raftkv.protocol.Sharing.SHARED;
import static io.raftkv.protocol.Sharing.TRANSACTION;

import io.raftkv.protocol.CommandRows.Keys;
import io.raftkv.resp.CommandTable;
import io.raftkv.resp.ConnectionCommands;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** The commands that belong to no type of values. */
final class ServerRows {
    private static final String[] ADMIN = {"admin", "noscript", "loading", "stale"};

    private static final String[] EXEC = {"noscript", "loading", "stale", "skip_slowlog"};

    /** The flag of commands by which the dashboard and ctl observe a server. They would fill its slow log under load. */
    private static final String OBSERVES = "skip_slowlog";

    /** Flags of commands that are executed at once, also within a transaction. */
    private static final String[] FIRST = {"noscript", "loading", "stale", "fast", "allow_busy"};

    private ServerRows() {}

    static List<KvRow> all() {
        return Stream.of(connection(), server(), generic(), scripting(), transactions(), cluster(), own())
                .flatMap(List::stream)
                .toList();
    }

    /** The module {@code resp} describes these commands, which coordinators have too. */
    private static List<KvRow> connection() {
        return new CommandRows("connection")
                .addAll(
                        new CommandTable()
                                .register(new ConnectionCommands(Map.of()))
                                .specs(),
                        ServerRows::sharingOf)
                .amend("client")
                .differs(
                        "`PAUSE` pauses neither `CLIENT` nor `CONFIG`, so that `UNPAUSE` always works. At the plain port, `LIST`, `KILL` and `UNBLOCK` cover the plain clients of all servers. `PAUSE` and `TRACKING REDIRECT` concern the clients of one server.")
                .amend("client|info")
                .tips("nondeterministic_output")
                .amend("client|setname")
                .tips("request_policy:all_nodes", "response_policy:all_succeeded")
                .amend("client|setinfo")
                .tips("request_policy:all_nodes", "response_policy:all_succeeded")
                .amend("client|list")
                .tips("nondeterministic_output")
                .amend("command")
                .differs("`DOCS` has no descriptions of arguments.")
                .amend("ping")
                .tips("request_policy:all_shards", "response_policy:all_succeeded")
                .amend("select")
                .differs("Cluster clients have only database 0, as in a Redis cluster.")
                .all();
    }

    /** Returns the {@link Sharing} of a command of the module {@code resp}. */
    private static Sharing sharingOf(String name) {
        return switch (name) {
            case "auth" -> LOGIN;
            case "hello" -> HANDSHAKE;
            case "quit", "reset" -> CLOSING;
            case "client|reply" -> OWN_CONNECTION;
            case "select" -> SHARED; // The cluster port has only one database.
            case "ping", "echo", "client", "client|help", "client|id", "client|info", "client|list", "client|kill" ->
                SHARED;
            case "client|getname", "client|setname", "client|setinfo" -> SHARED;
            case "client|capa", "client|no-evict", "client|no-touch" -> SHARED; // They have no effect.
            case "command", "command|help", "command|count", "command|list", "command|info", "command|docs" -> SHARED;
            case "command|getkeys", "command|getkeysandflags" -> SHARED;
            default ->
                throw new IllegalStateException(
                        "the row of " + name + " must say whether a shared connection may send it");
        };
    }

    private static List<KvRow> server() {
        return new CommandRows("server")
                .onKeys("memory", -2, Keys.SECOND, SHARED, "Returns the memory of a key, or of the server.", "readonly")
                .differs("`USAGE` returns the logical bytes, which are equal on all servers.")
                .keyless("swapdb", 3, SHARED, "Exchanges the keys of two databases.", "write", "fast")
                .categories("@dangerous", "@keyspace")
                .differs(
                        "Works at the port for clients without cluster support. Others get an error, as in a Redis cluster.")
                .keyless("dbsize", 1, SHARED, "Returns the number of keys that this server leads.", "readonly", "fast")
                .tips("request_policy:all_shards", "response_policy:agg_sum")
                .categories("@keyspace")
                .differs(
                        "At the cluster port, covers the shards that this server leads, as a node of a Redis cluster does. A replica covers those of its master.")
                .keyless("info", -1, SHARED, "Returns the state of this server as text.", "loading", "stale")
                .tips("nondeterministic_output", "request_policy:all_shards", "response_policy:special")
                .categories("@dangerous")
                .keyless("acl", -2, SHARED, "Returns and changes users and their rights.")
                .differs(
                        "Changes the users of the whole cluster. Only a node has an ACL file, and `SAVE` is refused. [protocol.md](protocol.md#users) has the details.")
                .keyless("config", -2, SHARED, "Returns and changes settings.")
                .differs(
                        "The [scope](../../config/REFERENCE.md#scopes) of a setting says which servers a change reaches, and whether it outlasts restarts. `REWRITE` is not supported.")
                .keyless("slowlog", -2, SHARED, "Returns slow commands.")
                .keyless("latency", -2, SHARED, "Returns how long commands took.")
                .keyless("monitor", 1, OWN_CONNECTION, "Returns all commands that this server receives.", ADMIN)
                .differs("Shows the clients of this server, and the commands of scripts in the shards that it leads.")
                .keyless("module", -2, SHARED, "Returns an empty list of modules.")
                .keyless(
                        "role",
                        1,
                        SHARED,
                        "Returns whether clients see this server as a master or as a replica.",
                        "noscript",
                        "loading",
                        "stale",
                        "fast")
                .categories("@admin", "@dangerous")
                .keyless(
                        "sentinel",
                        -2,
                        SHARED,
                        "Names a server that works, for clients that are configured for Sentinel.",
                        ADMIN)
                .differs(
                        "Works at the plain port and the Sentinel port. It cannot change anything. See [applications.md](../use/applications.md#sentinel).")
                .keyless(
                        "bgsave",
                        -1,
                        SHARED,
                        "Begins to write the RDB file of a node, and snapshots of its replicas.",
                        "admin",
                        "noscript",
                        "no_async_loading")
                .differs(
                        "At the cluster port, and on `raftkv server`, it writes only the snapshots. See [backup.md](../operate/backup.md#the-rdb-file-of-a-node).")
                .keyless(
                        "save",
                        1,
                        SHARED,
                        "Writes the RDB file of a node.",
                        "admin",
                        "noscript",
                        "no_async_loading",
                        "no_multi")
                .differs("Works only at the plain port of a node. Other clients are served meanwhile.")
                .keyless(
                        "shutdown",
                        -1,
                        OWN_CONNECTION,
                        "Ends the process of this node.",
                        "admin",
                        "noscript",
                        "loading",
                        "stale",
                        "no_multi",
                        "allow_busy")
                .differs(
                        "Only in `raftkv node`. `NOSAVE` drops no write, and `ABORT` stops nothing. See [redis-server.md](../start/redis-server.md#stop).")
                .keyless(
                        "sync",
                        1,
                        OWN_CONNECTION,
                        "Sends an RDB file, and closes the connection.",
                        "admin",
                        "noscript",
                        "no_async_loading",
                        "no_multi")
                .differs(
                        "Serves `redis-cli --rdb`. No writes follow the file, so a replica is refused. See [backup.md](../operate/backup.md#redis-cli).")
                .keyless(
                        "replconf",
                        -1,
                        OWN_CONNECTION,
                        "Sets what `SYNC` sends.",
                        "admin",
                        "noscript",
                        "loading",
                        "stale",
                        "allow_busy")
                .differs("Has only the options `capa`, `rdb-only` and `rdb-filter-only`.")
                .keyless(
                        "lastsave",
                        1,
                        SHARED,
                        "Returns when the RDB file of a node was written.",
                        "loading",
                        "stale",
                        "fast")
                .tips("nondeterministic_output")
                .categories("@admin", "@dangerous")
                .differs("`raftkv server` returns the present time, because each write is durable before its reply.")
                .keyless("lolwut", -1, SHARED, "Draws a picture, and returns the release.", "readonly", "fast")
                .keyless("time", 1, SHARED, "Returns the time of this server.", "loading", "stale", "fast")
                .tips("nondeterministic_output")
                .differs("In transactions and scripts, returns the time of the cluster.")
                .keyless("flushall", -1, SHARED, "Deletes all keys.", "write")
                .categories("@dangerous", "@keyspace")
                .differs("At the cluster port, empties all shards, whatever server receives it.")
                .keyless("flushdb", -1, SHARED, "Deletes all keys.", "write")
                .categories("@dangerous", "@keyspace")
                .differs("At the cluster port, empties all shards, whatever server receives it.")
                .all();
    }

    private static List<KvRow> generic() {
        return new CommandRows("generic")
                .keyless("scan", -2, SHARED, "Returns a page of the keys that this server leads.", "readonly")
                .tips("nondeterministic_output", "request_policy:special", "response_policy:special")
                .differs(
                        "At the cluster port, covers the shards that this server leads, as a node of a Redis cluster does. A replica covers those of its master.")
                .keyless(
                        "keys",
                        2,
                        SHARED,
                        "Returns the keys that match a pattern and that this server leads.",
                        "readonly")
                .tips("request_policy:all_shards", "nondeterministic_output_order")
                .categories("@dangerous", "@keyspace")
                .differs(
                        "At the cluster port, covers the shards that this server leads, as a node of a Redis cluster does. A replica covers those of its master.")
                .keyless("randomkey", 1, SHARED, "Returns a random key that this server leads.", "readonly")
                .tips("request_policy:all_shards", "response_policy:special", "nondeterministic_output")
                .differs(
                        "At the cluster port, covers the shards that this server leads, as a node of a Redis cluster does. A replica covers those of its master.")
                .onKeys("move", 3, Keys.FIRST, SHARED, "Moves a key to another database.", "write", "fast")
                .uses(READ_AND_UPDATE)
                .differs(
                        "Works at the port for clients without cluster support. Others get an error, as in a Redis cluster.")
                .keyless("waitaof", 4, SHARED, "Returns how many disks have the writes.")
                .tips("request_policy:all_shards", "response_policy:agg_min")
                .categories("@connection", "@blocking")
                .differs(
                        "Returns at once, because a write has its reply only after a majority has stored it. The first number counts one disk of this majority.")
                .onKeys(
                        "clusterscan",
                        -2,
                        Keys.FIRST,
                        SHARED,
                        "Returns a page of the keys of the cluster. The cursor selects the server.",
                        "readonly")
                .uses(KeyUse.NO_KEY)
                .tips("nondeterministic_output", "request_policy:special", "response_policy:special")
                .keyless("wait", 3, SHARED, "Returns how many other servers have stored the writes.")
                .tips("request_policy:all_shards", "response_policy:agg_min")
                .categories("@connection", "@blocking")
                .differs("Returns at once, because a write has its reply only after a majority has stored it.")
                .all();
    }

    private static List<KvRow> scripting() {
        return new CommandRows("scripting")
                .keyless("script", -2, SHARED, "Stores and deletes scripts on all shards.")
                .differs(
                        "Reaches all shards. `DEBUG` is not supported. `KILL` is not needed, because scripts have limits.")
                .keyless("function", -2, SHARED, "Stores, lists and deletes functions on all shards.")
                .differs(
                        "Reaches all shards. Each call runs the library again, so that all replicas have the same variables.")
                .all();
    }

    private static List<KvRow> transactions() {
        return new CommandRows("transactions")
                .keyless("multi", 1, TRANSACTION, "Begins a transaction.", FIRST)
                .differs(
                        "Commands on the server or the connection [run after the others](../use/compatibility.md#transactions), and some are refused.")
                .keyless("exec", 1, TRANSACTION, "Executes the queued commands of a transaction.", EXEC)
                .differs(
                        "A watched key that has come and gone counts as unchanged if the leader has changed meanwhile.")
                .keyless("discard", 1, TRANSACTION, "Drops the queued commands.", FIRST)
                .onKeys("watch", -2, Keys.ALL, TRANSACTION, "Lets EXEC fail if a key changes before.", FIRST)
                .uses(LOOK)
                .keyless("unwatch", 1, TRANSACTION, "Forgets the watched keys.", FIRST)
                .all();
    }

    private static List<KvRow> cluster() {
        return new CommandRows("cluster")
                .keyless("cluster", -2, SHARED, "Returns the state of shards and servers.")
                .differs(
                        "Every server is a master with the hash slots that it leads. There are replicas only with [`leaders together`](../operate/operations.md#reads-at-followers).")
                .keyless("routing", 2, SHARED, "Returns the shard map and the leaders of the shards.", "stale")
                .categories("@connection")
                .keyless(
                        "readonly",
                        1,
                        OWN_CONNECTION,
                        "Lets followers serve the reads of this connection.",
                        "loading",
                        "stale",
                        "fast")
                .categories("@connection")
                .differs("The reads stay linearizable.")
                .keyless("asking", 1, SHARED, "Does nothing, because no server replies ASK.", "fast")
                .categories("@connection")
                .keyless("readwrite", 1, SHARED, "Ends READONLY.", "loading", "stale", "fast")
                .categories("@connection")
                .all();
    }

    private static List<KvRow> own() {
        return new CommandRows("raftkv")
                .keyless("rkv.scan", -2, SHARED, "Returns a page of the keys of the cluster.", "readonly")
                .keyless(
                        "rkv.forward",
                        -3,
                        OWN_CONNECTION,
                        "Lets the leader of a shard do something for the clients of another server.",
                        "write",
                        "internal")
                .keyless(
                        "rkv.hotkeys",
                        -1,
                        SHARED,
                        "Returns the keys that this server's clients use most.",
                        "admin",
                        OBSERVES)
                .keyless(
                        "rkv.bigkeys",
                        -1,
                        SHARED,
                        "Returns the keys of this server that take the most bytes.",
                        "readonly",
                        "admin",
                        "noscript",
                        OBSERVES)
                .keyless(
                        "rkv.traffic",
                        1,
                        SHARED,
                        "Returns the bytes that this server's clients have sent, by hash slot.",
                        "admin",
                        OBSERVES)
                .keyless(
                        "rkv.plain",
                        -3,
                        SHARED,
                        "Executes a command on a database of the plain port.",
                        "admin",
                        "noscript",
                        OBSERVES)
                .keyless(
                        "rkv.across",
                        1,
                        OWN_CONNECTION,
                        "Lets the commands of this connection span hash slots, as in a shared database.",
                        "noscript",
                        "fast")
                .categories("@connection")
                .keyless(
                        "rkv.mark",
                        1,
                        SHARED,
                        "Lets this connection tell the errors of scripts from refusals.",
                        "noscript",
                        "fast")
                .categories("@connection")
                .keyless(
                        "rkv.share",
                        -3,
                        SHARED,
                        "Takes a step of sharing a database of the plain port.",
                        "admin",
                        "noscript")
                .keyless(
                        "rkv.changes",
                        -2,
                        SHARED,
                        "Returns the changes behind a cursor of the change feed, and may wait for them.",
                        "readonly",
                        "noscript",
                        "blocking")
                .keyless("rkv.feed", -2, SHARED, "Starts, stops or describes the change feed.", "admin", "noscript")
                .keyless(
                        "rkv.bookmark",
                        -3,
                        SHARED,
                        "Stores, deletes or lists how far archives and mirrors have come.",
                        "admin",
                        "noscript")
                .keyless("rkv.writes", -2, SHARED, "Stops or resumes the writes of all shards.", "admin", "noscript")
                .keyless(
                        "rkv.clients",
                        -2,
                        SHARED,
                        "Lists or closes the plain clients of this server for another one.",
                        "admin",
                        "internal")
                .keyless(
                        "rkv.config",
                        1,
                        SHARED,
                        "Returns the settings of this server with their sources. Also needs the right to CONFIG GET.",
                        "admin",
                        "noscript")
                .keyless(
                        "rkv.settings",
                        1,
                        SHARED,
                        "Lets this server read the settings of the cluster again.",
                        "admin",
                        "internal")
                .keyless(
                        "rkv.limits",
                        -5,
                        SHARED,
                        "Sets limits that a plain client of another server has changed.",
                        "admin",
                        "internal")
                .keyless(
                        "rkv.sentinel",
                        -6,
                        SHARED,
                        "Reports a server with a plain port, and returns the master of the Sentinels.",
                        "admin",
                        "internal")
                .keyless(
                        "rkv.reserve",
                        -2,
                        SHARED,
                        "Keeps room on this server for a shard that will arrive.",
                        "admin",
                        "internal")
                .keyless(
                        "rkv.cut",
                        -4,
                        SHARED,
                        "Freezes shards at one moment, for the RDB file of a node.",
                        "admin",
                        "internal")
                .keyless("rkv.transfer", 3, SHARED, "Lets another server lead a shard.", "admin")
                .categories("@cluster")
                .keyless(
                        "rkv.metrics",
                        1,
                        SHARED,
                        "Returns the metrics of this server in the text format of Prometheus.",
                        OBSERVES)
                .keyless(
                        "rkv.publish",
                        3,
                        SHARED,
                        "Sends a message to the subscribers at this server only.",
                        "fast",
                        "internal")
                .keyless(
                        "rkv.spublish",
                        3,
                        SHARED,
                        "Sends a message of SPUBLISH to clients without cluster support, at this server only.",
                        "fast",
                        "internal")
                .keyless(
                        "rkv.pubsub",
                        -2,
                        SHARED,
                        "Lets another server count subscribers, pass an event, or say that it has started.",
                        "internal")
                .keyless("rkv.status", 1, SHARED, "Returns the state of this server's replicas.", OBSERVES)
                .categories("@cluster")
                .keyless(
                        "rkv.backup",
                        -3,
                        SHARED,
                        "Returns the data of a shard at one moment, part by part, in the format of RDB files.",
                        "admin",
                        "noscript")
                .keyless("rkv.version", 1, SHARED, "Returns the release.")
                .onKeys(
                        "rkv.session",
                        -3,
                        Keys.SECOND,
                        SHARED,
                        "Opens, closes or acknowledges a session with the shard of a key.",
                        "write",
                        "fast")
                .uses(NO_KEY)
                .onKeys(
                        "rkv.once",
                        -6,
                        Keys.FIRST,
                        SHARED,
                        "Executes a write once, however often it is sent.",
                        "write",
                        "denyoom")
                .uses(NO_KEY)
                .all();
    }
}
