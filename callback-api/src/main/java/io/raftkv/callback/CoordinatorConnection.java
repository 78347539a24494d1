package io.raftkv.callback;

import io.raftkv.client.RequestEngine;
import io.raftkv.config.HostPort;
import io.raftkv.protocol.WrongPort;
import io.raftkv.resp.RespClient;
import io.raftkv.resp.RespValue;
import io.raftkv.resp.link.Link;
import io.raftkv.resp.link.LinkPolicy;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a connection to one node of the coordinator. When the node fails, the client connects to the next one, and pauses only after
 * all nodes have failed. Every connected node reports the addresses of all nodes, so all configured nodes may be replaced over time.
 *
 * <p>Threads: the client's event loop.
 */
final class CoordinatorConnection {
    private static final Logger log = LoggerFactory.getLogger(CoordinatorConnection.class);

    /** The longest time for opening a connection. */
    static final int MAX_CONNECT_MS = 2_000;

    /** How long requests wait for nodes that are being started. */
    private static final int START_MS = 1_000;

    /** The first item of a push message with the addresses of all nodes. */
    private static final String NODES = "coordinators";

    /** A connection from the first attempt to its end. */
    private static final class Attempt {
        private final HostPort node;
        private @Nullable RespClient client;
        /** Whether requests may be sent. A session is resumed first. */
        private boolean isReady;

        Attempt(HostPort node) {
            this.node = node;
        }
    }

    private final RequestEngine engine;
    private final Surroundings.Dialer dialer;
    private final RespClient.Options options;
    private final int replyTimeoutMs;
    private final List<HostPort> configured;
    private final long startNanos;
    /** Requests that wait for a connection. */
    private final Deque<CoordinatorRequest> waiting = new ArrayDeque<>();

    private @Nullable EventSession session;
    /** The configured nodes, then the reported ones. A client behind a proxy cannot reach the latter. */
    private List<HostPort> nodes;
    /** The index of the node for the next connection. */
    private int next;
    /** Null without a connection. */
    private @Nullable Attempt link;

    private boolean isPausing;
    /** Failed connections since the last useful reply. */
    private int failures;

    private String lastFailure = "no connection was tried";
    /** Why the last node that could be reached gave no connection. Null since the last connection. */
    private @Nullable String lastRefusal;
    /** The nodes that could not be connected to in this round, with the reasons. Null after the first connection. */
    private @Nullable Map<HostPort, Throwable> unreachable = new LinkedHashMap<>();

    /**
     * @param connectTimeoutMs time limit for opening a connection
     * @param replyTimeoutMs time limit for resuming the session, which may have to wait for an election
     */
    CoordinatorConnection(
            RequestEngine engine, Surroundings around, ClientConfig config, int connectTimeoutMs, int replyTimeoutMs) {
        this.engine = engine;
        this.dialer = around.dialer();
        this.startNanos = engine.nowNanos();
        this.configured = config.coordinators();
        this.nodes = configured;
        this.options = config.access()
                .applyTo(RespClient.Options.DEFAULT.withProtocol(3).withConnectTimeoutMs(connectTimeoutMs));
        this.replyTimeoutMs = replyTimeoutMs;
        // Spreads the clients over the nodes.
        this.next = around.random().nextInt(nodes.size());
    }

    /** Binds a session to this connection and to all later ones. There is always a connection from now on. */
    void bind(EventSession opened) {
        session = opened;
        if (link != null && link.client != null) {
            resumeSession(link, link.client);
        }
    }

    /** Forgets the session. */
    void unbind() {
        session = null;
    }

    /** Returns the connection; null while there is none. */
    @Nullable
    RespClient client() {
        return link != null && link.isReady && link.client != null && link.client.isOpen() ? link.client : null;
    }

    /** Returns the node of the connection, or of the next attempt. */
    HostPort node() {
        return link == null ? nodes.get(next) : link.node;
    }

