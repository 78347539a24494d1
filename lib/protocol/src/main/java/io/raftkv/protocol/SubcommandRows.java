package io.raftkv.protocol;

import static io.raftkv.protocol.KeyUse.INSERT;
import static io.raftkv.protocol.KeyUse.LOOK;
import static io.raftkv.protocol.KeyUse.REMOVE;
import static io.raftkv.protocol.KeyUse.UPDATE;
import static io.raftkv.protocol.Sharing.OWN_CONNECTION;
import static io.raftkv.protocol.Sharing.SHARED;

import java.util.List;
import java.util.stream.Stream;

/** Collects the descriptions of the subcommands of one command, such as GET of CONFIG. */
final class SubcommandRows {
    private static final String[] CONNECTION = {"noscript", "loading", "stale"};
    private static final String[] ADMIN = {"admin", "noscript", "loading", "stale"};

    private SubcommandRows() {}

    static List<KvRow> all() {
        return Stream.of(
                        acl(),
                        client(),
                        cluster(),
                        config(),
                        function(),
                        latency(),
                        memory(),
                        module(),
                        object(),
                        pubsub(),
                        script(),
                        slowlog(),
                        xgroup(),
                        xinfo())
                .flatMap(List::stream)
                .toList();
    }

    private static List<KvRow> client() {
        return new CommandRows("connection")
                .subcommand(
                        "client|pause",
                        -3,
                        SHARED,
                        "<timeout> [WRITE|ALL]",
                        "Lets clients of this server wait for some ms.",
                        ADMIN)
                .subcommand("client|unpause", 2, SHARED, "", "Ends the pause.", ADMIN)
                .subcommand(
                        "client|unblock",
                        -3,
                        SHARED,
                        "<client-id> [TIMEOUT|ERROR]",
                        "Ends the waiting of a blocked client.",
                        ADMIN)
                .subcommand(
                        "client|tracking",
                        -3,
                        OWN_CONNECTION,
                        "(ON|OFF) [REDIRECT id] [BCAST] [PREFIX prefix ...] [OPTIN] [OPTOUT] [NOLOOP]",
                        "Reports changes of keys that this client has read.",
                        CONNECTION)
                .subcommand(
                        "client|caching",
                        3,
                        OWN_CONNECTION,
                        "(YES|NO)",
                        "Says whether the client keeps what the next command reads.",
                        CONNECTION)
                .subcommand(
                        "client|getredir",
                        2,
                        SHARED,
                        "",
                        "Returns the connection that gets the invalidations.",
                        CONNECTION)
                .subcommand("client|trackinginfo", 2, SHARED, "", "Returns the options of CLIENT TRACKING.", CONNECTION)
                .all();
    }

    private static List<KvRow> acl() {
        return new CommandRows("server")
                .subcommand(
                        "acl|cat",
                        -2,
                        SHARED,
                        "[<category>]",
                        "Returns the categories, or the commands of a category.",
                        CONNECTION)
                .subcommand(
                        "acl|deluser",
                        -3,
                        SHARED,
                        "<username> [<username> ...]",
                        "Deletes users, and closes their connections.",
                        ADMIN)
                .subcommand(
                        "acl|dryrun",
                        -4,
                        SHARED,
                        "<username> <command> [<arg> ...]",
                        "Returns whether a user may execute a command.",
                        ADMIN)
                .subcommand("acl|genpass", -2, SHARED, "[<bits>]", "Returns a random password of 256 bits.", CONNECTION)
                .subcommand("acl|getuser", 3, SHARED, "<username>", "Returns the rules of a user.", ADMIN)
                .subcommand(
                        "acl|list",
                        2,
                        SHARED,
                        "",
                        "Returns the rules of all users, in the form of Redis's configuration.",
                        ADMIN)
                .subcommand(
                        "acl|load",
                        2,
                        SHARED,
                        "",
                        "Replaces the users of the cluster by those in the configuration of this node.",
                        ADMIN)
                .subcommand(
                        "acl|log",
                        -2,
                        SHARED,
                        "[<count> | RESET]",
                        "Returns the last refused commands and log-ins.",
                        ADMIN)
                .subcommand("acl|save", 2, SHARED, "", "Is refused: the coordinators store the users.", ADMIN)
                .subcommand(
                        "acl|setuser",
                        -3,
                        SHARED,
                        "<username> [<rule> ...]",
                        "Creates a user, or changes its rules.",
                        ADMIN)
                .subcommand("acl|users", 2, SHARED, "", "Returns the names of all users.", ADMIN)
                .subcommand("acl|whoami", 2, SHARED, "", "Returns the user of this connection.", CONNECTION)
                .all();
    }

