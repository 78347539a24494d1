package io.raftkv.kvserver.route;

import io.raftkv.access.User;
import io.raftkv.kvserver.command.Command;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.Queued;
import io.raftkv.kvserver.command.Watched;
import io.raftkv.kvserver.command.script.ScriptRights;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.metrics.LoopStatistics;
import io.raftkv.kvserver.metrics.MeasuredClient;
import io.raftkv.kvserver.plain.LongWriteNotices;
import io.raftkv.kvserver.plain.Waiter;
import io.raftkv.kvserver.pubsub.PlainCache;
import io.raftkv.kvserver.pubsub.Subscriptions;
import io.raftkv.kvserver.pubsub.Subscriptions.Kind;
import io.raftkv.kvserver.pubsub.TrackedClient;
import io.raftkv.kvserver.resources.ServerMemory;
import io.raftkv.kvserver.shard.delivery.PipelineOrder;
import io.raftkv.kvserver.shard.request.DatabaseKey;
import io.raftkv.ledger.Account;
import io.raftkv.protocol.Feature;
import io.raftkv.protocol.KvCommands;
import io.raftkv.protocol.ScriptError;
import io.raftkv.raft.Bytes;
import io.raftkv.resp.CommandSpec;
import io.raftkv.resp.ForwardedReply;
import io.raftkv.resp.Reply;
import io.raftkv.resp.RespConnection;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * What a server keeps for one connection.
 *
 * <p>Threads: the loop of the connection.
 */
public final class ClientState implements MeasuredClient {
    /** Memory of a queued command, besides its arguments. */
    private static final long COMMAND_BYTES = 64;
    /** Memory of an argument, besides its bytes. */
    private static final long ARGUMENT_BYTES = 24;

    private static final CommandSpec MONITOR = KvCommands.get("monitor");
    private static final CommandSpec TRACKING = KvCommands.subcommand("client|tracking");

    public final PipelineOrder order = new PipelineOrder();
    public final Port port;
    private final LoopStatistics statistics;
    /** Whether the client has sent MONITOR. */
    public boolean isMonitor;

    /** Whether the client has sent READONLY. Then followers serve its reads. */
    public boolean readsAtFollowers;

    /** Whether the client has sent what only a replica of Redis sends. */
    public boolean wantsToReplicate;
    /** Whether the file of SYNC has only the functions. */
    public boolean syncsOnlyFunctions;

    public boolean isClosed;

    /** See {@link #isDismissed()}. */
    public boolean isDismissed;

    private boolean dropsWrites;

    /** The selected database, as the engine numbers it: 0 for a cluster client. */
    public int database;

    /** Null until the client uses a database of the plain port. */
    @Nullable
    public PlainClient plain;

    /** Null unless the client is another server, and has sent RKV.FORWARD. */
    public @Nullable LongWriteNotices forwarded;

    /** The commands that wait for their keys for the clients of another server, by their ids. */
    public final Map<Long, Waiter> waiting = new HashMap<>();

    public final Subscriptions subscriptions;
    /** The keys of WATCH. */
    public final List<Watched> watched = new ArrayList<>();
    /** Approximate memory of {@link #watched}. */
    public long watchedBytes;
    /** Whether the client has sent RKV.ACROSS. */
    public boolean spansSlots;
    /** Whether the client has sent RKV.MARK. */
    public boolean readsMarks;
    /** Whether the client has a session, and knows only the founding shards. See {@link ForeignWrites}. */
    public boolean knowsNoSplits;
    /** The writes that go to another shard than that of their session, by hash slot. The first of each is on its way. */
    final Map<Integer, Queue<Runnable>> foreignWrites = new HashMap<>();
    /** The commands since MULTI; null outside of a transaction. */
    @Nullable
    public Transaction transaction;

    /** The command that may wait for its keys, or null. */
    private @Nullable Queued blocking;

    /** See {@link #beginListening}. */
    private final List<Predicate<User>> rightsOfOpenCommands = new ArrayList<>(0);

    /** Null until the first CLIENT TRACKING. */
    @Nullable
    public TrackedClient tracked;

