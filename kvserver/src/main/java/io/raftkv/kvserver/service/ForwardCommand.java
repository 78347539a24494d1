package io.raftkv.kvserver.service;

import io.raftkv.kvserver.apply.KeptAnswer;
import io.raftkv.kvserver.cluster.PeerConnector;
import io.raftkv.kvserver.cluster.ShardTable;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.Decimal;
import io.raftkv.kvserver.command.Limits;
import io.raftkv.kvserver.command.RequestSize;
import io.raftkv.kvserver.plain.AcrossWork;
import io.raftkv.kvserver.plain.LongWriteNotices;
import io.raftkv.kvserver.plain.ShardWork;
import io.raftkv.kvserver.pubsub.ChangeNotifier;
import io.raftkv.kvserver.pubsub.PlainCache;
import io.raftkv.kvserver.pubsub.TrackedClient;
import io.raftkv.kvserver.resources.ServerMemory;
import io.raftkv.kvserver.resources.SideThread;
import io.raftkv.kvserver.route.ClientState;
import io.raftkv.kvserver.route.LocalLeader;
import io.raftkv.kvserver.route.LocalShards;
import io.raftkv.kvserver.shard.delivery.Delivery;
import io.raftkv.resp.CommandHandler;
import io.raftkv.resp.ForwardedReply;
import io.raftkv.resp.PackedItems;
import io.raftkv.resp.Reply;
import io.raftkv.resp.RespConnection;
import io.raftkv.resp.RespValue;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;

/**
 * Executes RKV.FORWARD: the {@link ShardWork} that another server needs for its clients, on a shard that this server leads.
 *
 * <p>Threads: the loop of the connection.
 */
final class ForwardCommand implements CommandHandler {
    /** A larger request or reply keeps its place among the replies, which counts its memory. */
    private static final long MAX_LATE_BYTES = 1 << 20;

    /** The objects, and their encoding. A packed result shares the bytes of its session. */
    private static final int RESULT_COPIES = 2;

    private final AtomicLong lateIds = new AtomicLong();
    private final Executor encoder = SideThread.named("large-replies");
    private final ShardTable table;
    private final Limits limits;
    private final ServerMemory memory;
    private final ChangeNotifier notifier;
    private final LocalLeader leader;

    ForwardCommand(LocalShards shards, LocalLeader leader, ChangeNotifier notifier) {
        this.table = shards.table;
        this.limits = shards.limits;
        this.memory = shards.memory;
        this.notifier = notifier;
        this.leader = leader;
    }

    @Override
    public void command(RespConnection connection, byte[][] args, Reply reply) {
        LongWriteNotices notices = noticesFor(connection);
        try {
            int shard = shardIn(args[1]);
            notices.watch(shard);
            ShardWork work = AcrossWork.parse(args, limits);
            if (work.isWrite() && ClientState.of(connection).forwardedCache == null) {
                notices.carryWrites();
            }
            if (work instanceof ShardWork.Wait wait) {
                replyLater(shard, wait, reply);
            } else if (work instanceof ShardWork.End end) {
                ClientState.of(connection)
                        .waiting
                        .getOrDefault(end.id(), hasClientGone -> {})
                        .end(end.hasClientGone());
                reply.ok();
            } else if (work instanceof ShardWork.Track track) {
                track(connection, shard, track.options());
                reply.ok();
            } else {
                PlainCache cache = ClientState.of(connection).forwardedCache;
                reply.willBeCopied();
                boolean mayBeLate =
                        connection.protocol() == 3 && RequestSize.of(args).heapBytes() <= MAX_LATE_BYTES;
                Reply result = new Result(reply, work.isWrite(), cache != null, mayBeLate);
                if (work instanceof ShardWork.Once once) {
                    result = ClientState.of(connection).replyTo(once.command().command(), result);
                }
                leader.execute(shard, work, cache, result);
            }
        } catch (CommandException e) {
            reply.send(e.reply());
        }
    }

    private LongWriteNotices noticesFor(RespConnection connection) {
        ClientState client = ClientState.of(connection);
        if (client.forwarded == null) {
            client.forwarded = new LongWriteNotices(table, connection);
        }
        return client.forwarded;
    }

    private int shardIn(byte[] arg) throws CommandException {
        long shard = Decimal.isInteger(arg) ? Decimal.parse(arg) : -1;
        if (shard < 0 || shard >= table.shards()) {
            throw new CommandException(
                    "TRYAGAIN this server does not know shard " + new String(arg, StandardCharsets.ISO_8859_1));
        }
        return (int) shard;
    }

