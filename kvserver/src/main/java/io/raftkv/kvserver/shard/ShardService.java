package io.raftkv.kvserver.shard;

import io.raftkv.config.HostPort;
import io.raftkv.kvserver.command.CommandEncoder;
import io.raftkv.kvserver.command.CommandLog;
import io.raftkv.kvserver.command.WriteParts;
import io.raftkv.kvserver.engine.Engine;
import io.raftkv.kvserver.engine.TooManyStepsException;
import io.raftkv.kvserver.engine.View;
import io.raftkv.raft.Bytes;
import io.raftkv.raft.Completion;
import io.raftkv.raft.MemoryState;
import io.raftkv.raft.RaftException;
import io.raftkv.raft.RaftGroup;
import io.raftkv.raft.ReadMode;
import io.raftkv.raft.ReplicaId;
import io.raftkv.raft.session.SessionMachine;
import io.raftkv.raft.session.SessionReply;
import io.raftkv.resp.RespConnection;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves the requests for one shard. The leader proposes writes and reads its state. Other replicas redirect the client to the
 * leader.
 *
 * <p>Requests that cannot be served now are held, because clients handle errors badly. During an election, Java clients pass
 * CLUSTERDOWN to the application at once. Under overload, clients take an error as the result of their request.
 *
 * <p>Threads: the loop of the shard.
 */
final class ShardService {
    private static final Logger LOG = LoggerFactory.getLogger(ShardService.class);

    /** Uses the leader's lease. In clusters with strict reads there is none, and the leader asks a majority. */
    static final ReadMode READ_MODE = ReadMode.LEASE;

    /**
     * How long a request waits for a leader, from its arrival. Longer than an election, and shorter than 2 s, the default
     * time-out of clients.
     */
    private static final long ELECTION_NANOS = TimeUnit.MILLISECONDS.toNanos(1_500);

    /** How long a request waits at an overloaded leader, from its arrival. */
    private static final long OVERLOAD_NANOS = TimeUnit.SECONDS.toNanos(10);

    private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

    /** Bytes of held requests that are retried at once. The group would refuse more. */
    private static final long RETRIED_BYTES = 16 << 20;

    static final Completion IGNORED = new Completion() {
        @Override
        public void succeeded(@Nullable Object nothing) {}

        @Override
        public void failed(RaftException failure) {}
    };

    private final RaftGroup group;
    private final ShardStateMachine state;
    private final SessionMachine sessions;
    private final ShardDirectory directory;

    private LeaderView leader = LeaderView.NONE;
    /** Whether this replica was the last leader that is known here. */
    private boolean ledLast;
    /** When the last leader was lost; valid while no leader is known. */
    private long leaderlessNanos;

    private final HeldRequests held;
    private final BlockedRequests blocked;
    private final LongReads longReads;
    private final PartProposals parts;
    private final SlowWrites slowWrites = new SlowWrites();
    /** Reads that wait for an entry with the present time. */
    private List<Request> waitForTime = new ArrayList<>();

    private boolean retryIsPlanned;
    private boolean retryIsNext;
    /** The number of requests received. Only the loop writes it, so it needs no atomic addition. */
    private final AtomicLong arrivals = new AtomicLong();
    /** Why the group refused the last request. */
    private String refusal = "";

    /** Whether the replica stopped after an error. Then another server must serve the clients. */
    private boolean failed;

    private boolean closed;

    private @Nullable Consumer<RespConnection> onWritten;

    ShardService(RaftGroup group, ShardStateMachine state, SessionMachine sessions, ShardDirectory directory) {
        this.group = group;
        this.state = state;
        this.sessions = sessions;
        this.directory = directory;
        this.held = new HeldRequests(directory.memory());
        this.blocked = new BlockedRequests(group, state, directory.memory(), this::execute);
        this.longReads = new LongReads(group.loop());
        this.parts = new PartProposals(group, state, sessions);
        this.leaderlessNanos = group.loop().nowNanos();
    }

