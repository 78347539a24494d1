package io.raftkv.kvserver.plain;

import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.Queued;
import io.raftkv.kvserver.shard.delivery.PipelineOrder;
import io.raftkv.resp.Reply;
import io.raftkv.resp.RespValue;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A command that waits for its keys, in the order of its connection. If the keys leave their shard, the command follows them.
 *
 * <p>Threads: the loop of the connection.
 */
public final class FollowingWait {
    /** Knows where the keys are. */
    public interface Way {
        /**
         * Returns a command for the shard that has the keys now.
         *
         * @throws CommandException if no shard may execute it
         */
        WaitingCommand to(Queued command, long timeoutMs, Consumer<RespValue> result) throws CommandException;

        /** Takes the result of a shard. Later it runs {@code again} if the keys are elsewhere, and otherwise {@code end}. */
        default void after(RespValue result, Runnable again, Consumer<RespValue> end) {
            end.accept(result);
        }
    }

    private final Way way;
    private final Reply reply;
    private Runnable done = () -> {};
    private @Nullable WaitingCommand current;
    /** What the client gets in place of further waiting; null to wait. */
    private @Nullable RespValue end;

    private FollowingWait(Way way, Reply reply) {
        this.way = way;
        this.reply = reply;
    }

    /**
     * Executes a command as soon as its keys have something for it. No later command of the client is executed before.
     *
     * @param timeoutMs the longest time to wait, or {@link Command.Timeout#NONE}
     */
    public static void start(PipelineOrder order, Way way, Queued command, long timeoutMs, Reply reply) {
        FollowingWait wait = new FollowingWait(way, reply);
        reply.connection().pauseInput();
        reply.connection().watchEnd();
        order.barrier(
                reply::nil,
                done -> {
                    wait.done = done;
                    wait.send(command, timeoutMs);
                },
                wait::end);
    }

    private void send(Queued command, long timeoutMs) {
        if (end != null) {
            finish(end);
            return;
        }
        try {
            current = way.to(command, timeoutMs, this::ended);
            current.start();
        } catch (CommandException e) {
            finish(e.reply());
        }
    }

    private void ended(RespValue result) {
        WaitingCommand last = Objects.requireNonNull(current);
        way.after(result, () -> send(last.command(), last.timeoutLeftMs()), this::finish);
    }

    private void end(RespValue value) {
        end = end == null ? value : end;
        if (current != null) {
            current.end(value);
        }
    }

    private void finish(RespValue value) {
        reply.send(value);
        done.run();
        reply.connection().resumeInput();
    }
}
