package io.raftkv.callback;

import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * A list of another service. A session receives only the events of its own service, so the list has a client of its own.
 *
 * <p>Threads: any.
 */
final class ForeignList<T> implements LiveList<T>, SessionKeeper.Dependent {
    private final SessionKeeper owner;
    private final ServiceClient client;
    private final LiveList<T> list;

    /** @param owner of the client that has asked for the list, and closes it at its end */
    ForeignList(SessionKeeper owner, ServiceClient client, LiveList<T> list) {
        this.owner = owner;
        this.client = client;
        this.list = list;
    }

    @Override
    public List<T> get() {
        return list.get();
    }

    @Override
    public void close() {
        list.close();
        client.close();
        owner.execute(() -> owner.remove(this));
    }

    @Override
    public CompletableFuture<?> stop() {
        client.keeper().close();
        return client.keeper().closed();
    }
}
