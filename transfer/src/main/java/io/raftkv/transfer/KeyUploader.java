package io.raftkv.transfer;

import static io.raftkv.transfer.ServerLink.word;

import io.raftkv.protocol.ErrorCode;
import io.raftkv.rdb.RdbRecord;
import io.raftkv.resp.RespValue;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Stores values. Large ones are collected under a temporary key, so their own key appears when it is complete.
 *
 * <p>Threads: one calls; replies arrive on others.
 */
final class KeyUploader {
    private static final RespValue EXISTS = RespValue.error("BUSYKEY the key exists");
    /** The reply to RKV.EXTEND after the temporary key was evicted. */
    private static final String PARTS_ARE_MISSING = "ERR the earlier parts of the value are missing";

    private final Uploader uploader;
    private final int maxArgumentBytes;
    private final boolean replaces;
    private final boolean isCache;
    private final Listener listener;

    /** The reply to the last part of the value whose parts are arriving; null if the value has expired. */
    private @Nullable CompletableFuture<RespValue> collected;

    enum Outcome {
        STORED,
        /** The key existed, and was not changed. */
        KEPT,
        /** The deadline has passed since the key was saved. */
        EXPIRED,
        /** The key belongs to a cache, and the cluster had no room for it. */
        EVICTED,
        FAILED
    }

    /** Gets the outcome for each key, on any thread. */
    @FunctionalInterface
    interface Listener {
        /** @param error of a key that has failed */
        void ended(int database, byte[] key, Outcome outcome, String error);
    }

    /** @param isCache whether the cluster may evict all of the keys */
    KeyUploader(Uploader uploader, int maxArgumentBytes, boolean replaces, boolean isCache, Listener listener) {
        this.isCache = isCache;
        this.uploader = uploader;
        this.maxArgumentBytes = maxArgumentBytes;
        this.replaces = replaces;
        this.listener = listener;
    }

    /** Stores a value, or one of its parts. */
    void store(int database, RdbRecord.Value value) throws IOException {
        byte[] key = value.key();
        if (value.isFirst() && value.deadlineMs() <= System.currentTimeMillis()) {
            collected = null;
            listener.ended(database, key, Outcome.EXPIRED, "");
            if (!isOneCommand(value)) { // An interrupted run may have left its parts.
                uploader.send(database, word("UNLINK"), OwnKeys.forPartsOf(key));
            }
        } else if (isOneCommand(value)) {
            report(database, key, uploader.send(database, PayloadCommands.restore(value, replaces)));
        } else {
            collect(database, value);
        }
    }

    private boolean isOneCommand(RdbRecord.Value value) {
        return value.isWhole() && value.payload().length <= maxArgumentBytes;
    }

    private void report(int database, byte[] key, CompletableFuture<RespValue> result) {
        result.thenAccept(reply -> {
            if (reply instanceof RespValue.Error error) {
                listener.ended(database, key, outcomeOf(error), error.message());
            } else {
                listener.ended(database, key, Outcome.STORED, "");
            }
        });
    }

    private Outcome outcomeOf(RespValue.Error error) {
        if (error.code().equals("BUSYKEY")) {
            return Outcome.KEPT;
        }
        boolean hadNoRoom =
                ErrorCode.of(error) == ErrorCode.OOM || error.message().equals(PARTS_ARE_MISSING);
        return isCache && hadNoRoom ? Outcome.EVICTED : Outcome.FAILED;
    }

    /** The commands of one value wait for each other. Those of different values are on their way together. */
    private void collect(int database, RdbRecord.Value value) throws IOException {
        byte[] temporary = OwnKeys.forPartsOf(value.key());
        CompletableFuture<RespValue> earlier = value.isFirst() ? begin(database, value.key(), temporary) : collected;
        if (earlier == null) {
            return;
        }
        CompletableFuture<RespValue> stored = uploader.sendAfter(
                earlier,
                database,
                value.payload().length,
                reply -> PayloadCommands.extend(
                        temporary, value.isFirst() ? 0 : reply.asLong(), value.payload(), maxArgumentBytes));
        collected = stored;
        if (value.isLast()) {
            CompletableFuture<RespValue> published = publish(stored, database, value, temporary);
            report(database, value.key(), published);
            // The parts remain after an error, or if another client has created the key.
            uploader.sendAfter(published.thenApply(reply -> RespValue.ok()), database, 0, reply ->
                    new byte[][] {word("UNLINK"), temporary});
        }
    }

    /** Deletes the parts of an earlier attempt, unless the key must stay. */
    private CompletableFuture<RespValue> begin(int database, byte[] key, byte[] temporary) throws IOException {
        CompletableFuture<RespValue> isFree = replaces
                ? CompletableFuture.completedFuture(RespValue.ok())
                : uploader.send(database, word("EXISTS"), key)
                        .thenApply(reply -> reply.equals(RespValue.integer(1)) ? EXISTS : reply);
        return uploader.sendAfter(isFree, database, 0, reply -> new byte[][] {word("UNLINK"), temporary});
    }

    /** Gives a complete value its deadline and its name. */
    private CompletableFuture<RespValue> publish(
            CompletableFuture<RespValue> stored, int database, RdbRecord.Value value, byte[] temporary)
            throws IOException {
        byte[][] expire = value.deadlineMs() == RdbRecord.NO_DEADLINE
                ? new byte[][] {word("PERSIST"), temporary}
                : new byte[][] {word("PEXPIREAT"), temporary, word(value.deadlineMs())};
        byte[][] rename = {word(replaces ? "RENAME" : "RENAMENX"), temporary, value.key()};
        CompletableFuture<RespValue> hasDeadline = uploader.sendAfter(stored, database, 0, reply -> expire);
        return uploader.sendAfter(hasDeadline, database, 0, reply -> rename).thenApply(reply -> {
            if (reply.equals(RespValue.integer(0))) {
                return EXISTS;
            }
            // An earlier attempt has renamed the key, or it has expired.
            return reply.isError() && reply.errorMessage().equals("ERR no such key") ? RespValue.ok() : reply;
        });
    }
}
