package io.raftkv.kvclient;

import io.raftkv.client.ClientRequest;
import io.raftkv.config.HostPort;
import io.raftkv.kvclient.AcrossStep.Kind;
import io.raftkv.kvclient.OwnConnections.Loan;
import io.raftkv.protocol.ErrorCode;
import io.raftkv.resp.RespValue;
import java.util.BitSet;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * One command across hash slots, or one step of a transaction, with all its attempts. It has a connection of its own, which has sent RKV.ACROSS.
 *
 * <p>Any server can execute the request, and follows failovers and splits by itself. The first attempt goes to the leader of the first key.
 * The sessions of a write belong to that server, so no other server would recognize a repetition. So a write of unknown outcome fails.
 *
 * <p>Threads: the client's event loop.
 */
final class AcrossRequest extends ClientRequest implements SlotOrder.Entrant {
    private final KvDispatcher dispatcher;
    private final AcrossStep step;
    private final AcrossLink link;
    /** False for a blocking call: its thread makes no later call before the end, and the calls of other threads have no order. */
    private final boolean holdsSlots;
    /** The slots in which later requests wait for this one. */
    private final BitSet held = new BitSet();

    /** The slots in which earlier requests are open; -1 until this one has a turn. */
    private int awaitedSlots = -1;

    private boolean hasShutOrder;
    private boolean hasLeft;
    /** The server of this attempt. */
    private @Nullable HostPort asked;
    /** The server that failed last. */
    private @Nullable HostPort failed;
    /** The first error among the replies to {@link AcrossStep#before}, in this attempt. */
    private RespValue.@Nullable Error firstError;

    AcrossRequest(KvDispatcher dispatcher, AcrossStep step, AcrossLink link, boolean holdsSlots) {
        super(
                dispatcher.engine(),
                step.last(),
                step.isWrite(),
                dispatcher.config().requestTimeoutMs());
        this.dispatcher = dispatcher;
        this.step = step;
        this.link = link;
        this.holdsSlots = holdsSlots;
    }

    @Override
    public boolean needsSlotAlone() {
        return true;
    }

    @Override
    public void pass(int slot, int shard) {
        if (holdsSlots && !hasLeft) {
            held.set(slot);
        } else {
            dispatcher.order().leave(slot);
        }
        if (--awaitedSlots == 0 && !hasLeft) {
            run();
        }
    }

    @Override
    protected void attempt() {
        if (awaitedSlots < 0 && waitsForTurn()) {
            return;
        }
        Loan current = link.current();
        if (step.kind() == Kind.EXEC && link.hasLostWatches()) {
            complete(RespValue.nil());
        } else if (current != null) {
            begin(current);
        } else {
            borrow();
        }
    }

    /** Takes a place in the order. Returns whether the order starts the first attempt. */
    private boolean waitsForTurn() {
        SlotOrder order = dispatcher.order();
        if (!order.admits(this)) {
            return true;
        }
        hasShutOrder = holdsSlots && step.isOnAllKeys();
        if (hasShutOrder) {
            order.shut();
        }
        BitSet slots = holdsSlots && !hasShutOrder ? step.slots() : order.inUse(step.slots());
        awaitedSlots = slots.cardinality();
        long turn = order.nextTurn();
        slots.stream().forEach(slot -> order.enter(slot, turn, this));
        return !slots.isEmpty();
    }

    private void borrow() {
        HostPort server = nextServer();
        if (server == null) {
            retryLater("no server is known yet");
        } else {
            link.connections.lend(server, this, this::begin, reason -> notExecuted(server, reason));
        }
    }

    private @Nullable HostPort nextServer() {
        Routing routing = dispatcher.routing();
        int shard = step.firstSlot() < 0 ? -1 : routing.owners().shardOf(step.firstSlot());
        HostPort leader = shard < 0 ? null : routing.leader(shard);
        if (leader != null
                && !leader.equals(failed)
                && !dispatcher.connections().commands(leader).isFailing()
                && !dispatcher.connections().questions(leader).isFailing()) {
            return leader;
        }
        HostPort avoided = failed != null ? failed : leader;
        HostPort other = routing.other(shard, avoided);
        return other != null ? other : avoided;
    }

    private void begin(Loan loan) {
        link.begin(loan);
        asked = loan.server();
        firstError = null;
        if (!loan.spansSlots) {
            prepare(loan, "RKV.ACROSS", () -> {
                loan.spansSlots = true;
                begin(loan);
            });
        } else if (step.kind() == Kind.EXEC) {
            prepare(loan, "MULTI", () -> sendStep(loan));
        } else {
            sendStep(loan);
        }
    }

