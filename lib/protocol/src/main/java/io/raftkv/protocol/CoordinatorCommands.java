package io.raftkv.protocol;

import io.raftkv.resp.CommandDetails;
import io.raftkv.resp.CommandSpec;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The commands of the coordinator, one row each. The coordinator adds a function to each row. Clients number their
 * writes, so that a repeated write is executed once.
 *
 * <p>Each command belongs to a category of rights. {@code @cluster} has the commands about shards, servers and coordinator nodes; those of
 * them that change something also belong to {@code @admin}. {@code @service} is what a program with a {@code RaftClient} needs, and {@code
 * @connection} what each client of the KV servers needs.
 *
 * <p>Threads: any.
 */
public final class CoordinatorCommands {
    /** The flag of commands that only the servers of the cluster send. */
    public static final String INTERNAL = "internal";

    /** The flag of commands that change the replicated state. Redis's flag for writes would add them to the rights to write keys. */
    private static final String WRITE = "may_replicate";

    private static final String READ = "readonly";
    private static final String ADMIN = "admin";

    /** Members of a service need it, and operators do. */
    private static final Set<String> STATE_OF_SERVICE = Set.of("@cluster", "@service");

    private static final Map<String, CommandSpec> ROWS = new LinkedHashMap<>();

    static {
        service("session.open", -3, "session", "Opens a session.", WRITE);
        service("session.resume", -4, "session", "Continues a session on this connection.");
        service("session.watch", 2, "session", "Sends the events of a further list to this connection.");
        service("session.ping", 3, "session", "Keeps a session open.");
        service("session.close", 2, "session", "Ends a session.", WRITE);
        service("member.join", -4, "session", "Makes a session a member of its service.", WRITE);
        service("member.leave", 2, "session", "Ends the membership of a session.", WRITE);
        service("queue.join", -6, "session", "Waits for the leadership of an election, or for a lock.", WRITE);
        service("queue.leave", 3, "session", "Gives up a leadership or lock, or the wait for it.", WRITE);
        service("elect", 3, "session", "Claims to lead a service.", WRITE);
        service("setslot", -4, "service", "Writes a slot.", WRITE);
        row("slots", 2, "service", "Returns all slots of a service.", STATE_OF_SERVICE, READ);
        row("alive", 2, "service", "Returns the addresses of a service's members.", STATE_OF_SERVICE, READ);
        row("members", 2, "service", "Returns the members of a service.", STATE_OF_SERVICE, READ);
        service("slot.put", -4, "service", "Writes a slot, with conditions and an owner.", WRITE);
        service("slot.del", -3, "service", "Empties a slot.", WRITE);
        row("slot.get", 3, "service", "Returns a slot with its version.", STATE_OF_SERVICE, READ);
        row("slot.list", -2, "service", "Returns the last event and the slots of a service.", STATE_OF_SERVICE, READ);
        row(
                "member.list",
                -2,
                "service",
                "Returns the last event and the members of a service.",
                STATE_OF_SERVICE,
                READ);
        row(
                "leader.list",
                2,
                "service",
                "Returns the last event and the leaders of a service.",
                STATE_OF_SERVICE,
                READ);
        row("lock.list", 2, "service", "Returns the holders of a service's locks.", STATE_OF_SERVICE, READ);
        row("queue.list", 4, "service", "Returns the claims to an election or lock.", STATE_OF_SERVICE, READ);
        service("period.begin", -4, "service", "Begins a period of a job, unless the last one still lasts.", WRITE);
        service("period.end", 6, "service", "Marks a period of a job as done, or gives it back.", WRITE);
        row("service.list", 1, "service", "Returns all services.", STATE_OF_SERVICE, READ);
        cluster("service.remove", 2, "service", "Removes a service that has no session.");
        state("query", -1, "shards", "Returns the shard map, or an earlier one.");
        row(
                "routing",
                2,
                "shards",
                "Returns the shard map and the slots of a service, also without a leader.",
                Set.of("@cluster", "@connection"),
                READ);
        cluster("join", -3, "shards", "Adds groups, or changes their servers.");
        cluster("leave", -2, "shards", "Removes groups.");
        cluster("shard.move", 3, "shards", "Gives a shard to a group.");
        cluster("shard.unpin", 2, "shards", "Lets the planner move a shard that an operator has moved.");
        cluster("shard.split", 3, "shards", "Gives the slots of a shard from a slot on to another shard.");
        cluster("shard.merge", 3, "shards", "Gives all slots of a shard to another one.");
        cluster("shard.cancel", 2, "shards", "Ends the split or merge of a shard with the slots that have moved.");
        internal("migrated", -3, "shards", "Reports the slots that a split or merge has moved.");
        internal("server.bind", 4, "servers", "Binds an address to a server, and reports its feature level.");
        internal("node.bind", 4, "servers", "Binds an address to a node, which gives up its earlier address.");
        cluster("node.retire", -2, "servers", "Moves the shards and the coordinator away from a node.");
        state("node.list", 1, "servers", "Returns the nodes, and what each does.");
        cluster("server.replace", 2, "servers", "Lets another server take the place of one that lost its data.");
        internal("server.describe", 4, "servers", "Stores the zone of a server, and whether it is a spare server.");
        row("server.report", 2, "servers", "Tells the planner what a server observes.", Set.of(), INTERNAL, ADMIN);
        state("plan", 1, "servers", "Returns what the coordinator does about dead servers and the balance, and why.");
        cluster("plan.set", 3, "servers", "Changes a setting of the planner.");
        state("server.list", 1, "servers", "Returns the bound addresses and their servers.");
        internal("activate", 2, "servers", "Writes the initial configuration of a shard's Raft group.");
        state("genesis", -1, "servers", "Returns the initial configurations of the shards' Raft groups.");
        internal("placed", 7, "servers", "Reports the servers that hold a shard.");
        state("placement", 1, "servers", "Returns the servers that hold each opened shard.");
        row("state", -2, "servers", "Returns the changed parts of what servers follow.", Set.of(), INTERNAL, ADMIN);
        row("users", 2, "users", "Returns the users, unless they still have this version.", Set.of(), INTERNAL, ADMIN);
        internal("user.set", -3, "users", "Changes the rules of a user.");
        internal("user.delete", -2, "users", "Deletes users.");
        state("settings", 1, "servers", "Returns the settings that all KV servers share.");
        internal("settings.set", -3, "servers", "Changes settings that all KV servers share.");
        internal(
                "settings.edit",
                -5,
                "servers",
                "Changes such settings with their sources, if no other change came first.");
        row(
                "backup.state",
                1,
                "backup",
                "Returns what a backup keeps of services, settings and users.",
                Set.of("@cluster"),
                READ,
                ADMIN);
        cluster("backup.done", 2, "backup", "Notes when the last complete backup began.");
        cluster(
                "backup.counters",
                -3,
                "backup",
                "Raises the fencing token, the versions of slots, and epochs to those of a backup.");
        state("level", 1, "upgrade", "Returns the feature level of the cluster.");
        state("upgrade", 1, "upgrade", "Returns the feature levels of the cluster and its servers.");
        cluster("upgrade.finish", 1, "upgrade", "Raises the feature level of the cluster.");
        state("coord.info", 1, "cluster", "Returns this node's view of the coordinator's nodes.");
        row(
                "coord.watch",
                1,
                "cluster",
                "Returns the addresses of the coordinator's nodes, and pushes later changes.",
                Set.of("@cluster", "@connection", "@service"),
                READ);
        state("coord.metrics", 1, "cluster", "Returns the metrics of this node in the text format of Prometheus.");
        state("coord.nodes", 1, "cluster", "Returns the coordinator's nodes as the leader sees them.");
        cluster("coord.add", 2, "cluster", "Makes a new node a member.");
        cluster("coord.remove", 2, "cluster", "Removes a node.");
        cluster("coord.replace", 3, "cluster", "Lets a new node take a member's place.");
        state("info", -1, "server", "Returns the state of this node as text.");
        row(
                "req",
                -5,
                "session",
                "Executes a command once, even if it is sent several times.",
                Set.of("@connection"),
                "no_auth"); // The other command is checked.
    }

