package io.raftkv.protocol;

import io.raftkv.resp.CommandSpec;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/** Collects the descriptions of the subcommands of one command, such as GET of CONFIG. */
final class SubcommandRows {
    private static final String[] CONNECTION = {"noscript", "loading", "stale"};
    private static final String[] ADMIN = {"admin", "noscript", "loading", "stale"};

    private final String command;
    private final String group;
    private final List<CommandSpec> rows = new ArrayList<>();

    private SubcommandRows(String command, String group) {
        this.command = command;
        this.group = group;
    }

    /** Adds a subcommand without keys. The usage is the text that HELP shows behind the name. */
    private SubcommandRows add(String name, int arity, String usage, String summary, String... flags) {
        rows.add(CommandSpec.subcommand(command + "|" + name, arity, group, usage, summary, flags));
        return this;
    }

    /** Adds a subcommand that reads the key in its third word. */
    private SubcommandRows read(String name, int arity, String usage, String summary) {
        return onKey(name, arity, usage, summary, Set.of("readonly"));
    }

    /** Adds a subcommand that changes the key in its third word. */
    private SubcommandRows write(String name, int arity, String usage, String summary, String... more) {
        Set<String> flags = new TreeSet<>(List.of(more));
        flags.add("write");
        return onKey(name, arity, usage, summary, flags);
    }

    private SubcommandRows onKey(String name, int arity, String usage, String summary, Set<String> flags) {
        CommandSpec keyless = CommandSpec.subcommand(command + "|" + name, arity, group, usage, summary);
        rows.add(new CommandSpec(keyless.name(), arity, flags, 2, 2, 1, summary, group, "1.0.0")
                .with(keyless.details()));
        return this;
    }

    static List<CommandSpec> client() {
        return new SubcommandRows("client", "connection")
                .add("pause", -3, "<timeout> [WRITE|ALL]", "Lets clients of this server wait for some ms.", ADMIN)
                .add("unpause", 2, "", "Ends the pause.", ADMIN)
                .add("unblock", -3, "<client-id> [TIMEOUT|ERROR]", "Ends the waiting of a blocked client.", ADMIN)
                .add(
                        "tracking",
                        -3,
                        "(ON|OFF) [REDIRECT id] [BCAST] [PREFIX prefix ...] [OPTIN] [OPTOUT] [NOLOOP]",
                        "Reports changes of keys that this client has read.",
                        CONNECTION)
                .add("caching", 3, "(YES|NO)", "Says whether the client keeps what the next command reads.", CONNECTION)
                .add("getredir", 2, "", "Returns the connection that gets the invalidations.", CONNECTION)
                .add("trackinginfo", 2, "", "Returns the options of CLIENT TRACKING.", CONNECTION)
                .rows;
    }

    static List<CommandSpec> acl() {
        return new SubcommandRows("acl", "server")
                .add("cat", -2, "[<category>]", "Returns the categories, or the commands of a category.", CONNECTION)
                .add(
                        "deluser",
                        -3,
                        "<username> [<username> ...]",
                        "Deletes users, and closes their connections.",
                        ADMIN)
                .add(
                        "dryrun",
                        -4,
                        "<username> <command> [<arg> ...]",
                        "Returns whether a user may execute a command.",
                        ADMIN)
                .add("genpass", -2, "[<bits>]", "Returns a random password of 256 bits.", CONNECTION)
                .add("getuser", 3, "<username>", "Returns the rules of a user.", ADMIN)
                .add("list", 2, "", "Returns the rules of all users, in the form of Redis's configuration.", ADMIN)
                .add("load", 2, "", "Is refused: the coordinators store the users.", ADMIN)
                .add("log", -2, "[<count> | RESET]", "Returns the last refused commands and log-ins.", ADMIN)
                .add("save", 2, "", "Is refused: the coordinators store the users.", ADMIN)
                .add("setuser", -3, "<username> [<rule> ...]", "Creates a user, or changes its rules.", ADMIN)
                .add("users", 2, "", "Returns the names of all users.", ADMIN)
                .add("whoami", 2, "", "Returns the user of this connection.", CONNECTION)
                .rows;
    }

