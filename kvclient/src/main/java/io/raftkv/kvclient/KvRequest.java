package io.raftkv.kvclient;

import io.raftkv.client.ClientRequest;
import io.raftkv.config.HostPort;
import io.raftkv.kvclient.OwnConnections.Loan;
import io.raftkv.protocol.ErrorCode;
import io.raftkv.protocol.Moved;
import io.raftkv.protocol.ScriptError;
import io.raftkv.protocol.SlotRange;
import io.raftkv.protocol.WrongShard;
import io.raftkv.resp.RespValue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * One command to the KV servers, with all its attempts.
 *
 * <p>The first attempt goes to the leader of the key's shard. A MOVED is followed at once a few times, then with pauses. After a
 * refusal that did nothing (CLUSTERDOWN, TRYAGAIN) and after a broken connection, another server is asked for the leader.
 *
 * <p>A command that may wait for its keys, such as BLPOP, has a connection of its own. It has its own time to wait in addition to the
 * time-out of a request.
 *
 * <p>Threads: the client's event loop.
 */
final class KvRequest extends ClientRequest implements SlotOrder.Entrant {
    private static final int MOVES_WITHOUT_PAUSE = 3;
    private static final int SESSIONS_WITHOUT_PAUSE = 16;
    /**
     * While a failed server is still reported as the leader, every fourth attempt goes to that server, and the other
     * attempts go to other servers.
     */
    private static final int ATTEMPTS_PER_FAILED_LEADER = 4;

    private final KvDispatcher dispatcher;
    private final CommandInfo info;
    /** The hash slot of the key; -1 if the request has a shard of its own, or none. */
    private final int slot;
    /** The shard whose leader is asked; -1 for any server. */
    private int shard;
    /** The place in the {@link SlotOrder}; 0 before the first attempt. */
    private long turn;
    /** Whether the order has let this request pass. */
    private boolean isRouted;

    private int moves;
    private int failedLeaders;
    private int sessionsLost;
    /** The server that failed last. Other servers are asked while it is still named as the leader. */
    private @Nullable HostPort failed;
    /** The server that MOVED named, until the next attempt. */
    private @Nullable HostPort redirect;
    /** Whether the queue of the shard has let this request pass. */
    private boolean admitted;
    /** The session of an admitted write; null without one. */
    private @Nullable WriteSession session;

    private long number;
    /** Of the attempt that is on its way; null unless it needs marks. */
    private ScriptMarks.@Nullable Question marks;
    /** The connection of a command that may wait for its keys. */
    private @Nullable Loan ownConnection;
    /** When a command without a time limit was last at a server. */
    private long servedNanos = System.nanoTime();

    /** Creates a request for the shard that has a hash slot, or else for a shard; -1 for both means any server. */
    KvRequest(KvDispatcher dispatcher, byte[][] args, CommandInfo info, int slot, int shard) {
        super(dispatcher.engine(), args, !info.readOnly(), timeoutMs(dispatcher.config(), info));
        this.dispatcher = dispatcher;
        this.info = info;
        this.slot = slot;
        this.shard = shard;
    }

    private static int timeoutMs(KvClientConfig config, CommandInfo info) {
        return info.waitMs() == CommandInfo.FOR_EVER
                ? NO_DEADLINE
                : (int) Math.min(Integer.MAX_VALUE, config.requestTimeoutMs() + Math.max(0, info.waitMs()));
    }

    byte[] key() {
        return args[info.keyIndex()];
    }

    /** Returns whether this request is a write that is only sent in a session. */
    boolean needsSession() {
        return dispatcher.config().writes() == KvClientConfig.Writes.EXACTLY_ONCE && info.isWrite();
    }

    @Override
    public boolean needsSlotAlone() {
        return false;
    }

    /** Starts the attempts at a shard. */
    @Override
    public void pass(int passed, int owner) {
        shard = owner;
        isRouted = true;
        run();
    }

    /** Lets this request pass the queue of its shard. A write takes a number in the session. */
    void admit(@Nullable WriteSession current) {
        admitted = true;
        if (current != null && needsSession()) {
            session = current;
            number = current.take();
        }
    }

