package io.raftkv.kvserver.shard;

import io.raftkv.kvserver.apply.AcrossEntries;
import io.raftkv.kvserver.apply.CommandEncoder;
import io.raftkv.kvserver.apply.Footprint;
import io.raftkv.kvserver.apply.KeptAnswer;
import io.raftkv.kvserver.apply.Recall;
import io.raftkv.kvserver.apply.StopEntries;
import io.raftkv.kvserver.apply.WriteParts;
import io.raftkv.kvserver.apply.WriteStops;
import io.raftkv.kvserver.engine.View;
import io.raftkv.kvserver.resources.ServerMemory;
import io.raftkv.kvserver.shard.loop.LongWriteThread;
import io.raftkv.kvserver.shard.request.BlockedRequests;
import io.raftkv.kvserver.shard.request.BlockingCall;
import io.raftkv.kvserver.shard.request.Departures;
import io.raftkv.kvserver.shard.request.HeldRequests;
import io.raftkv.kvserver.shard.request.LockWaits;
import io.raftkv.kvserver.shard.request.Request;
import io.raftkv.kvserver.shard.request.StoppedWrites;
import io.raftkv.kvserver.shard.request.TriedWrite;
import io.raftkv.kvserver.shard.state.ShardIds;
import io.raftkv.kvserver.shard.state.ShardStateMachine;
import io.raftkv.kvserver.shard.upkeep.KeyEviction;
import io.raftkv.protocol.ScriptError;
import io.raftkv.protocol.StopText;
import io.raftkv.protocol.WriteStop;
import io.raftkv.raft.Bytes;
import io.raftkv.raft.Completion;
import io.raftkv.raft.RaftException;
import io.raftkv.raft.RaftGroup;
import io.raftkv.raft.ReadMode;
import io.raftkv.raft.session.SessionMachine;
import io.raftkv.raft.session.SessionReply;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Serves the requests for one shard. The leader proposes writes and reads its state. Other replicas redirect the client to the
 * leader, except for reads that they may serve themselves.
 *
 * <p>Requests that cannot be served now are held, because clients handle errors badly. During an election, Java clients pass
 * CLUSTERDOWN to the application at once. Under overload, clients take an error as the result of their request.
 *
 * <p>Threads: the loop of the shard.
 */
public final class ShardService {

    /** Uses the leader's lease. In clusters with strict reads there is none, and the leader asks a majority. */
    static final ReadMode READ_MODE = ReadMode.LEASE;

    /** How long a request waits at an overloaded leader, from its arrival. */
    private static final long OVERLOAD_NANOS = TimeUnit.SECONDS.toNanos(10);

    private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

    /** Bytes of held requests that are retried at once. The group would refuse more. */
    private static final long RETRIED_BYTES = 16 << 20;

    private final RaftGroup group;
    private final ShardStateMachine state;
    private final SessionMachine sessions;
    private final ShardDirectory directory;
    private final ServerMemory memory;

    private final KnownLeader leader;

    private final HeldRequests held;
    private final BlockedRequests blocked;
    private final Departures departures;
    private final LockWaits locks;
    private final ShardReads reads;
    private final ReadBatches readBatches;

    /** The blocking commands that do not know yet whether they must wait. */
    private final ReadBatches looks;

    private final ReadsAtFollower followerReads;
    private final WriteProposer writes;
    private final WriteHold writeHold;
    private final StoppedWrites stopped;
    /** Reads that wait for an entry with the present time. */
    private List<Request> waitForTime = new ArrayList<>();

    /** Whether this replica leads, and has applied the entries of earlier leaders. */
    private boolean isReady;

    private final Consumer<Request> resumeWrite = this::resumeWrite;
    private boolean retryIsPlanned;
    private boolean retryIsNext;
    /** The number of requests received. Only the loop writes it, so it needs no atomic addition. */
    private final AtomicLong arrivals = new AtomicLong();
    /** Why the group refused the last request. */
    private String refusal = "";

    /** Whether the replica stopped after an error. Then another server must serve the clients. */
    private boolean failed;

    private boolean closed;

    private @Nullable WriteListener onWritten;

