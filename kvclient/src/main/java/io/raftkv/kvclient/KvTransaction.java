package io.raftkv.kvclient;

import io.raftkv.client.Backoff;
import io.raftkv.protocol.Feature;
import io.raftkv.protocol.KvCommands;
import io.raftkv.resp.RespValue;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Reads keys and queues commands in one run of the body of {@link KvClient#transaction}. The keys may have any hash slots.
 *
 * <p>Each read watches its keys, and is executed at once. It does not see the queued commands. Two reads may see different moments. The
 * commands of such a run are dropped, and the body runs again unless it throws.
 *
 * <p>Threads: the thread of the body, until the body returns. Other calls throw an {@link IllegalStateException}.
 */
public final class KvTransaction {
    /** The pauses between two runs. */
    private static final Backoff BACKOFF = new Backoff(2, 100);

    private final OpenTransaction open;
    private final Thread owner = Thread.currentThread();
    private final List<byte[][]> queued = new ArrayList<>();
    private boolean hasEnded;
    /** The first refusal by {@link #queue}. The other commands must not be executed, also if the body catches it. */
    private @Nullable KvException refusal;

    private KvTransaction(OpenTransaction open) {
        this.open = open;
    }

    /** See {@link KvClient#transaction}. */
    static List<RespValue> run(KvDispatcher dispatcher, Consumer<KvTransaction> body) {
        if (!dispatcher.canSpanSlots()) {
            throw refused("a transaction needs feature level " + Feature.ONE_KEYSPACE.level()
                    + "; use a script (EVAL), or upgrade all servers and run: raftkv ctl upgrade finish");
        }
        int timeoutMs = dispatcher.config().requestTimeoutMs();
        long timeoutNanos = TimeUnit.MILLISECONDS.toNanos(timeoutMs);
        long startNanos = System.nanoTime();
        int runs = 0;
        do {
            try (OpenTransaction open = new OpenTransaction(dispatcher, timeoutNanos)) {
                List<RespValue> replies = new KvTransaction(open).runOnce(body);
                if (replies != null) {
                    return replies;
                }
            }
            pause(dispatcher, BACKOFF.delayMs(runs++));
        } while (System.nanoTime() - startNanos < timeoutNanos);
        throw new KvException(
                KvException.CONFLICT,
                "the transaction was not executed: in each of " + runs + " runs within " + timeoutMs
                        + " ms, a key that it had read has changed, or its connection was closed; shorten its body, or raise"
                        + " requestTimeoutMs",
                false);
    }

    /** Ends early if the client is closed or the thread is interrupted. The next run reports that. */
    private static void pause(KvDispatcher dispatcher, int ms) {
        try {
            dispatcher.closed().get(ms, TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (ExecutionException | TimeoutException e) {
            // The pause is over.
        }
    }

    /** Returns null if the body must run again. */
    private @Nullable List<RespValue> runOnce(Consumer<KvTransaction> body) {
        try {
            body.accept(this);
        } finally {
            hasEnded = true;
        }
        if (refusal != null) {
            throw new KvException(refusal);
        }
        RespValue reply = open.exec(queued);
        return reply.isNull()
                ? null
                : ReplyTypes.read(
                        AcrossStep.EXEC,
                        reply,
                        replies -> ReplyTypes.list(replies, queued.size(), Function.identity()));
    }

    /** Watches a key, and returns its value; null if the key does not exist. */
    public byte @Nullable [] get(byte[] key) {
        byte[][] args = {KvAsync.bytes("GET"), key};
        return ReplyTypes.read(args, read(args), ReplyTypes::bytesOrNull);
    }

    /** Watches a key, and returns its value as UTF-8 text; null if the key does not exist. */
    public @Nullable String get(String key) {
        byte[] value = get(KvAsync.bytes(key));
        return value == null ? null : new String(value, StandardCharsets.UTF_8);
    }

    /**
     * Watches the keys of a command that only reads, such as HGET or MGET, and returns its reply. Returns error replies as a {@link
     * RespValue.Error}.
     *
     * @throws KvException with the code REFUSED if the command writes, waits or has no key
     */
    public RespValue read(byte[]... args) {
        check(args);
        CommandInfo info = CommandInfo.of(args);
        if (!info.readOnly() || info.keyIndex() == 0 || info.waits() || KvCommands.whyNotShared(args) != null) {
            throw refused(
                    new String(args[0], StandardCharsets.UTF_8)
                            + " was not sent, because read() takes only commands that read keys and do not wait; pass writes to queue()");
        }
        return open.read(args);
    }

    /** Like {@link #read(byte[]...)}, in UTF-8. */
    public RespValue read(String... args) {
        return read(KvAsync.bytes(args));
    }

    /**
     * Adds a command, which is executed after the body has returned. Only MGET, MSET, DEL, UNLINK, EXISTS and TOUCH may have keys of several
     * hash slots. The caller may change the arrays afterwards.
     *
     * @throws KvException if the command cannot be a part of a transaction. No command of the transaction is executed then
     */
    public void queue(byte[]... args) {
        check(args);
        RespValue.Error error = OpenTransaction.refusal(args);
        if (error != null) {
            KvException failure = new KvException(error.code(), error.message(), false);
            refusal = refusal == null ? failure : refusal;
            throw failure;
        }
        queued.add(Arrays.stream(args).map(byte[]::clone).toArray(byte[][]::new));
    }

    /** Like {@link #queue(byte[]...)}, in UTF-8. */
    public void queue(String... args) {
        queue(KvAsync.bytes(args));
    }

    private void check(byte[][] args) {
        if (!Thread.currentThread().equals(owner) || hasEnded) {
            throw new IllegalStateException(
                    "a transaction can be used only inside its body, and by the thread of the body");
        } else if (args.length == 0) {
            throw new IllegalArgumentException("a command needs a name");
        }
    }

    private static KvException refused(String text) {
        return new KvException(KvException.REFUSED, text, false);
    }
}
