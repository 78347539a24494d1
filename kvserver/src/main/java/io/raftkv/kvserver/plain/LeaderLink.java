package io.raftkv.kvserver.plain;

import io.netty.channel.EventLoop;
import io.raftkv.config.HostPort;
import io.raftkv.kvserver.apply.KeptAnswer;
import io.raftkv.kvserver.cluster.ShardTable;
import io.raftkv.kvserver.pubsub.PlainCache;
import io.raftkv.kvserver.shard.ShardGroup;
import io.raftkv.ledger.Account;
import io.raftkv.protocol.ErrorCode;
import io.raftkv.protocol.Feature;
import io.raftkv.protocol.Moved;
import io.raftkv.raft.Completion;
import io.raftkv.raft.RaftException;
import io.raftkv.raft.ReplicaId;
import io.raftkv.resp.Reply;
import io.raftkv.resp.RespValue;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Brings work to the leader of a shard: to this server itself, or over a {@link LeaderConnection}. Each call is one attempt, see {@link
 * LeaderCall}.
 *
 * <p>Threads: one event loop.
 */
public final class LeaderLink implements LeaderConnection.Sender {
    /** Executes work on a shard that this server leads. */
    public interface Leader {
        /**
         * @param cache of the client; null if it has none, or does not keep what it reads
         * @param reply receives the result or the error, on the loop of its connection
         */
        void execute(int shard, ShardWork work, @Nullable PlainCache cache, Reply reply);

        /** Returns the account for the results that other leaders send. */
        Account results();

        /** Returns whether reads should first be tried by {@link #readAtReplica}. */
        boolean readsAtFollowers();

        /** Executes reads at the replica of this server. If only the leader can serve them, {@code reply} receives an error. */
        void readAtReplica(int shard, ShardWork.Read work, Reply reply);

        /** Executes a command when its keys have something for it. */
        Waiter await(int shard, ShardWork.Wait work, Reply reply);
    }

    /** A leader that sends no reply for so long hangs, or is cut off. */
    private static final int PATIENCE_MS = 10_000;
    /** The same for a leader that the replica of this server follows. It does not hang, and earlier releases do not report a long write. */
    private static final int PATIENCE_WITH_FOLLOWED_MS = 40_000;

    /** The same for a server that only a redirection has named. Leaders register within this time. */
    private static final int PATIENCE_WITH_UNREGISTERED_MS = 2_000;

    /** A refusal by the leader costs both servers a handshake. */
    private static final int CALLS_PER_ATTEMPT = 20;

    private static final Logger LOG = LoggerFactory.getLogger(LeaderLink.class);
    private static final AtomicBoolean HAS_WARNED = new AtomicBoolean();

    private static final Completion IGNORED = new Completion() {
        @Override
        public void succeeded(@Nullable Object result) {}

        @Override
        public void failed(RaftException failure) {} // The command stops to wait with the connection.
    };

    private final ShardTable table;
    private final int shard;
    private final EventLoop loop;
    private final Leader local;
    /** Null if the link belongs to all clients. */
    private final @Nullable PlainCache cache;

    /** The server that the last redirection has named, or that follows a server that is not reachable; or null. */
    private @Nullable HostPort named;
    /** The registered leader at that time. Another one is newer than {@link #named}, which may hang. */
    private @Nullable HostPort registeredThen;

    private @Nullable LeaderConnection connection;
    /** The connections for transactions across shards and for the feed. The links of all shards share them, to send fewer packets. */
    private final Map<HostPort, LeaderConnection> common;

    /** When the leader has last reported a long write. */
    private OptionalLong noticeNanos = OptionalLong.empty();

    private long callsWithoutRoom;
    private long lastWait;
    /** The commands that wait on this server, by their ids. */
    private final Map<Long, Waiter> waitingHere = new HashMap<>();

    LeaderLink(
            ShardTable table,
            int shard,
            EventLoop loop,
            Leader local,
            Map<HostPort, LeaderConnection> common,
            @Nullable PlainCache cache) {
        this.common = common;
        this.table = table;
        this.shard = shard;
        this.loop = loop;
        this.local = local;
        this.cache = cache;
    }

