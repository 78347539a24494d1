package io.raftkv.callback;

import java.util.List;

/**
 * A list in the coordinator that keeps itself up to date: the members, slots or leaders of a service. It is read once, and then follows
 * the events without a gap. If the client has missed events or lost its session, it is read again. Without a connection it stays as it was.
 *
 * <p>Threads: any.
 *
 * @param <T> the items
 */
public interface LiveList<T> extends AutoCloseable {
    /**
     * Gets each item of the first list, and then each change, in order. A listener that is far behind, or whose client has missed events,
     * gets only the last change of each item. So the calls alone always lead to the right list. They may block and use the client.
     *
     * @param <T> the items
     */
    @FunctionalInterface
    interface Listener<T> {
        /** The item is new, or takes the place of the one with the same address, index or name. */
        void onPut(T item);

        /** The item is gone. */
        default void onRemove(T item) {}
    }

    /** Returns the items, ordered by address, index or name, without blocking. They may be ahead of the listener. */
    List<T> get();

    /** Stops following. Waits for a running call of the listener, unless a listener is the caller. No call starts afterwards. */
    @Override
    void close();
}
