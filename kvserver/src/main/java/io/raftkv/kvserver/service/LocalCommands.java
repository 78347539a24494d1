package io.raftkv.kvserver.service;

import io.raftkv.kvserver.command.Args;
import io.raftkv.kvserver.route.Transaction.Local;
import io.raftkv.resp.CommandSpec;
import io.raftkv.resp.CommandTable;
import io.raftkv.resp.ForwardedReply;
import io.raftkv.resp.Reply;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * Executes the commands of one transaction that concern the server or the connection, such as INFO. Replicas would come to different
 * results, so they are no part of the log entry. They run after the entry, and only if its commands were executed. SCRIPT LOAD runs before,
 * because EVALSHA may follow.
 *
 * <p>Threads: the loop of the connection, which reads no further request meanwhile.
 */
final class LocalCommands {

    private static final Set<String> ALLOWED = Set.of(
            "acl",
            "asking",
            "bgsave",
            "client",
            "cluster",
            "command",
            "config",
            "function",
            "info",
            "lastsave",
            "latency",
            "lolwut",
            "module",
            "pubsub",
            "readonly",
            "readwrite",
            "role",
            "script",
            "select",
            "sentinel",
            "slowlog",
            "wait",
            "waitaof");

    /** They would have to take effect between the other commands. */
    private static final Set<String> REFUSED = Set.of(
            "client|caching",
            "client|reply",
            "client|tracking",
            "function|delete",
            "function|flush",
            "function|load",
            "function|restore",
            "script|flush");

    private static final RespValue TOO_LARGE =
            RespValue.error("ERR the command was executed, but the replies of this transaction are too large");

    private final CommandTable rows;
    private final Reply reply;
    private final List<Local> locals;

    /** By the place among all replies. */
    private final SortedMap<Integer, RespValue> results = new TreeMap<>();

    /** The memory of the results. */
    private long bytes;

    LocalCommands(CommandTable rows, List<Local> locals, Reply reply) {
        this.rows = rows;
        this.locals = locals;
        this.reply = reply;
    }

    /**
     * Returns whether a transaction leaves a command to this class.
     *
     * @param command a command, or its subcommand
     * @param isOfShards whether shards execute the command, apart from subcommands without a key such as OBJECT HELP
     */
    static boolean accepts(CommandSpec command, boolean isOfShards) {
        String name = command.name();
        int bar = name.indexOf('|');
        return isOfShards
                ? bar >= 0 && command.firstKey() == 0
                : ALLOWED.contains(bar < 0 ? name : name.substring(0, bar)) && !REFUSED.contains(name);
    }

    /** @param entry executes the other commands, and sends their replies or an error */
    void around(Consumer<Reply> entry) {
        reply.connection().pauseInput();
        run(locals.stream().filter(LocalCommands::isFirst).iterator(), () -> entry.accept(receiver(this::afterEntry)));
    }

    private static boolean isFirst(Local local) {
        return Args.is(local.args()[0], "SCRIPT") && Args.is(local.args()[1], "LOAD");
    }

    private void afterEntry(RespValue result) {
        if (!(result instanceof RespValue.Array replies)) {
            finish(result);
            return;
        }
        run(locals.stream().filter(local -> !isFirst(local)).iterator(), () -> {
            List<RespValue> all = new ArrayList<>();
            Iterator<RespValue> others = replies.items().iterator();
            for (int place = 0; place < replies.items().size() + locals.size(); place++) {
                all.add(results.containsKey(place) ? results.get(place) : others.next());
            }
            finish(RespValue.array(all));
        });
    }

    private void finish(RespValue result) {
        reply.send(result);
        reply.connection().resumeInput();
    }

    private void run(Iterator<Local> left, Runnable then) {
        if (!left.hasNext()) {
            then.run();
            return;
        }
        Local local = left.next();
        rows.command(reply.connection(), local.args(), receiver(result -> {
            results.put(local.place(), kept(result));
            run(left, then);
        }));
    }

    /** Reserves the memory for a result. Returns an error in its place if there is none. */
    private RespValue kept(RespValue result) {
        long size = result.heapBytes();
        if (size <= TOO_LARGE.heapBytes()) {
            return result;
        } else if (bytes + size > reply.connection().maxReplyBytes() || !reply.reserveNow(bytes + size)) {
            return TOO_LARGE;
        }
        bytes += size;
        return result;
    }

    /** Returns a reply that continues in a task of its own: a handler may reply from any thread, or before it has ended. */
    private Reply receiver(Consumer<RespValue> next) {
        return new ForwardedReply(reply) {
            @Override
            public void send(RespValue value) {
                reply.connection().eventLoop().execute(() -> next.accept(value));
            }
        };
    }
}