    private static List<KvRow> pubsub() {
        String[] flags = {"pubsub", "loading", "stale"};
        return new CommandRows("pubsub")
                .subcommand(
                        "pubsub|channels", -2, SHARED, "[<pattern>]", "Returns the channels with subscribers.", flags)
                .subcommand("pubsub|numpat", 2, SHARED, "", "Returns the number of patterns with subscribers.", flags)
                .subcommand(
                        "pubsub|numsub",
                        -2,
                        SHARED,
                        "[<channel> ...]",
                        "Returns the number of subscribers of channels.",
                        flags)
                .subcommand(
                        "pubsub|shardchannels",
                        -2,
                        SHARED,
                        "[<pattern>]",
                        "Returns the channels of shards with subscribers.",
                        flags)
                .subcommand(
                        "pubsub|shardnumsub",
                        -2,
                        SHARED,
                        "[<channel> ...]",
                        "Returns the number of subscribers of channels of shards.",
                        flags)
                .all();
    }

    private static List<KvRow> config() {
        return new CommandRows("server")
                .subcommand(
                        "config|get",
                        -3,
                        SHARED,
                        "<pattern> [<pattern> ...]",
                        "Returns the settings that match a pattern.",
                        ADMIN)
                .subcommand(
                        "config|set",
                        -4,
                        SHARED,
                        "<name> <value> [<name> <value> ...]",
                        "Changes settings until the restart.",
                        ADMIN)
                .tips("request_policy:all_nodes", "response_policy:all_succeeded")
                .subcommand("config|resetstat", 2, SHARED, "", "Resets the statistics that INFO returns.", ADMIN)
                .tips("request_policy:all_nodes", "response_policy:all_succeeded")
                .subcommand(
                        "config|rewrite", 2, SHARED, "", "Is refused: operators change the configuration file.", ADMIN)
                .tips("request_policy:all_nodes", "response_policy:all_succeeded")
                .all();
    }

    private static List<KvRow> slowlog() {
        String[] flags = {"admin", "loading", "stale"};
        return new CommandRows("server")
                .subcommand(
                        "slowlog|get",
                        -2,
                        SHARED,
                        "[<count>]",
                        "Returns the last slow commands; 10 if there is no count, -1 for all.",
                        flags)
                .tips("request_policy:all_nodes", "nondeterministic_output")
                .subcommand("slowlog|len", 2, SHARED, "", "Returns the number of slow commands in the log.", flags)
                .tips("request_policy:all_nodes", "response_policy:agg_sum", "nondeterministic_output")
                .subcommand("slowlog|reset", 2, SHARED, "", "Empties the log.", flags)
                .tips("request_policy:all_nodes", "response_policy:all_succeeded")
                .all();
    }

    private static List<KvRow> latency() {
        return new CommandRows("server")
                .subcommand(
                        "latency|latest", 2, SHARED, "", "Returns the last and the longest delay of each event.", ADMIN)
                .tips("nondeterministic_output", "request_policy:all_nodes", "response_policy:special")
                .subcommand("latency|history", 3, SHARED, "<event>", "Returns the delays of an event.", ADMIN)
                .tips("nondeterministic_output", "request_policy:all_nodes", "response_policy:special")
                .subcommand("latency|reset", -2, SHARED, "[<event> ...]", "Forgets the delays of events.", ADMIN)
                .tips("request_policy:all_nodes", "response_policy:agg_sum")
                .subcommand("latency|graph", 3, SHARED, "<event>", "Draws the delays of an event.", ADMIN)
                .tips("nondeterministic_output", "request_policy:all_nodes", "response_policy:special")
                .subcommand("latency|doctor", 2, SHARED, "", "Explains the delays.", ADMIN)
                .tips("nondeterministic_output", "request_policy:all_nodes", "response_policy:special")
                .subcommand(
                        "latency|histogram", -2, SHARED, "[<command> ...]", "Returns how long commands took.", ADMIN)
                .tips("nondeterministic_output", "request_policy:all_nodes", "response_policy:special")
                .all();
    }