    static List<CommandSpec> pubsub() {
        String[] flags = {"pubsub", "loading", "stale"};
        return new SubcommandRows("pubsub", "pubsub")
                .add("channels", -2, "[<pattern>]", "Returns the channels with subscribers.", flags)
                .add("numpat", 2, "", "Returns the number of patterns with subscribers.", flags)
                .add("numsub", -2, "[<channel> ...]", "Returns the number of subscribers of channels.", flags)
                .add("shardchannels", -2, "[<pattern>]", "Returns the channels of shards with subscribers.", flags)
                .add(
                        "shardnumsub",
                        -2,
                        "[<channel> ...]",
                        "Returns the number of subscribers of channels of shards.",
                        flags)
                .rows;
    }

    static List<CommandSpec> config() {
        return new SubcommandRows("config", "server")
                .add("get", -3, "<pattern> [<pattern> ...]", "Returns the settings that match a pattern.", ADMIN)
                .add("set", -4, "<name> <value> [<name> <value> ...]", "Changes settings until the restart.", ADMIN)
                .add("resetstat", 2, "", "Resets the statistics that INFO returns.", ADMIN)
                .add("rewrite", 2, "", "Is refused: operators change the configuration file.", ADMIN)
                .rows;
    }

    static List<CommandSpec> slowlog() {
        String[] flags = {"admin", "loading", "stale"};
        return new SubcommandRows("slowlog", "server")
                .add(
                        "get",
                        -2,
                        "[<count>]",
                        "Returns the last slow commands; 10 if there is no count, -1 for all.",
                        flags)
                .add("len", 2, "", "Returns the number of slow commands in the log.", flags)
                .add("reset", 2, "", "Empties the log.", flags)
                .rows;
    }

    static List<CommandSpec> latency() {
        return new SubcommandRows("latency", "server")
                .add("latest", 2, "", "Returns the last and the longest delay of each event.", ADMIN)
                .add("history", 3, "<event>", "Returns the delays of an event.", ADMIN)
                .add("reset", -2, "[<event> ...]", "Forgets the delays of events.", ADMIN)
                .add("graph", 3, "<event>", "Draws the delays of an event.", ADMIN)
                .add("doctor", 2, "", "Explains the delays.", ADMIN)
                .add("histogram", -2, "[<command> ...]", "Returns how long commands took.", ADMIN)
                .rows;
    }

    static List<CommandSpec> memory() {
        return new SubcommandRows("memory", "server")
                .read("usage", -3, "<key> [SAMPLES <count>]", "Returns the bytes of a key. SAMPLES has no effect.")
                .add("stats", 2, "", "Returns the memory of this server.")
                .add("doctor", 2, "", "Explains the use of memory.")
                .add("purge", 2, "", "Does nothing: Java frees memory by itself.")
                .add("malloc-stats", 2, "", "Returns the memory of the Java process as text.")
                .rows;
    }

    static List<CommandSpec> object() {
        return new SubcommandRows("object", "generic")
                .read("encoding", 3, "<key>", "Returns the name that Redis gives to the form of the value.")
                .read("freq", 3, "<key>", "Is refused: RaftKV evicts no keys.")
                .read("idletime", 3, "<key>", "Returns 0.")
                .read("refcount", 3, "<key>", "Returns 1.")
                .rows;
    }

    static List<CommandSpec> script() {
        return new SubcommandRows("script", "scripting")
                .add("load", 3, "<script>", "Stores a script on all shards without executing it.", "noscript", "stale")
                .add("exists", -3, "<sha1> [<sha1> ...]", "Returns whether EVALSHA finds the scripts.", "noscript")
                .add("flush", -2, "[ASYNC|SYNC]", "Deletes all scripts on all shards.", "noscript")
                .add("kill", 2, "", "Has no effect: a script ends at its limit of steps.", "noscript", "allow_busy")
                .add("debug", 3, "(YES|SYNC|NO)", "Is refused.", "noscript")
                .rows;
    }