    private CoordinatorCommands() {}

    /** Adds a command that a member of a service needs. */
    private static void service(String name, int arity, String group, String summary, String... flags) {
        row(name, arity, group, summary, Set.of("@service"), flags);
    }

    /** Adds a command that reads the state of the cluster. */
    private static void state(String name, int arity, String group, String summary) {
        row(name, arity, group, summary, Set.of("@cluster"), READ);
    }

    /** Adds a command that changes the cluster. */
    private static void cluster(String name, int arity, String group, String summary) {
        row(name, arity, group, summary, Set.of("@cluster"), WRITE, ADMIN);
    }

    /** Adds a write that only the servers of the cluster send. */
    private static void internal(String name, int arity, String group, String summary) {
        row(name, arity, group, summary, Set.of(), WRITE, INTERNAL, ADMIN);
    }

    private static void row(
            String name, int arity, String group, String summary, Set<String> categories, String... flags) {
        CommandSpec row = CommandSpec.keyless(name, arity, group, summary, flags);
        ROWS.put(name, row.with(new CommandDetails("", categories, List.of(), List.of(), List.of())));
    }

    /** Returns all commands. */
    public static Collection<CommandSpec> all() {
        return Collections.unmodifiableCollection(ROWS.values());
    }

    /** Returns the row of a command, or null if the coordinator has no such command. Letter case does not matter. */
    public static @Nullable CommandSpec find(String name) {
        return ROWS.get(name.toLowerCase(Locale.ROOT));
    }

    /** Returns whether a command changes the replicated state. Unknown commands count as reads. */
    public static boolean isWrite(String name) {
        CommandSpec row = find(name);
        return row != null && row.flags().contains(WRITE);
    }
}
