package io.raftkv.kvserver.plain;

import io.raftkv.kvserver.command.Command;
import io.raftkv.kvserver.command.Queued;
import io.raftkv.kvserver.plain.Sessions.Session;
import io.raftkv.kvserver.shard.request.BlockingCall;
import io.raftkv.protocol.ErrorCode;
import io.raftkv.raft.EventLoop;
import io.raftkv.raft.RaftException;
import io.raftkv.resp.Reply;
import io.raftkv.resp.RespValue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A command that waits at the leader until its keys have something for it, such as BLPOP on an empty list. If the leader changes, the command
 * waits at the next one. There it has its place by the time for which it has waited.
 *
 * <p>The leader executes the command in a session. So an element that was taken arrives, even if the leader has stopped meanwhile.
 *
 * <p>Threads: one event loop.
 */
public final class WaitingCommand {
    /** How long a command waits at the leader before it asks again. Shorter than the time-out of a {@link LeaderCall}. */
    private static final long MAX_MS = 30_000;
    /** The least time between two attempts without a result. */
    private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

    private final Sessions sessions;
    private final EventLoop loop;
    private final LeaderLink link;
    private final boolean isWrite;
    private final boolean hasDeadline;
    private final long startNanos;
    private final long timeoutMs;
    private final Reply reply;
    private final Consumer<RespValue> result;
    private final long id;

    private Queued command;
    /** The present attempt, or null. */
    private @Nullable LeaderCall call;
    /** What the client gets in place of further waiting; null to wait. */
    private @Nullable RespValue end;

    private boolean hasResult;

    WaitingCommand(
            Sessions sessions,
            EventLoop loop,
            LeaderLink link,
            Queued command,
            long timeoutMs,
            Reply reply,
            Consumer<RespValue> result) {
        this.sessions = sessions;
        this.loop = loop;
        this.link = link;
        this.command = command;
        this.isWrite = command.command().isWrite();
        this.hasDeadline = timeoutMs != Command.Timeout.NONE;
        this.startNanos = loop.nowNanos();
        this.timeoutMs = timeoutMs;
        this.reply = reply;
        this.result = result;
        this.id = link.nextWait();
    }

    /** Begins to wait. */
    public void start() {
        if (command.command().meansPresentState(command.args())) {
            LeaderCall.repeat(link, loop, new ShardWork.Fix(command), reply, this::fixed);
        } else {
            tryAgain();
        }
    }

    /** Later attempts must not mean a later state. */
    private void fixed(RespValue args) {
        if (args instanceof RespValue.Array array) {
            byte[][] fixed = array.items().stream()
                    .map(arg -> ((RespValue.Bulk) arg).bytes())
                    .toArray(byte[][]::new);
            command = new Queued(command.database(), command.command(), fixed);
            tryAgain();
        } else {
            finish(args);
        }
    }

    /** Ends the waiting. If the command is taking something just now, the client gets this instead of {@code value}. */
    public void end(RespValue value) {
        LeaderCall attempt = call;
        if (end != null) {
            return;
        }
        end = value;
        link.endWaiting(id, reply.connection().hasClientLeft());
        if (attempt == null) {
            finish(value);
        } else if (isWrite && attempt.mayBeDone()) {
            attempt.retryNow();
        } else {
            attempt.giveUp(new RaftException.Busy("the client waits no longer", 0));
        }
    }

    private void finish(RespValue value) {
        if (!hasResult) {
            hasResult = true;
            result.accept(value);
        }
    }

    private void tryAgain() {
        if (hasResult) {
            return;
        } else if (isWrite) {
            sessions.take(link, reply, this::run, this::finish);
        } else {
            run(Session.NONE);
        }
    }

    private void run(Session session) {
        if (hasResult) {
            sessions.release(session, false);
            return;
        }
        long attemptNanos = loop.nowNanos();
        long sequence = isWrite ? ++session.sequence : 1;
        Supplier<ShardWork> work = () -> work(session, sequence);
        call = new SessionCall(
                sessions, session, link, loop, work, reply, this::sessionExpired, value -> ended(value, attemptNanos));
        call.start();
    }

    private void sessionExpired() {
        call = null;
        tryAgain();
    }

    private void ended(RespValue value, long attemptNanos) {
        call = null;
        boolean isInVain = value.isNull() || ErrorCode.of(value) == ErrorCode.TRYAGAIN;
        long largeBytes = ShardWork.Read.bytesOfLarge(value);
        if (largeBytes > 0) {
            if (reply.reserve(largeBytes, this::tryAgain, this::finish)) {
                tryAgain();
            }
        } else if (isInVain && end != null) {
            finish(end);
        } else if ((value.isNull() || value.equals(SessionCall.NOT_DONE)) && remainingMs() > 0) {
            long pause = Math.max(0, PAUSE_NANOS - (loop.nowNanos() - attemptNanos));
            loop.schedule(pause, this::tryAgain);
        } else {
            finish(value.isNull() ? BlockingCall.TIMED_OUT : value);
        }
    }

    private ShardWork work(Session session, long sequence) {
        // Once the client wants no more, the command is executed only if its keys have something at once.
        long ms = end != null ? 1 : Math.max(1, Math.min(MAX_MS, remainingMs()));
        boolean isRepeated = isWrite && call != null && call.isRepeated();
        return new ShardWork.Wait(id, session.token, sequence, isRepeated, waitedMs(), ms, command);
    }

    /** Returns the command, without arguments that mean the present state if it has waited. */
    Queued command() {
        return command;
    }

    /** Returns the time-out with which the command continues at another shard. */
    long timeoutLeftMs() {
        return hasDeadline ? Math.max(1, remainingMs()) : Command.Timeout.NONE;
    }

    private long waitedMs() {
        return TimeUnit.NANOSECONDS.toMillis(loop.nowNanos() - startNanos);
    }

    private long remainingMs() {
        return hasDeadline ? timeoutMs - waitedMs() : Long.MAX_VALUE;
    }
}