    /** The cache of a client of another server, to which alone this connection belongs; or null. */
    @Nullable
    public PlainCache forwardedCache;

    /** Memory of the transactions and watched keys of all connections. */
    private final Account allBytes;

    private final ClientCounts counts;
    /** The keys of {@link #watched} in {@link #counts}; null for none. */
    private @Nullable Set<DatabaseKey> countedKeys;

    private boolean isCountedAsTracking;
    private boolean isCountedAsConnected;

    public ClientState(
            Port port, Subscriptions subscriptions, LoopStatistics statistics, Account allBytes, ClientCounts counts) {
        this.counts = counts;
        this.port = port;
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
        return isMonitor || !subscriptions.isEmpty() || !waiting.isEmpty() || forwardedCache != null;
    }

    @Override
    public void countAsServer() {
        countConnected(false);
    }

    public void countConnected(boolean isOn) {
        if (isOn != isCountedAsConnected) {
            counts.addConnected(isOn ? 1 : -1);
            isCountedAsConnected = isOn;
        }
    }

    public static ClientState of(RespConnection connection) {
        return connection.<ClientState>attachment();
    }

    /** Returns the user of a connection, or null for a member of the cluster. */
    public static @Nullable User userOf(RespConnection connection) {
        return (User) connection.user();
    }

    public static PipelineOrder orderOf(RespConnection connection) {
        return of(connection).order;
    }

    @Override
    public int database() {
        return database;
    }

    /**
     * Notes a command that may wait for its keys. No other command is executed before it ends.
     *
     * @return the reply for this command
     * @throws CommandException if there is no memory for it
     */
    Reply waits(Command command, byte[][] args, ServerMemory memory, Reply reply) throws CommandException {
        String refusal = reply.keepIn(memory.blockedClients);
        if (refusal != null) {
            throw new CommandException("OOM " + refusal);
        }
        blocking = new Queued(database, command, args);
        Reply result = command.isWrite() ? reply : uncached(command, args, reply);
        return new ForwardedReply(reply) {
            @Override
            public void send(RespValue value) {
                blocking = null;
                if (value.isNull() && order.hasStoppedWaiting()) {
                    endEarly(reply);
                } else {
                    result.send(value);
                }
            }
        };
    }

    /** Ends a command that may wait no longer, and has taken nothing. Null would tell the client that its time is over. See ADR 11. */
    private void endEarly(Reply reply) {
        if (port == Port.CLUSTER && !order.hasInputEnded()) {
            reply.error("CLUSTERDOWN the command was not executed, because this server stops");
        } else {
            reply.connection().closeAfterReplies();
            reply.inOrder(reply::none);
        }
    }

    /** Returns the database of the next command, which may be a part of a transaction. */
    public int nextDatabase() {
        return transaction == null ? database : transaction.database;
    }

    /** Returns the cache that must drop what the present transaction or script reads, or null. From level 5 on, the leader notes these reads. */
    public @Nullable TrackedClient cacheWithoutNotes(int level) {
        return tracked != null && tracked.needsNotedReads() && !Feature.TRACKED_WRITES.isIn(level) ? tracked : null;
    }

    /** Returns the reply for a command whose reads no shard notes, such as XREAD BLOCK. A client with a cache then drops the keys at once. */
    public Reply uncached(Command command, byte[][] args, Reply reply) {
        TrackedClient cache = tracked;
        if (cache == null || !cache.needsNotedReads()) {
            return reply;
        }
        List<Key> keys = Arrays.stream(command.spec().keys(args))
                .mapToObj(place -> Key.of(args[place]))
                .distinct()
                .toList();
        return keys.isEmpty()
                ? reply
                : new ForwardedReply(reply) {
                    @Override
                    public void send(RespValue value) {
                        reply.inOrder(() -> {
                            reply.send(value);
                            cache.invalidate(keys);
                        });
                    }
                };
    }

    /** Returns the reply for a command. It removes the mark of a {@link ScriptError}, unless the client reads marks. */
    public Reply replyTo(Command command, Reply reply) {
        if (readsMarks || !command.isScript()) {
            return reply;
        }
        return new ForwardedReply(reply) {
            @Override
            public void send(RespValue value) {
                reply.send(ScriptError.unmarked(value));
            }
        };
    }