    @Override
    protected void attempt() {
        marks = null;
        giveConnectionBack();
        if (slot >= 0 && info.waits()) {
            shard = dispatcher.routing().owners().shardOf(slot); // No later request waits for this one.
        } else if (slot >= 0 && !isRouted) {
            if (dispatcher.order().admits(this)) {
                turn = dispatcher.order().nextTurn();
                dispatcher.order().enter(slot, turn, this);
            }
            return;
        } else if (!mayHaveHappened() && hasOvertaken()) {
            waitForNewRoute();
            return;
        }
        HostPort server = nextServer();
        if (server == null) {
            retryLater(shard < 0 ? "no server is known yet" : "shard " + shard + " has no servers yet");
            return;
        }
        if (info.waits()) {
            dispatcher.waitingConnections().lend(server, this, this::sendAlone, reason -> notSent(server, reason));
            return;
        }
        dispatcher.connections().commands(server).use((connection, failure) -> {
            if (connection == null) {
                notSent(server, failure == null ? "no connection" : String.valueOf(failure.getMessage()));
            } else if (!isEnded()
                    && (shard < 0 || admitted || dispatcher.queue(shard).admits(this, connection, server))) {
                marks = info.needsMarks() ? dispatcher.marks().ask(server, connection) : null;
                send(
                        connection,
                        server,
                        session == null
                                ? args
                                : session.encode(
                                        number,
                                        key(),
                                        args,
                                        dispatcher.routing().canSplit()));
            }
        });
    }

    private void sendAlone(Loan loan) {
        ownConnection = loan;
        send(loan.client, loan.server(), args);
    }

    private void giveConnectionBack() {
        Loan last = ownConnection;
        if (last != null) {
            ownConnection = null;
            last.giveBack();
        }
    }

    /** A command without a time limit ends only if no server accepts it for the time of a request. */
    @Override
    protected void check(long nowNanos) {
        super.check(nowNanos);
        int timeoutMs = dispatcher.config().requestTimeoutMs();
        if (isInFlight() || info.waitMs() != CommandInfo.FOR_EVER) {
            servedNanos = nowNanos;
        } else if (!isEnded() && nowNanos - servedNanos >= TimeUnit.MILLISECONDS.toNanos(timeoutMs)) {
            fail(KvException.TIMEOUT, "no server has accepted " + this + " within " + timeoutMs + " ms");
        }
    }

    private @Nullable HostPort nextServer() {
        HostPort next = redirect;
        redirect = null;
        if (next != null) {
            return next;
        }
        HostPort leader = shard < 0 ? null : dispatcher.routing().leader(shard);
        if (leader != null && !hasFailed(leader)) {
            return leader;
        }
        HostPort other = dispatcher.routing().other(shard, failed);
        return other != null ? other : leader != null ? leader : failed;
    }

    private boolean hasFailed(HostPort server) {
        return server.equals(failed)
                || dispatcher.connections().commands(server).isFailing();
    }

    /** Asks another server, because this request could not be sent to {@code server}. */
    void notSent(HostPort server, String reason) {
        failed = server;
        retryLater(reason);
    }

    @Override
    protected void connectionLost(HostPort to) {
        failed = to;
    }

    @Override
    protected boolean isRepeatable() {
        return session != null
                || info.repeatable()
                || dispatcher.config().writes() == KvClientConfig.Writes.AT_LEAST_ONCE;
    }

    @Override
    protected void refused(RespValue.Error error, HostPort from) {
        boolean mayBeResult = marks != null && !marks.isGranted();
        if (!mayBeResult && ScriptError.isMarked(error)) {
            received(ScriptError.unmarked(error));
            return;
        }
        ErrorCode code = mayBeResult ? ScriptMarks.guess(error) : ErrorCode.of(error);
        String reason = from + ": " + error.message();
        SlotRange owner = WrongShard.parse(error);
        if (isWrite && (mayBeResult || info.mayWriteBefore(code))) {
            notePossibleEffect();
        }
        if (code == ErrorCode.MOVED) {
            moved(error, from);
        } else if (session != null && owner != null && dispatcher.routing().canSplit()) {
            wrongShard(session, owner, reason);
        } else if (code.isSafeToRepeat()) {
            failed = code == ErrorCode.BUSY ? null : from;
            retryLater(reason);
        } else if (code == ErrorCode.UNKNOWN) {
            outcomeUnknown(error.code(), reason);
        } else if (session != null && code == ErrorCode.SESSIONEXPIRED) {
            sessionExpired(session, reason);
        } else if (session != null && (code == ErrorCode.REPLYDROPPED || code == ErrorCode.ALREADYACKED)) {
            fail(new KvException(error.code(), reason, true));
        } else {
            received(error);
        }
    }