    /** Waits for the reply before anything else is sent. After a refused MULTI, the server would execute the commands one by one. */
    private void prepare(Loan loan, String command, Runnable then) {
        loan.client.send(command).whenComplete((reply, failure) -> {
            if (hasLeft || isEnded()) {
                return;
            }
            if (reply == null) {
                notExecuted(loan.server(), loan.server() + ": " + failure.getMessage());
            } else if (!(reply instanceof RespValue.Error error)) {
                then.run();
            } else if (ErrorCode.of(error) == ErrorCode.ERR) {
                // The server has too many clients, or has not received the new feature level yet.
                notExecuted(loan.server(), loan.server() + ": " + error.message());
            } else if (ErrorCode.of(error) == ErrorCode.NOPERM && isWholeOnAnyConnection()) {
                sendStep(loan); // Releases up to 0.4 needed no right to RKV.ACROSS for it.
            } else {
                refused(error, loan.server());
            }
        });
    }

    private boolean isWholeOnAnyConnection() {
        return step.isOnAllKeys() && (isWrite || dispatcher.routing().hasOneServer());
    }

    private void sendStep(Loan loan) {
        for (byte[][] command : step.before()) {
            // The last command reports a broken connection.
            loan.client.send(command).thenAccept(reply -> {
                if (firstError == null && reply instanceof RespValue.Error error) {
                    firstError = error;
                }
            });
        }
        loan.awaitsOutcome = isWrite;
        send(loan.client, loan.server(), args);
    }

    private void notExecuted(HostPort server, String reason) {
        failed = server;
        retryLater(reason);
    }

    @Override
    protected void received(RespValue reply) {
        if (firstError != null && step.kind() == Kind.WATCH) {
            refused(firstError, Objects.requireNonNull(asked));
        } else {
            complete(reply);
        }
    }

    @Override
    protected void refused(RespValue.Error last, HostPort from) {
        boolean isConsequence = step.kind() == Kind.WATCH || last.code().equals("EXECABORT");
        RespValue.Error error = firstError != null && isConsequence ? firstError : last;
        ErrorCode code = ErrorCode.of(error);
        String reason = from + ": " + error.message();
        if (isWrite && step.isOnAllKeys() && code == ErrorCode.TRYAGAIN) {
            notePossibleEffect(); // FLUSHALL may have reached some shards.
        }
        if (code.isSafeToRepeat() && (step.kind() == Kind.COMMAND || code != ErrorCode.MOVED)) {
            notExecuted(from, reason);
        } else if (code == ErrorCode.UNKNOWN || code == ErrorCode.REPLYDROPPED && !isWrite) {
            outcomeUnknown(error.code(), reason);
        } else if (code == ErrorCode.REPLYDROPPED) {
            fail(new KvException(error.code(), reason, true));
        } else {
            complete(error);
        }
    }

    @Override
    protected void connectionLost(HostPort to) {
        failed = to;
    }

    @Override
    protected boolean isRepeatable() {
        return !isWrite || step.isOnAllKeys() && dispatcher.config().writes() == KvClientConfig.Writes.AT_LEAST_ONCE;
    }

    /** Retries on another connection, and refreshes the shard map meanwhile. */
    @Override
    protected void retryLater(String reason) {
        if (!hasLeft) {
            link.drop();
            dispatcher.routing().refresh();
            super.retryLater(reason);
        }
    }

    @Override
    protected void expired() {
        dispatcher.routing().refresh(); // The server may be cut off from the others.
        String whyNotSent = awaitedSlots != 0
                ? "none, because earlier calls for its hash slots are open"
                : "no connection was ready; all " + KvDispatcher.ACROSS_CONNECTIONS + " to the server may be in use";
        fail(KvException.TIMEOUT, noReply(whyNotSent));
    }

    @Override
    protected void ended(@Nullable RespValue reply) {
        hasLeft = true;
        dispatcher.engine().run(() -> free(reply)); // A closed client ends a new request on the caller's thread.
    }

    private void free(@Nullable RespValue reply) {
        if (reply == null || step.kind() == Kind.EXEC && reply.isError()) {
            link.drop();
        } else if (step.kind() == Kind.WATCH) {
            link.keep();
        } else {
            link.finish();
        }
        held.stream().forEach(dispatcher.order()::leave);
        if (hasShutOrder) {
            dispatcher.order().reopen();
        }
    }

    @Override
    protected KvException exception(String code, String text, boolean mayHaveHappened) {
        return new KvException(code, text, mayHaveHappened);
    }
}