    /**
     * The reply to work. If the work waits for a lock, the reply is a negative id, and the result follows in a message. Otherwise it would hold
     * up the later replies, for which the owner of the lock may wait.
     */
    private final class Result extends ForwardedReply {
        private final boolean isWrite;
        private final boolean isForCache;
        private final boolean mayBeLate;
        /** 0 while the reply is open. */
        private volatile long id;

        Result(Reply reply, boolean isWrite, boolean isForCache, boolean mayBeLate) {
            super(reply);
            this.isWrite = isWrite;
            this.isForCache = isForCache;
            this.mayBeLate = mayBeLate;
        }

        @Override
        public void willWait() {
            if (mayBeLate && id == 0) {
                id = lateIds.decrementAndGet();
                reply.integer(id);
            }
        }

        @Override
        public boolean reserve(long bytes, Runnable retry, Consumer<RespValue> refuse) {
            if (id == 0) {
                return reply.reserve(bytes, retry, refuse);
            } else if (bytes > MAX_LATE_BYTES) {
                refuse.accept(RespValue.error("TRYAGAIN the read has waited for a lock"));
            }
            return bytes <= MAX_LATE_BYTES;
        }

        @Override
        public void send(RespValue value) {
            // Messages must keep their order, and so must the replies and invalidations for a cache.
            deliver(value, isWrite, id == 0 && !isForCache ? encoder : Runnable::run, this::encodeAndSend);
        }

        private void encodeAndSend(RespValue value) {
            if (id != 0) {
                connection().messageBehindReplies(message(id, value));
            } else {
                reply.send(encoded(value));
            }
        }
    }

    /**
     * Passes a result to {@code sender}, which encodes it. A read has reserved the memory for that. The result of a write is in its session, so
     * the other server can ask again if there is no room now.
     *
     * @param forLarge runs {@code sender} for a large result
     */
    private void deliver(RespValue value, boolean isWrite, Executor forLarge, Consumer<RespValue> sender) {
        long bytes = value.heapBytes();
        if (bytes <= Limits.ENTRY_BYTES || value.isError()) {
            sender.accept(value);
            return;
        }
        long counted = isWrite && !PackedItems.isPacked(value) ? RESULT_COPIES * bytes : 0;
        if (counted > 0 && counted > memory.bytesUntilClosing()) {
            sender.accept(KeptAnswer.NO_HEAP);
            return;
        }
        memory.results.add(counted);
        forLarge.execute(() -> {
            try {
                sender.accept(value);
            } finally {
                memory.results.release(counted);
            }
        });
    }

    private static RespValue.Push message(long id, RespValue result) {
        return new RespValue.Push(List.of(RespValue.bulk("forwarded"), RespValue.integer(id), encoded(result)));
    }

    /** The protocol itself does not distinguish all types. */
    private static RespValue encoded(RespValue value) {
        return value.isError() ? value : RespValue.bulk(PackedItems.encode(value));
    }

    /** From now on, the connection belongs to one client with a cache. */
    private void track(RespConnection connection, int shard, TrackedClient.Options options) throws CommandException {
        ClientState client = ClientState.of(connection);
        if (connection.protocol() != 3 || client.tracked != null) {
            throw new CommandException("ERR TRACK needs protocol 3 and a new connection");
        } else if (!PeerConnector.hasRoomForClients()) {
            throw new CommandException("ERR the leader " + PeerConnector.TOO_FEW_FILES);
        }
        client.tracked = new TrackedClient(client.subscriptions, id -> null, used -> used == shard);
        notifier.track(client.tracked, options);
        client.forwardedCache = notifier.cacheOf(client.tracked);
    }

    /** Replies at once, and sends the result in a message. */
    private void replyLater(int shard, ShardWork.Wait work, Reply reply) throws CommandException {
        RespConnection connection = reply.connection();
        if (connection.protocol() != 3) {
            throw new CommandException("ERR the result of WAIT needs protocol 3");
        }
        ClientState client = ClientState.of(connection);
        Delivery request = leader.request(shard, work, new ForwardedReply(reply) {
            @Override
            public void send(RespValue value) {
                client.waiting.remove(work.id());
                deliver(value, work.isWrite(), Runnable::run, result -> connection.push(message(work.id(), result)));
            }

            /** The reply has been sent, so it cannot count memory. The port limits unread output. */
            @Override
            public boolean reserve(long bytes, Runnable retry, Consumer<RespValue> refuse) {
                return true;
            }
        });
        if (client.waiting.putIfAbsent(work.id(), request::endForwarded) != null) {
            throw new CommandException("ERR the id " + work.id() + " is in use");
        }
        reply.ok();
        request.submit();
    }
}