    /** Returns the other nodes, the configured ones first. The only configured address is always among them: it may lead to several nodes. */
    List<HostPort> alternatives() {
        List<HostPort> others = new ArrayList<>(nodes);
        Collections.rotate(others, -next);
        if (configured.size() > 1 && others.size() > 1) {
            others.remove(node());
        }
        others.sort(Comparator.comparing(other -> !configured.contains(other)));
        return others;
    }

    /** Returns a further link, which receives no events. The caller closes it. */
    Link newSpare(HostPort node, LinkPolicy policy) {
        return new Link(
                engine.loop(),
                node.toString(),
                () -> dialer.dial(node, options.withConnectTimeoutMs(MAX_CONNECT_MS)),
                policy);
    }

    /** Sends a request over the connection. Without a connection the request waits, and is attempted again. */
    void send(CoordinatorRequest request) {
        RespClient client = client();
        if (link != null && client != null) {
            request.connected(client, link.node);
            return;
        }
        waiting.add(request);
        if (link == null && !isPausing) {
            connect();
        }
    }

    /** The node sent a useful reply. */
    void succeeded() {
        failures = 0;
    }

    /** Closes a connection if it is still in use, and turns to the next node. */
    void drop(RespClient client, String why) {
        if (link != null && link.client == client) {
            end(link, link.node + ": " + why);
        }
    }

    /** Returns whether there was ever a connection to any node. */
    boolean hasConnected() {
        return unreachable == null;
    }

    /** Returns why there is no connection. The refusal of a running node says more than the absence of another one. */
    String lastFailure() {
        return lastRefusal == null ? lastFailure : lastRefusal;
    }

    void close() {
        Attempt last = link;
        link = null;
        if (last != null && last.client != null) {
            last.client.close();
        }
    }

    private void connect() {
        Attempt made = new Attempt(nodes.get(next));
        link = made;
        // The first round passes a frozen node quickly. Later rounds give slow nodes their time.
        int limitMs = failures < nodes.size() ? options.connectTimeoutMs() : MAX_CONNECT_MS;
        RespClient.Options own = options.withConnectTimeoutMs(limitMs)
                .withOnPush(push -> pushed(made, push))
                .withOnClose(() -> closed(made));
        dialer.dial(made.node, own).whenComplete((client, failure) -> {
            if (failure != null) {
                if (failure instanceof RespClient.NoAccess || !RespClient.isUnreachable(failure)) {
                    lastRefusal = hasConnected() ? failure.getMessage() : WrongPort.explain(failure);
                }
                end(made, String.valueOf(failure.getMessage()));
                failIfUnreachable(made.node, failure);
            } else if (link != made) {
                client.close();
            } else {
                unreachable = null;
                lastRefusal = null;
                made.client = client;
                watchNodes(client);
                resumeSession(made, client);
            }
        });
    }

    private void watchNodes(RespClient client) {
        client.send("COORD.WATCH").whenComplete((reply, failure) -> {
            // A node without this command refuses it. The client uses the configured nodes then.
            if (reply != null && !reply.isError()) {
                learn(reply.asList());
            }
        });
    }

    private void resumeSession(Attempt on, RespClient client) {
        EventSession resuming = session;
        if (resuming == null) {
            ready(on, () -> {});
            return;
        }
        Future<?> limit = engine.loop()
                .schedule(
                        () -> end(on, on.node + " did not resume the session within " + replyTimeoutMs + " ms"),
                        replyTimeoutMs,
                        TimeUnit.MILLISECONDS);
        resuming.resume(client).whenComplete((reply, failure) -> {
            limit.cancel(false);
            if (reply == null) {
                end(on, on.node + " did not resume the session: " + failure);
            } else if (!(reply instanceof RespValue.Error error)) {
                ready(on, () -> resuming.resumed(client));
            } else if (error.code().equals(CoordinatorException.SESSION_EXPIRED)) {
                resuming.expired(error.message());
                ready(on, () -> {});
            } else {
                end(on, on.node + ": " + error.message());
            }
        });
    }

