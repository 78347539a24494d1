package io.raftkv.kvserver.plain;

import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.Errors;
import io.raftkv.kvserver.command.Queued;
import io.raftkv.kvserver.command.Watched;
import io.raftkv.kvserver.pubsub.PlainCache;
import io.raftkv.kvserver.shard.delivery.PipelineOrder;
import io.raftkv.resp.Reply;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/**
 * A client without cluster support. Its commands are executed in their order: one request at a time is on its way to the leader. The commands
 * that arrive meanwhile are collected, and travel together in the next request.
 *
 * <p>Threads: the loop of the connection.
 */
public final class PlainClient {
    private static final int MAX_COMMANDS = 1_000;
    /** A larger command travels alone. */
    private static final long MAX_BYTES = 1 << 20;
    /** Counts for an argument, besides its bytes. So it limits the number of arguments, too. */
    private static final int ARGUMENT_BYTES = 8;

    private final PipelineOrder order;
    private final DatabaseShards shards;
    /** Null until the client has a cache. */
    private @Nullable PlainCache cache;
    /** For the commands that concern the cache. */
    private DatabaseShards cachedShards;

    /** The number of commands that the client has sent. */
    private long received;
    /** The last commands, if they have not started yet. */
    private @Nullable Batch collected;

    public PlainClient(PipelineOrder order, DatabaseShards shards) {
        this.order = order;
        this.shards = shards;
        this.cachedShards = shards;
    }

    /** Returns which shards have databases. Tables of keys keep the result for longer than the client. Threads of the result: any. */
    public IntPredicate usedShards() {
        return shards::contains;
    }

    /** Uses a cache from now on, in place of an earlier one. */
    public void use(PlainCache newCache) {
        cachedShards = shards.forCache(newCache);
        cache = newCache;
    }

    /** The leader must know which client has written, see the option {@code NOLOOP}. */
    private DatabaseShards shardsFor(boolean isWrite) {
        boolean isCached = cache != null && (isWrite ? cache.isCurrent() : cache.keepsReads());
        return isCached ? cachedShards : shards;
    }

    /** Notes that the client has sent a command, whatever it is. */
    public void received() {
        received++;
    }

    /** Executes a command on keys or databases after all earlier commands. */
    public void execute(Queued command, Reply reply) throws CommandException {
        ShardClient shard = shardsFor(command.command().isWrite()).of(command.database());
        long bytes = bytesOf(command);
        Batch batch = collected;
        if (batch == null || !batch.accepts(shard, bytes)) {
            Batch next = new Batch(shard);
            next.add(command, bytes, reply);
            collected = next;
            order.barrier(next::abandon, next::start);
        } else {
            batch.add(command, bytes, reply);
        }
    }

    private static long bytesOf(Queued command) {
        long bytes = 0;
        for (byte[] arg : command.args()) {
            bytes += ARGUMENT_BYTES + arg.length;
        }
        return bytes;
    }

    /** Executes a transaction on a database after all earlier commands. */
    public void execute(
            int database, List<Watched> watched, List<Queued> commands, Reply reply, Consumer<RespValue> result)
            throws CommandException {
        ShardClient shard = shardsFor(true).of(database);
        order.barrier(
                reply::nil,
                done -> shard.execute(watched, commands, reply, value -> {
                    result.accept(value);
                    done.run();
                }));
    }

    /** Executes a command when its keys have something for it. No later command is executed before. */
    public void await(Queued command, long timeoutMs, Reply reply) throws CommandException {
        shardsFor(true).of(command.database()).await(order, command, timeoutMs, reply);
    }

    /** See {@link DatabaseShards#countElsewhere}. */
    public void countElsewhere(Reply reply, Consumer<long[]> result) {
        shards.countElsewhere(reply, result);
    }

    /** Commands that follow one another, and use the same shard. */
    private final class Batch {
        private final ShardClient shard;
        private final List<Queued> commands = new ArrayList<>();
        private final List<Reply> replies = new ArrayList<>();
        private long bytes;
        /** {@link #received} after the last command. */
        private long last;

        /** The number of commands that have their reply. */
        private int ended;
        /** The commands before this one need a request each. */
        private int aloneUntil;

        private Runnable done = () -> {};

        Batch(ShardClient shard) {
            this.shard = shard;
        }

        /** A command of another kind in between must not be overtaken. */
        boolean accepts(ShardClient ofNext, long more) {
            return shard == ofNext
                    && last + 1 == received
                    && commands.size() < MAX_COMMANDS
                    && bytes + more <= MAX_BYTES;
        }

        void add(Queued command, long more, Reply reply) {
            commands.add(command);
            replies.add(reply);
            last = received;
            bytes += more;
        }

        void abandon() {
            replies.forEach(Reply::nil);
        }

        void start(Runnable whenDone) {
            done = whenDone;
            if (collected == this) {
                collected = null;
            }
            next();
        }

        private void next() {
            Queued first = commands.get(ended);
            int end = ended + 1;
            while (end < commands.size() && ended >= aloneUntil && belongTogether(first, commands.get(end))) {
                end++;
            }
            List<Queued> part = List.copyOf(commands.subList(ended, end));
            Reply reply = replies.get(ended);
            if (first.command().isWrite()) {
                shard.write(part, reply, result -> ended(part.size(), result));
            } else {
                shard.read(part, reply, result -> ended(part.size(), result));
            }
        }

        /** Reads are not written to the log, unless they follow a write. The leader notes only the other ones for a cache. */
        private boolean belongTogether(Queued first, Queued next) {
            return first.command().isWrite()
                    ? next.command().isWrite() || !shard.isForCache()
                    : !next.command().isWrite() && first.database() == next.database();
        }

        private void ended(int count, RespValue result) {
            if (result instanceof RespValue.Array array) {
                array.items().forEach(value -> replies.get(ended++).send(value));
            } else if (count > 1 && result.equals(Errors.NO_MEMORY_REPLY)) {
                aloneUntil = ended + count; // Some of the commands may need no memory.
            } else {
                for (int i = 0; i < count; i++) {
                    replies.get(ended++).send(result);
                }
            }
            if (ended == commands.size()) {
                done.run();
            } else {
                replies.get(ended).connection().eventLoop().execute(this::next);
            }
        }
    }
}
