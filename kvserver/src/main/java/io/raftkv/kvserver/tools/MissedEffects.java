package io.raftkv.kvserver.tools;

import io.raftkv.config.WithoutEffect;
import io.raftkv.resp.CommandHandler;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Warns when a client asks for something {@link WithoutEffect} that it may miss. The reply stays OK, because programs rely on it. Each name
 * gets one warning, because a client may repeat its request on each connection.
 *
 * <p>Threads: any.
 */
final class MissedEffects {
    private static final Logger LOG = LoggerFactory.getLogger(MissedEffects.class);

    private final Set<WithoutEffect> reported = ConcurrentHashMap.newKeySet();

    void report(String name, String value) {
        WithoutEffect row = WithoutEffect.find(name).orElse(null);
        if (row != null && row.misleads(value) && reported.add(row)) {
            LOG.warn("the request of a client is {}", WithoutEffect.warning(List.of(name), row.reason()));
        }
    }

    /** Returns a handler that also reports the last argument of its command. */
    CommandHandler reporting(String name, CommandHandler handler) {
        return (connection, args, reply) -> {
            report(name, new String(args[args.length - 1], StandardCharsets.UTF_8));
            handler.command(connection, args, reply);
        };
    }
}
