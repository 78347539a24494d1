package io.raftkv.kvserver.service;

import io.raftkv.access.User;
import io.raftkv.kvserver.command.Command;
import io.raftkv.kvserver.command.CommandEncoder;
import io.raftkv.kvserver.command.CommandEncoder.Queued;
import io.raftkv.kvserver.command.RequestSize;
import io.raftkv.kvserver.command.ScriptRights;
import io.raftkv.kvserver.metrics.LoopStatistics;
import io.raftkv.kvserver.metrics.MeasuredClient;
import io.raftkv.kvserver.pubsub.PlainCache;
import io.raftkv.kvserver.pubsub.Subscriptions;
import io.raftkv.kvserver.pubsub.TrackedClient;
import io.raftkv.kvserver.shard.PipelineOrder;
import io.raftkv.protocol.KvCommands;
import io.raftkv.resp.CommandSpec;
import io.raftkv.resp.ForwardedReply;
import io.raftkv.resp.Reply;
import io.raftkv.resp.RespConnection;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * What a server keeps for one connection.
 *
 * <p>Threads: the loop of the connection.
 */
final class ClientState implements MeasuredClient {
    /** Memory of a queued command, besides its arguments. */
    private static final long COMMAND_BYTES = 64;
    /** Memory of an argument, besides its bytes. */
    private static final long ARGUMENT_BYTES = 24;

    private static final CommandSpec MONITOR = KvCommands.get("monitor");
    private static final CommandSpec TRACKING = KvCommands.subcommand("client|tracking");

    final PipelineOrder order = new PipelineOrder();
    private final LoopStatistics statistics;
    /** Whether the client has sent MONITOR. */
    boolean isMonitor;

    boolean isClosed;
    /** Null for a cluster client. */
    @Nullable
    PlainClient plain;

    /** Ends the commands that wait for their keys for the clients of another server, by their ids. */
    final Map<Long, Runnable> waiting = new HashMap<>();

    final Subscriptions subscriptions;
    /** The keys of WATCH. */
    final List<CommandEncoder.Watched> watched = new ArrayList<>();
    /** Approximate memory of {@link #watched}. */
    long watchedBytes;
    /** The commands since MULTI; null outside of a transaction. */
    @Nullable
    Transaction transaction;

    /** The command that may wait for its keys, or null. */
    private @Nullable Queued blocking;

    /** Null until the first CLIENT TRACKING. */
    @Nullable
    TrackedClient tracked;

    /** The cache of a client of another server, to which alone this connection belongs; or null. */
    @Nullable
    PlainCache forwardedCache;

    /** Memory of the transactions and watched keys of all connections. */
    private final LongAdder allBytes;

    ClientState(Subscriptions subscriptions, LoopStatistics statistics, LongAdder allBytes) {
        this.subscriptions = subscriptions;
        this.statistics = statistics;
        this.allBytes = allBytes;
    }

    @Override
    public LoopStatistics statistics() {
        return statistics;
    }

    @Override
    public boolean isListening() {
        return isMonitor;
    }

    static ClientState of(RespConnection connection) {
        return connection.<ClientState>attachment();
    }

    /** Returns the user of a connection, or null for a member of the cluster. */
    static @Nullable User userOf(RespConnection connection) {
        return (User) connection.user();
    }

    /** Returns the state of a client without cluster support. */
    PlainClient plain() {
        return Objects.requireNonNull(plain, "a cluster client has no databases");
    }

    /**
     * Notes a command that may wait for its keys. No other command is executed before it ends.
     *
     * @return the reply for this command
     */
    Reply waits(Command command, byte[][] args, Reply reply) {
        blocking = new Queued(0, command, args);
        return new ForwardedReply(reply) {
            @Override
            public void send(RespValue value) {
                blocking = null;
                reply.send(value);
            }
        };
    }

    /** Returns whether a user has the right to what the client still receives because of its earlier commands. */
    boolean mayContinue(User user) {
        return ClientMessages.mayReceiveAll(this, user)
                && (!isMonitor || user.maySend(MONITOR))
                && (tracked == null || tracked.options() == null || user.maySend(TRACKING))
                && (blocking == null || ScriptRights.isAllowed(blocking.command(), blocking.args(), user));
    }

    /** Drops the transaction and the watched keys. */
    void reset() {
        release();
        watched.clear();
    }

    void unwatch() {
        allBytes.add(-watchedBytes);
        watchedBytes = 0;
        watched.clear();
    }

    /** Drops the transaction, and no longer counts the watched keys. The loop of a shard may still add to their list, see WATCH. */
    void release() {
        allBytes.add(-watchedBytes);
        watchedBytes = 0;
        if (transaction != null) {
            allBytes.add(-transaction.heapBytes);
            transaction = null;
        }
    }

    /** Counts the memory of a transaction until the returned reply is sent. */
    Reply countUntil(Reply reply, long bytes) {
        allBytes.add(bytes);
        return new ForwardedReply(reply) {
            @Override
            public void send(RespValue value) {
                allBytes.add(-bytes);
                reply.send(value);
            }
        };
    }

    /** Counts the memory of keys that are about to be watched. */
    void countWatched(long bytes) {
        watchedBytes += bytes;
        allBytes.add(bytes);
    }

    /** Adds a command to the transaction. */
    void queue(Transaction current, Queued queued) {
        current.commands.add(queued);
        count(current, queued.args());
    }

    /** Adds a message to the transaction. */
    void queue(Transaction current, boolean isInShard, byte[][] args) {
        current.messages.add(new Message(current.size(), isInShard, args));
        count(current, args);
    }

    private void count(Transaction current, byte[][] args) {
        long bytes = COMMAND_BYTES + ARGUMENT_BYTES * args.length;
        for (byte[] arg : args) {
            bytes += arg.length;
        }
        current.heapBytes += bytes;
        allBytes.add(bytes);
    }

    /** The commands between MULTI and EXEC. */
    static final class Transaction {
        static final int NO_SLOT = -1;

        final List<Queued> commands = new ArrayList<>();
        /** The messages of PUBLISH and SPUBLISH, which are sent when the transaction was executed. */
        final List<Message> messages = new ArrayList<>();
        /** The size of all commands and messages, also of those that were refused. */
        RequestSize total = RequestSize.EMPTY;
        /** Approximate memory of {@link #commands} and {@link #messages}. */
        long heapBytes;
        /** Whether a command was refused. Then EXEC fails. */
        boolean isBroken;

        /** A hash slot of the keys of a cluster client. */
        int hashSlot = NO_SLOT;

        boolean hasSeveralSlots;

        void use(int slot) {
            hasSeveralSlots |= hashSlot != NO_SLOT && hashSlot != slot;
            hashSlot = slot;
        }

        int size() {
            return commands.size() + messages.size();
        }
    }

    /**
     * A message of a transaction.
     *
     * @param place of its reply among all replies
     * @param args of PUBLISH or SPUBLISH
     */
    @SuppressWarnings("ArrayRecordComponent") // Never compared.
    record Message(int place, boolean isInShard, byte[][] args) {
        CommandSpec command() {
            return KvCommands.get(isInShard ? "spublish" : "publish");
        }
    }
}
