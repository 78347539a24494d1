package io.raftkv.kvserver.tools;

import io.raftkv.kvserver.command.dump.ShardDump;
import io.raftkv.rdb.DumpOutput;
import io.raftkv.resp.RespValue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * The records of one frozen shard on their way to a client. One thread encodes them, at most one part ahead of the client. So neither the
 * size of the shard nor a slow client takes much memory.
 *
 * <p>A frozen state keeps old values in memory. So the stream ends if the client reads nothing for {@value #PATIENCE_SECONDS} s, or if the
 * server needs the memory.
 *
 * <p>Threads: any for {@link #read} and {@link #close}; a thread of its own for {@link #write}.
 */
final class BackupStream {
    static final int PATIENCE_SECONDS = 60;
    static final int PART_BYTES = 1 << 20;

    private static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(PATIENCE_SECONDS);
    private static final long CHECK_MS = 1_000;

    private final Supplier<@Nullable String> obstacle;

    /** The number of the part that the client got last; -1 at first. */
    private long sent = -1;
    /** This part, because the client asks again after a broken connection. */
    private RespValue last = RespValue.nil();
    /** The next part, if it is ready. */
    private @Nullable RespValue next;
    /** Waits for the next part. */
    private @Nullable Consumer<RespValue> reader;
    /** Why the stream has ended early, or null. */
    private @Nullable RespValue failure;

    private long readNanos = System.nanoTime();

    /** Ends the encoding of a stream that nobody needs any more. */
    private static final class Ended extends RuntimeException {
        private static final long serialVersionUID = 1L;

        Ended() {
            super(null, null, false, false);
        }
    }

    /** @param obstacle returns why the state must be released now, or null */
    BackupStream(Supplier<@Nullable String> obstacle) {
        this.obstacle = obstacle;
    }

    /**
     * Passes a part to the reader as soon as it is ready: its bytes, their CRC32C, and the number of keys until there. Behind the last
     * part follows null.
     *
     * @param number 0, 1, 2 …, or once more the previous number
     */
    synchronized void read(long number, Consumer<RespValue> newReader) {
        readNanos = System.nanoTime();
        if (failure != null) {
            newReader.accept(failure);
        } else if (number == sent) {
            newReader.accept(last);
        } else if (number != sent + 1) {
            newReader.accept(RespValue.error("ERR part " + (sent + 1) + " is the next one, not " + number));
        } else {
            if (reader != null) {
                reader.accept(RespValue.error("ERR another client has asked for the same part"));
            }
            reader = newReader;
            pass();
        }
    }

    private void pass() {
        if (next != null && reader != null) {
            last = next;
            sent++;
            readNanos = System.nanoTime(); // A large value takes long, and the client has waited for it.
            reader.accept(next);
            next = null;
            reader = null;
            notifyAll();
        }
    }

    /** Returns whether the client has not read for so long that it will not read again. */
    synchronized boolean isAbandoned() {
        return System.nanoTime() - readNanos > 2 * PATIENCE_NANOS;
    }

    /** Ends the stream. */
    void close() {
        fail("ERR the backup was closed");
    }

    private synchronized void fail(String why) {
        if (failure == null) {
            failure = RespValue.error(why);
            if (reader != null) {
                reader.accept(failure);
                reader = null;
            }
            notifyAll();
        }
    }

    /** Encodes all records. Returns when the client has them, or does not need them any more. */
    void write(ShardDump dump, ShardDump.Content content) {
        try {
            dump.write(content, new DumpOutput(records -> put(records, dump.written()), PART_BYTES));
            put(RespValue.nil());
        } catch (Ended e) {
            // The reason is known to the client, or came from it.
        } catch (RuntimeException e) {
            fail("ERR the backup failed on the server: " + e);
            throw e;
        }
    }

    private void put(byte[] part, long keys) {
        CRC32C sum = new CRC32C();
        sum.update(part, 0, part.length);
        put(RespValue.array(RespValue.bulk(part), RespValue.integer(sum.getValue()), RespValue.integer(keys)));
    }

    private synchronized void put(RespValue part) {
        try {
            next = part;
            pass();
            check();
            while (next != null && failure == null) {
                wait(CHECK_MS);
                check();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            fail("ERR the server stops");
        }
        if (failure != null) {
            throw new Ended();
        }
    }

    private void check() {
        String why = obstacle.get();
        if (why != null) {
            fail(why);
        } else if (System.nanoTime() - readNanos > PATIENCE_NANOS) {
            fail("ERR the backup has ended, because nothing was read for " + PATIENCE_SECONDS + " s; open a new one");
        }
    }
}
