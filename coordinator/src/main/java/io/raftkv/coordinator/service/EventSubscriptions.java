package io.raftkv.coordinator.service;

import io.raftkv.coordinator.state.CoordinatorState;
import io.raftkv.coordinator.state.Event;
import io.raftkv.resp.RespConnection;
import io.raftkv.resp.RespValue;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Pushes the events of services to the connections of their sessions. A connection gets each event once and in order, from the
 * last event that its client has received. Events come from the state of this node, so a node that lags pushes them late.
 *
 * <p>A client that keeps lists gets the events of those lists, also if it has caused them. If events that it needs are no longer kept, it gets the event
 * {@code gap} and reads its lists again.
 *
 * <p>Threads: the group's loop.
 */
final class EventSubscriptions {
    private static final Logger LOG = LoggerFactory.getLogger(EventSubscriptions.class);

    /** Null until there are sessions. */
    private @Nullable CoordinatorState state;

    private final Map<Long, Subscription> byConnection = new HashMap<>();
    private final Map<String, Map<Long, Subscription>> byServiceAndSession = new HashMap<>();

    /** @param lists those that the client keeps; null if it wants all events, and cannot continue after a gap */
    record Subscriber(
            String service, long session, @Nullable Topics lists) {
        boolean wants(Event event) {
            return lists == null
                    ? event.concerns(session)
                    : lists.include(event.kind()) && (event.concerns(session) || event.except() == session);
        }
    }

    private static final class Subscription {
        final RespConnection connection;
        final Subscriber subscriber;
        long pushedSeq;

        Subscription(RespConnection connection, Subscriber subscriber, long pushedSeq) {
            this.connection = connection;
            this.subscriber = subscriber;
            this.pushedSeq = pushedSeq;
        }
    }

    /** An event with its message, which all connections share. */
    private record Message(Event event, RespValue.Push push) {}

    void open(CoordinatorState opened) {
        state = opened;
    }

    /**
     * Pushes the events after {@code lastSeenSeq} to this connection. Earlier connections of the session receive no
     * more events.
     */
    void add(RespConnection connection, Subscriber subscriber, long lastSeenSeq) {
        if (connection.protocol() != 3) {
            return;
        }
        Subscription before = byConnection.get(connection.id());
        // On the same connection, events up to pushedSeq were sent already.
        long from = before != null && before.subscriber.equals(subscriber)
                ? Math.max(before.pushedSeq, lastSeenSeq)
                : lastSeenSeq;
        remove(connection.id());
        Subscription subscription = new Subscription(connection, subscriber, from);
        byConnection.put(connection.id(), subscription);
        Subscription elsewhere = byServiceAndSession
                .computeIfAbsent(subscriber.service, name -> new LinkedHashMap<>())
                .put(subscriber.session, subscription);
        if (elsewhere != null) {
            byConnection.remove(elsewhere.connection.id());
        }
        push(subscriber.service, List.of(subscription));
    }

    void remove(long connection) {
        Subscription removed = byConnection.remove(connection);
        if (removed != null) {
            byServiceAndSession.computeIfPresent(removed.subscriber.service, (name, sessions) -> {
                sessions.remove(removed.subscriber.session);
                return sessions.isEmpty() ? null : sessions;
            });
        }
    }

    /** Pushes the new events of a service. */
    void eventsAdded(String service) {
        Map<Long, Subscription> sessions = byServiceAndSession.get(service);
        if (sessions != null) {
            push(service, List.copyOf(sessions.values()));
        }
    }

    private void push(String service, List<Subscription> subscriptions) {
        CoordinatorState current = Objects.requireNonNull(state, "a session has events before there are sessions");
        long lastSeq = current.lists().lastEvent(service);
        // Most connections have received the same events.
        Map<Long, Optional<List<Message>>> after = new HashMap<>();
        for (Subscription subscription : subscriptions) {
            if (current.hasEnded(subscription.subscriber.session)) {
                remove(subscription.connection.id()); // The reply to the next heartbeat reports it to the client.
            } else if (subscription.pushedSeq < lastSeq) {
                after.computeIfAbsent(subscription.pushedSeq, seq -> messages(current.eventsAfter(service, seq)))
                        .ifPresentOrElse(messages -> send(subscription, messages), () -> skip(subscription, lastSeq));
                subscription.pushedSeq = lastSeq;
            }
        }
    }

    private static Optional<List<Message>> messages(@Nullable List<Event> events) {
        return Optional.ofNullable(events).map(kept -> kept.stream()
                .map(event -> new Message(event, event.toPush()))
                .toList());
    }

    private static void send(Subscription to, List<Message> messages) {
        for (Message message : messages) {
            if (to.subscriber.wants(message.event)) {
                to.connection.push(message.push);
            }
        }
    }

    /** The client was away for too long, or this node has installed a snapshot that is newer than its event history. */
    private void skip(Subscription late, long lastSeq) {
        if (late.subscriber.lists != null) {
            late.connection.push(RespValue.push(
                    List.of(RespValue.bulk("event"), RespValue.integer(lastSeq), RespValue.bulk("gap"))));
            return;
        }
        LOG.info(
                "session {}: closing its connection, because events after number {} are no longer kept; its client must open a new session",
                late.subscriber.session,
                late.pushedSeq);
        remove(late.connection.id());
        late.connection.close();
    }
}
