package io.raftkv.system.harness;

import io.netty.channel.EventLoopGroup;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.raftkv.config.HostPort;
import io.raftkv.net.SocketIo;
import io.raftkv.resp.ConnectionLost;
import io.raftkv.resp.RespClient;
import io.raftkv.resp.RespValue;
import io.raftkv.testkit.Patience;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * A blocking client for real servers. It follows redirects, and waits while a shard has no leader: a busy machine can delay heartbeats at any
 * time, so every command may meet an election.
 *
 * <p>Threads: one.
 */
public final class RoutingClient implements AutoCloseable {
    private static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(30);

    /** Codes of errors that say that nothing was executed, and that another attempt may succeed. */
    private static final Set<String> NOT_EXECUTED = Set.of("CLUSTERDOWN", "TRYAGAIN", "LOADING", "UNREACHABLE");

    /** Codes of errors after which the command may have been executed. */
    private static final Set<String> OUTCOME_UNKNOWN = Set.of("UNKNOWN", "LOST");

    /** Commands of the tests that must not be executed twice. */
    private static final Set<String> ONLY_ONCE = Set.of("INCR", "RPUSH", "BLPOP");

    private final EventLoopGroup group = SocketIo.newLoops(1, new DefaultThreadFactory("test-loop", true));
    private final Map<HostPort, RespClient> clients = new HashMap<>();

    public RespClient client(HostPort address) throws Exception {
        RespClient known = clients.get(address);
        if (known == null || !known.isOpen()) {
            known = Patience.get(RespClient.connect(group, address.host(), address.port(), RespClient.Options.DEFAULT));
            clients.put(address, known);
        }
        return known;
    }

    /** Sends a command to one server. */
    public RespValue ask(HostPort address, String... args) throws Exception {
        return Patience.get(client(address).send(args));
    }

    /** As {@link #ask}. Returns the error UNREACHABLE if there is no connection, and LOST if it breaks before the reply. */
    public RespValue tryAsk(HostPort address, String... args) throws Exception {
        try {
            return ask(address, args);
        } catch (ExecutionException e) {
            boolean isSent = e.getCause() instanceof ConnectionLost lost && lost.sent();
            return RespValue.error((isSent ? "LOST " : "UNREACHABLE ") + e.getCause());
        } catch (TimeoutException e) {
            return RespValue.error("LOST no reply within 30 s");
        }
    }

    /** Sends a command to the leader. Begins with the server {@code first}, which names the leader. */
    public RespValue call(HostPort first, String... args) throws Exception {
        return callAny(List.of(first), args);
    }

    /** As {@link #call}. After each failure it begins with the next server, so some of them may stop. */
    public RespValue callAny(List<HostPort> servers, String... args) throws Exception {
        HostPort target = servers.get(0);
        int failures = 0;
        long end = System.nanoTime() + PATIENCE_NANOS;
        while (true) {
            RespValue reply = tryAsk(target, args);
            String code = reply instanceof RespValue.Error error ? error.code() : "";
            if (code.equals("MOVED")) {
                String text = reply.errorMessage();
                target = HostPort.parse(text.substring(text.lastIndexOf(' ') + 1));
            } else if (NOT_EXECUTED.contains(code) || OUTCOME_UNKNOWN.contains(code) && !ONLY_ONCE.contains(args[0])) {
                target = servers.get(++failures % servers.size());
                TimeUnit.MILLISECONDS.sleep(10);
            } else {
                return reply;
            }
            if (System.nanoTime() - end > 0) {
                return reply;
            }
        }
    }

    @Override
    public void close() {
        clients.values().forEach(RespClient::close);
        group.shutdownGracefully(0, 1, TimeUnit.SECONDS).syncUninterruptibly();
    }
}
