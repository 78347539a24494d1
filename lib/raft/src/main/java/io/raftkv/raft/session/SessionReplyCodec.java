package io.raftkv.raft.session;

import io.raftkv.raft.Bytes;
import io.raftkv.raft.ResultCodec;
import io.raftkv.raft.session.SessionReply.Status;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Encodes the results of a {@link SessionMachine}, for servers that {@linkplain io.raftkv.raft.RaftGroup#forward
 * forward} commands.
 *
 * <pre>
 * u8 0 | result of a plain command
 * u8 1 + status | u64 session, or number of expired sessions | u8 1 if there is a result, else 0 | result
 * </pre>
 *
 * <p>Threads: the loop of the group.
 */
final class SessionReplyCodec implements ResultCodec {
    private static final Status[] STATUSES = Status.values();
    private static final int REPLY_BYTES = 1 + Long.BYTES + 1;

    private final ResultCodec results;

    SessionReplyCodec(ResultCodec results) {
        this.results = results;
    }

    @Override
    public Bytes encode(Object result) {
        if (!(result instanceof SessionReply reply)) {
            return joined(new byte[1], results.encode(result));
        }
        boolean isCount = reply.status() == Status.SESSIONS_EXPIRED;
        Object inner = isCount ? null : reply.result();
        byte[] header = ByteBuffer.allocate(REPLY_BYTES)
                .put((byte) (1 + reply.status().ordinal()))
                .putLong(isCount && reply.result() instanceof Integer count ? count : reply.session())
                .put((byte) (inner == null ? 0 : 1))
                .array();
        if (inner == null) {
            return Bytes.wrap(header);
        }
        return joined(
                header, reply.status() == Status.RESULT_DROPPED ? Bytes.utf8(inner.toString()) : results.encode(inner));
    }

    static Bytes joined(byte[] header, Bytes body) {
        ByteBuffer out = ByteBuffer.allocate(header.length + body.length()).put(header);
        body.putTo(out);
        return Bytes.wrap(out.array());
    }

    @Override
    public @Nullable Object decode(Bytes bytes) {
        int tag = bytes.length() == 0 ? -1 : bytes.byteAt(0);
        if (tag == 0) {
            return results.decode(bytes.slice(1, bytes.length()));
        }
        if (tag < 0 || tag > STATUSES.length || bytes.length() < REPLY_BYTES) {
            throw new IllegalArgumentException("a session reply cannot begin with byte " + tag);
        }
        Status status = STATUSES[tag - 1];
        long number = bytes.asByteBuffer().getLong(1);
        if (status == Status.SESSIONS_EXPIRED) {
            return new SessionReply(status, 0, (int) number);
        }
        if (bytes.byteAt(REPLY_BYTES - 1) == 0) {
            return new SessionReply(status, number, null);
        }
        Bytes result = bytes.slice(REPLY_BYTES, bytes.length());
        return new SessionReply(
                status, number, status == Status.RESULT_DROPPED ? result.toUtf8() : results.decode(result));
    }
}
