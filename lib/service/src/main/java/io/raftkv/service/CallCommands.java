package io.raftkv.service;

import io.raftkv.raft.Bytes;
import io.raftkv.raft.Completion;
import io.raftkv.raft.RaftGroup;
import io.raftkv.raft.ReadMode;
import io.raftkv.raft.session.SessionCommand;
import io.raftkv.raft.session.SessionLimits;
import io.raftkv.raft.session.SessionReply;
import io.raftkv.resp.Reply;
import io.raftkv.resp.RespConnection;
import io.raftkv.resp.RespValue;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Serves the calls of clients: their sessions, commands and queries. Threads: the loop. */
final class CallCommands {
    /** A session may keep a whole window of small replies, or one of the largest size. */
    private static final SessionLimits LIMITS = new SessionLimits(100_000, Wire.WINDOW, Wire.MAX_BYTES, 64 << 20);
    /** The limit of open requests bounds the memory of smaller replies. */
    private static final int COUNTED_REPLY_BYTES = 4 << 10;

    private final LocalMember self;
    private final ServiceState<?, ?, ?> state;
    private final Steward steward;

    CallCommands(LocalMember self, ServiceState<?, ?, ?> state, Steward steward) {
        this.self = self;
        this.state = state;
        this.steward = steward;
    }

    void open(RespConnection connection, byte[][] args, Reply reply) {
        steward.leaderForCommands().propose(SessionCommand.register("", LIMITS), ofSession(reply));
    }

    void close(RespConnection connection, byte[][] args, Reply reply) {
        steward.leaderForCommands().propose(SessionCommand.close(masked(Wire.number(args[1]))), ofSession(reply));
    }

    void submit(RespConnection connection, byte[][] args, Reply reply) {
        RaftGroup group = steward.leaderForCommands();
        long version = Wire.number(args[1]);
        Bytes command = SessionCommand.command(
                masked(Wire.number(args[2])),
                Wire.number(args[3]),
                Wire.number(args[4]),
                state.command(version, args[5]));
        steward.requireCodecs(group, (int) version);
        group.propose(command, ofSession(reply));
    }

    void query(RespConnection connection, byte[][] args, Reply reply) {
        self.replica()
                .read(
                        ReadMode.ANY,
                        state.query(Wire.number(args[1]), args[2]),
                        Wire.replying(reply, result -> valueOf(result, reply)));
    }

    /**
     * Converts a session id of the log to that for clients, and back. A restored or recovered service uses the same ids in its log
     * again. Without the mask, a client of the former history could get the replies of another client.
     */
    private long masked(long session) {
        long history = Objects.requireNonNull(self.roster()).serviceId() ^ (Long.reverse(self.generation()) >>> 1);
        return session ^ (history & Long.MAX_VALUE);
    }

    private Completion ofSession(Reply reply) {
        return Wire.replying(reply, result -> {
            SessionReply outcome = (SessionReply) Objects.requireNonNull(result);
            return switch (outcome.status()) {
                case EXECUTED, REPEATED -> valueOf(outcome.result(), reply);
                case REGISTERED -> RespValue.integer(masked(outcome.session()));
                case CLOSED -> RespValue.ok();
                case RESULT_DROPPED ->
                    Wire.error(
                            ServiceException.NO_RESULT,
                            "the command was executed once, but " + ServiceState.whyDropped(outcome.result()));
                case NO_SESSION -> Wire.error(ServiceException.NO_SESSION, "the session has expired, or was closed");
                case TOO_MANY_SESSIONS ->
                    Wire.error(Wire.TRY_AGAIN, "the service has " + LIMITS.maxSessions() + " sessions");
                case WINDOW_FULL, GROUP_FULL -> Wire.error(Wire.TRY_AGAIN, "too many replies are not acknowledged");
                case ALREADY_ACKED -> Wire.error(ServiceException.NO_RESULT, "the client has acknowledged this number");
                case ACKNOWLEDGED, SESSIONS_EXPIRED, MALFORMED ->
                    Wire.error(Wire.UNKNOWN, "unexpected result " + outcome.status());
            };
        });
    }

    /** @param result see {@link ServiceState#query} */
    private static RespValue valueOf(@Nullable Object result, Reply reply) {
        if (result instanceof Bytes bytes) {
            return bytes.length() <= COUNTED_REPLY_BYTES || reply.reserveNow(bytes.length())
                    ? RespValue.bulk(bytes.toArray())
                    : Wire.error(Wire.UNKNOWN, "there is no memory for a reply of " + bytes.length() + " bytes now");
        }
        return result == null ? RespValue.nil() : Wire.error(ServiceException.NO_RESULT, result.toString());
    }
}