    /**
     * Runs a command with which the client begins to receive something, as {@link Reply#alone} does. Its right was checked on arrival, and can end
     * while it waits. So {@link #mayContinue} asks for that right until the command has ended.
     */
    public void beginListening(Predicate<User> right, Reply reply, Runnable task) {
        rightsOfOpenCommands.add(right);
        reply.atEnd(() -> rightsOfOpenCommands.remove(right));
        reply.alone(task);
    }

    /** Returns whether a user has the right to what the client receives, or is about to receive, because of its earlier commands. */
    public boolean mayContinue(User user) {
        return Arrays.stream(Kind.values()).allMatch(kind -> mayReceive(user, kind, subscriptions.names(kind)))
                && (!isMonitor || mayMonitor(user))
                && (tracked == null || tracked.options() == null || mayTrack(user))
                && (blocking == null || ScriptRights.isAllowed(blocking, user))
                && rightsOfOpenCommands.stream().allMatch(right -> right.test(user));
    }

    static boolean mayReceive(User user, Kind kind, List<Bytes> names) {
        return names.stream().allMatch(name -> user.mayReceive(name.toArray(), kind == Kind.PATTERN));
    }

    public static boolean mayMonitor(User user) {
        return user.maySend(MONITOR);
    }

    static boolean mayTrack(User user) {
        return user.maySend(TRACKING);
    }

    /** Drops the transaction and the watched keys. */
    public void reset() {
        release();
        watched.clear();
    }

    public void unwatch() {
        releaseWatched();
        watched.clear();
    }

    private void releaseWatched() {
        allBytes.add(-watchedBytes);
        watchedBytes = 0;
        if (countedKeys != null) {
            counts.unwatch(countedKeys);
            countedKeys = null;
        }
    }

    /** Notes for INFO that WATCH has succeeded. */
    public void watches(List<Key> keys) {
        if (!isClosed) {
            Set<DatabaseKey> counted = countedKeys == null ? new HashSet<>() : countedKeys;
            countedKeys = counted;
            keys.forEach(key -> counts.watch(counted, new DatabaseKey(database, key)));
        }
    }

    /** Returns the number of different keys that the client watches. */
    public int watchedKeys() {
        return countedKeys == null ? 0 : countedKeys.size();
    }

    void countTracking(boolean isOn) {
        counts.addTracking(isOn == isCountedAsTracking ? 0 : isOn ? 1 : -1);
        isCountedAsTracking = isOn;
    }

    /** Returns whether the client may get published messages or invalidations. */
    public boolean receivesMessages() {
        return isCountedAsTracking || !subscriptions.isEmpty();
    }

    /** Drops the transaction, and no longer counts the watched keys. */
    public void release() {
        releaseWatched();
        if (transaction != null) {
            allBytes.add(-transaction.heapBytes);
            transaction = null;
        }
    }

    /** Counts the memory of a transaction until its request has ended. */
    public void countUntil(Reply reply, long bytes) {
        allBytes.add(bytes);
        reply.atEnd(() -> allBytes.add(-bytes));
    }

    /** Counts the memory of keys that are about to be watched. */
    public void countWatched(long bytes) {
        watchedBytes += bytes;
        allBytes.add(bytes);
    }

    /** Adds a command to the transaction. */
    public void queue(Transaction current, Queued queued) {
        current.commands.add(queued);
        count(current, queued.args());
    }

    /** Adds a message to the transaction. */
    public void queue(Transaction current, boolean isInShard, byte[][] args) {
        current.messages.add(new Transaction.Message(current.size(), isInShard, args));
        count(current, args);
    }

    /** Adds a command that this server executes itself. */
    public void queueLocal(Transaction current, byte[][] args) {
        current.locals.add(new Transaction.Local(current.size() + current.locals.size(), args));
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

    @Override
    public boolean isClosed() {
        return isClosed;
    }

    @Override
    public boolean isDismissed() {
        return isDismissed;
    }

    @Override
    public void dropWrites() {
        dropsWrites = true;
    }

    @Override
    public boolean dropsWrites() {
        return dropsWrites;
    }
}