    private static List<KvRow> memory() {
        return new CommandRows("server")
                .readingSubcommand(
                        "memory|usage",
                        -3,
                        "<key> [SAMPLES <count>]",
                        "Returns the bytes of a key. SAMPLES has no effect.")
                .uses(LOOK)
                .subcommand("memory|stats", 2, SHARED, "", "Returns the memory of this server.")
                .tips("nondeterministic_output", "request_policy:all_shards", "response_policy:special")
                .subcommand("memory|doctor", 2, SHARED, "", "Explains the use of memory.")
                .tips("nondeterministic_output", "request_policy:all_shards", "response_policy:special")
                .subcommand("memory|purge", 2, SHARED, "", "Does nothing: Java frees memory by itself.")
                .tips("request_policy:all_shards", "response_policy:all_succeeded")
                .subcommand("memory|malloc-stats", 2, SHARED, "", "Returns the memory of the Java process as text.")
                .tips("nondeterministic_output", "request_policy:all_shards", "response_policy:special")
                .all();
    }

    private static List<KvRow> object() {
        return new CommandRows("generic")
                .readingSubcommand(
                        "object|encoding", 3, "<key>", "Returns the name that Redis gives to the form of the value.")
                .uses(LOOK)
                .tips("nondeterministic_output")
                .readingSubcommand("object|freq", 3, "<key>", "Returns how often the key is used, with an LFU policy.")
                .uses(LOOK)
                .tips("nondeterministic_output")
                .readingSubcommand("object|idletime", 3, "<key>", "Returns the seconds since the last use of the key.")
                .uses(LOOK)
                .tips("nondeterministic_output")
                .readingSubcommand("object|refcount", 3, "<key>", "Returns 1.")
                .uses(LOOK)
                .tips("nondeterministic_output")
                .all();
    }

    private static List<KvRow> script() {
        return new CommandRows("scripting")
                .subcommand(
                        "script|load",
                        3,
                        SHARED,
                        "<script>",
                        "Stores a script on all shards without executing it.",
                        "noscript",
                        "stale")
                .subcommand(
                        "script|exists",
                        -3,
                        SHARED,
                        "<sha1> [<sha1> ...]",
                        "Returns whether EVALSHA finds the scripts.",
                        "noscript")
                .tips("request_policy:all_shards", "response_policy:agg_logical_and")
                .subcommand("script|show", 3, SHARED, "<sha1>", "Returns the text of a script.", "noscript", "stale")
                .subcommand(
                        "script|flush", -2, SHARED, "[ASYNC|SYNC]", "Deletes all scripts on all shards.", "noscript")
                .subcommand(
                        "script|kill",
                        2,
                        SHARED,
                        "",
                        "Has no effect: a script ends at its limit of steps.",
                        "noscript",
                        "allow_busy")
                .tips("request_policy:all_shards", "response_policy:one_succeeded")
                .subcommand("script|debug", 3, SHARED, "(YES|SYNC|NO)", "Is refused.", "noscript")
                .all();
    }

    private static List<KvRow> function() {
        String[] read = {"noscript"};
        String[] write = {"noscript", "write"};
        String[] load = {"noscript", "write", "denyoom"};
        return new CommandRows("scripting")
                .subcommand(
                        "function|load",
                        -3,
                        SHARED,
                        "[REPLACE] <code>",
                        "Stores a library of functions on all shards.",
                        load)
                .subcommand("function|delete", 3, SHARED, "<library>", "Deletes a library.", write)
                .subcommand("function|flush", -2, SHARED, "[ASYNC|SYNC]", "Deletes all libraries.", write)
                .subcommand(
                        "function|list",
                        -2,
                        SHARED,
                        "[LIBRARYNAME <pattern>] [WITHCODE]",
                        "Returns the libraries.",
                        read)
                .tips("nondeterministic_output_order")
                .subcommand(
                        "function|dump", 2, SHARED, "", "Returns all libraries in the form that RESTORE reads.", read)
                .subcommand(
                        "function|restore",
                        -3,
                        SHARED,
                        "<dump> [FLUSH|APPEND|REPLACE]",
                        "Stores the libraries of a dump.",
                        load)
                .subcommand(
                        "function|stats",
                        2,
                        SHARED,
                        "",
                        "Returns the number of libraries and functions.",
                        "noscript",
                        "allow_busy")
                .tips("nondeterministic_output", "request_policy:all_shards", "response_policy:special")
                .subcommand(
                        "function|kill",
                        2,
                        SHARED,
                        "",
                        "Has no effect: a function ends at its limit of steps.",
                        "noscript",
                        "allow_busy")
                .tips("request_policy:all_shards", "response_policy:one_succeeded")
                .all();
    }

