package io.raftkv.resp.link;

import io.raftkv.resp.RespClient;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiPredicate;
import java.util.function.Function;

/**
 * Decides when a {@link Link} gives up its connection.
 *
 * <p>Threads: the functions run on the loop of the link.
 *
 * @param checkMs the time between two checks of an open connection
 * @param check returns whether a further check is needed. If not, the checks pause until the next {@link Link#use}
 * @param prepare must succeed before a new connection is used. The checks already run meanwhile
 */
public record LinkPolicy(
        int checkMs, BiPredicate<Link, RespClient> check, Function<RespClient, CompletableFuture<?>> prepare) {
    /** Keeps the connection. For requests with a deadline, see {@link Link#ask}. */
    public static final LinkPolicy NONE = new LinkPolicy(0, (link, client) -> false);

    public LinkPolicy(int checkMs, BiPredicate<Link, RespClient> check) {
        this(checkMs, check, CompletableFuture::completedFuture);
    }

    /** Disconnects after one or two times {@code idleMs} without a request. */
    public static LinkPolicy untilIdle(int idleMs) {
        return new LinkPolicy(idleMs, (link, client) -> {
            if (link.idleMs() > 0) {
                link.disconnect();
            }
            return true;
        });
    }

    /** Disconnects if requests have had no reply for {@code silentMs}. */
    public static LinkPolicy untilSilent(int checkMs, int silentMs) {
        return new LinkPolicy(checkMs, (link, client) -> {
            if (link.silentMs() >= silentMs) {
                link.disconnect();
            }
            return client.inFlight() > 0;
        });
    }
}