    /** @param first runs before the waiting requests */
    private void ready(Attempt made, Runnable first) {
        if (link != made) {
            return;
        }
        made.isReady = true;
        log.debug("connected to coordinator {}", made.node);

        first.run();
        List<CoordinatorRequest> requests = List.copyOf(waiting);
        waiting.clear();
        requests.forEach(CoordinatorRequest::run);
    }

    private void pushed(Attempt from, RespValue.Push push) {
        List<RespValue> items = push.items();
        if (link == from && !items.isEmpty() && items.get(0).asText().equals(NODES)) {
            learn(items.subList(1, items.size()));
        } else if (link == from && session != null) {
            session.pushed(push);
        }
    }

    private void learn(List<RespValue> addresses) {
        Set<HostPort> all = new LinkedHashSet<>(configured);
        for (RespValue address : addresses) {
            try {
                all.add(HostPort.parse(address.asText()));
            } catch (IllegalArgumentException e) {
                log.warn("ignored the coordinator address {}: {}", address, e.getMessage());
            }
        }
        HostPort here = node();
        nodes = List.copyOf(all);
        next = Math.max(0, nodes.indexOf(here));
    }

    /**
     * After a reset of a working connection, all configured nodes are tried before any reported one, also the same node again. Silent
     * addresses could otherwise take the whole time-out of the session.
     */
    private void closed(Attempt ended) {
        boolean wasInUse = link == ended && ended.isReady;
        end(ended, ended.node + " closed the connection");
        if (wasInUse && configured.contains(ended.node) && !configured.contains(nodes.get(next))) {
            next = 0;
        }
    }

    private void end(Attempt ended, String why) {
        if (link != ended) {
            return;
        }
        link = null;
        if (ended.client != null) {
            ended.client.close();
        }
        log.debug("lost the connection to the coordinator: {}", why);
        lastFailure = why;
        if (ended.isReady && session != null) {
            session.reportConnection();
        }
        next = (next + 1) % nodes.size();
        isPausing = true;
        int rounds = ++failures - nodes.size();
        if (rounds < 0) {
            engine.after(0, this::reconnect);
        } else {
            engine.retry(this::reconnect, rounds);
        }
    }

    private void reconnect() {
        isPausing = false;
        waiting.removeIf(CoordinatorRequest::isEnded);
        if (session != null || !waiting.isEmpty()) {
            connect();
        }
    }

    /**
     * Fails all waiting requests if no node has ever accepted a connection. Otherwise the requests wait for the nodes.
     */
    private void failIfUnreachable(HostPort node, Throwable failure) {
        if (unreachable == null) {
            return;
        }
        if (!RespClient.isUnreachable(failure)) {
            unreachable.clear();
            return;
        }
        unreachable.put(node, failure);
        boolean hasWaited = engine.nowNanos() - startNanos >= TimeUnit.MILLISECONDS.toNanos(START_MS);
        if (hasWaited && unreachable.keySet().containsAll(nodes)) {
            // Lists the nodes in the order of the configuration, so that callers that retry can compare the texts.
            String all = nodes.stream()
                    .map(unreachable::get)
                    .map(Throwable::getMessage)
                    .collect(Collectors.joining(", "));
            boolean hasNoAccess = unreachable.values().stream().anyMatch(RespClient.NoAccess.class::isInstance);
            unreachable.clear();
            String code = hasNoAccess ? CoordinatorException.NO_ACCESS : CoordinatorException.UNREACHABLE;
            String text =
                    hasNoAccess ? "cannot log in: " + all : "cannot reach a coordinator: " + all + ". Is it running?";
            List.copyOf(waiting).forEach(request -> request.fail(new CoordinatorException(code, text, false)));
        }
    }
}
