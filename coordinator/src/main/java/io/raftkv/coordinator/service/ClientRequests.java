package io.raftkv.coordinator.service;

import io.raftkv.coordinator.state.Command;
import io.raftkv.coordinator.state.CommandCodec;
import io.raftkv.coordinator.state.CoordinatorState;
import io.raftkv.protocol.Feature;
import io.raftkv.raft.Bytes;
import io.raftkv.raft.Completion;
import io.raftkv.raft.EventLoop;
import io.raftkv.raft.RaftException;
import io.raftkv.raft.RaftGroup;
import io.raftkv.raft.ReadMode;
import io.raftkv.raft.session.RetriedCall;
import io.raftkv.raft.session.SessionCommand;
import io.raftkv.raft.session.SessionReply;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Carries out the requests of the clients of this node, whichever node leads. Commands are forwarded to the leader, reads are
 * served from the state of this node. A request is repeated until it succeeds or {@link #DEADLINE_MS} have passed, also while
 * there is no leader or no cluster yet. Each command has a {@link RequestId}, so that it is executed once.
 *
 * <p>Threads: the group's loop.
 */
final class ClientRequests {
    static final int DEADLINE_MS = 5_000;
    private static final int MAX_PENDING = 10_000;

    private final EventLoop loop;
    private final Supplier<String> whyNoLeader;
    private final StateMemory memory;
    /** The client id of commands that came without a {@link RequestId}. */
    private final long clientId;

    private final Set<Pending> pending = new LinkedHashSet<>();
    /** The numbers of the pending commands of {@link #clientId}. */
    private final TreeSet<Long> ownNumbers = new TreeSet<>();

    private long lastOwnNumber;
    private long lastRequest;
    /** Null until this node belongs to a cluster. */
    private @Nullable RaftGroup group;

    private @Nullable CoordinatorState state;

    /**
     * @param clientId random: different for each node, and after each restart
     * @param whyNoLeader describes why there is no leader, for error replies
     */
    ClientRequests(EventLoop loop, long clientId, Supplier<String> whyNoLeader, StateMemory memory) {
        this.memory = memory;
        this.loop = loop;
        this.clientId = clientId;
        this.whyNoLeader = whyNoLeader;
    }

    /** Serves the requests from now on, beginning with the pending ones. */
    void open(RaftGroup opened, CoordinatorState openedState) {
        group = opened;
        state = openedState;
        retry();
    }

    /** Repeats the requests that wait, because there is another leader. */
    void retry() {
        List.copyOf(pending).forEach(RetriedCall::retryNow);
    }

    /**
     * Executes a command once, if there is memory for what it adds. A refusal passes through the log, which recognizes a repetition of a
     * command that was executed.
     *
     * @param id null if the client gave none
     * @param done called once, with the result or an error
     */
    void write(@Nullable RequestId id, Command command, Consumer<RespValue> done) {
        long bytes = state == null ? 0 : state.size().addedBy(command);
        String refusal = memory.admit(command, bytes);
        if (refusal != null) {
            propose(id, new Command.Refuse(refusal), done);
            return;
        }
        propose(id, command, result -> {
            memory.commandEnded(bytes);
            done.accept(result);
        });
    }

    private void propose(@Nullable RequestId id, Command command, Consumer<RespValue> done) {
        RequestId known = id == null ? nextOwnId() : id;
        submit(true, (opened, attempt) -> forward(opened, known, command, attempt), result -> {
            if (id == null) {
                ownNumbers.remove(known.sequence());
            }
            done.accept(result);
        });
    }

    private void forward(RaftGroup opened, RequestId id, Command wanted, Completion attempt) {
        int level = openedState().level();
        Command command = wanted.forLevel(level);
        if (!command.feature().isIn(level)) {
            attempt.succeeded(needsLevel(command.feature(), level));
        } else {
            Bytes bytes = CommandCodec.encode(command);
            opened.forward(SessionCommand.openingCommand(id.client(), id.sequence(), id.ackedBelow(), bytes), attempt);
        }
    }

    static RespValue needsLevel(Feature needed, int level) {
        return RespValue.error("REFUSED this command needs feature level " + needed.level() + ", and the cluster has "
                + level + "; finish the upgrade first, see: raftkv ctl upgrade");
    }

    private RequestId nextOwnId() {
        long number = ++lastOwnNumber;
        ownNumbers.add(number);
        return new RequestId(clientId, number, ownNumbers.first());
    }

    /** Reads from the state of this node, which holds all that was acknowledged before. {@code done} is called once. */
    void read(Function<CoordinatorState, RespValue> query, Consumer<RespValue> done) {
        submit(false, (opened, attempt) -> opened.read(ReadMode.ANY, () -> answer(query), attempt), done);
    }

    /** Reads as {@link #read}, but replies at once with {@code stale} while there is no leader. */
    void readOrStale(
            Function<CoordinatorState, RespValue> query,
            Function<CoordinatorState, RespValue> stale,
            Consumer<RespValue> done) {
        submit(
                false,
                (opened, attempt) -> {
                    if (opened.leader() == null && opened.status().lastApplied() > 0) {
                        attempt.succeeded(answer(stale));
                    } else {
                        opened.read(ReadMode.ANY, () -> answer(query), attempt);
                    }
                },
                done);
    }

    private RespValue answer(Function<CoordinatorState, RespValue> query) {
        return query.apply(openedState());
    }

    private CoordinatorState openedState() {
        return Objects.requireNonNull(state, "a group was used before it was opened");
    }

    /** Repeats a request to the leader. {@code done} is called once. */
    void ask(Consumer<Completion> request, Consumer<RespValue> done) {
        submit(false, (opened, attempt) -> request.accept(attempt), done);
    }

    /** As {@link #ask}, also if too many requests wait. The caller limits the number of these. */
    void askWithoutLimit(Consumer<Completion> request, Consumer<RespValue> done) {
        start(new Pending(false, (opened, attempt) -> request.accept(attempt), done));
    }

    private void submit(boolean isWrite, BiConsumer<RaftGroup, Completion> attempt, Consumer<RespValue> done) {
        if (pending.size() >= MAX_PENDING) {
            done.accept(RespValue.error("BUSY " + MAX_PENDING + " requests wait at this node; retry in 100 ms"));
            return;
        }
        start(new Pending(isWrite, attempt, done));
    }

    private void start(Pending request) {
        pending.add(request);
        request.start();
    }

    /** Ends all pending requests with an error that contains {@code why}. */
    void endAll(String why) {
        for (Pending request : new ArrayList<>(pending)) {
            request.giveUp(
                    request.mayBeDone() ? new RaftException.OutcomeUnknown(why) : new RaftException.Stopped(why));
        }
    }

    private final class Pending extends RetriedCall {
        private final boolean isWrite;
        private final BiConsumer<RaftGroup, Completion> attempt;
        private final Consumer<RespValue> done;

        Pending(boolean isWrite, BiConsumer<RaftGroup, Completion> attempt, Consumer<RespValue> done) {
            super(loop, DEADLINE_MS, clientId + ++lastRequest);
            this.isWrite = isWrite;
            this.attempt = attempt;
            this.done = done;
        }

        @Override
        protected void attempt() {
            RaftGroup opened = group;
            if (opened == null) {
                failed(new RaftException.NotLeader(null));
            } else {
                attempt.accept(opened, this);
            }
        }

        /**
         * A read is busy if the leader does not reply to this node, and is repeated. A command is busy if a queue is full. The error
         * BUSY states that a command was not executed, so a command that an earlier attempt may have executed is repeated.
         */
        @Override
        protected boolean isFinal(RaftException failure) {
            return failure instanceof RaftException.QueryFailed
                    || (isWrite && failure instanceof RaftException.Busy && !mayBeDone());
        }

        @Override
        protected void ended(@Nullable Object result) {
            reply(result instanceof SessionReply reply ? valueOf(reply) : value(result));
        }

        @Override
        protected void gaveUp(RaftException failure) {
            reply(RespValue.error(errorOf(failure)));
        }

        private String errorOf(RaftException failure) {
            RaftGroup opened = group;
            boolean hasLeader = opened != null && opened.leader() != null;
            if (failure instanceof RaftException.QueryFailed) {
                return "ERR internal error; see the coordinator's log";
            } else if (failure instanceof RaftException.Stopped) {
                return "NOLEADER " + failure.getMessage();
            } else if (isWrite && failure instanceof RaftException.Busy) {
                return "BUSY " + failure.getMessage();
            } else if (isWrite && failure instanceof RaftException.OutcomeUnknown) {
                return "TIMEOUT " + failure.getMessage() + (hasLeader ? "" : "; " + whyNoLeader.get());
            }
            return "NOLEADER " + (hasLeader ? "the leader does not reply" : whyNoLeader.get());
        }

        private void reply(RespValue value) {
            pending.remove(this);
            Guard.run("a reply to a client", () -> done.accept(value));
        }
    }

    private static RespValue value(@Nullable Object result) {
        return (RespValue) Objects.requireNonNull(result, "a request has no result");
    }

    private static RespValue valueOf(SessionReply reply) {
        return switch (reply.status()) {
            case EXECUTED, REPEATED -> value(reply.result());
            case WINDOW_FULL -> RespValue.error("BUSY this client has too many results that it has not acknowledged");
            case GROUP_FULL -> RespValue.error("BUSY all clients together have too many unacknowledged results");
            case TOO_MANY_SESSIONS -> RespValue.error("BUSY too many clients send requests; retry in a minute");
            case RESULT_DROPPED, ALREADY_ACKED ->
                RespValue.error("TIMEOUT the outcome of this request is no longer known, because its client has"
                        + " acknowledged it or has not asked for it in time");
            default -> RespValue.error("ERR internal error: a command got the reply " + reply.status());
        };
    }
}
