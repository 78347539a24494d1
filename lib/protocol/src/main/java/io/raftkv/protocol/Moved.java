package io.raftkv.protocol;

import io.raftkv.config.HostPort;
import io.raftkv.config.Internal;
import io.raftkv.resp.RespValue;
import org.jspecify.annotations.Nullable;

/**
 * The error {@code MOVED slot host:port}: the command was not executed, because another server leads the shard.
 *
 * <p>Threads: any; no state.
 */
@Internal
public final class Moved {
    private Moved() {}

    /**
     * Returns the server that the error names. Returns null for any other reply, and for an invalid address.
     *
     * @param from the sender of the reply, or null if it is this process. An address without a host means the host of the sender
     */
    public static @Nullable HostPort target(@Nullable RespValue reply, @Nullable HostPort from) {
        if (reply == null || ErrorCode.of(reply) != ErrorCode.MOVED) {
            return null;
        }
        String[] words = reply.errorMessage().split(" ", -1);
        HostPort target = words.length == 3 ? HostPort.parseOrNull(words[2]) : null;
        return target != null && from != null && words[2].lastIndexOf(':') == 0 ? from.withPort(target.port()) : target;
    }
}
