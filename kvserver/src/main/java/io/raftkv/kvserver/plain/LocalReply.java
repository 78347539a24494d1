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
    private final long mostBytes;

    LocalReply(ShardWork work, Reply reply, Consumer<RespValue> result) {
        super(reply, result);
        this.mostBytes = work.mostBytes();
    }

    @Override
    public boolean reserve(long bytes, Runnable retry, Consumer<RespValue> refuse) {
        // A replica that cannot find the size quickly asks for the largest one.
        long needed = Math.min(bytes, mostBytes);
        boolean fits = tryReserve(needed);
        if (!fits) {
            refuse.accept(ShardWork.Read.large(needed));
        }
        return fits;
    }
}
