package io.raftkv.service;

import io.netty.channel.EventLoop;
import io.raftkv.config.HostPort;
import io.raftkv.net.tls.PeerKey;
import io.raftkv.resp.RespClient;
import io.raftkv.resp.link.Link;
import io.raftkv.resp.link.LinkPolicy;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The connections to the members of a service, one for each address.
 *
 * <p>A connection without replies may belong to a stopped process, or to a slow command. The event loop of a member runs no commands.
 * So a second connection tells the cases apart, and the first one is closed only if the second gets no reply either.
 *
 * <p>Threads: the loop.
 */
final class Links {
    private static final int CHECK_MS = 250;
    private static final int FIRST_PROBE_MS = 3 * CHECK_MS;
    private static final int PROBE_MS = 1_000;

    private final EventLoop loop;
    private final RespClient.Options options;
    private final Map<HostPort, Link> links = new HashMap<>();

    /**
     * @param loop closes the connections when it ends
     * @param onRoster receives the rosters that members push
     */
    Links(EventLoop loop, @Nullable PeerKey key, Consumer<Roster> onRoster) {
        this.loop = loop;
        this.options = RespClient.Options.DEFAULT
                .withProtocol(3)
                .withTls(key == null ? null : key.client())
                .withOnPush(push -> {
                    if (push.items().get(0).asText().equals(Wire.MEMBERS)) {
                        onRoster.accept(Roster.of(push.items().get(1)));
                    }
                });
    }

    /** Returns the connection to a member, or null if none is open. */
    @Nullable
    RespClient open(HostPort address) {
        Link link = links.get(address);
        return link == null ? null : link.open();
    }

    /** Returns the connection to a member, which is opened if necessary. */
    CompletableFuture<RespClient> to(HostPort address) {
        return links.computeIfAbsent(address, this::newLink).connection();
    }

    /** Sends a request whose reply is a report. */
    CompletableFuture<Report> ask(HostPort address, byte[][] request) {
        return to(address).thenCompose(connection -> connection.send(request)).thenApply(Report::of);
    }

    /** Closes the idle connections to all other addresses. */
    void retain(Set<HostPort> addresses) {
        links.forEach((address, link) -> {
            RespClient connection = link.open();
            if (connection != null && connection.inFlight() == 0 && !addresses.contains(address)) {
                link.disconnect();
            }
        });
        links.values().removeIf(link -> !link.isActive());
    }

    private Link newLink(HostPort address) {
        LinkPolicy probing = new LinkPolicy(CHECK_MS, (link, client) -> {
            if (link.silentMs() >= FIRST_PROBE_MS) {
                link.probe(() ->
                        connect(address, options.withConnectTimeoutMs(PROBE_MS)).thenAccept(RespClient::close));
            }
            return true;
        });
        return new Link(loop, address.toString(), () -> connect(address, options), probing);
    }

    private CompletableFuture<RespClient> connect(HostPort address, RespClient.Options ofConnection) {
        return RespClient.connect(loop, address.host(), address.port(), ofConnection);
    }

    /** Returns the text of a failed request. */
    static String reason(Throwable failure) {
        Throwable cause = RespClient.causeOf(failure);
        return Objects.requireNonNullElse(cause.getMessage(), cause.toString());
    }
}
