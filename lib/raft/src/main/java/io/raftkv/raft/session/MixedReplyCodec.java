package io.raftkv.raft.session;

import io.raftkv.raft.Bytes;
import io.raftkv.raft.ResultCodec;
import java.util.HexFormat;
import org.jspecify.annotations.Nullable;

/**
 * Encodes the results of a group whose sessions were {@linkplain SessionMachine#addedTo added later}. The result of a bare command has
 * the same bytes as on a replica without the wrapper. A {@link SessionReply} follows a mark of random bytes.
 *
 * <p>Threads: the loop of the group.
 */
record MixedReplyCodec(ResultCodec results, SessionReplyCodec replies) implements ResultCodec {
    private static final Bytes MARK = Bytes.wrap(HexFormat.of().parseHex("f6d04a91c37e58b2a60f1d84"));

    @Override
    public Bytes encode(Object result) {
        return result instanceof SessionReply
                ? SessionReplyCodec.joined(MARK.toArray(), replies.encode(result))
                : results.encode(result);
    }

    @Override
    public @Nullable Object decode(Bytes bytes) {
        return bytes.startsWith(MARK)
                ? replies.decode(bytes.slice(MARK.length(), bytes.length()))
                : results.decode(bytes);
    }
}
