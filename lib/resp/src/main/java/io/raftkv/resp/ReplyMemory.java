package io.raftkv.resp;

import io.netty.channel.Channel;
import io.raftkv.ledger.Account;
import io.raftkv.ledger.Claim;
import io.raftkv.ledger.Tab;
import java.util.ArrayDeque;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Counts the memory that one connection uses for large requests and large replies. {@link UnsentOutput} counts the output that the socket has not accepted.
 *
 * <p>A large reply is created only after its size is reserved, both within the connection's limit and in the server's
 * {@link OutputBudget}. Until then its request is parked. The next reply of the connection may exceed the connection's
 * limit, because all later ones wait for it.
 *
 * <p>The heap of all this is in the account of the budget. A request or a reply that gets no room there in time is refused.
 *
 * <p>Threads: the connection's loop; {@link #tryReserve} and {@link #isSmall} any.
 */
final class ReplyMemory {
    /**
     * While the server's budget is exhausted, a connection with less unread output than this still gets small replies.
     */
    private static final int SMALL_OUTPUT_BYTES = 16 * 1024;

    /** A command that waits for its reply has its arguments, and their encoded form. */
    static final int COPIES_OF_DUE = 2;
    /** So many bytes of messages may always wait behind the replies of a connection. */
    private static final int ALWAYS_HELD_BYTES = 16 * 1024;
    /** The objects that follow a command to its shard and back. */
    private static final int COMMAND_BYTES = 400;

    private final Channel channel;
    private final UnsentOutput output;
    private final BackPressure limits;
    private final OutputBudget server;
    private final Runnable onDrained;
    private final Account account;
    /** The commands without a written reply, and the replies that wait for earlier ones. */
    private final Tab due;
    /** The request that is being received. */
    private long requestHeap;
    /** {@link #requestHeap} while the request has no share of the budget. */
    private long unfinishedHeap;

    private final HeapClaim forRequest;
    private final HeapClaim forReply;
    /** Bytes of large requests and of large replies that are not written to the channel yet. */
    private final AtomicLong reserved = new AtomicLong();

    private final ArrayDeque<PendingReply> parked = new ArrayDeque<>();

    /** Bytes reserved for the request that is being received; 0 if the request is small. */
    private long requestBytes;

    /** Whether that request has the permit, see {@link OutputBudget}. */
    private boolean hasPermit;

    /** The size with which that request must be admitted again after {@link #giveWay}, or 0. */
    private long givenUpBytes;

    /** Whether that request holds heap and waits for the budget. */
    private boolean waitsWithHeap;

    /** Bytes received while the connection was paused. */
    private long keptInputBytes;

    /** Bytes received since {@link #inputNanos}. */
    private int inputBytes;

    private long inputNanos;
    private boolean isInputPaused;
    /** The last result of {@link #mayKeepInput} was false. */
    private boolean lacksInputMemory;

    private boolean isAwaitingServer;

    /** @param onDrained called when other connections have released memory */
    ReplyMemory(Channel channel, UnsentOutput output, BackPressure limits, OutputBudget server, Runnable onDrained) {
        this.channel = channel;
        this.output = output;
        this.limits = limits;
        this.server = server;
        this.onDrained = onDrained;
        this.account = server.account();
        this.due = account.tab();
        this.forRequest = new HeapClaim(account);
        this.forReply = new HeapClaim(account);
    }

    /** Returns whether a reply needs no reservation. The number of such replies is limited. */
    boolean isSmall(long bytes) {
        return bytes <= limits.maxBytes() / limits.maxReplies();
    }

    long maxReplyBytes() {
        return server.maxItemBytes();
    }

    /**
     * Returns whether the connection must accept no more commands. The request that is being received does not count,
     * so that it cannot stop itself.
     */
    boolean isUsedUp() {
        return reserved.get() - requestBytes >= limits.maxBytes()
                || server.isFull() && Math.max(output.bytes(), output.countedBytes()) > SMALL_OUTPUT_BYTES;
    }

    /**
     * Reserves memory for a reply.
     *
     * @param copies how often it is in the heap
     * @param isNext whether it is the connection's next reply
     */
    boolean tryReserve(long bytes, int copies, boolean isNext) {
        if (!account.tryTake(copies * bytes)) {
            return false;
        }
        boolean fits = tryBudget(bytes, isNext);
        if (!fits) {
            account.release(copies * bytes);
        }
        return fits;
    }

    private boolean tryBudget(long bytes, boolean isNext) {
        long all = reserved.addAndGet(bytes);
        long unsent = output.bytes();
        boolean fits = isNext || all + unsent <= limits.maxBytes() || all == bytes && unsent == 0;
        if (fits && server.tryTake(bytes, isNext)) {
            return true;
        }
        reserved.addAndGet(-bytes);
        return false;
    }

