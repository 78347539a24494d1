package io.raftkv.service;

import io.raftkv.client.ClientRequest;
import io.raftkv.config.HostPort;
import io.raftkv.resp.RespClient;
import io.raftkv.resp.RespValue;
import org.jspecify.annotations.Nullable;

/** A request that may be repeated. By default it goes to the leader. Threads: the loop. */
class ServiceRequest extends ClientRequest {
    private final LeaderSearch search;
    private final int timeoutMs;
    private boolean waitsForLeader;
    /** The connection of the last attempt, and its number of replies at that time. */
    private @Nullable RespClient connection;

    private long replies;

    ServiceRequest(ClientCore core, byte[][] args, boolean isWrite) {
        this(core, args, isWrite, core.timeoutMs());
    }

    ServiceRequest(ClientCore core, byte[][] args, boolean isWrite, int timeoutMs) {
        super(core.engine(), args, isWrite, timeoutMs);
        this.search = core.search();
        this.timeoutMs = timeoutMs;
    }

    @Override
    protected void attempt() {
        HostPort leader = search.leader();
        waitsForLeader = leader == null;
        if (leader == null) {
            search.await(this);
        } else {
            attemptAt(leader);
        }
    }

    /** @param member has an open connection */
    void attemptAt(HostPort member) {
        sendTo(member, args);
    }

    final void sendTo(HostPort member, byte[][] words) {
        RespClient open = search.links().open(member);
        if (open == null) {
            retryLater("the connection to " + member + " was closed");
        } else {
            connection = open;
            replies = open.receivedReplies();
            send(open, member, words);
        }
    }

    @Override
    protected void refused(RespValue.Error error, HostPort from) {
        String text =
                from + ": " + error.message().substring(error.code().length()).strip();
        switch (error.code()) {
            case Wire.NOT_LEADER -> {
                search.lost(from);
                retryLater(text);
            }
            case Wire.TRY_AGAIN, "OOM" -> retryLater(text);
            case Wire.UNKNOWN -> outcomeUnknown(error.code(), text);
            case ServiceException.NO_RESULT -> fail(exception(error.code(), text, isWrite));
            case ServiceException.NO_SESSION -> fail(error.code(), text);
            default -> fail(ServiceException.REFUSED, text);
        }
    }

    @Override
    protected final void connectionLost(HostPort to) {
        search.lost(to);
    }

    @Override
    protected final boolean isRepeatable() {
        return true;
    }

    @Override
    protected final void expired() {
        // A firewall can drop one connection, while new ones work.
        boolean isSilent = isInFlight() && connection != null && connection.receivedReplies() == replies;
        fail(
                ServiceException.TIMEOUT,
                waitsForLeader
                        ? "no reply to " + this + " within " + timeoutMs + " ms; " + search.whyNoLeader()
                        : noReply("no attempt was made"));
        if (isSilent && connection != null) {
            connection.close();
        }
    }

    @Override
    protected final RuntimeException exception(String code, String text, boolean mayHaveHappened) {
        return new ServiceException(code, text, mayHaveHappened);
    }

    @Override
    protected void ended(@Nullable RespValue reply) {}
}