    /** Sets the listener that gets the connection of each write, after the reply was sent and before the next write is applied. */
    void onWritten(@Nullable Consumer<RespConnection> listener) {
        onWritten = listener;
    }

    /** Serves a request that has just arrived. */
    void serve(Request request) {
        assert group.loop().inLoop();
        long number = arrivals.getPlain() + 1;
        arrivals.lazySet(number);
        request.arrived(number, group.loop().nowNanos());
        if (failed || closed) {
            giveUp(request);
        } else if (leads() && (held.isEmpty() || !request.isWrite())) {
            // Reads may overtake held writes. PipelineOrder keeps the order for each connection and key.
            submit(request);
        } else if (!redirect(request)) {
            hold(request);
        }
    }

    /**
     * Returns whether this replica is the leader, ready or not. A leader accepts requests before it is ready: their entries follow
     * the first entry of its term, and reads wait for that entry.
     */
    private boolean leads() {
        return group.self().equals(leader.leader());
    }

    private void submit(Request request) {
        BlockingCall call = request.blocking();
        if (call == null) {
            execute(request);
        } else if (call.end() == null
                && request.isWrite()
                && !blocked.hasEarlier(call)
                && call.isReady(blocked.view(call.database()), false)) {
            execute(request); // Mostly successful. If not, its result is as good as a linearizable read.
        } else {
            lookFor(request, call);
        }
    }

    /** Executes a blocking command if it can reply now. Otherwise the command waits. */
    private void lookFor(Request request, BlockingCall call) {
        group.read(READ_MODE, () -> null, new Completion() {
            @Override
            public void succeeded(@Nullable Object nothing) {
                look(request, call);
            }

            @Override
            public void failed(RaftException failure) {
                if (failure instanceof RaftException.OutcomeUnknown) {
                    hold(request); // Nothing was executed.
                } else {
                    refused(request, failure);
                }
            }
        });
    }

    private void look(Request request, BlockingCall call) {
        View view = view(request);
        if (call.isRepeated() && hasResult(request)) {
            execute(request);
        } else if (!call.isReady(view, false)) {
            if (state.engine().readAheadOfLog()) {
                request.repeatAt(view.timeMs());
                waitForTime(request);
            } else {
                call.hasFoundNothing = true;
                block(request, call);
            }
        } else if (call.end() != null) {
            block(request, call); // Which replies at once.
        } else if (!request.isWrite()) {
            read(request, call);
        } else if (blocked.hasEarlier(call)) {
            block(request, call);
        } else {
            execute(request);
        }
    }

    /**
     * Returns whether an earlier copy of the command was executed. It has taken something, and its reply was lost with a connection. So the new
     * copy must get the same result, although the keys may have nothing more.
     */
    private boolean hasResult(Request request) {
        Bytes write = request.write();
        return write != null && sessions.wasExecuted(write);
    }

    private void block(Request request, BlockingCall call) {
        request.repeatAt(0);
        if (!leads() && call.end() == null) {
            if (!redirect(request)) {
                hold(request);
            }
        } else if (!blocked.add(request, call)) {
            request.replyWith(tryAgain("too many requests wait on this server"));
        }
    }

    /** Ends a command that waits for its keys, whose {@link BlockingCall#end()} was set. */
    void endWaiting(Request request, BlockingCall call) {
        if (held.remove(request)) {
            hold(request); // Which replies at once.
        } else {
            blocked.end(request, call);
        }
    }

    /** Returns the number of requests received. Threads: any. */
    long arrivals() {
        return arrivals.get();
    }

    /** Returns the number of commands that wait for their keys. Threads: any. */
    int blockedRequests() {
        return blocked.size();
    }