    /** Counts the commands that are due. Small changes count only if {@code isExact}. */
    void countDue(ReplyQueue replies, boolean isExact) {
        // The first command may be blocked for hours, and has no reply meanwhile.
        PendingReply first = replies.head();
        long queued = replies.bytes() - (first == null ? 0 : first.expected);
        long bytes = COPIES_OF_DUE * queued + (long) COMMAND_BYTES * replies.count();
        if (isExact) {
            due.set(bytes);
        } else {
            due.follow(bytes);
        }
    }

    /** Counts a due command beyond the {@link #end} of its connection. Returns the heap that the caller must release. */
    long keepDue(long requestBytes) {
        long bytes = COPIES_OF_DUE * requestBytes + COMMAND_BYTES;
        account.add(bytes);
        return bytes;
    }

    /** Returns whether the heap has room for further commands, beside those that are due. */
    boolean hasHeap() {
        return account.hasRoomFor(COMMAND_BYTES);
    }

    /** Returns whether further messages may wait behind a reply. Messages cannot be refused, so passing load does not count. */
    boolean mayHoldMessages(long heldBytes) {
        return heldBytes < ALWAYS_HELD_BYTES || account.hasLastingRoomFor(COMMAND_BYTES);
    }

    /** Releases the memory of a reply that was written or dropped. */
    void release(long bytes) {
        // A written reply is flushed later. Meanwhile its memory must not be given to the replies of other connections.
        output.count();
        reserved.addAndGet(-bytes);
        server.add(-bytes);
    }

    /** Parks a request until there is memory for its reply. */
    void park(PendingReply reply, @Nullable PendingReply next) {
        parked.add(reply);
        resume(next);
    }

    /**
     * Continues the parked requests for which there is memory now.
     *
     * @param next the connection's next reply, or null
     */
    void resume(@Nullable PendingReply next) {
        if (!output.isWritable()) {
            forReply.cancel(); // Other work must not give way to a client that does not read.
        }
        if (parked.isEmpty() || next != null && next.isParked() && (!output.isWritable() || !resume(next, true))) {
            return;
        }
        for (PendingReply reply = parked.peek(); reply != null; reply = parked.peek()) {
            if (reply.isParked() && !resume(reply, false)) {
                return;
            }
            parked.remove();
        }
    }

    private boolean resume(PendingReply reply, boolean isNext) {
        if (isNext) {
            return resumeNext(reply);
        }
        // Later replies need not wait at the server: they are tried again after the earlier ones were sent.
        boolean fits = tryReserve(reply.wanted(), reply.copies(), false);
        if (fits) {
            reply.resume();
        }
        return fits;
    }

    private boolean resumeNext(PendingReply reply) {
        long bytes = reply.copies() * reply.wanted();
        Claim.Outcome outcome = forReply.take(bytes, reply.heap);
        if (outcome == Claim.Outcome.REFUSED) {
            reply.refuse("OOM there is no memory for the reply: " + account.refusal(bytes));
            return true;
        } else if (outcome == Claim.Outcome.WAITING) {
            awaitHeap();
        } else if (tryBudget(reply.wanted(), true)) {
            reply.resume();
            return true;
        } else {
            account.release(bytes);
            awaitServer();
        }
        return false;
    }

    private void awaitHeap() {
        awaitServer();
        server.pollSoon(channel.eventLoop());
    }

    /** Notes that this connection needs memory. Only then does the server close connections that hold memory without progress. */
    void awaitServer() {
        if (!isAwaitingServer) {
            isAwaitingServer = true;
            server.await(() -> channel.eventLoop().execute(() -> {
                isAwaitingServer = false;
                onDrained.run();
            }));
        }
    }

    /**
     * Reserves a share of the budget for a large request, before its bytes are read. A request that has a share waits only for the permit and
     * for heap. The owner of the permit waits only for heap, and a {@link Claim} always ends.
     */
    boolean admit(long bytes) {
        boolean needsPermit = bytes > OutputBudget.USUAL_REQUEST_BYTES;
        long more = Math.min(bytes, OutputBudget.USUAL_REQUEST_BYTES) - requestBytes;
        boolean fits = needsPermit ? server.tryTakePermit(more) : server.tryTake(more, false);
        setWaitsWithHeap(!fits && requestHeap > 0);
        if (!fits) {
            awaitServer();
            return false;
        }
        reserved.addAndGet(more);
        requestBytes += more;
        hasPermit = needsPermit;
        countUnfinished();
        inputBegins();
        return true;
    }

    private void setWaitsWithHeap(boolean waits) {
        if (waits != waitsWithHeap) {
            waitsWithHeap = waits;
            server.countWaitingWithHeap(waits ? 1 : -1);
        }
    }

    /** Takes heap for the request that is being received, before its bytes are read. It then has {@code bytes} in all. */
    Claim.Outcome admitToHeap(long bytes) {
        if (givenUpBytes > 0 && !admit(givenUpBytes)) {
            return Claim.Outcome.WAITING;
        }
        givenUpBytes = 0;
        Claim.Outcome outcome = forRequest.take(bytes - requestHeap, requestHeap);
        if (outcome == Claim.Outcome.GRANTED) {
            requestHeap = bytes;
            countUnfinished();
            inputBegins();
        } else if (outcome == Claim.Outcome.WAITING) {
            giveWay();
            awaitHeap();
        }
        return outcome;
    }