    /** Returns another link for a client with a cache. */
    LeaderLink forCache(PlainCache ofClient) {
        return new LeaderLink(table, shard, loop, local, common, ofClient);
    }

    /** Lets the client of this link drop its whole cache, if it has one. */
    void invalidateCache() {
        if (cache != null) {
            cache.invalidate(null);
        }
    }

    /** Returns whether writes may be tried as reads. The leader notes for a cache only what the log reads. */
    boolean mayTry() {
        return cache == null && Feature.TRIED_WRITES.isIn(table.state().level());
    }

    /** Returns whether this server leads the shard. */
    boolean leads() {
        ShardGroup group = table.group(shard);
        return group != null && group.leads();
    }

    /**
     * Connects to the leader if this is another server. While there is no room for the connection, each call invalidates the whole cache:
     * the client misses invalidations, and may read on other connections.
     */
    void connect() {
        String lack = connection == null ? null : connection.lackOfRoom();
        if (lack != null) {
            if (!HAS_WARNED.getAndSet(true)) {
                LOG.warn("clients with CLIENT TRACKING lose their caches and get errors: {}", lack);
            }
            invalidateCache();
            if (++callsWithoutRoom % CALLS_PER_ATTEMPT != 0) {
                return;
            }
            connection = null;
        }
        HostPort leader = leads() ? null : leader();
        if (leader != null) {
            connectionTo(leader).connect();
        }
    }

    /**
     * Makes one attempt.
     *
     * @param reply of the client for which the work is done; counts the memory
     * @param completion receives a {@link RespValue}, perhaps an error
     */
    void send(ShardWork work, Reply reply, Completion completion) {
        if (!(work instanceof ShardWork.Read read && isForFollower(read))) {
            sendToLeader(work, reply, completion);
            return;
        }
        local.readAtReplica(shard, read, new LocalReply(work, reply, value -> {
            if (value instanceof RespValue.Array || ShardWork.Read.bytesOfLarge(value) > 0) {
                completion.succeeded(value);
            } else {
                sendToLeader(work, reply, completion);
            }
        }));
    }

    private boolean isForFollower(ShardWork.Read read) {
        ShardGroup group = local.readsAtFollowers() && cache == null ? table.group(shard) : null;
        return group != null
                && !group.leads()
                && group.view().leader() != null
                && read.commands().stream().allMatch(queued -> queued.command().readsOnlyData());
    }

    private void sendToLeader(ShardWork work, Reply reply, Completion completion) {
        boolean leads = leads();
        HostPort leader = leads ? null : leader();
        if (leads && work instanceof ShardWork.Wait wait) {
            waitHere(wait, reply, completion);
        } else if (leads) {
            local.execute(shard, work, cache, new LocalReply(work, reply, value -> complete(value, null, completion)));
        } else if (leader == null) {
            completion.failed(new RaftException.Busy("the leader of shard " + shard + " is not known", 0));
        } else {
            boolean isForMany = work instanceof AcrossWork || work instanceof FeedWork;
            LeaderConnection way = isForMany && cache == null ? commonTo(leader) : connectionTo(leader);
            way.send(this, work, new Completion() {
                @Override
                public void succeeded(@Nullable Object result) {
                    complete((RespValue) Objects.requireNonNull(result), leader, completion);
                }

                @Override
                public void failed(RaftException failure) {
                    askAnother(leader);
                    completion.failed(failure);
                }
            });
        }
    }

    private LeaderConnection commonTo(HostPort leader) {
        LeaderConnection open = common.get(leader);
        if (open == null || open.isClosed()) {
            open = new LeaderConnection(leader, this, loop, table.peers(), local.results(), null);
            common.put(leader, open);
        }
        return open;
    }

    private LeaderConnection connectionTo(HostPort leader) {
        LeaderConnection open = connection;
        if (open != null && !open.isClosed() && open.server().equals(leader)) {
            return open;
        } else if (open != null) {
            open.close();
        }
        open = new LeaderConnection(leader, this, loop, table.peers(), local.results(), cache);
        connection = open;
        return open;
    }

