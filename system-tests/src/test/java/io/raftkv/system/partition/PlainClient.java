package io.raftkv.system.partition;

import io.netty.channel.EventLoopGroup;
import io.raftkv.resp.ConnectionLost;
import io.raftkv.resp.RespClient;
import io.raftkv.resp.RespValue;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * A client as simple as those of Redis Cluster: follows {@code MOVED}, gives each reply two seconds, and then asks the next
 * server. It repeats nothing whose outcome is unknown. For one thread.
 */
final class PlainClient implements AutoCloseable {
    private static final int PATIENCE_MS = 2_000;

    private final EventLoopGroup loops;
    private final List<String> servers;
    private String server;
    private int next;
    private @Nullable RespClient connection;

    /** @param servers {@code host:port} */
    PlainClient(EventLoopGroup loops, List<String> servers, int first) {
        this.loops = loops;
        this.servers = servers;
        this.next = first;
        this.server = servers.get(first % servers.size());
    }

    /** The command may have taken effect, or may do so later. */
    static final class UnknownOutcome extends Exception {
        private static final long serialVersionUID = 1L;
    }

    /**
     * Makes one attempt. Returns the reply, or null if the command certainly had no effect. Then the next attempt may
     * ask another server.
     */
    @Nullable
    RespValue attempt(String... command) throws UnknownOutcome {
        RespClient to = connection();
        if (to == null) {
            return null;
        }
        try {
            RespValue reply = to.send(command).get(PATIENCE_MS, TimeUnit.MILLISECONDS);
            return reply.isError() ? refused(reply.errorMessage()) : reply;
        } catch (TimeoutException silent) {
            askNext();
            throw new UnknownOutcome();
        } catch (ExecutionException broken) {
            askNext();
            if (broken.getCause() instanceof ConnectionLost lost && !lost.sent()) {
                return null;
            }
            throw new UnknownOutcome();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new UnknownOutcome();
        }
    }

    private @Nullable RespValue refused(String error) throws UnknownOutcome {
        if (error.startsWith("UNKNOWN")) {
            throw new UnknownOutcome();
        }
        if (error.startsWith("MOVED ")) {
            ask(error.substring(error.lastIndexOf(' ') + 1));
        } else {
            askNext();
        }
        return null;
    }

    private @Nullable RespClient connection() {
        if (connection == null) {
            int colon = server.lastIndexOf(':');
            try {
                connection = RespClient.connect(
                                loops,
                                server.substring(0, colon),
                                Integer.parseInt(server.substring(colon + 1)),
                                RespClient.Options.DEFAULT.withConnectTimeoutMs(PATIENCE_MS / 2))
                        .get(PATIENCE_MS, TimeUnit.MILLISECONDS);
            } catch (ExecutionException | TimeoutException unreachable) {
                askNext();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }
        return connection;
    }

    private void askNext() {
        next++;
        ask(servers.get(next % servers.size()));
    }

    private void ask(String other) {
        close();
        server = other;
    }

    @Override
    public void close() {
        if (connection != null) {
            connection.close();
            connection = null;
        }
    }
}
