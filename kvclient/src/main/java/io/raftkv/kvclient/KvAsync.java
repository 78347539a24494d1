package io.raftkv.kvclient;

import io.raftkv.client.Completions;
import io.raftkv.protocol.KvCommands;
import io.raftkv.resp.RespClient;
import io.raftkv.resp.RespValue;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reads and writes the keys of a RaftKV cluster without blocking. The methods correspond to those of {@link KvClient}.
 *
 * <p>The futures fail with a {@link KvException}. Cancelling a future does not withdraw the command, except one that waits for a key, such
 * as BLPOP. Commands for the same shard are sent in the order of the calls, except when one waits for a key or is retried. A command across hash
 * slots begins after the earlier calls for these slots have ended, and later calls for these slots wait for its end. If 4,096 calls are open ({@link KvClientConfig#maxInFlight}),
 * further ones fail with {@link KvException#BUSY}.
 *
 * <p>The caller must not change an array before the future has completed.
 *
 * <p>Threads: any. The futures complete on threads of the client, never on its event loop: one at a time, in the order of the replies. If
 * a callback blocks for 100 ms, or slow callbacks delay a future beyond its deadline, the waiting futures complete side by side. So a
 * callback may wait for another future, and each future ends at most about 100 ms after its deadline or after {@link KvClient#close}.
 */
public final class KvAsync {
    private final KvDispatcher dispatcher;
    private final @Nullable Completions completions;

    /** @param completions null for the blocking calls of {@link KvClient}: they wait for room, and their futures have no callbacks */
    KvAsync(KvDispatcher dispatcher, @Nullable Completions completions) {
        this.dispatcher = dispatcher;
        this.completions = completions;
    }

    /** Returns the value of a key; null if the key does not exist. */
    public CompletableFuture<byte @Nullable []> get(byte[] key) {
        return typed(ReplyTypes::bytesOrNull, bytes("GET"), key);
    }

    /** Returns the value of a key as UTF-8 text; null if the key does not exist. */
    public CompletableFuture<@Nullable String> get(String key) {
        return typed(ReplyTypes::textOrNull, bytes("GET"), bytes(key));
    }

    /** Sets the value of a key. */
    public CompletableFuture<Void> put(byte[] key, byte[] value) {
        return typed(ReplyTypes::ok, bytes("SET"), key, value);
    }

    /** Sets the value of a key. */
    public CompletableFuture<Void> put(String key, String value) {
        return put(bytes(key), bytes(value));
    }

    /** Appends to the value of a key. The result is the new length in bytes. A missing key counts as an empty value. */
    public CompletableFuture<Long> append(byte[] key, byte[] suffix) {
        return typed(ReplyTypes::integer, bytes("APPEND"), key, suffix);
    }

    /** Appends to the value of a key. The result is the new length in bytes. A missing key counts as an empty value. */
    public CompletableFuture<Long> append(String key, String suffix) {
        return append(bytes(key), bytes(suffix));
    }

    /** Deletes a key. Returns whether the key existed. */
    public CompletableFuture<Boolean> delete(byte[] key) {
        return typed(reply -> ReplyTypes.integer(reply) > 0, bytes("DEL"), key);
    }

    /** Deletes a key. Returns whether the key existed. */
    public CompletableFuture<Boolean> delete(String key) {
        return delete(bytes(key));
    }

    /** Adds to the number at a key. Returns the new number. A missing key counts as 0. */
    public CompletableFuture<Long> increment(byte[] key, long by) {
        return typed(ReplyTypes::integer, bytes("INCRBY"), key, bytes(Long.toString(by)));
    }

    /** Adds to the number at a key. Returns the new number. A missing key counts as 0. */
    public CompletableFuture<Long> increment(String key, long by) {
        return increment(bytes(key), by);
    }

    /** Returns whether a key exists. */
    public CompletableFuture<Boolean> exists(byte[] key) {
        return typed(reply -> ReplyTypes.integer(reply) > 0, bytes("EXISTS"), key);
    }

    /** Returns whether a key exists. */
    public CompletableFuture<Boolean> exists(String key) {
        return exists(bytes(key));
    }

    /** Returns the values of keys at one moment, in the order of the keys; null for a key that has no string. */
    public CompletableFuture<List<byte @Nullable []>> getAll(byte[]... keys) {
        return mget(keys, ReplyTypes::bytesOrNull);
    }

    /** Returns the values of keys at one moment as UTF-8 texts, in the order of the keys; null for a key that has no string. */
    public CompletableFuture<List<@Nullable String>> getAll(String... keys) {
        return mget(bytes(keys), ReplyTypes::textOrNull);
    }

    private <T extends @Nullable Object> CompletableFuture<List<T>> mget(byte[][] keys, Function<RespValue, T> reader) {
        return keys.length == 0
                ? CompletableFuture.completedFuture(List.of())
                : typed(
                        reply -> ReplyTypes.list(reply, keys.length, reader),
                        request(bytes("MGET"), Arrays.asList(keys)));
    }

    /**
     * Sets the values of keys at one moment.
     *
     * @param keysAndValues a key, its value, the next key, and so on
     */
    public CompletableFuture<Void> putAll(byte[]... keysAndValues) {
        if (keysAndValues.length % 2 != 0) {
            throw new IllegalArgumentException(
                    "the last key has no value; pass a key, its value, the next key, and so on");
        }
        return keysAndValues.length == 0
                ? CompletableFuture.completedFuture(null)
                : typed(ReplyTypes::ok, request(bytes("MSET"), Arrays.asList(keysAndValues)));
    }

    /** Sets the values of keys at one moment. */
    public CompletableFuture<Void> putAll(Map<String, String> values) {
        return putAll(values.entrySet().stream()
                .flatMap(entry -> Stream.of(bytes(entry.getKey()), bytes(entry.getValue())))
                .toArray(byte[][]::new));
    }

    /** Deletes keys at one moment. The result is the number of keys that existed. */
    public CompletableFuture<Long> deleteAll(byte[]... keys) {
        return keys.length == 0
                ? CompletableFuture.completedFuture(0L)
                : typed(ReplyTypes::integer, request(bytes("DEL"), Arrays.asList(keys)));
    }

    /** Deletes keys at one moment. The result is the number of keys that existed. */
    public CompletableFuture<Long> deleteAll(String... keys) {
        return deleteAll(bytes(keys));
    }

    /**
     * Sends any command, as {@link KvClient#command(byte[]...)} does. An error reply is a
     * result of the type {@link RespValue.Error}, and does not fail the future. A command that needs a connection of its own, such as MULTI, fails
     * with {@link KvException#REFUSED}.
     */
    public CompletableFuture<RespValue> command(byte[]... args) {
        if (args.length == 0) {
            throw new IllegalArgumentException("a command needs a name");
        }
        String refusal = KvCommands.whyNotShared(args);
        return refusal == null
                ? uncheckedCommand(args)
                : CompletableFuture.failedFuture(new KvException(KvException.REFUSED, refusal, false));
    }

    CompletableFuture<RespValue> uncheckedCommand(byte[][] args) {
        CommandInfo info = CommandInfo.of(args);
        CompletableFuture<RespValue> reply = send(args, info);
        CompletableFuture<RespValue> mine = forCaller(reply, Function.identity());
        if (info.waits()) {
            // Withdraws the command also after orTimeout. Otherwise its element would be lost.
            mine.whenComplete((value, failure) -> reply.cancel(false));
        }
        return mine;
    }

    /** Sends any command in UTF-8. See {@link #command(byte[]...)}. */
    public CompletableFuture<RespValue> command(String... args) {
        return command(bytes(args));
    }

    static byte[][] request(byte[] name, List<byte[]> arguments) {
        return Stream.concat(Stream.of(name), arguments.stream()).toArray(byte[][]::new);
    }

    static byte[][] bytes(String[] texts) {
        byte[][] encoded = new byte[texts.length][];
        for (int i = 0; i < texts.length; i++) {
            encoded[i] = bytes(texts[i]);
        }
        return encoded;
    }

    static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    private <T extends @Nullable Object> CompletableFuture<T> typed(Function<RespValue, T> reader, byte[]... args) {
        return forCaller(send(args, CommandInfo.of(args)), reply -> ReplyTypes.read(args, reply, reader));
    }

    private CompletableFuture<RespValue> send(byte[][] args, CommandInfo info) {
        if (completions != null && completions.isFull()) {
            String text =
                    "too many callbacks of this client's futures have not returned; move their work to an executor";
            return CompletableFuture.failedFuture(new KvException(KvException.BUSY, text, false));
        }
        return dispatcher.call(args, info, completions == null);
    }

    // The caller gets another future, which does not complete on the event loop. So user code cannot block the loop.
    private <T extends @Nullable Object> CompletableFuture<T> forCaller(
            CompletableFuture<RespValue> reply, Function<RespValue, T> decode) {
        CompletableFuture<T> mine = new CompletableFuture<>();
        long deadlineNanos = System.nanoTime()
                + TimeUnit.MILLISECONDS.toNanos(dispatcher.config().requestTimeoutMs());
        // A refused call needs no thread: its future has no callbacks yet.
        Completions later = reply.isCompletedExceptionally() ? null : completions;
        reply.whenComplete((value, failure) -> {
            if (later == null) {
                complete(mine, value, failure, decode);
            } else {
                later.add(() -> complete(mine, value, failure, decode), deadlineNanos);
            }
        });
        return mine;
    }

    private static <T extends @Nullable Object> void complete(
            CompletableFuture<T> future,
            @Nullable RespValue value,
            @Nullable Throwable failure,
            Function<RespValue, T> decode) {
        if (value == null) {
            future.completeExceptionally(
                    failure == null
                            ? new IllegalStateException("the server did not reply")
                            : RespClient.causeOf(failure));
            return;
        }
        try {
            future.complete(decode.apply(value));
        } catch (RuntimeException e) {
            future.completeExceptionally(e);
        }
    }
}
