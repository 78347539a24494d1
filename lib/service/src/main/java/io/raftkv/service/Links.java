package io.raftkv.service;

import io.netty.channel.EventLoop;
import io.raftkv.config.HostPort;
import io.raftkv.net.tls.PeerKey;
import io.raftkv.resp.RespClient;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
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
    private static final int CHECK_MS = 500;
    private static final int PROBE_MS = 1_000;

    private static final class Link {
        final CompletableFuture<RespClient> connection;
        /** The number of replies at the last check; -1 if no request was open. */
        long replies = -1;

        boolean isProbed;

        Link(CompletableFuture<RespClient> connection) {
            this.connection = connection;
        }

        @Nullable
        RespClient open() {
            RespClient client = connection.isCompletedExceptionally() ? null : connection.getNow(null);
            return client != null && client.isOpen() ? client : null;
        }

        boolean hasEnded() {
            return connection.isDone() && open() == null;
        }
    }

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
        loop.scheduleWithFixedDelay(
                () -> List.copyOf(links.keySet()).forEach(this::check), CHECK_MS, CHECK_MS, TimeUnit.MILLISECONDS);
    }

    /** Returns the connection to a member, or null if none is open. */
    @Nullable
    RespClient open(HostPort address) {
        Link link = links.get(address);
        return link == null ? null : link.open();
    }

    /** Returns the connection to a member, which is opened if necessary. */
    CompletableFuture<RespClient> to(HostPort address) {
        Link link = links.get(address);
        if (link == null || link.hasEnded()) {
            link = new Link(RespClient.connect(loop, address.host(), address.port(), options));
            links.put(address, link);
        }
        return link.connection;
    }

    /** Sends a request whose reply is a report. */
    CompletableFuture<Report> ask(HostPort address, byte[][] request) {
        return to(address).thenCompose(connection -> connection.send(request)).thenApply(Report::of);
    }

    /** Closes the idle connections to all other addresses. */
    void retain(Set<HostPort> addresses) {
        for (HostPort address : List.copyOf(links.keySet())) {
            RespClient connection = open(address);
            if (connection != null && connection.inFlight() == 0 && !addresses.contains(address)) {
                connection.close();
            }
        }
        links.values().removeIf(Link::hasEnded);
    }

    private void check(HostPort address) {
        Link link = links.get(address);
        RespClient connection = link == null ? null : link.open();
        if (link == null || connection == null) {
            return;
        }
        long before = link.replies;
        link.replies = connection.inFlight() == 0 ? -1 : connection.receivedReplies();
        if (before >= 0 && before == link.replies && !link.isProbed) {
            link.isProbed = true;
            RespClient.connect(loop, address.host(), address.port(), options.withConnectTimeoutMs(PROBE_MS))
                    .whenComplete((second, failure) -> {
                        link.isProbed = false;
                        if (failure == null) {
                            second.close();
                        } else if (connection.receivedReplies() == before) {
                            connection.close();
                        }
                    });
        }
    }

    /** Returns the text of a failed request. */
    static String reason(Throwable failure) {
        Throwable cause = RespClient.causeOf(failure);
        return Objects.requireNonNullElse(cause.getMessage(), cause.toString());
    }
}