    ShardService(
            RaftGroup group,
            ShardStateMachine state,
            SessionMachine sessions,
            ShardDirectory directory,
            ServerMemory memory,
            KeyEviction eviction) {
        this.group = group;
        this.state = state;
        this.sessions = sessions;
        this.directory = directory;
        this.memory = memory;
        this.held = new HeldRequests(memory);
        this.blocked = new BlockedRequests(group, state, memory, this::execute);
        this.departures = new Departures(group.loop(), state, memory);
        this.locks = new LockWaits(group.loop(), state, memory, new LockWaits.Shard() {
            @Override
            public boolean hasResult(Request request) {
                return ShardService.this.hasResult(request);
            }

            @Override
            public void takeBack(Request request, @Nullable RespValue error) {
                ShardService.this.takeBack(request, error);
            }
        });
        this.leader = new KnownLeader(group, directory);
        this.reads = new ShardReads(group, state, eviction, memory.ledger());
        this.readBatches = new ReadBatches(group, state, READ_MODE, this::read, this::unconfirmed);
        this.looks = new ReadBatches(group, state, READ_MODE, this::look, this::unconfirmed);
        this.followerReads =
                new ReadsAtFollower(group, state, reads, departures, locks, memory.cache(), this::redirectOrHold);
        this.writes = new WriteProposer(
                group, state, sessions, memory, eviction, new MemoryReports(group, arrivals::get, this::retrySoon));
        this.writeHold = new WriteHold(group.loop(), state, held::letOthersPass);
        this.stopped = new StoppedWrites(group, state, memory, this::hold);
    }

    public WriteHold writeHold() {
        return writeHold;
    }

    void onWritten(@Nullable WriteListener listener) {
        onWritten = listener;
    }

    /** Serves a request that has just arrived. */
    public void serve(Request request) {
        assert group.loop().inLoop();
        if (request.task.read() instanceof TriedWrite tried && !looksLikeRead(request, tried)) {
            request.replyWith(TriedWrite.NEEDS_LOG);
            return;
        }
        long number = arrivals.getPlain() + 1;
        arrivals.lazySet(number);
        request.arrived(number, group.loop().nowNanos());
        if (failed || closed) {
            giveUp(request);
        } else if (leader.isSelf() && (held.isEmpty() || !request.isWrite() || request.task.endsTransaction())) {
            // Reads may overtake held writes. PipelineOrder keeps the order for each connection and key.
            submit(request);
        } else if (request.task.isForAnyReplica() && leader.isElsewhere() && followerReads.arePossible()) {
            followerReads.serve(request);
        } else {
            redirectOrHold(request);
        }
    }

    /** A try never waits for a leader or for room. The write that follows it does, and may be refused. */
    private boolean looksLikeRead(Request request, TriedWrite tried) {
        return !failed
                && !closed
                && leader.isSelf()
                && isReady
                && writes.hasRoom()
                && reads.looksLikeRead(request, tried);
    }

    private void submit(Request request) {
        BlockingCall call = request.task.blocking();
        if (call == null) {
            execute(request);
        } else if (call.end() == null
                && request.isWrite()
                && !blocked.hasEarlier(call)
                && call.isReady(blocked.view(call.database()), false)) {
            execute(request); // Mostly successful. If not, its result is as good as a linearizable read.
        } else if (call.end() == null && call.hasEffectInVain(blocked.view(call.database()))) {
            execute(request);
        } else {
            looks.add(request);
        }
    }