    /**
     * A request with a large value takes its share before its heap, and one with many arguments after its first heap. Each would wait for the
     * other until the claim is refused. So a request without heap gives its share back. Its claim stays, and still makes room.
     */
    private void giveWay() {
        if (requestHeap == 0 && requestBytes > 0 && server.tryTakeBack(requestBytes, hasPermit)) {
            givenUpBytes = takePermit() ? Long.MAX_VALUE : requestBytes;
            reserved.addAndGet(-takeRequest());
        }
    }

    private void countUnfinished() {
        long bytes = requestBytes == 0 ? requestHeap : 0;
        account.addUnfinished(bytes - unfinishedHeap);
        unfinishedHeap = bytes;
    }

    /** Returns why a request of so many bytes of heap was refused. */
    String refusal(long bytes) {
        return account.refusal(bytes);
    }

    /**
     * Returns the heap that the complete request keeps, besides what {@link #countDue} counts. The caller must release it.
     *
     * @param neededBytes the heap of all its copies
     * @param queuedBytes of the request in the {@link ReplyQueue}
     */
    long takeRequestHeap(long neededBytes, long queuedBytes) {
        long kept = Math.max(0, Math.min(requestHeap, neededBytes) - COPIES_OF_DUE * queuedBytes);
        if (requestHeap > 0) {
            releaseHeap(requestHeap - kept);
            requestHeap = 0;
            countUnfinished();
        }
        return kept;
    }

    void releaseHeap(long bytes) {
        account.release(bytes);
        server.wakeSome();
    }

    /** The client cannot complete its request until {@link #inputContinues}. */
    void inputPauses() {
        isInputPaused = true;
    }

    void inputContinues() {
        isInputPaused = false;
        inputBegins();
    }

    /** Starts the measurement of the client's progress: from now on it can send the request. */
    private void inputBegins() {
        inputBytes = 0;
        inputNanos = System.nanoTime();
    }

    private boolean holdsRequest() {
        return requestBytes > 0 || requestHeap > 0;
    }

    /** Counts received bytes. */
    void inputArrived(int bytes) {
        if (holdsRequest()) {
            inputBytes += bytes;
            if (inputBytes >= UnsentOutput.MIN_PROGRESS_BYTES) {
                inputBegins();
            }
        }
    }

    /**
     * Reserves memory for input of a paused connection. When a client closes its output, native sockets read all input
     * at once, which can be some megabytes.
     */
    boolean keepInput(int bytes) {
        boolean fits = server.tryKeepInput(bytes);
        if (fits) {
            keptInputBytes += bytes;
        }
        return fits;
    }

    /** Returns whether a paused connection may read more input. If not, {@link #onDrained} is called later. */
    boolean mayKeepInput() {
        lacksInputMemory = !server.hasRoomForInput();
        if (lacksInputMemory) {
            awaitServer();
        }
        return !lacksInputMemory;
    }

    /** Returns whether the connection has stopped to read a pipeline, because there was no memory for it. */
    boolean lacksInputMemory() {
        return lacksInputMemory && keptInputBytes > 0;
    }

    long keptInput() {
        return keptInputBytes;
    }

    /** Releases memory of {@link #keepInput}. */
    void releaseInput(long bytes) {
        keptInputBytes -= bytes;
        server.releaseInput(bytes);
    }

    /** Returns the memory reserved for the request, which is complete. The caller must release it. */
    long takeRequest() {
        long bytes = requestBytes;
        requestBytes = 0;
        return bytes;
    }

    /** Returns whether the complete request has the permit. If so, the caller must release it. */
    boolean takePermit() {
        boolean had = hasPermit;
        hasPermit = false;
        return had;
    }

    void dropRequest() {
        forRequest.cancel();
        setWaitsWithHeap(false);
        givenUpBytes = 0;
        releaseHeap(requestHeap);
        requestHeap = 0;
        countUnfinished();
        release(takeRequest());
        if (takePermit()) {
            server.releasePermit();
        }
    }

    OutputBudget budget() {
        return server;
    }

    /**
     * Returns whether the client holds memory without progress: for {@code forNanos}, it has read less than
     * {@link UnsentOutput#MIN_PROGRESS_BYTES} of its replies and sent as little, or it has sent less than that of an incomplete request.
     */
    boolean isStalled(long forNanos) {
        return output.isStalled(forNanos, keptInputBytes)
                || holdsRequest() && !isInputPaused && System.nanoTime() - inputNanos > forNanos;
    }

    /** Releases the memory of a closed connection. Replies that are still to come release theirs later. */
    void end() {
        output.end();
        forReply.cancel();
        due.set(0);
        dropRequest();
        releaseInput(keptInputBytes);
        parked.clear();
    }
}