    private static List<KvRow> xgroup() {
        return new CommandRows("stream")
                .writingSubcommand(
                        "xgroup|create",
                        -5,
                        "<key> <group> <id|$> [MKSTREAM] [ENTRIESREAD n]",
                        "Creates a group.",
                        "denyoom")
                .uses(INSERT)
                .writingSubcommand(
                        "xgroup|createconsumer", 5, "<key> <group> <consumer>", "Creates a consumer.", "denyoom")
                .uses(INSERT)
                .writingSubcommand("xgroup|delconsumer", 5, "<key> <group> <consumer>", "Deletes a consumer.")
                .uses(REMOVE)
                .writingSubcommand("xgroup|destroy", 4, "<key> <group>", "Deletes a group.")
                .uses(REMOVE)
                .writingSubcommand(
                        "xgroup|setid", -5, "<key> <group> <id|$> [ENTRIESREAD n]", "Sets the last id of a group.")
                .uses(UPDATE)
                .all();
    }

    private static List<KvRow> xinfo() {
        return new CommandRows("stream")
                .readingSubcommand("xinfo|consumers", 4, "<key> <group>", "Returns the consumers of a group.")
                .tips("nondeterministic_output")
                .readingSubcommand("xinfo|groups", 3, "<key>", "Returns the groups of a stream.")
                .readingSubcommand("xinfo|stream", -3, "<key> [FULL [COUNT <count>]]", "Describes a stream.")
                .all();
    }

    private static List<KvRow> module() {
        return new CommandRows("server")
                .subcommand("module|list", 2, SHARED, "", "Returns an empty list.", "admin", "noscript")
                .tips("nondeterministic_output_order")
                .all();
    }

    private static List<KvRow> cluster() {
        return new CommandRows("cluster")
                .subcommand(
                        "cluster|countkeysinslot",
                        3,
                        SHARED,
                        "<slot>",
                        "Returns the number of keys in a hash slot.",
                        "stale")
                .subcommand(
                        "cluster|getkeysinslot", 4, SHARED, "<slot> <count>", "Returns keys in a hash slot.", "stale")
                .tips("nondeterministic_output")
                .subcommand(
                        "cluster|info", 2, SHARED, "", "Returns whether all hash slots are served.", "loading", "stale")
                .tips("nondeterministic_output")
                .subcommand(
                        "cluster|keyslot", 3, SHARED, "<key>", "Returns the hash slot of a key.", "loading", "stale")
                .subcommand("cluster|links", 2, SHARED, "", "Returns an empty list.", "loading", "stale")
                .tips("nondeterministic_output")
                .subcommand("cluster|myid", 2, SHARED, "", "Returns the id of this server.", "loading", "stale")
                .subcommand(
                        "cluster|myshardid",
                        2,
                        SHARED,
                        "",
                        "Returns the id of this server, or that of its master.",
                        "loading",
                        "stale")
                .tips("nondeterministic_output")
                .subcommand(
                        "cluster|nodes",
                        2,
                        SHARED,
                        "",
                        "Returns the servers with their hash slots as text.",
                        "loading",
                        "stale")
                .tips("nondeterministic_output")
                .subcommand(
                        "cluster|replicas",
                        3,
                        SHARED,
                        "<node-id>",
                        "Returns the replicas of a master. There are some only with leaders together.",
                        "admin",
                        "loading",
                        "stale")
                .tips("nondeterministic_output")
                .subcommand(
                        "cluster|shards",
                        2,
                        SHARED,
                        "",
                        "Returns the servers with the hash slots that they lead.",
                        "loading",
                        "stale")
                .tips("nondeterministic_output")
                .subcommand(
                        "cluster|slaves", 3, SHARED, "<node-id>", "Returns an empty list.", "admin", "loading", "stale")
                .tips("nondeterministic_output")
                .subcommand(
                        "cluster|slots",
                        2,
                        SHARED,
                        "",
                        "Returns ranges of hash slots with their leader.",
                        "loading",
                        "stale")
                .tips("nondeterministic_output")
                .subcommand(
                        "cluster|slot-stats",
                        -4,
                        SHARED,
                        "SLOTSRANGE <first> <last> | ORDERBY <metric> [LIMIT <count>] [ASC|DESC]",
                        "Returns the load of the hash slots that this server leads.",
                        "stale",
                        "loading")
                .tips("nondeterministic_output", "request_policy:all_shards")
                .all();
    }
}