    /** Executes a blocking command if it can reply now. Otherwise the command waits. */
    private void look(Request request, long timeMs) {
        if (departures.takes(request)) {
            return;
        } else if (locks.isLocked(request)) {
            locks.add(request, looks::add);
            return;
        }
        BlockingCall call = request.call();
        View view = reads.view(request, timeMs);
        if (call.isRepeated() && hasResult(request)) {
            execute(request);
        } else if (!call.isReady(view, false)) {
            if (state.engine().readAheadOfLog()) {
                request.repeatAt(view.timeMs());
                waitForTime(request);
            } else {
                call.foundNothing();
                block(request, call);
            }
        } else if (call.end() != null) {
            block(request, call); // Which replies at once.
        } else if (!request.isWrite()) {
            read(request, timeMs);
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
        Bytes write = request.task.write();
        return write != null && sessions.wasExecuted(write);
    }

    private void block(Request request, BlockingCall call) {
        request.repeatAt(0);
        if (departures.takes(request)) {
            return;
        }
        if (!leader.isSelf() && call.end() == null) {
            redirectOrHold(request);
        } else if (call.end() == null && wouldWaitInVain(request)) {
            execute(request); // Which refuses it.
        } else if (!blocked.add(request, call)) {
            request.replyWith(tryAgain(memory.blockedClients.refusal(request.bytes())));
        }
    }

    /** During a lasting stop, a worker gets nothing more. It must learn that, as from a demoted master of Redis. */
    private boolean wouldWaitInVain(Request request) {
        Bytes write = request.task.write();
        return write != null && state.log().stops().lasting() != null && stopped.covers(write) && !hasResult(request);
    }

    /** Ends a command that waits for its keys, whose {@link BlockingCall#end()} was set. */
    public void endWaiting(Request request, BlockingCall call) {
        if (held.remove(request) || stopped.remove(request)) {
            hold(request); // Which replies at once, unless an earlier request may have taken something.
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

    int awaitedKeys() {
        return blocked.keys();
    }

    /** Submits the request to the Raft group. */
    private void execute(Request request) {
        Bytes write = request.task.write();
        if (write == null) {
            readBatches.add(request);
            return;
        } else if (request.task.blocking() == null && departures.isBehind(request, directory.owners())) {
            refusal = "its log lacks a move of slots";
            hold(request);
            return;
        } else if (request.task.endsTransaction() && !isReady) {
            // The log may have a lock that is not applied. Of the writes around its end, only the earlier would be
            // refused.
            hold(request);
            return;
        } else if (stopped.covers(write) && !hasResult(request)) {
            turnAway(request, write);
            return;
        } else if (writeHold.isOn() && !request.task.endsTransaction() && !hasResult(request)) {
            refusal = "it is being frozen for an RDB file";
            takeBack(request, null);
            return;
        } else if (writes.areRecalled() && writeHold.hasProposedWrites() && !request.task.endsTransaction()) {
            recall(request);
            return;
        } else if (locks.takesWrite(request, resumeWrite)) {
            return;
        }
        locks.proposes(request);
        writeHold.writeProposed();
        RespValue instead = writes.propose(request, write, new Completion() {
            @Override
            public void succeeded(@Nullable Object result) {
                proposalEnded(request);
                applied(request, result);
            }

            @Override
            public void failed(RaftException failure) {
                proposalEnded(request);
                refused(request, failure);
            }
        });
        if (instead != null) {
            proposalEnded(request);
        }
        if (instead == WriteProposer.LATER || instead == WriteProposer.AFTER_EVICTION) {
            refusal =
                    instead == WriteProposer.LATER ? "earlier commands take long" : "eviction frees too little memory";
            takeBack(request, null);
        } else if (instead == WriteProposer.SLOWED) {
            refusal = "a snapshot or a long read keeps old pages, which use up the memory";
            hold(request);
        } else if (instead != null) {
            reply(request, instead);
        }
    }

    /** Handles a write during a write stop. A refusal is final, so it goes through the log. */
    private void turnAway(Request request, Bytes write) {
        WriteStop lasting = state.log().stops().lasting();
        if (lasting == null) {
            metStop(request);
            return;
        }
        writes.proposeOwn(StopEntries.inPlaceOf(write), new Completion() {
            @Override
            public void succeeded(@Nullable Object result) {
                if ((result instanceof SessionReply inSession ? inSession.result() : result) == WriteStops.PAUSED) {
                    // Also if the stop has ended meanwhile. Another attempt would follow later writes of the client.
                    takeBack(request, StopText.refusal(lasting));
                } else {
                    applied(request, result);
                }
            }

            @Override
            public void failed(RaftException failure) {
                refused(request, failure);
            }
        });
    }

    private void recall(Request request) {
        refusal = "the results of earlier writes use up the memory";
        BlockingCall call = request.task.blocking();
        if (call == null
                || closed
                || failed
                || !leader.isSelf()
                || hasResult(request)
                || !blocked.postpone(request, call)) {
            takeBack(request, null);
        }
    }

    private void metStop(Request request) {
        notExecuted(request);
        stopped.add(request);
    }

    private void notExecuted(Request request) {
        if (request.task.blocking() != null) {
            blocked.notExecuted(request.call());
        }
    }

    private void proposalEnded(Request request) {
        locks.ended(request);
        writeHold.writeEnded();
    }

    /** Continues with a write that has waited for a lock. */
    private void resumeWrite(Request request) {
        if (held.isEmpty()) {
            execute(request);
        } else {
            takeBack(request, null);
        }
    }

    /** See {@link LockWaits.Shard#takeBack}. */
    private void takeBack(Request request, @Nullable RespValue error) {
        notExecuted(request);
        if (error == null) {
            hold(request);
        } else {
            request.replyWith(error);
        }
    }

    /** Replies to a write. */
    private void applied(Request request, @Nullable Object result) {
        assert group.loop().inLoop();
        if (writes.applied(request)) {
            retrySoon();
        }
        Runnable afterReply =
                onWritten == null ? null : onWritten.beforeReply(request.reply().connection());
        if (result instanceof RespValue value) {
            if (!isTurnedAway(request, value)) {
                reply(request, marked(request, value));
            }
        } else if (result instanceof SessionReply sessionReply) {
            Object answer = sessionReply.result() instanceof KeptAnswer kept
                    ? kept.decodeWithin(memory.bytesUntilClosing())
                    : sessionReply.result();
            RespValue value =
                    answer instanceof RespValue ofWrite ? ofWrite : SessionToken.toReply(sessionReply, group.id());
            if (isTurnedAway(request, value)) {
                return;
            }
            if (request.task.blocking() != null) {
                blocked.executed(request.task.blocking(), !value.isNull());
            }
            request.replyWith(
                    answer instanceof RespValue && answer != KeptAnswer.NO_HEAP ? marked(request, value) : value);
        } else {
            throw new IllegalStateException(
                    "a write of shard " + shard() + " returned " + result + ", which is no reply");
        }
        if (afterReply != null) {
            afterReply.run();
        }
    }

    /** See {@link ScriptError}. The log itself refuses a large script whose parts are missing. */
    private RespValue marked(Request request, RespValue logged) {
        RespValue result = writes.withCause(logged);
        return result.isError() && result != WriteParts.INCOMPLETE && CommandEncoder.isScript(request.kind())
                ? ScriptError.marked(result)
                : result;
    }

    private boolean isTurnedAway(Request request, RespValue result) {
        if (result == WriteStops.PAUSED) {
            metStop(request);
            return true;
        } else if (result == Recall.RESULT) {
            recall(request);
            return true;
        } else if (result == AcrossEntries.LOCKED && leader.isSelf() && !closed) {
            locks.add(request, resumeWrite);
            return true;
        } else if (result == AcrossEntries.LOCKED) {
            takeBack(request, null);
            return true;
        } else if (!departures.isRefusal(request, result)) {
            return false;
        }
        notExecuted(request);
        departures.add(request, result);
        return true;
    }

    /** Sends the reply, or lets a blocking command wait that was executed in vain. */
    private void reply(Request request, RespValue value) {
        BlockingCall call = request.task.blocking();
        if (call != null) {
            blocked.executed(call, !value.isNull());
            if (value.isNull()) {
                call.foundNothing();
                block(request, call);
                return;
            }
        }
        request.replyWith(value);
    }

    /** Executes a read whose batch was confirmed. */
    private void read(Request request, long timeMs) {
        if (departures.takes(request)) { // Only now, because the slot may have left while the read waited.
            return;
        } else if (locks.isLocked(request)) {
            // Each later state is as good for the read. Another confirmation could meet the next lock.
            locks.add(request, free -> read(free, group.clusterTimeMs()));
            return;
        }
        View view = reads.view(request, timeMs);
        RespValue reply = reads.read(request, view);
        if (reply != null && state.engine().readAheadOfLog()) {
            request.repeatAt(view.timeMs());
            waitForTime(request);
        } else if (reply != null) {
            reply(request, reply);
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

    private void unconfirmed(Request request, RaftException failure) {
        if (request.task.read() instanceof TriedWrite) {
            request.replyWith(TriedWrite.NEEDS_LOG);
        } else if (failure instanceof RaftException.OutcomeUnknown) {
            hold(request); // Nothing was executed.
        } else {
            refused(request, failure);
        }
    }

    /** Redirects, holds or fails a request that the Raft group did not execute. */
    private void refused(Request request, RaftException failure) {
        writes.refused(request);
        notExecuted(request);
        if (failure instanceof RaftException.NotLeader notLeader) {
            if (!leader.redirect(request, notLeader.leader())) {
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
            request.replyWith(leader.missing(request));
        }
    }

    private int shard() {
        return ShardIds.shardOf(group.id());
    }

    /** Replaces the id of the Raft group, which clients and operators do not know, by the number of the shard. */
    private String text(RaftException failure) {
        return String.valueOf(failure.getMessage()).replace("group " + group.id(), "shard " + shard());
    }

    private void redirectOrHold(Request request) {
        if (!leader.redirect(request)) {
            hold(request);
        }
    }

    /** Lets a request wait that was not executed. */
    private void hold(Request request) {
        BlockingCall call = request.task.blocking();
        RespValue end = call == null || call.isRepeated() ? null : call.end();
        if (end != null) {
            request.replyWith(end);
        } else if (closed || isOverdue(request)) {
            giveUp(request);
        } else if (held.add(request)) {
            if (writeHold.isOn()) {
                // The hold waits for the ends of transactions, which may follow on the same connection.
                request.letOthersPass();
            }
            planRetry();
        } else {
            request.replyWith(tryAgain(memory.heldRequests.refusal(request.bytes())));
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
    void retrySoon() {
        if (!retryIsNext && !held.isEmpty()) {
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
            if (!isGivenUp && (leader.isSelf() ? retriedBytes >= RETRIED_BYTES : !leader.isElsewhere())) {
                return;
            }
            held.removeFirst();
            int left = held.size();
            if (isGivenUp) {
                giveUp(first);
            } else if (leader.isSelf() && first.canWaitAtSender() && resultsPileUp(first)) {
                first.replyWith(tryAgain("earlier replies are unread"));
            } else if (leader.isSelf()) {
                retriedBytes += first.bytes();
                submit(first);
                if (held.size() > left) {
                    return; // The group has refused this request at once, and would refuse the others too.
                }
            } else {
                leader.redirect(first);
            }
        }
    }

    /** One connection carries the writes of all clients of a server. While some are held, it brings no acknowledgements of results. */
    private boolean resultsPileUp(Request request) {
        return !request.reply().connection().hasRoomForReplies() || sessions.resultBytes() > memory.leastResultBytes();
    }

    private boolean isOverdue(Request request) {
        long waited = group.loop().nowNanos() - request.arrivalNanos();
        LongWriteThread longWrites = state.longWrites();
        // The time of a long write is no overload. Writes that have arrived during it would overtake the refused ones.
        return leader.isSelf()
                ? waited >= OVERLOAD_NANOS && (longWrites == null || !longWrites.hasEndedWithin(OVERLOAD_NANOS))
                : leader.isOverdue(request);
    }

    private void giveUp(Request request) {
        if (failed) {
            request.replyWith(directory.redirect(shard(), request.task.hashSlot()));
        } else if (!leader.redirect(request)) {
            request.replyWith(leader.isSelf() && !closed ? tryAgain(refusal) : leader.missing(request));
        }
    }

    private RespValue tryAgain(String why) {
        return RespValue.error(
                "TRYAGAIN the command was not executed, because shard " + shard() + " is overloaded: " + why);
    }

    /** Sends on the requests for slots that have left. */
    void slotsChanged() {
        departures.release();
        blocked.removeIf(departures::isForeign).forEach(departures::takes);
    }

    /** Proposes a command of the server itself, of any size. It may use the reserves of memory and disk. */
    void proposeOwn(Bytes command, Completion completion) {
        writes.proposeOwn(command, completion);
    }

    /** Like {@link #proposeOwn}, for a command that the log ignores while some slots have locks. */
    void proposeWhenFree(Footprint slots, Bytes command, Completion completion) {
        locks.whenFree(
                arrivals.get(),
                slots,
                () -> proposeOwn(command, completion),
                () -> completion.failed(new RaftException.Busy("transactions have locked the slots", 0)));
    }

    /** Lets the requests continue that have waited for a lock. */
    void unlocked() {
        locks.releaseSoon();
    }

    /** Lets the writes continue that have waited for the end of a write stop, or refuses those that wait for their keys. */
    void stopsChanged() {
        if (state.log().stops().lasting() != null) {
            blocked.removeIf(this::wouldWaitInVain).forEach(this::execute);
        }
        stopped.check();
        retrySoon();
    }

    /** Returns the number of requests that wait for locks. Threads: any. */
    int lockedRequests() {
        return locks.size();
    }

    /** Retries or redirects the held requests under the new leader. */
    void leaderChanged(LeaderView next) {
        leader.changed(next.leader());
        writes.leaderChanged();
        isReady = next.ready();
        writeHold.leaderChanged(isReady);
        stopped.leaderChanged(leader.isSelf() && !closed);
        if (!leader.isSelf()) {
            locks.releaseAll();
            departures.releaseAll();
            for (Request request : blocked.removeAll()) {
                redirectOrHold(request);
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
        stopped.leaderChanged(false);
        locks.releaseAll();
        departures.releaseAll();
        blocked.removeAll().forEach(this::giveUp);
        retryHeld();
    }
}