    static List<CommandSpec> function() {
        String[] read = {"noscript"};
        String[] write = {"noscript", "write"};
        String[] load = {"noscript", "write", "denyoom"};
        return new SubcommandRows("function", "scripting")
                .add("load", -3, "[REPLACE] <code>", "Stores a library of functions on all shards.", load)
                .add("delete", 3, "<library>", "Deletes a library.", write)
                .add("flush", -2, "[ASYNC|SYNC]", "Deletes all libraries.", write)
                .add("list", -2, "[LIBRARYNAME <pattern>] [WITHCODE]", "Returns the libraries.", read)
                .add("dump", 2, "", "Returns all libraries in the form that RESTORE reads.", read)
                .add("restore", -3, "<dump> [FLUSH|APPEND|REPLACE]", "Stores the libraries of a dump.", load)
                .add("stats", 2, "", "Returns the number of libraries and functions.", "noscript", "allow_busy")
                .add("kill", 2, "", "Has no effect: a function ends at its limit of steps.", "noscript", "allow_busy")
                .rows;
    }

    static List<CommandSpec> xgroup() {
        return new SubcommandRows("xgroup", "stream")
                .write("create", -5, "<key> <group> <id|$> [MKSTREAM] [ENTRIESREAD n]", "Creates a group.", "denyoom")
                .write("createconsumer", 5, "<key> <group> <consumer>", "Creates a consumer.", "denyoom")
                .write("delconsumer", 5, "<key> <group> <consumer>", "Deletes a consumer.")
                .write("destroy", 4, "<key> <group>", "Deletes a group.")
                .write("setid", -5, "<key> <group> <id|$> [ENTRIESREAD n]", "Sets the last id of a group.")
                .rows;
    }

    static List<CommandSpec> xinfo() {
        return new SubcommandRows("xinfo", "stream")
                .read("consumers", 4, "<key> <group>", "Returns the consumers of a group.")
                .read("groups", 3, "<key>", "Returns the groups of a stream.")
                .read("stream", -3, "<key> [FULL [COUNT <count>]]", "Describes a stream.")
                .rows;
    }

    static List<CommandSpec> module() {
        return new SubcommandRows("module", "server")
                .add("list", 2, "", "Returns an empty list.", "admin", "noscript")
                .rows;
    }

    static List<CommandSpec> cluster() {
        return new SubcommandRows("cluster", "cluster")
                .add("countkeysinslot", 3, "<slot>", "Returns the number of keys in a hash slot.", "stale")
                .add("getkeysinslot", 4, "<slot> <count>", "Returns keys in a hash slot.", "stale")
                .add("info", 2, "", "Returns whether all hash slots are served.", "stale")
                .add("keyslot", 3, "<key>", "Returns the hash slot of a key.", "stale")
                .add("links", 2, "", "Returns an empty list.", "stale")
                .add("myid", 2, "", "Returns the id of this server.", "stale")
                .add("nodes", 2, "", "Returns the servers with their hash slots as text.", "stale")
                .add("replicas", 3, "<node-id>", "Returns an empty list: each server is a master.", "admin", "stale")
                .add("shards", 2, "", "Returns the servers with the hash slots that they lead.", "stale")
                .add("slaves", 3, "<node-id>", "Returns an empty list.", "admin", "stale")
                .add("slots", 2, "", "Returns ranges of hash slots with their leader.", "stale")
                .add(
                        "slot-stats",
                        -4,
                        "SLOTSRANGE <first> <last> | ORDERBY <metric> [LIMIT <count>] [ASC|DESC]",
                        "Returns the load of the hash slots that this server leads.",
                        "stale",
                        "loading")
                .rows;
    }
}
