package io.raftkv.raft.session;

import io.raftkv.raft.Bytes;
import io.raftkv.raft.Completion;
import io.raftkv.raft.EventLoop;
import io.raftkv.raft.RaftException;
import io.raftkv.raft.replica.UserCode;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A client's session with one group. Each command is executed at most once, and exactly once if it succeeds, even if
 * the leader changes, replies are lost or servers crash.
 *
 * <pre>{@code
 * RaftSession.open(link, loop, SessionOptions.DEFAULT, "worker 7")
 *         .thenCompose(session -> session.run(command))
 *         .thenAccept(results::add);
 * }</pre>
 *
 * <p>Up to {@link SessionOptions#window} commands run concurrently. The group may execute them in any order. A command
 * is repeated under its number until it receives a reply or its time-out passes. It ends in one of these ways:
 *
 * <ul>
 *   <li>with its result: it was executed once.
 *   <li>{@link RaftException.NotLeader}, {@link RaftException.Busy}, {@link RaftException.Stopped}: it was not executed
 *       and never will be.
 *   <li>{@link RaftException.SessionExpired}: it was not executed, and the session has expired. Open another session
 *       and repeat the command there.
 *   <li>{@link RaftException.OutcomeUnknown}: it may have been executed once, or may be executed later. This also
 *       happens if the session expired between two attempts. Do not repeat the command in another session, unless it
 *       may be executed twice.
 * </ul>
 *
 * <p>Threads: any. The session does its work on the loop passed to {@link #open}.
 */
public final class RaftSession {
    /** The text of the failure of a command with an unknown outcome after which the session is closed. */
    public static final String EXPIRED_BEFORE_RETRY = "the session expired before the command was repeated";

    private final SessionLink link;
    private final EventLoop loop;
    private final SessionOptions options;
    private final long id;

    /** Commands from {@link #ackedBelow} on. The first one has not ended. */
    private final ArrayDeque<Command> commands = new ArrayDeque<>();

    private long nextSequence = 1;
    private @Nullable RaftException ended;

    private RaftSession(SessionLink link, EventLoop loop, SessionOptions options, long id) {
        this.link = link;
        this.loop = loop;
        this.options = options;
        this.id = id;
    }

    /**
     * Registers a session with the group. Repeated attempts can create several sessions; the unused ones expire.
     *
     * @param loop runs the work of the session, for example {@link io.raftkv.raft.RaftGroup#loop}. When the loop ends, the calls
     *     of the session fail
     * @param label describes the client to operators; at most {@link SessionCommand#MAX_LABEL_BYTES}
     * @return fails with a {@link RaftException}, for example Busy if the group has too many sessions
     * @throws IllegalArgumentException if the label is too long
     */
    public static CompletionStage<RaftSession> open(
            SessionLink link, EventLoop loop, SessionOptions options, String label) {
        SessionCommand.checkedLabel(label);
        CompletableFuture<RaftSession> opened = new CompletableFuture<>();
        Registration registration = new Registration(new GuardedLink(link), loop, options, label, opened);
        onLoop(loop, registration::start, opened::completeExceptionally);
        return opened;
    }

    /** Returns the id of this session in the group. */
    public long id() {
        return id;
    }

    /** Like {@link #run(Bytes, Completion)}. The stage fails with a {@link RaftException}. */
    public CompletionStage<@Nullable Object> run(Bytes command) {
        return Completion.stage(completion -> run(command, completion));
    }

    /**
     * Executes a command of the wrapped state machine exactly once.
     *
     * @param completion receives the result or the failure; called exactly once, on the loop of this session, or on
     *     the calling thread if that loop has ended. An exception from it is logged
     */
    public void run(Bytes command, Completion completion) {
        if (command.length() > options.maxCommandBytes()) {
            throw new IllegalArgumentException("a command of " + command.length()
                    + " bytes is larger than the limit of " + options.maxCommandBytes());
        }
        Objects.requireNonNull(completion, "completion");
        onLoop(loop, () -> begin(command, completion), why -> UserCode.fail(completion, why));
    }

    private void begin(Bytes payload, Completion completion) {
        if (ended != null) {
            UserCode.fail(completion, ended);
        } else if (nextSequence - ackedBelow() >= options.window()) {
            UserCode.fail(completion, new RaftException.Busy("too many commands of this session are in progress", 10));
        } else {
            Command command = new Command(nextSequence++, payload, completion);
            commands.add(command);
            command.start();
        }
    }

    /** Returns the number below which all commands have ended. */
    private long ackedBelow() {
        Command first = commands.peek();
        return first == null ? nextSequence : first.sequence;
    }

    private void forgetEnded() {
        Command first;
        while ((first = commands.peek()) != null && first.isEnded()) {
            commands.remove();
        }
    }

    /**
     * Closes the session. Commands in progress fail immediately, with {@link RaftException.OutcomeUnknown} if they may
     * have been executed. No further command can be run.
     *
     * @return completes when the group has removed the session. If the group cannot be reached, completes after the
     *     time-out, and the session expires
     */
    public CompletionStage<@Nullable Void> close() {
        CompletableFuture<@Nullable Void> closed = new CompletableFuture<>();
        onLoop(
                loop,
                () -> {
                    end(new RaftException.Stopped("the session is closed"));
                    new Closing(closed).start();
                },
                why -> closed.complete(null));
        return closed;
    }

    /** Ends all commands in progress, and refuses further ones. */
    private void end(RaftException why) {
        if (ended == null) {
            ended = why;
            for (Command command : new ArrayList<>(commands)) {
                command.giveUp(command.mayBeDone() ? unknown(String.valueOf(why.getMessage())) : why);
            }
        }
    }

    private static RaftException unknown(String why) {
        return new RaftException.OutcomeUnknown(why);
    }

    private static SessionReply reply(@Nullable Object result) {
        return (SessionReply) Objects.requireNonNull(result);
    }

    /**
     * Returns a failure if the group refused a command temporarily, with one of these statuses. Otherwise returns null.
     */
    private static @Nullable RaftException refusal(@Nullable Object result, SessionReply.Status... temporary) {
        SessionReply.Status status = reply(result).status();
        return List.of(temporary).contains(status)
                ? new RaftException.Busy("the group refused the request: " + status, 50)
                : null;
    }

    private static void onLoop(EventLoop loop, Runnable task, Consumer<RaftException> ifEnded) {
        try {
            loop.runInLoop(task);
        } catch (RejectedExecutionException e) {
            ifEnded.accept(new RaftException.Stopped("the event loop of the session has ended"));
        }
    }

    private static final class Registration extends RetriedCall {
        private final SessionLink link;
        private final EventLoop loop;
        private final SessionOptions options;
        private final String label;
        private final CompletableFuture<RaftSession> opened;

        Registration(
                SessionLink link,
                EventLoop loop,
                SessionOptions options,
                String label,
                CompletableFuture<RaftSession> opened) {
            super(loop, options.timeoutMs(), label.hashCode());
            this.link = link;
            this.loop = loop;
            this.options = options;
            this.label = label;
            this.opened = opened;
        }

        @Override
        protected void attempt() {
            link.register(label, this);
        }

        @Override
        protected @Nullable RaftException refusal(@Nullable Object result) {
            return RaftSession.refusal(result, SessionReply.Status.TOO_MANY_SESSIONS);
        }

        @Override
        protected void ended(@Nullable Object result) {
            opened.complete(new RaftSession(link, loop, options, reply(result).session()));
        }

        @Override
        protected void gaveUp(RaftException failure) {
            opened.completeExceptionally(failure);
        }
    }

    private final class Command extends RetriedCall {
        private final long sequence;
        private final Bytes payload;
        private final Completion completion;

        Command(long sequence, Bytes payload, Completion completion) {
            super(loop, options.timeoutMs(), id * 31 + sequence);
            this.sequence = sequence;
            this.payload = payload;
            this.completion = completion;
        }

        /**
         * Each attempt sends the present acknowledgement. The group always executes the first command that is not
         * acknowledged.
         */
        @Override
        protected void attempt() {
            link.command(id, sequence, ackedBelow(), payload, this);
        }

        @Override
        protected @Nullable RaftException refusal(@Nullable Object result) {
            return RaftSession.refusal(result, SessionReply.Status.WINDOW_FULL, SessionReply.Status.GROUP_FULL);
        }

        @Override
        protected void ended(@Nullable Object result) {
            SessionReply reply = reply(result);
            switch (reply.status()) {
                case EXECUTED, REPEATED -> {
                    forgetEnded();
                    UserCode.succeed(completion, reply.result());
                }
                case NO_SESSION -> {
                    RaftException expired = new RaftException.SessionExpired(
                            "session " + id + " has expired or was closed; open another session");
                    gaveUp(mayBeDone() ? unknown(EXPIRED_BEFORE_RETRY) : expired);
                    end(expired);
                }
                case RESULT_DROPPED ->
                    gaveUp(unknown("the command was executed once, but its result was dropped"
                            + (reply.result() == null ? "" : ": " + reply.result())));
                default ->
                    // A correct client never receives such a reply, so the outcome is unknown.
                    gaveUp(unknown("unexpected reply " + reply.status()));
            }
        }

        @Override
        protected void gaveUp(RaftException failure) {
            forgetEnded();
            UserCode.fail(completion, failure);
        }
    }

    private final class Closing extends RetriedCall {
        private final CompletableFuture<@Nullable Void> closed;

        Closing(CompletableFuture<@Nullable Void> closed) {
            super(loop, options.timeoutMs(), id);
            this.closed = closed;
        }

        @Override
        protected void attempt() {
            link.close(id, this);
        }

        @Override
        protected void ended(@Nullable Object result) {
            closed.complete(null);
        }

        @Override
        protected void gaveUp(RaftException failure) {
            closed.complete(null);
        }
    }
}
