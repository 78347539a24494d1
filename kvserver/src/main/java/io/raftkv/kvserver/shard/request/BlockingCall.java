package io.raftkv.kvserver.shard.request;

import io.raftkv.kvserver.command.Args;
import io.raftkv.kvserver.command.Command;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.engine.DamagedPageException;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.engine.TooManyStepsException;
import io.raftkv.kvserver.engine.View;
import io.raftkv.kvserver.engine.WrongTypeException;
import io.raftkv.raft.EventLoop;
import io.raftkv.resp.RespValue;
import java.util.Arrays;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A command that waits until its keys have something for it. This is the part of a {@link Request} that only blocking commands need.
 *
 * <p>Threads: the loop of the shard, except {@link #end}.
 */
public final class BlockingCall implements ShardRead {
    /** What a client gets when its time is over, whatever the command is. As in Redis. */
    public static final RespValue TIMED_OUT = RespValue.nullArray();

    private static final Logger LOG = LoggerFactory.getLogger(BlockingCall.class);
    private static final int HEAP_BYTES = 256;
    private static final int HEAP_BYTES_PER_ARGUMENT = 24;
    /** A {@link KeyLine} with its two trees, its entry in the table, and the objects of the key. */
    private static final int HEAP_BYTES_PER_KEY = 320;

    private final Command command;
    private final Command.Blocking blocking;
    private final int database;
    private final DatabaseKey[] keys;
    private final int level;
    private final long timeoutMs;
    private final long maxReplyBytes;
    private byte[][] args;
    private boolean isFixed;
    /** When the client began to wait; valid after {@link #arrived}. */
    private long sinceNanos;

    private boolean hasArrived;
    private long waitedMs;
    private volatile boolean isRepeated;

    /**
     * Whether the keys had nothing at some time since the command arrived. Without this, the command must not reply that its time is over: an
     * element may have been there all the time.
     */
    boolean hasFoundNothing;

    /** The reply in place of further waiting; null to wait. */
    private volatile @Nullable RespValue end;

    // The following fields belong to BlockedRequests.

    boolean isWaiting;
    /** When the time is over; valid after the first wait, if there is a limit. */
    long deadlineNanos;
    /** Whether {@link #deadlineNanos} is valid. */
    boolean hasDeadline;

    EventLoop.@Nullable Scheduled timer;

    /** Looks at the keys again when time alone may have made the command ready. */
    EventLoop.@Nullable Scheduled alarm;
    /** The key from which this command is taking something, or null. */
    @Nullable
    DatabaseKey takesFrom;
    /** See {@link BlockedRequests}. */
    long triedAtChange = -1;

    /**
     * @param command a blocking command
     * @param timeoutMs more than 0, or {@link Command.Timeout#NONE}
     */
    public BlockingCall(
            Command command,
            Command.Blocking blocking,
            int database,
            Key[] keys,
            byte[][] args,
            int level,
            long timeoutMs,
            long maxReplyBytes) {
        this.command = command;
        this.blocking = blocking;
        this.database = database;
        this.keys = Arrays.stream(keys)
                .limit(blocking.hasDestination() ? 1 : keys.length)
                .map(key -> new DatabaseKey(database, key))
                .toArray(DatabaseKey[]::new);
        this.args = args;
        this.level = level;
        this.timeoutMs = timeoutMs;
        this.maxReplyBytes = maxReplyBytes;
    }

    /**
     * Notes that the client has waited for so long already, perhaps at another leader.
     *
     * @param newIsRepeated see {@link #isRepeated}
     */
    public void hasWaited(long ms, boolean newIsRepeated) {
        waitedMs = ms;
        isRepeated = newIsRepeated;
    }

    /**
     * Returns whether an earlier request for the same write may have been executed, or may still wait. Then this one must not end without being
     * executed: the earlier request could take something later, whose reply would be lost.
     */
    public boolean isRepeated() {
        return isRepeated;
    }

    /** Notes that no reply can reach the client. So the command may end without being executed. Threads: any. */
    public void forgetEarlierRequests() {
        isRepeated = false;
    }

    /** Notes that the shard has received the command. Only the first call counts. */
    void arrived(long nowNanos) {
        if (!hasArrived) {
            hasArrived = true;
            sinceNanos = nowNanos - TimeUnit.MILLISECONDS.toNanos(waitedMs);
        }
    }

    /** Returns when the client began to wait. This decides its place among the others. */
    long sinceNanos() {
        return sinceNanos;
    }

    /** Returns the keys for which this command waits. */
    public DatabaseKey[] keys() {
        return keys;
    }

    public int database() {
        return database;
    }

    Command command() {
        return command;
    }

    /** Returns the longest time to wait, or {@link Command.Timeout#NONE}. */
    long timeoutMs() {
        return timeoutMs;
    }

    /** Returns the approximate bytes in the heap. */
    int bytes() {
        long bytes = HEAP_BYTES + (long) HEAP_BYTES_PER_KEY * keys.length;
        for (byte[] arg : args) {
            bytes += HEAP_BYTES_PER_ARGUMENT + arg.length;
        }
        return (int) Math.min(bytes, Integer.MAX_VALUE / 2);
    }

    /**
     * Returns whether the command can reply now. The first call fixes arguments that mean the present state.
     *
     * @param hasWaited whether a key of another type is no error
     */
    public boolean isReady(View view, boolean hasWaited) {
        try {
            return canReply(view, hasWaited);
        } catch (CommandException | TooManyStepsException e) {
            return true; // The command itself returns the error.
        } catch (RuntimeException e) {
            LOG.error(
                    "command {} failed; the client receives an error",
                    command.spec().name(),
                    e);
            return true;
        }
    }

    /** See {@link Command.Ready#readyInMs}. */
    long readyInMs(View view) {
        try {
            return blocking.ready().readyInMs(view, new Args(args, level));
        } catch (CommandException | WrongTypeException | TooManyStepsException | DamagedPageException e) {
            return Command.Ready.NEVER; // The same error makes the command ready.
        }
    }

    /** See {@link Command.Ready#hasEffectInVain}. */
    public boolean hasEffectInVain(View view) {
        try {
            return blocking.ready().hasEffectInVain(view, new Args(args, level)) && !isReady(view, false);
        } catch (CommandException | WrongTypeException | TooManyStepsException | DamagedPageException e) {
            return false; // The same error makes the command ready.
        }
    }

    private boolean canReply(View view, boolean hasWaited) throws CommandException {
        try {
            if (!isFixed) {
                args = command.withoutPresentState(view, new Args(args, level));
                isFixed = true;
            }
            return blocking.ready().test(view, new Args(args, level));
        } catch (WrongTypeException e) {
            return !hasWaited || haveSeveralValues(view);
        }
    }

    /** Returns whether another key than that of the wrong type exists. It may have something, so the client must not wait for ever. */
    private boolean haveSeveralValues(View view) {
        int values = 0;
        for (DatabaseKey key : keys) {
            values += view.contains(key.key()) ? 1 : 0;
        }
        return values > 1;
    }

    @Override
    public RespValue read(View view) {
        return command.run(view, new Args(args, level));
    }

    @Override
    public long replyBytes(View view) {
        return command.replyBytes(view, new Args(args, level).withMaxReplyBytes(maxReplyBytes));
    }

    /** Sets the reply with which the command ends instead of waiting on. The first one counts. Threads: any. */
    public void end(RespValue reply) {
        if (end == null) {
            end = reply;
        }
    }

    /** Returns the reply in place of further waiting, or null. Threads: any. */
    @Nullable
    public RespValue end() {
        return end;
    }

    /** Notes that a linearizable read or the command itself has found nothing. */
    public void foundNothing() {
        hasFoundNothing = true;
    }
}