    @Override
    public int shard() {
        return shard;
    }

    @Override
    public void noteLongWrite() {
        noticeNanos = OptionalLong.of(System.nanoTime());
    }

    private boolean hasNotice() {
        return noticeNanos.isPresent()
                && System.nanoTime() - noticeNanos.getAsLong() < TimeUnit.MILLISECONDS.toNanos(PATIENCE_MS);
    }

    /** Returns whether a long write explains why the leader does not reply. All replicas execute it. */
    boolean isHeldUp() {
        ShardGroup group = table.group(shard);
        return hasNotice() || group != null && group.isHeldUp();
    }

    @Override
    public int patienceMs(HostPort server) {
        if (!server.equals(leader())) {
            return 0;
        } else if (hasNotice()) {
            return Integer.MAX_VALUE;
        }
        ShardGroup group = table.group(shard);
        if (group != null && group.group().leader() != null) {
            return PATIENCE_WITH_FOLLOWED_MS;
        }
        return server.equals(named) && !server.equals(registered()) ? PATIENCE_WITH_UNREGISTERED_MS : PATIENCE_MS;
    }

    /** Closes the connection, if there is one. */
    void close() {
        if (connection != null) {
            connection.close();
        }
    }

    /** Returns the id of another command that waits for its keys. */
    long nextWait() {
        return ++lastWait;
    }

    private void waitHere(ShardWork.Wait work, Reply reply, Completion completion) {
        boolean[] hasEnded = {false};
        Waiter waiter = local.await(shard, work, new LocalReply(work, reply, value -> {
            hasEnded[0] = true;
            waitingHere.remove(work.id());
            complete(value, null, completion);
        }));
        if (!hasEnded[0]) {
            waitingHere.put(work.id(), waiter);
        }
    }

    /** Ends the waiting of a command, wherever it waits. Its completion still receives a result. */
    void endWaiting(long id, boolean hasClientGone) {
        Waiter here = waitingHere.get(id);
        if (here != null) {
            here.end(hasClientGone);
        } else if (connection != null && connection.hasWaiting(id)) {
            if (hasClientGone) {
                connection.send(this, new ShardWork.End(id, true), IGNORED); // An older leader knows only the next.
            }
            connection.send(this, new ShardWork.End(id, false), IGNORED);
        }
    }

    /** Returns the leader that the replica of this server knows, or the best guess; or null. */
    private @Nullable HostPort leader() {
        ShardGroup group = table.group(shard);
        ReplicaId known = group == null ? null : group.view().leader();
        HostPort address = known == null ? null : table.addressOf(known.server());
        if (address != null) {
            return address;
        }
        HostPort registered = registered();
        return named != null && Objects.equals(registered, registeredThen) ? named : registered;
    }

    /** Returns the leader that the coordinator has named, or a guess; or null. */
    private @Nullable HostPort registered() {
        return shard < table.topology().shards().size() ? table.topology().ownerOf(shard) : null;
    }

    private void name(@Nullable HostPort server) {
        named = server;
        registeredThen = registered();
    }

    /** @param from the server that has replied; null for this server */
    private void complete(RespValue value, @Nullable HostPort from, Completion completion) {
        ErrorCode code = ErrorCode.of(value);
        if (code == ErrorCode.MOVED) {
            name(Moved.target(value, from));
        }
        if (code == ErrorCode.UNKNOWN && !KeptAnswer.NO_HEAP.equals(value)) {
            completion.failed(new RaftException.OutcomeUnknown(value.errorMessage()));
        } else {
            completion.succeeded(value);
        }
    }

    /**
     * Tries the next server of the shard after {@code lost}, if no other leader is known meanwhile. It redirects to the new leader, earlier than
     * the coordinator can name it.
     */
    private void askAnother(HostPort lost) {
        if (shard < table.shards() && lost.equals(leader())) {
            List<HostPort> servers = table.state().map().serversOf(shard).stream()
                    .map(HostPort::parse)
                    .toList();
            int next = servers.indexOf(lost) + 1;
            name(servers.isEmpty() ? null : servers.get(next % servers.size()));
        }
    }
}
