package io.raftkv.kvclient;

import io.raftkv.callback.ClientConfig;
import io.raftkv.client.Completions;
import io.raftkv.config.Internal;
import io.raftkv.protocol.ChangePage;
import io.raftkv.resp.RespValue;
import java.nio.charset.StandardCharsets;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Reads and writes the keys of a RaftKV cluster.
 *
 * <pre>{@code
 * try (KvClient client = KvClient.connect("10.0.0.1:50000,10.0.0.2:50000")) {
 *     client.put("greeting", "hello");
 *     String greeting = client.get("greeting");
 *     CompletableFuture<Long> visits = client.async().increment("visits", 1);
 * }
 * }</pre>
 *
 * <p>The client asks the given coordinators or KV servers where the shards are. It then has one pipelined connection to each KV
 * server, and sends each command to the leader of the key's shard. When a leader fails, the client finds the next one, also without
 * the coordinator.
 *
 * <p>Each call ends within 10 seconds, including all retries ({@link KvClientConfig#requestTimeoutMs}). A call that fails throws a
 * {@link KvException}. {@link KvException#mayHaveHappened()} returns whether a write may have been executed. A command that waits for a
 * key, such as BLPOP, may take its own time in addition.
 *
 * <p>A write with a reply was executed exactly once, and a write that failed at most once, also when connections break, leaders
 * change or shards move. For this, the client opens a session with each shard that it writes to, and repeats a write under its
 * number until the reply arrives. The first write to a shard takes one more round trip. At most 1,024 writes per shard are under
 * way; further ones wait. {@link KvClientConfig#writes} turns sessions off. Commands that wait for a key use no session: if the connection
 * breaks meanwhile, they fail, and may have taken an element. BLMOVE keeps this element in another list.
 *
 * <p>MGET, MSET, MSETNX, DEL, UNLINK, EXISTS, TOUCH, RENAME, RENAMENX, COPY and a {@link #transaction} are atomic, also with keys of several
 * hash slots. One server executes such a write once, whatever happens to the shards. If the connection to that server breaks, the write is
 * not repeated, and fails with {@link KvException#CONNECTION_LOST}. Other commands with keys of several slots get the error CROSSSLOT, and
 * so do all commands while the cluster has a feature level below 5.
 *
 * <p>Keys and values are bytes. Methods with strings use UTF-8. The caller must not change an array before the call has ended.
 *
 * <p>Threads: any. Share one client between all threads: they then use the same connections.
 */
public final class KvClient implements AutoCloseable {
    /** Callbacks that may block at the same time, also if {@code maxInFlight} is smaller. */
    private static final int MIN_CALLBACKS = 1_024;

    private final KvDispatcher dispatcher;
    private final Completions completions;
    private final KvAsync async;
    private final KvAsync waiting;

    private KvClient(KvDispatcher dispatcher) {
        this.dispatcher = dispatcher;
        this.completions = new Completions(
                "raftkv-kvclient-callback",
                Math.max(MIN_CALLBACKS, dispatcher.config().maxInFlight()));
        this.async = new KvAsync(dispatcher, completions);
        this.waiting = new KvAsync(dispatcher, null);
    }

    /**
     * Connects with the settings of {@link ClientConfig#fromEnvironment}.
     *
     * @throws KvException as {@link #connect(KvClientConfig)}
     */
    public static KvClient connect() {
        return connect(ClientConfig.fromEnvironment());
    }

    /**
     * Connects with the default settings.
     *
     * @param addresses coordinators or KV servers, {@code ip:port,ip:port}
     * @throws KvException as {@link #connect(KvClientConfig)}
     */
    public static KvClient connect(String addresses) {
        return connect(KvClientConfig.of(addresses));
    }

    /**
     * Connects with the default settings.
     *
     * @throws KvException as {@link #connect(KvClientConfig)}
     */
    public static KvClient connect(ClientConfig addresses) {
        return connect(KvClientConfig.of(addresses));
    }

    /**
     * Asks the given addresses where the shards are. Returns also if shards have no leader; calls for these shards wait.
     *
     * @throws KvException with the code UNREACHABLE after one second if no address accepts a connection, or with TIMEOUT if no
     *     reply arrives within {@link KvClientConfig#requestTimeoutMs}
     */
    public static KvClient connect(KvClientConfig config) {
        KvDispatcher dispatcher = new KvDispatcher(config);
        try {
            dispatcher.routing().load().get(config.requestTimeoutMs(), TimeUnit.MILLISECONDS);
            return new KvClient(dispatcher);
        } catch (InterruptedException e) {
            dispatcher.close();
            Thread.currentThread().interrupt();
            throw new KvException(KvException.INTERRUPTED, "interrupted while connecting", false);
        } catch (TimeoutException e) {
            String why = dispatcher.routing().lastFailure();
            dispatcher.close();
            throw new KvException(
                    KvException.TIMEOUT,
                    "no coordinator or KV server reported within " + config.requestTimeoutMs()
                            + " ms where the shards are; last failure: " + why,
                    false);
        } catch (ExecutionException e) {
            dispatcher.close();
            throw failure(e);
        }
    }

    /** Returns the methods that do not block. */
    public KvAsync async() {
        return async;
    }

    /** Returns the value of a key; null if the key does not exist. */
    public byte @Nullable [] get(byte[] key) {
        return await(waiting.get(key));
    }

    /** Returns the value of a key as UTF-8 text; null if the key does not exist. */
    public @Nullable String get(String key) {
        return await(waiting.get(key));
    }

    /** Sets the value of a key. */
    public void put(byte[] key, byte[] value) {
        await(waiting.put(key, value));
    }

    /** Sets the value of a key. */
    public void put(String key, String value) {
        await(waiting.put(key, value));
    }

    /** Appends to the value of a key. Returns the new length in bytes. A missing key counts as an empty value. */
    public long append(byte[] key, byte[] suffix) {
        return await(waiting.append(key, suffix));
    }

    /** Appends to the value of a key. Returns the new length in bytes. A missing key counts as an empty value. */
    public long append(String key, String suffix) {
        return await(waiting.append(key, suffix));
    }

    /** Deletes a key. Returns whether the key existed. */
    public boolean delete(byte[] key) {
        return await(waiting.delete(key));
    }

    /** Deletes a key. Returns whether the key existed. */
    public boolean delete(String key) {
        return await(waiting.delete(key));
    }

    /** Adds to the number at a key. Returns the new number. A missing key counts as 0. */
    public long increment(byte[] key, long by) {
        return await(waiting.increment(key, by));
    }

    /** Adds to the number at a key. Returns the new number. A missing key counts as 0. */
    public long increment(String key, long by) {
        return await(waiting.increment(key, by));
    }

    /** Returns whether a key exists. */
    public boolean exists(byte[] key) {
        return await(waiting.exists(key));
    }

    /** Returns whether a key exists. */
    public boolean exists(String key) {
        return await(waiting.exists(key));
    }

    /** Returns the values of keys at one moment, in the order of the keys; null for a key that has no string. */
    public List<byte @Nullable []> getAll(byte[]... keys) {
        return await(waiting.getAll(keys));
    }

    /** Returns the values of keys at one moment as UTF-8 texts, in the order of the keys; null for a key that has no string. */
    public List<@Nullable String> getAll(String... keys) {
        return await(waiting.getAll(keys));
    }

    /**
     * Sets the values of keys at one moment.
     *
     * @param keysAndValues a key, its value, the next key, and so on
     */
    public void putAll(byte[]... keysAndValues) {
        await(waiting.putAll(keysAndValues));
    }

    /** Sets the values of keys at one moment. */
    public void putAll(Map<String, String> values) {
        await(waiting.putAll(values));
    }

    /** Deletes keys at one moment. Returns the number of keys that existed. */
    public long deleteAll(byte[]... keys) {
        return await(waiting.deleteAll(keys));
    }

    /** Deletes keys at one moment. Returns the number of keys that existed. */
    public long deleteAll(String... keys) {
        return await(waiting.deleteAll(keys));
    }

    /**
     * Runs {@code body} on this thread, and then executes the commands that it has queued, all at one moment. If a key that the body has read
     * has changed by then, nothing is executed, and the body runs again. So the body must have no other effects, and must not write through
     * this client. If the body throws, nothing is executed.
     *
     * <pre>{@code
     * client.transaction(tx -> {
     *     if (Long.parseLong(tx.get("ada")) >= 10) {
     *         tx.queue("DECRBY", "ada", "10");
     *         tx.queue("INCRBY", "bob", "10");
     *     }
     * });
     * }</pre>
     *
     * <p>Each read and the execution have the deadline of a call. No run begins after {@link KvClientConfig#requestTimeoutMs}. A body that pauses
     * for longer after a read loses its connection, which counts as a change of its keys.
     *
     * @return the replies to the queued commands. As in Redis, a command that fails has an error reply, and the others take effect
     * @throws KvException with the code CONFLICT if no run succeeded in time, with REFUSED below feature level 5, with the code of the
     *     server's error if the server refused the transaction, or as for any write
     */
    public List<RespValue> transaction(Consumer<KvTransaction> body) {
        return KvTransaction.run(dispatcher, body);
    }

    /** Returns whether the cluster executes commands and transactions across hash slots. For the shell. */
    @Internal
    public boolean canSpanSlots() {
        return dispatcher.canSpanSlots();
    }

    /** Begins a transaction that may stay open for any time, and is not repeated. For the shell, if the cluster {@link #canSpanSlots}. */
    @Internal
    public OpenTransaction openTransaction() {
        return new OpenTransaction(dispatcher, Long.MAX_VALUE);
    }

    /**
     * Returns all keys of the cluster that match a Redis glob pattern, in no particular order. The iterator reads 1,000 keys at a
     * time. A key that exists during the whole scan is returned exactly once. A key that is created or deleted meanwhile may be
     * returned.
     *
     * <p>The iterator throws a {@link KvException} if the next keys cannot be read. It must be used by one thread at a time, and
     * needs no closing.
     */
    public Iterator<byte[]> scan(byte[] pattern) {
        return new Scan(dispatcher, pattern, KvClient::await);
    }

    /** Returns all keys of the cluster that match a Redis glob pattern, as UTF-8 texts. See {@link #scan(byte[])}. */
    public Iterator<String> scan(String pattern) {
        Iterator<byte[]> keys = scan(KvAsync.bytes(pattern));
        return new Iterator<>() {
            @Override
            public boolean hasNext() {
                return keys.hasNext();
            }

            @Override
            public String next() {
                return new String(keys.next(), StandardCharsets.UTF_8);
            }
        };
    }

    /**
     * Returns the next page of the change feed, without waiting for changes. {@link WatchOptions#fromNow} returns only a cursor.
     *
     * @throws KvException with the code {@link ChangePage#COMPACTED} if the shards no longer have all changes behind the cursor, with {@link
     *     ChangePage#NO_FEED} while the feed is off, or as for any read
     */
    public ChangePage changes(WatchOptions options) {
        byte[][] command = options.toCommand(0);
        return ReplyTypes.read(command, await(dispatcher.callWaiting(command)), ChangePage::of);
    }

    /**
     * Passes each change behind a cursor to a listener: once, and in order for each key. The feed must be on ({@code raftkv ctl feed on}).
     * With {@link WatchOptions#fromNow}, the listener gets each write that begins after this call has returned.
     *
     * <pre>{@code
     * KvWatch watch = client.watch(WatchOptions.fromNow().matching("user:*"), page -> page.changes().forEach(System.out::println));
     * watch.ended().join();
     * }</pre>
     *
     * <p>Each watch has a thread and a connection.
     *
     * @throws KvException as {@link #changes}, for the first page. Later failures are in {@link KvWatch#ended}
     */
    public KvWatch watch(WatchOptions options, KvWatch.Listener listener) {
        KvWatch watch = new KvWatch(dispatcher, options, changes(options), Objects.requireNonNull(listener));
        watch.start();
        return watch;
    }

    /**
     * Sends any command to the leader of the first key's shard. DBSIZE, KEYS, SCAN, RANDOMKEY, FLUSHALL and FLUSHDB cover all shards. A command
     * about a server, such as INFO, goes to any one. Returns error replies as a {@link RespValue.Error}.
     *
     * @throws KvException with the code REFUSED if the command needs a connection of its own, such as MULTI, SUBSCRIBE or AUTH, or if
     *     its reply would cover only a part of the cluster, such as that of PUBSUB
     */
    public RespValue command(byte[]... args) {
        return await(waiting.command(args));
    }

    /** Sends any command in UTF-8. See {@link #command(byte[]...)}. */
    public RespValue command(String... args) {
        return await(waiting.command(args));
    }

    /** Like {@link #command(byte[]...)}, but refuses no command. For the shell, whose user is the only caller of its client. */
    @Internal
    public RespValue uncheckedCommand(byte[]... args) {
        return await(waiting.uncheckedCommand(args));
    }

    /**
     * Ends all open calls with {@link KvException#CLOSED}, and closes the sessions and connections. Waits for the sessions for half
     * a second at most.
     */
    @Override
    public void close() {
        dispatcher.close();
        completions.close();
    }

    // The engine ends each call at its deadline, so this needs no time limit.
    static <T extends @Nullable Object> T await(CompletableFuture<T> call) {
        try {
            return call.get();
        } catch (InterruptedException e) {
            call.cancel(false); // Ends a command that waits for a key.
            Thread.currentThread().interrupt();
            throw new KvException(
                    KvException.INTERRUPTED,
                    "interrupted while waiting for the reply; a write may still take effect",
                    true);
        } catch (ExecutionException e) {
            throw failure(e);
        }
    }

    private static RuntimeException failure(ExecutionException e) {
        return e.getCause() instanceof KvException known
                ? new KvException(known)
                : new IllegalStateException("a call failed with an internal error", e.getCause());
    }
}