    /** Submits the request to the Raft group, which calls {@link #completed} or {@link #refused}. */
    private void execute(Request request) {
        Bytes write = request.write();
        if (write == null) {
            group.read(READ_MODE, () -> null, request);
            return;
        } else if (request.takesMemory() && group.lacksDiskSpace()) {
            // A held request would delay the deletions behind it.
            request.replyWith(RespValue.error("TRYAGAIN the command was not executed, because shard " + shard()
                    + " needs a server whose disk is nearly full; delete data or free some space"));
            return;
        }
        MemoryState memory = memoryState();
        if (!request.takesMemory() || memory == MemoryState.FREE) {
            if (WriteParts.isNeeded(write)) {
                long copies = (LargeWrites.COPIES - 1L) * write.length(); // All but the new value.
                parts.propose(
                        write, directory.memory().allowance(memory, state.log().addedBytes(), copies), request);
            } else if (request.blocking() != null || slowWrites.begin(request, write)) {
                // A blocking command has its place among the others that wait, and takes few steps.
                propose(write, memory, request);
            } else {
                refusal = "earlier commands take long";
                hold(request);
            }
        } else {
            Bytes refused = CommandEncoder.noMemoryInPlaceOf(write);
            if (refused == null) {
                reply(request, CommandLog.NO_MEMORY_REPLY);
            } else {
                group.propose(refused, request);
            }
        }
    }

    private void propose(Bytes write, MemoryState memory, Request request) {
        // Scripts may use the reserve of the disk to delete data, but must not add any.
        MemoryState room = memory == MemoryState.FREE && group.lacksDiskSpace() ? MemoryState.FULL : memory;
        Bytes allowed =
                directory.memory().allowance(room, state.log().addedBytes(), 0).before(write);
        if (request.takesMemory()) {
            group.propose(allowed, request);
        } else {
            group.proposeUsingReserve(allowed, request);
        }
    }

    /** Returns the memory of this server. It counts as full if a server that a majority needs has no memory for more data. */
    private MemoryState memoryState() {
        MemoryState own = directory.memory().state();
        if (own != MemoryState.FREE || !group.lacksMemory()) {
            return own;
        }
        // Makes the followers report their memory again, even if the group hibernates.
        group.read(IGNORED);
        return MemoryState.FULL;
    }

    /** Replies to a write that was applied, or reads now that the state is linearizable. */
    void completed(Request request, @Nullable Object result) {
        assert group.loop().inLoop();
        Bytes write = request.write();
        if (write != null) {
            slowWrites.applied(request, write, state.log().lastSteps());
            if (!held.isEmpty() && slowWrites.isLow()) {
                retrySoon();
            }
        }
        Request.Read read = request.read();
        if (read != null) {
            read(request, read);
            return;
        } else if (result instanceof RespValue value) {
            reply(request, value);
        } else if (result instanceof SessionReply sessionReply) {
            RespValue value = SessionToken.toReply(sessionReply, group.id());
            if (request.blocking() != null) {
                blocked.executed(request.blocking(), !value.isNull());
            }
            request.replyWith(value);
        } else {
            throw new IllegalStateException(
                    "a write of shard " + shard() + " returned " + result + ", which is no reply");
        }
        if (onWritten != null) {
            onWritten.accept(request.reply().connection());
        }
    }

    /** Sends the reply, or lets a blocking command wait that was executed in vain. */
    private void reply(Request request, RespValue value) {
        BlockingCall call = request.blocking();
        if (call != null) {
            blocked.executed(call, !value.isNull());
            if (value.isNull()) {
                call.hasFoundNothing = true;
                block(request, call);
                return;
            }
        }
        request.replyWith(value);
    }

    private View view(Request request) {
        Engine engine = state.engine();
        long repeatedMs = request.timeMs();
        return engine.read(
                request.database(),
                repeatedMs == 0 ? group.clusterTimeMs() : Math.max(repeatedMs, engine.lastTimeMs()));
    }

