package io.raftkv.kvclient;

import io.netty.channel.EventLoop;
import io.raftkv.config.HostPort;
import io.raftkv.resp.RespClient;
import io.raftkv.resp.RespValue;
import io.raftkv.resp.link.Link;
import io.raftkv.resp.link.LinkPolicy;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/**
 * Keeps two pipelined connections per server: one for commands, and one for questions to which a server replies at once.
 *
 * <p>A server that has not replied to commands for a while is probed with a question, and is given up if that fails too. A server that
 * only delays its replies, for an election or under load, keeps its connection.
 *
 * <p>Threads: the client's event loop. Connections end with the loop.
 */
final class ServerConnections {
    private static final int CHECK_MS = 200;
    private static final int FIRST_PROBE_MS = 2 * CHECK_MS;
    private static final int PROBE_INTERVAL_MS = 6 * CHECK_MS;

    /** Enough for a reachable server under load. A host that is cut off is given up after at most 1.4 s in all. */
    private static final int PROBE_MS = 800;

    /** Longer than a server delays any reply. After this time only the connection can be broken, for instance by a firewall. */
    private static final int LONGEST_SILENCE_MS = 12_000;

    private final EventLoop loop;
    private final RespClient.Options options;
    private final int maxCommands;
    private final Map<HostPort, Link> commands = new HashMap<>();
    private final Map<HostPort, Link> questions = new HashMap<>();

    ServerConnections(EventLoop loop, RespClient.Options options, int maxCommands) {
        this.loop = loop;
        this.options = options;
        this.maxCommands = (int) Math.min(Integer.MAX_VALUE, maxCommands + 1L); // One more for ScriptMarks.
    }

    Link commands(HostPort server) {
        Link link = commands.get(server); // For each request, so without a lambda.
        if (link == null) {
            link = newLink(server, options.withMaxInFlight(maxCommands), probing(server));
            commands.put(server, link);
        }
        return link;
    }

    Link questions(HostPort server) {
        return questions.computeIfAbsent(server, added -> newLink(added, options, LinkPolicy.NONE));
    }

    /** Fails if a server is not reachable, or hangs. */
    CompletableFuture<RespValue> ping(HostPort server) {
        return questions(server).ask(PROBE_MS, "PING");
    }

    private Link newLink(HostPort server, RespClient.Options ofLink, LinkPolicy policy) {
        return new Link(
                loop, server.toString(), () -> RespClient.connect(loop, server.host(), server.port(), ofLink), policy);
    }

    private LinkPolicy probing(HostPort server) {
        return new LinkPolicy(CHECK_MS, (link, client) -> {
            if (link.silentMs() >= LONGEST_SILENCE_MS) {
                link.disconnect();
            } else if (link.silentMs() % PROBE_INTERVAL_MS == FIRST_PROBE_MS) {
                link.probe(() -> ping(server));
            }
            return true;
        });
    }
}
