package io.raftkv.kvserver.plain;

import io.raftkv.resp.Reply;
import io.raftkv.resp.RespValue;
import java.util.function.Consumer;

/**
 * Receives the result of {@link ShardWork} from a replica of this server. If the client has no room for it, the result is
 * {@link ShardWork.Read#large}, and the caller waits for the room. The replica must not wait: a client may pause for longer than a
 * {@link LeaderCall} lasts, and several shards may work for one reply.
 *
 * <p>Threads: as {@link Reply}.
 */
final class LocalReply extends ResultReply {
    LocalReply(Reply reply, Consumer<RespValue> result) {
        super(reply, result);
    }

    @Override
    public boolean reserve(long bytes, Runnable retry, Consumer<RespValue> refuse) {
        boolean fits = tryReserve(bytes);
        if (!fits) {
            refuse.accept(ShardWork.Read.large(bytes));
        }
        return fits;
    }
}
