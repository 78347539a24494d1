package io.raftkv.resp;

import io.netty.channel.EventLoop;
import io.raftkv.ledger.Account;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Sends one message to many connections, as publish/subscribe needs it. Each event loop delivers messages in the order in which they were
 * sent, to some hundred connections at a time, and serves other clients in between.
 *
 * <p>A client that does not read its messages is disconnected. If a loop is behind, the publishers wait. Messages without a publisher that
 * could wait are dropped when the ledger has no room for them.
 *
 * <p>Threads: any.
 */
public final class Broadcaster {
    /** Some 100 µs of work. */
    private static final int CONNECTIONS_AT_ONCE = 256;

    /** The cost of a connection, in bytes of a message. */
    private static final int CONNECTION_COST = 16;
    /** The objects of a message that waits. */
    private static final int MESSAGE_COST = 200;

    /** Cost of undelivered messages of one loop at which publishers wait. */
    private static final long BEHIND = 4 << 20;

    private final Map<EventLoop, Lane> lanes = new ConcurrentHashMap<>();

    /** Has a connection that gets messages. */
    public interface Receiver {
        RespConnection connection();

        /** Returns whether the client still wants the messages that are on their way. Threads: the loop of the connection. */
        default boolean isActive() {
            return true;
        }
    }

    /**
     * Sends a message of bulk strings to connections of one server. With protocol 2 it is an array.
     *
     * @param receivers at least one; must not be changed afterwards
     * @param publisher the connection that has sent the message, if its loop is the caller. It executes no further commands while a loop is
     *     behind
     * @return false if the message was dropped for some receivers, because their loop is too far behind
     */
    public boolean send(Receiver[] receivers, @Nullable RespConnection publisher, byte[]... items) {
        try (Series series = new Series(publisher)) {
            return series.send(receivers, items);
        }
    }

    /** Runs a task on the loop of a connection, after all messages and tasks that were sent to this loop before. Never within this call. */
    public void afterMessages(RespConnection connection, Runnable task) {
        connection.runOnLoop(() -> {
            Lane lane = lanes.get(connection.eventLoop());
            Delivery last = lane == null ? null : lane.queue.peekLast();
            if (last == null) {
                task.run();
            } else {
                last.atEnd.add(() -> connection.runOnLoop(task));
            }
        });
    }

    /** Begins messages that end with the same array, such as those for all patterns that match a channel. They share its bytes. */
    public Series series(@Nullable RespConnection publisher) {
        return new Series(publisher);
    }

    /** See {@link #series}. Threads: one. */
    public final class Series implements AutoCloseable {
        private final @Nullable RespConnection publisher;
        /** The loops whose cost has the shared end already. */
        private final List<EventLoop> charged = new ArrayList<>();

        private @Nullable SharedMessage last;
        /** The last item of that message. */
        private byte @Nullable [] lastEnd;

        private Series(@Nullable RespConnection publisher) {
            this.publisher = publisher;
        }

        /** See {@link Broadcaster#send}. */
        @SuppressWarnings("ReferenceEquality") // Messages share only the same array.
        public boolean send(Receiver[] receivers, byte[]... items) {
            ServerConnection first = (ServerConnection) receivers[0].connection();
            byte[] end = items[items.length - 1];
            SharedMessage message = last != null && end == lastEnd && last.canShareEndWith(items)
                    ? new SharedMessage(last, items)
                    : new SharedMessage(first, items);
            close();
            last = message;
            lastEnd = end;
            boolean isComplete = true;
            for (EventLoop loop : loopsOf(receivers)) {
                boolean isCharged = charged.contains(loop);
                if (!isCharged && message.head() != null) {
                    charged.add(loop);
                }
                isComplete &= lanes.computeIfAbsent(
                                loop,
                                added -> new Lane(added, first.memory().budget().account()))
                        .add(new Delivery(message, message.size(isCharged), receivers), publisher);
            }
            return isComplete;
        }

        @Override
        public void close() {
            if (last != null) {
                last.release();
                last = null;
            }
        }
    }

