package io.raftkv.kvserver.pubsub;

import io.raftkv.kvserver.engine.Key;
import io.raftkv.ledger.Account;
import io.raftkv.resp.RespConnection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * The clients of this server that keep values in caches of their own, and the keys that the server remembers for all of them.
 *
 * <p>Threads: any.
 */
final class ClientCaches {
    /** Memory of a key in the table, besides its bytes, with its first reader. */
    private static final int KEY_BYTES = 128;
    /** Memory of each further reader. */
    private static final int READER_BYTES = 96;

    private final Account account;

    private final AtomicLong items = new AtomicLong();
    private final AtomicLong keys = new AtomicLong();
    private final List<TrackedClient> broadcasts = new CopyOnWriteArrayList<>();
    /** The clients whose tracking is on, by their connections. */
    private final Map<RespConnection, TrackedClient> clients = new ConcurrentHashMap<>();

    /** 0 for no limit. */
    private volatile int maxKeys;

    private volatile Runnable onFirstKey = () -> {};

    ClientCaches(Account account) {
        this.account = account;
    }

    /** Counts the change of the number of readers of a key. */
    void count(Key key, int before, int after) {
        if (items.getAndAdd(after - before) == 0) {
            onFirstKey.run();
        }
        keys.addAndGet(Integer.signum(after) - Integer.signum(before));
        account.add(bytesOf(key, after) - bytesOf(key, before));
    }

    private static long bytesOf(Key key, int readers) {
        return readers == 0 ? 0 : KEY_BYTES + key.bytes().length + (readers - 1L) * READER_BYTES;
    }

    /** Sets what runs when the server begins to remember keys. */
    void onFirstKey(Runnable listener) {
        onFirstKey = listener;
    }

    void setMaxKeys(int most) {
        maxKeys = most;
    }

    long keys() {
        return keys.get();
    }

    long items() {
        return items.get();
    }

    /** Returns whether clients must get invalidations for the keys that they have read first. */
    boolean isFull() {
        return items.get() > 0 && account.mustShrink() || maxKeys > 0 && keys.get() > maxKeys;
    }

    /** Notes the present options of an open client. */
    void update(TrackedClient client) {
        RespConnection connection = client.connection();
        if (connection == null || client.options() == null) {
            remove(client);
            return;
        }
        clients.put(connection, client);
        if (client.isBroadcast() && !broadcasts.contains(client)) { // The mode changes only while tracking is off.
            broadcasts.add(client);
        }
    }

    void remove(TrackedClient client) {
        broadcasts.remove(client);
        RespConnection connection = client.connection();
        if (connection != null) {
            clients.remove(connection);
        }
    }

    boolean hasClients() {
        return !clients.isEmpty();
    }

    @Nullable
    TrackedClient clientAt(RespConnection connection) {
        return clients.get(connection);
    }

    /** Returns the clients that get invalidations by the prefix of a key. */
    List<TrackedClient> broadcasts() {
        return broadcasts;
    }

    boolean hasBroadcasts() {
        return !broadcasts.isEmpty();
    }
}
