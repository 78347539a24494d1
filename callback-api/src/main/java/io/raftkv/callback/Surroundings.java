package io.raftkv.callback;

import io.netty.channel.EventLoop;
import io.raftkv.config.HostPort;
import io.raftkv.resp.RespClient;
import java.security.SecureRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;

/**
 * All that a client takes from outside. The simulation replaces it, so that the real client runs on virtual time.
 *
 * @param clock monotonic, in nanoseconds
 */
record Surroundings(EventLoop loop, LongSupplier clock, RandomGenerator random, Dialer dialer) {
    /** Opens a connection, see {@link RespClient#connect}. */
    interface Dialer {
        CompletableFuture<RespClient> dial(HostPort node, RespClient.Options options);
    }

    static Surroundings real(EventLoop loop) {
        return new Surroundings(
                loop,
                System::nanoTime,
                new SecureRandom(),
                (node, options) -> RespClient.connect(loop, node.host(), node.port(), options));
    }
}
