package io.raftkv.callback;

import io.raftkv.resp.RespValue;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a {@link LiveList}. The reply with the list and the events travel independently, so both carry the number of an event: events that
 * the list contains are dropped, and those that have overtaken it are applied after it.
 *
 * <p>Threads: the client's event loop, except for {@link #start} and the methods of {@link LiveList}.
 */
final class ListFollower<K extends Comparable<K>, T> implements LiveList<T>, SessionKeeper.Dependent {
    private final SessionKeeper keeper;
    private final ListKind<K, T> kind;
    private final ListenerCalls calls;
    private final CompletableFuture<Void> listed = new CompletableFuture<>();

    // Guarded by items.
    private final TreeMap<K, T> items = new TreeMap<>();
    private final ChangeQueue<K, T> unreported = new ChangeQueue<>();
    private boolean isClosed;

    /** The last update of each item since the list was requested; null unless a list is awaited. */
    private @Nullable Map<K, ListKind.Update<K, T>> early;

    private long listedSeq;

    ListFollower(SessionKeeper keeper, ListKind<K, T> kind, Listener<T> listener, Executor executor) {
        this.keeper = keeper;
        this.kind = kind;
        calls = new ListenerCalls(executor, () -> {
            synchronized (items) {
                return isClosed ? null : unreported.nextCall(listener);
            }
        });
    }

    /** Completes when the list has arrived. */
    CompletableFuture<Void> start() {
        return keeper.onLoop(() -> {
            keeper.add(this);
            return listed;
        });
    }

    @Override
    public void restore(EventSession session) {
        Map<K, ListKind.Update<K, T>> updates = new LinkedHashMap<>();
        early = updates;
        session.watch(kind.name());
        request(session, updates, 0);
    }

    @SuppressWarnings("ReferenceEquality") // Each request has its own map. A later request replaces an earlier one.
    private void request(EventSession session, Map<K, ListKind.Update<K, T>> updates, int failures) {
        keeper.send(session, "SESSION.WATCH", kind.name())
                .thenCompose(watched -> keeper.send(session, kind.request(keeper.service())))
                .thenAccept(reply -> {
                    if (early == updates) {
                        replace(reply.asRow(2), updates.values());
                    }
                })
                .exceptionally(failure -> {
                    if (early == updates) {
                        keeper.failed(
                                "read a list",
                                failure,
                                listed,
                                failures,
                                () -> request(session, updates, failures + 1));
                    }
                    return null;
                });
    }

    private void replace(List<RespValue> reply, Collection<ListKind.Update<K, T>> updates) {
        Map<K, T> fresh = new TreeMap<>();
        reply.get(1).asList(kind.row()).forEach(item -> fresh.put(kind.key().apply(item), item));
        listedSeq = reply.get(0).asLong();
        early = null;
        synchronized (items) {
            List.copyOf(items.keySet()).stream()
                    .filter(key -> !fresh.containsKey(key))
                    .forEach(key -> put(key, null));
            fresh.forEach(this::put);
            updates.forEach(this::apply);
        }
        calls.wake();
        listed.complete(null);
    }

    @Override
    public void event(long seq, String word, List<RespValue> args) {
        ListKind.Update<K, T> update = kind.events().read(seq, word, args);
        if (update != null && early != null) {
            early.remove(update.key());
            early.put(update.key(), update);
        } else if (update != null) {
            synchronized (items) {
                apply(update);
            }
            calls.wake();
        }
    }

    private void apply(ListKind.Update<K, T> update) {
        if (update.seq() > listedSeq) {
            put(update.key(), update.item());
        }
    }

    private void put(K key, @Nullable T item) {
        unreported.add(key, item == null ? items.remove(key) : items.put(key, item), item);
    }

    @Override
    public List<T> get() {
        synchronized (items) {
            return List.copyOf(items.values());
        }
    }

    @Override
    public void close() {
        CompletableFuture<?> idle = stop();
        keeper.onLoop(() -> {
            keeper.remove(this);
            early = null;
            return listed;
        });
        keeper.awaitRelease(idle, idle);
    }

    @Override
    public CompletableFuture<?> stop() {
        synchronized (items) {
            isClosed = true;
        }
        listed.completeExceptionally(SessionKeeper.clientClosed());
        return calls.wake();
    }
}
