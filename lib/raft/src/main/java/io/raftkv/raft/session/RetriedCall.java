package io.raftkv.raft.session;

import io.raftkv.raft.Completion;
import io.raftkv.raft.EventLoop;
import io.raftkv.raft.RaftException;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Repeats a request until it succeeds, its time-out passes or its loop ends, one attempt at a time, with growing pauses. Use it
 * only for requests that may be executed twice: reads, and commands that a {@link SessionMachine} executes once.
 *
 * <p>{@link RaftSession} is built on this class. A server that serves clients while another one leads uses it with
 * {@link io.raftkv.raft.RaftGroup#forward}.
 *
 * <p>Threads: the loop passed to the constructor; the methods of {@link Completion} any.
 */
public abstract class RetriedCall implements Completion {
    private static final long FIRST_PAUSE_NANOS = 5_000_000;
    private static final int MAX_DOUBLINGS = 6;

    private final EventLoop loop;
    private final long seed;
    private final int timeoutMs;
    private EventLoop.@Nullable Scheduled deadline;
    private EventLoop.@Nullable Scheduled retry;
    private @Nullable RaftException refusal;
    private int attempts;
    private boolean isUnderWay;
    private boolean mayBeDone;
    private boolean isEnded;

    /**
     * @param timeoutMs milliseconds from {@link #start} until the call fails
     * @param seed varies the pauses between calls
     */
    protected RetriedCall(EventLoop loop, int timeoutMs, long seed) {
        this.loop = loop;
        this.timeoutMs = timeoutMs;
        this.seed = seed;
    }

    /** Makes one attempt and passes this object as its {@link Completion}. */
    protected abstract void attempt();

    /**
     * Returns the reason for another attempt after {@code result}, or null if the call ends with this result. {@link
     * RaftException.OutcomeUnknown} counts for {@link #mayBeDone}.
     */
    protected @Nullable RaftException refusal(@Nullable Object result) {
        return null;
    }

    /** Returns whether the call ends with {@code failure} before its time-out. */
    protected boolean isFinal(RaftException failure) {
        return false;
    }

    /** Called when the time has run out. Returns for how many more milliseconds the call waits; 0 to let it fail. */
    protected int overtimeMs() {
        return 0;
    }

    /** Returns the shortest pause after the last {@link #refusal}, in milliseconds. */
    protected int leastPauseMs() {
        return 0;
    }

    /** Called once if the call has succeeded. */
    protected abstract void ended(@Nullable Object result);

    /**
     * Called once if the call has failed. The failure is {@link RaftException.OutcomeUnknown} if an attempt may have
     * succeeded.
     */
    protected abstract void gaveUp(RaftException failure);

    /** Starts the call with its first attempt. */
    public final void start() {
        waitUpTo(timeoutMs);
        if (!isEnded) {
            tryOnce();
        }
    }

    /** Lets the time-out begin again, because the request waits for something that may take longer. */
    protected final void restartTimeout() {
        if (!isEnded && deadline != null) {
            deadline.cancel();
            waitUpTo(timeoutMs);
        }
    }

    private void waitUpTo(int ms) {
        deadline = loop.schedule(TimeUnit.MILLISECONDS.toNanos(ms), this::outOfTime, this::loopEnded);
    }

    private void loopEnded() {
        String why = "the event loop of this call has ended";
        giveUp(mayBeDone() ? new RaftException.OutcomeUnknown(why) : new RaftException.Stopped(why));
    }

    private void tryOnce() {
        attempts++;
        isUnderWay = true;
        attempt();
    }

    /** Makes the next attempt immediately if the call waits for it, for example because there is a new leader. */
    public final void retryNow() {
        if (!isEnded && !isUnderWay && retry != null) {
            retry.cancel();
            tryOnce();
        }
    }

    final boolean isEnded() {
        return isEnded;
    }

    /** Returns whether the present attempt is not the first one. */
    public final boolean isRepeated() {
        return attempts > 1;
    }

    /** Returns whether any attempt may have been executed, including the present one. */
    public final boolean mayBeDone() {
        return mayBeDone || isUnderWay;
    }

    @Override
    public final void succeeded(@Nullable Object result) {
        onLoop(() -> attemptSucceeded(result));
    }

    @Override
    public final void failed(RaftException failure) {
        onLoop(() -> attemptFailed(failure));
    }

    private void onLoop(Runnable task) {
        try {
            loop.runInLoop(task);
        } catch (RejectedExecutionException loopEnded) {
            // The end of the loop also ends this call, see start.
        }
    }

    private void attemptSucceeded(@Nullable Object result) {
        isUnderWay = false;
        if (isEnded) {
            return;
        }
        refusal = refusal(result);
        if (refusal == null) {
            end();
            ended(result);
        } else {
            mayBeDone |= refusal instanceof RaftException.OutcomeUnknown;
            pause(TimeUnit.MILLISECONDS.toNanos(leastPauseMs()));
        }
    }

    private void attemptFailed(RaftException failure) {
        isUnderWay = false;
        if (isEnded) {
            return;
        }
        if (failure instanceof RaftException.OutcomeUnknown) {
            mayBeDone = true;
        } else {
            refusal = failure;
        }
        if (isFinal(failure)) {
            giveUp(failure);
        } else {
            pause(failure instanceof RaftException.Busy busy ? TimeUnit.MILLISECONDS.toNanos(busy.retryAfterMs()) : 0);
        }
    }

    /**
     * Schedules the next attempt, after 50 to 100 % of a pause that doubles. So clients that lost the same leader do
     * not return all at once.
     */
    private void pause(long atLeastNanos) {
        long longest = FIRST_PAUSE_NANOS << Math.min(attempts, MAX_DOUBLINGS);
        long mixed = (seed + attempts) * 0x9E3779B97F4A7C15L;
        long nanos = longest / 2 + (mixed >>> 1) % (longest / 2);
        retry = loop.schedule(Math.max(atLeastNanos, nanos), this::tryOnce);
    }

    private void outOfTime() {
        if (isEnded) {
            return;
        }
        int overtimeMs = overtimeMs();
        if (overtimeMs > 0) {
            waitUpTo(overtimeMs);
            return;
        }
        RaftException last = refusal;
        giveUp(
                mayBeDone() || last == null
                        ? new RaftException.OutcomeUnknown(
                                "no reply within " + timeoutMs + " ms, after " + attempts + " attempts")
                        : last);
    }

    /** Ends the call with a failure, unless it has ended already. */
    public final void giveUp(RaftException failure) {
        if (!isEnded) {
            end();
            gaveUp(failure);
        }
    }

    private void end() {
        isEnded = true;
        if (deadline != null) {
            deadline.cancel();
        }
        if (retry != null) {
            retry.cancel();
        }
    }
}