    /**
     * Executes the read if there is memory for the reply. Otherwise the request starts again when memory becomes free.
     */
    private void read(Request request, Request.Read read) {
        Engine engine = state.engine();
        View view = view(request);
        long most = request.reply().connection().maxReplyBytes();
        long bytes = replyBytes(read, view, most, engine);
        if (bytes > most) {
            request.replyWith(Request.tooLarge(bytes, most));
        } else if (request.reserveReply(bytes)) {
            RespValue reply = reply(read, view, engine);
            if (reply == null) {
                longReads.start(request, read, engine, most);
            } else if (engine.readAheadOfLog()) {
                request.repeatAt(view.timeMs());
                waitForTime(request);
            } else {
                reply(request, reply);
            }
        }
    }

    /** Returns the size of a reply, or {@code most} if only the background can find the size, or if the read fails. */
    private long replyBytes(Request.Read read, View view, long most, Engine engine) {
        engine.limitDiskReads(longReads.hasRoom());
        try {
            return read.replyBytes(view);
        } catch (RuntimeException e) {
            return most;
        } finally {
            engine.limitDiskReads(false);
        }
    }

    /**
     * Returns the reply, or null if the read takes too many steps or pages of the disk for the loop. An exception in a read is a defect of that
     * command alone. Thrown from a completion, it would stop the server.
     */
    private @Nullable RespValue reply(Request.Read read, View view, Engine engine) {
        engine.limitDiskReads(longReads.hasRoom());
        try {
            return read.read(view);
        } catch (TooManyStepsException e) {
            return null;
        } catch (RuntimeException e) {
            LOG.error("shard {}: a read failed; the client receives an error", shard(), e);
            return RespValue.error("ERR the read failed on the server, see its log: " + e);
        } finally {
            engine.limitDiskReads(false);
        }
    }

    /**
     * Repeats a read when the log contains its time. The read has found an expired key that the log does not show as expired yet, so
     * another leader could still return this key. All such reads share one entry.
     */
    private void waitForTime(Request request) {
        waitForTime.add(request);
        if (waitForTime.size() > 1) {
            return;
        }
        group.proposeUsingReserve(CommandEncoder.time(), new Completion() {
            @Override
            public void succeeded(@Nullable Object result) {
                takeWaiting().forEach(ShardService.this::submit);
            }

            @Override
            public void failed(RaftException failure) {
                takeWaiting().forEach(waiting -> refused(waiting, failure));
            }
        });
    }

    private List<Request> takeWaiting() {
        List<Request> taken = waitForTime;
        waitForTime = new ArrayList<>();
        return taken;
    }

    /** Redirects, holds or fails a request that the Raft group did not execute. */
    void refused(Request request, RaftException failure) {
        slowWrites.ended(request);
        if (request.blocking() != null) {
            blocked.executed(request.blocking(), false);
        }
        if (failure instanceof RaftException.NotLeader notLeader) {
            HostPort elsewhere = otherServer(notLeader.leader());
            if (elsewhere != null) {
                request.replyWith(moved(request, elsewhere));
            } else {
                hold(request);
            }
        } else if (failure instanceof RaftException.Busy busy) {
            refusal = text(busy);
            hold(request);
        } else if (failure instanceof RaftException.OutcomeUnknown && request.isWrite()) {
            request.replyWith(RespValue.error("UNKNOWN the write may have been applied, or may still be; shard "
                    + shard() + " lost its leader: " + text(failure)));
        } else if (failure instanceof RaftException.OutcomeUnknown) {
            hold(request); // A read has no effect, so it can be repeated.
        } else {
            request.replyWith(leaderless(request));
        }
    }

    private int shard() {
        return ShardGroup.shardOf(group.id());
    }

    /** Replaces the id of the Raft group, which clients and operators do not know, by the number of the shard. */
    private String text(RaftException failure) {
        return String.valueOf(failure.getMessage()).replace("group " + group.id(), "shard " + shard());
    }

    private boolean redirect(Request request) {
        HostPort elsewhere = otherServer(leader.leader());
        if (elsewhere == null) {
            return false;
        }
        request.replyWith(moved(request, elsewhere));
        return true;
    }