    @Override
    protected void received(RespValue reply) {
        if (!isWrite && hasOvertaken()) {
            waitForNewRoute(); // The server has sent this read on, and has returned the write before it.
        } else {
            complete(reply);
        }
    }

    private boolean hasOvertaken() {
        return isRouted && dispatcher.order().hasOvertaken(slot, turn);
    }

    private void waitForNewRoute() {
        WriteSession old = session;
        ShardQueue queue = dispatcher.queue(shard);
        long unused = number;
        session = null;
        admitted = false;
        isRouted = false;
        failed = null;
        dispatcher.order().reenter(slot, turn, this); // First, because the free number lets later requests start.
        if (old != null) {
            queue.ended(old, unused, false);
        }
    }

    private void moved(RespValue.Error error, HostPort from) {
        if (shard < 0) {
            complete(error);
            return;
        }
        String reason = from + ": " + error.message();
        HostPort leader = Moved.target(error, from);
        if (leader == null) {
            retryLater(reason);
            return;
        }
        dispatcher.routing().moved(shard, leader);
        if (dispatcher.routing().canSplit()) {
            dispatcher.routing().refresh(); // Perhaps the slot has moved, and not the leader.
        }
        if (hasFailed(leader) && ++failedLeaders % ATTEMPTS_PER_FAILED_LEADER != 0) {
            // The server that replied has not noticed yet that the leader is gone.
            failed = leader;
            retryLater(from + " names " + leader + " as the leader, which does not serve");
            return;
        }
        failed = null;
        redirect = leader;
        if (++moves <= MOVES_WITHOUT_PAUSE) {
            attempt();
        } else {
            retryLater(reason);
        }
    }

    /** The last attempt was not executed. An earlier one may have been, and another session would not recognize the repetition. */
    private void sessionExpired(WriteSession old, String reason) {
        session = null;
        admitted = false;
        dispatcher.queue(shard).expired(old);
        if (mayHaveHappened()) {
            fail(KvException.SESSION_EXPIRED, "the session had expired when the write was repeated; " + reason);
        } else if (++sessionsLost == 1) {
            attempt();
        } else {
            retryLater(reason);
        }
    }

    /** The session has stored this refusal, so no copy of the write was executed or will be. It gets a number in another session. */
    private void wrongShard(WriteSession old, SlotRange owner, String reason) {
        dispatcher.routing().moved(owner);
        boolean hasMoved = dispatcher.routing().owners().shardOf(slot) != shard;
        if (!hasMoved) {
            // The session was opened by a key that had moved, so it belongs to another shard.
            dispatcher.queue(shard).expired(old);
        }
        if (hasMoved || ++sessionsLost <= SESSIONS_WITHOUT_PAUSE) {
            waitForNewRoute();
        } else {
            session = null;
            admitted = false;
            retryLater(reason);
        }
    }

    /** Retries after a pause, and refreshes the shard map meanwhile. */
    @Override
    protected void retryLater(String reason) {
        dispatcher.routing().refresh();
        super.retryLater(reason);
    }

    @Override
    protected void ended(@Nullable RespValue reply) {
        giveConnectionBack();
        if (session != null) {
            boolean mayBeLarge = reply == null ? mayHaveHappened() : WriteSession.isLarge(reply);
            dispatcher.queue(shard).ended(session, number, mayBeLarge);
        }
        if (isRouted) {
            isRouted = false;
            dispatcher.order().leave(slot);
        }
    }

    @Override
    protected KvException exception(String code, String text, boolean mayHaveHappened) {
        return new KvException(code, text, mayHaveHappened);
    }
}
