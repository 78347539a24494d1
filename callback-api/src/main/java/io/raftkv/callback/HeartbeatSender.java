package io.raftkv.callback;

import io.raftkv.config.HostPort;
import io.raftkv.resp.RespClient;
import io.raftkv.resp.RespValue;
import io.raftkv.resp.link.Link;
import io.raftkv.resp.link.LinkPolicy;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Sends the heartbeats of a session, so that none depends on a write or on a single node. Each goes over the main connection, whose replies come in
 * the order of the requests. A copy goes over a spare connection:
 *
 * <ul>
 *   <li>to the same node, if a request is in flight;
 *   <li>to another node, if the last heartbeat is not confirmed;
 *   <li>to all nodes, if that has not helped.
 * </ul>
 *
 * <p>The client leaves a silent node early only if a spare connection works. While all nodes are slow, a move would only add load.
 *
 * <p>Threads: the client's event loop.
 */
final class HeartbeatSender {
    private static final int HEARTBEATS_PER_TIMEOUT = 5;
    /** The main connection is silent after so many heartbeats without a reply, or after this time if heartbeats are rare. */
    private static final int SILENT_HEARTBEATS = 3;

    private static final int SILENT_MS = 2_000;

    /** The session. Threads: the client's event loop. */
    interface Session {
        /** Sends a heartbeat, and renews the lease if it is confirmed. */
        CompletableFuture<RespValue> ping(RespClient connection);

        /** A heartbeat is due, or confirmed. */
        void reportConnection();

        /** The coordinator has ended the session. */
        void expired(String why);
    }

    private final CoordinatorConnection connection;
    private final Session session;
    private final int periodMs;
    /** A working node replies within this time, perhaps with an error. */
    private final int replyTimeoutMs;

    private final Future<?> timer;
    private final Map<HostPort, Link> spares = new HashMap<>();

    private @Nullable Main main;
    /** Whether any connection has brought a confirmation since the last heartbeat. */
    private boolean isConfirmed = true;
    /** The periods without a confirmation, since the last one from the node of the main connection. */
    private int latePeriods;

    private boolean isStopped;

    /** The heartbeats on one main connection. */
    private static final class Main {
        final RespClient client;
        int inFlight;
        /** Periods since the last reply. */
        int missed;
        /** Whether a spare connection has done better since the last reply. */
        boolean isOvertaken;

        Main(RespClient client) {
            this.client = client;
        }

        boolean hasRequests() {
            return client.inFlight() > inFlight;
        }
    }

    /** Sends the first heartbeat after one period. */
    HeartbeatSender(CoordinatorDispatcher dispatcher, int timeoutMs, Session session) {
        this.session = session;
        connection = dispatcher.connection();
        periodMs = Math.max(1, timeoutMs / HEARTBEATS_PER_TIMEOUT);
        replyTimeoutMs = dispatcher.attemptTimeoutMs();
        // Not at a fixed rate: after a pause of this process, several heartbeats would be due at once.
        timer = dispatcher
                .engine()
                .loop()
                .scheduleWithFixedDelay(this::send, periodMs, periodMs, TimeUnit.MILLISECONDS);
    }

    /** The session was resumed on this connection. That may have taken long, so a heartbeat renews the lease at once. */
    void resumed(RespClient client) {
        main = new Main(client);
        isConfirmed = true;
        latePeriods = 0;
        sendOverMain(main);
    }

    void stop() {
        isStopped = true;
        timer.cancel(false);
        spares.values().forEach(Link::close);
    }

    private void send() {
        session.reportConnection();
        Main open = checkMain();
        latePeriods += isConfirmed ? 0 : 1;
        isConfirmed = false;
        spares.values().removeIf(spare -> !spare.isActive());
        if (open != null) {
            open.missed++;
            sendOverMain(open);
            if (open.hasRequests()) {
                sendOverSpare(connection.node());
            }
        }
        if (open == null || latePeriods > 0) {
            List<HostPort> others = connection.alternatives();
            (latePeriods > 1 ? others : others.subList(0, 1)).forEach(this::sendOverSpare);
        }
    }

    /** Returns the main connection; null if there is none, or if it is given up now. */
    private @Nullable Main checkMain() {
        if (main == null || main.client != connection.client()) {
            return null;
        }
        long silentMs = (long) main.missed * periodMs;
        boolean isSilent = main.missed >= SILENT_HEARTBEATS || silentMs >= SILENT_MS;
        if (isSilent && (main.isOvertaken || silentMs >= replyTimeoutMs)) {
            connection.drop(main.client, "no reply to " + main.missed + " heartbeats");
            return null;
        }
        return main;
    }

    private void sendOverMain(Main over) {

        over.inFlight++;
        session.ping(over.client).whenComplete((reply, failure) -> {
            over.inFlight--;
            if (reply != null && !isStopped && over.client == connection.client()) {
                mainReplied(over, reply);
            }
        });
    }

    private void mainReplied(Main over, RespValue reply) {
        if (!(reply instanceof RespValue.Error error)) {
            over.missed = 0;
            over.isOvertaken = false;
            latePeriods = 0;
            connection.succeeded();
            confirmed();
        } else if (error.code().equals(CoordinatorException.SESSION_EXPIRED)) {
            session.expired(error.message());
        } else {
            connection.drop(over.client, error.message());
        }
    }

    /** A spare connection has one heartbeat in flight at most, so that copies cannot pile up at a slow node. The next period repeats a failure. */
    private void sendOverSpare(HostPort node) {
        Link spare =
                spares.computeIfAbsent(node, to -> connection.newSpare(to, new LinkPolicy(periodMs, this::checkSpare)));
        RespClient open = spare.open();
        if (open == null ? !spare.isActive() : open.inFlight() == 0) {
            spare.connection().thenCompose(session::ping).thenAccept(reply -> spareReplied(node, reply));
        }
    }

    private boolean checkSpare(Link spare, RespClient client) {
        if (Math.max(spare.silentMs(), spare.idleMs()) > Math.max(replyTimeoutMs, HEARTBEATS_PER_TIMEOUT * periodMs)) {
            spare.disconnect();
        }
        return client.isOpen();
    }

    /** Only the main connection ends a session. An address that is out of date may belong to another cluster, which knows no such session. */
    private void spareReplied(HostPort node, RespValue reply) {
        if (reply.isError() || isStopped) {
            return;
        }
        if (main != null && main.missed > 0) {
            boolean waitsForRequest = node.equals(connection.node()) && main.hasRequests();
            main.isOvertaken = !waitsForRequest;
            latePeriods = waitsForRequest ? 0 : latePeriods;
        }
        confirmed();
    }

    private void confirmed() {
        isConfirmed = true;
        session.reportConnection();
    }
}