    /** Returns the address of the leader, or null if it is this server: clients would be redirected forever. */
    private @Nullable HostPort otherServer(@Nullable ReplicaId replica) {
        return replica == null || replica.equals(group.self()) ? null : directory.addressOf(replica.server());
    }

    private static RespValue moved(Request request, HostPort to) {
        return RespValue.error("MOVED " + request.hashSlot() + " " + to.host() + ":" + to.port());
    }

    private RespValue leaderless(Request request) {
        return directory.leaderless(request.hashSlot(), ledLast);
    }

    /** Lets a request wait that was not executed. */
    private void hold(Request request) {
        BlockingCall call = request.blocking();
        RespValue end = call == null ? null : call.end();
        if (end != null) {
            request.replyWith(end);
        } else if (closed || isOverdue(request)) {
            giveUp(request);
        } else if (held.add(request)) {
            planRetry();
        } else {
            request.replyWith(tryAgain("too many requests wait on this server"));
        }
    }

    private void planRetry() {
        if (!retryIsPlanned && !held.isEmpty()) {
            retryIsPlanned = true;
            group.loop().schedule(RETRY_NANOS, () -> {
                retryIsPlanned = false;
                retryHeld();
                planRetry();
            });
        }
    }

    /** Retries the held requests after the present entry. */
    private void retrySoon() {
        if (!retryIsNext) {
            retryIsNext = true;
            group.loop().execute(() -> {
                retryIsNext = false;
                retryHeld();
            });
        }
    }

    /** Retries the held requests in the order of their arrival, and gives up those whose time is over. */
    private void retryHeld() {
        long retriedBytes = 0;
        for (Request first = held.first(); first != null; first = held.first()) {
            boolean isGivenUp = closed || failed || isOverdue(first);
            if (!isGivenUp && (leads() ? retriedBytes >= RETRIED_BYTES : otherServer(leader.leader()) == null)) {
                return;
            }
            held.removeFirst();
            int left = held.size();
            if (isGivenUp) {
                giveUp(first);
            } else if (leads()) {
                retriedBytes += first.bytes();
                submit(first);
                if (held.size() > left) {
                    return; // The group has refused this request at once, and would refuse the others too.
                }
            } else {
                redirect(first);
            }
        }
    }

    private boolean isOverdue(Request request) {
        long waited = group.loop().nowNanos() - request.arrivalNanos();
        LongWrites longWrites = state.longWrites();
        // The time of a long write is no overload. Writes that have arrived during it would overtake the refused ones.
        return leads()
                ? waited >= OVERLOAD_NANOS && (longWrites == null || !longWrites.hasEndedWithin(OVERLOAD_NANOS))
                : waited >= ELECTION_NANOS
                        || leader.leader() == null && request.arrivalNanos() - leaderlessNanos >= ELECTION_NANOS;
    }

    private void giveUp(Request request) {
        if (failed) {
            request.replyWith(directory.redirect(request.hashSlot()));
        } else if (!redirect(request)) {
            request.replyWith(leads() && !closed ? tryAgain(refusal) : leaderless(request));
        }
    }

    private RespValue tryAgain(String why) {
        return RespValue.error(
                "TRYAGAIN the command was not executed, because shard " + shard() + " is overloaded: " + why);
    }

    /** Retries or redirects the held requests under the new leader. */
    void leaderChanged(LeaderView next) {
        if (next.leader() != null) {
            ledLast = next.leader().equals(group.self());
        } else if (leader.leader() != null) {
            leaderlessNanos = group.loop().nowNanos();
        }
        leader = next;
        parts.removeUnused();
        if (!leads()) {
            for (Request request : blocked.removeAll()) {
                if (!redirect(request)) {
                    hold(request);
                }
            }
        }
        retryHeld();
    }

    /** Redirects all requests from now on, because the replica has stopped after an error. */
    void fail() {
        failed = true;
    }

    /** Replies to all held requests, and holds no more. */
    void close() {
        closed = true;
        blocked.removeAll().forEach(this::giveUp);
        retryHeld();
    }
}