    private static List<EventLoop> loopsOf(Receiver[] receivers) {
        if (receivers.length == 1) {
            return List.of(receivers[0].connection().eventLoop());
        }
        List<EventLoop> loops = new ArrayList<>(4);
        for (Receiver receiver : receivers) {
            EventLoop loop = receiver.connection().eventLoop();
            if (!loops.contains(loop)) {
                loops.add(loop);
            }
        }
        return loops;
    }

    /** Messages on their way to the connections of one loop. Each connection gets all of them at once, and needs one flush. */
    private static final class Delivery {
        /** More at once could exceed the limit of a client that reads its messages. */
        private static final long MAX_COST = 1 << 20;

        final Receiver[] receivers;
        final List<SharedMessage> messages = new ArrayList<>(1);
        final List<Runnable> atEnd = new ArrayList<>(0);
        long cost;
        private int next;

        Delivery(SharedMessage message, int bytes, Receiver[] receivers) {
            this.receivers = receivers;
            messages.add(message);
            cost = MESSAGE_COST + bytes + (long) CONNECTION_COST * receivers.length;
        }

        /** Takes over the messages of a later delivery if it has the same receivers, and none of them has got a message yet. */
        boolean merge(Delivery later) {
            if (next > 0 || receivers != later.receivers || cost + later.cost > MAX_COST) {
                return false;
            }
            messages.addAll(later.messages);
            atEnd.addAll(later.atEnd);
            cost += later.cost;
            return true;
        }

        /** Returns the number of connections that received the messages. */
        int run(EventLoop loop, int most) {
            int count = 0;
            while (next < receivers.length && count < most) {
                Receiver receiver = receivers[next++];
                ServerConnection connection = (ServerConnection) receiver.connection();
                if (connection.eventLoop().equals(loop) && receiver.isActive()) {
                    messages.forEach(connection::deliver);
                    count++;
                }
            }
            return count;
        }

        boolean isComplete() {
            return next == receivers.length;
        }

        void end() {
            messages.forEach(SharedMessage::release);
            atEnd.forEach(Runnable::run);
        }
    }

    /** The undelivered messages of one loop. Threads: {@link #add} any, the rest the loop. */
    private static final class Lane implements Runnable {
        private final EventLoop loop;
        private final Account account;
        private final AtomicLong waiting = new AtomicLong();
        private final ArrayDeque<Delivery> queue = new ArrayDeque<>();
        private boolean isPlanned;

        Lane(EventLoop loop, Account account) {
            this.account = account;
            this.loop = loop;
        }

        boolean add(Delivery delivery, @Nullable RespConnection publisher) {
            long all = waiting.addAndGet(delivery.cost);
            if (all > BEHIND && all > delivery.cost && publisher == null && !account.hasRoomFor(delivery.cost)) {
                waiting.addAndGet(-delivery.cost);
                return false;
            }
            account.add(delivery.cost);
            delivery.messages.forEach(SharedMessage::retain);
            if (all > BEHIND && publisher != null) {
                delivery.atEnd.add(publisher::resumeInput);
                publisher.pauseInput();
            }
            if (loop.inEventLoop()) {
                enqueue(delivery);
                return true;
            }
            try {
                loop.execute(() -> enqueue(delivery));
            } catch (RejectedExecutionException ended) {
                delivery.end(); // All connections of the loop are closed.
            }
            return true;
        }

        private void enqueue(Delivery delivery) {
            Delivery last = queue.peekLast();
            if (last != null && last.merge(delivery)) {
                return;
            }
            queue.add(delivery);
            if (!isPlanned) {
                run();
            }
        }

        @Override
        public void run() {
            isPlanned = true; // A connection that closes may send messages from within this method.
            int rest = CONNECTIONS_AT_ONCE;
            for (Delivery first = queue.peek(); first != null && rest > 0; first = queue.peek()) {
                rest -= first.run(loop, rest) + 1;
                if (first.isComplete()) {
                    queue.remove();
                    waiting.addAndGet(-first.cost);
                    account.release(first.cost);
                    first.end();
                }
            }
            isPlanned = !queue.isEmpty();
            if (isPlanned) {
                loop.execute(this);
            }
        }
    }
}
