package io.raftkv.kvserver.tools;

import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.tools.BackupSpill.Part;
import io.raftkv.ledger.Tab;
import io.raftkv.raft.pace.Pace;
import io.raftkv.rdb.DumpOutput;
import io.raftkv.resp.RespValue;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The records of one frozen shard on their way to a client. One thread encodes them, at most one part ahead of the client. So neither the
 * size of the shard nor a slow client takes much memory.
 *
 * <p>A frozen state keeps old values in memory, and writers may wait for that memory. Then the thread no longer waits for the client: it
 * encodes the rest into a {@link BackupSpill}, releases the state, and serves the client from the file.
 *
 * <p>The stream ends if the client reads nothing for {@value #PATIENCE_SECONDS} s.
 *
 * <p>Threads: any for {@link #read} and {@link #close}; a thread of its own for {@link #write}.
 */
final class BackupStream {
    static final int PATIENCE_SECONDS = 60;

    private static final Logger LOG = LoggerFactory.getLogger(BackupStream.class);
    private static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(PATIENCE_SECONDS);
    private static final long CHECK_MS = 10;
    /** The buffer of the encoder, which doubles once, the new part, {@link #next} and {@link #last}. */
    private static final int PARTS_IN_MEMORY = 5;

    private final int partBytes;
    private final Pace pace;
    private final Tab memory;
    private final SpillOpener spills;
    /** Null while the client sets the pace. Only the thread of {@link #write} uses it. */
    private @Nullable BackupSpill spill;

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

    /** A frozen state, a snapshot, or a part of the log. */
    interface Source {
        /** Writes all records. The client receives the error of an exception. */
        void encode(DumpOutput out) throws CommandException;

        /** Returns the number of keys that were encoded until now. */
        default long encodedKeys() {
            return 0;
        }

        /** Returns the memory that reading the state takes. */
        default long readerBytes() {
            return 0;
        }

        /** Returns whether the server needs the memory that the state keeps. */
        default boolean isInTheWay() {
            return false;
        }

        /** Returns the error with which the encoding must end now, or null. */
        default @Nullable String obstacle() {
            return null;
        }

        /** Called once, when the encoding has ended. */
        void release();
    }

    /** Creates the file of a stream. */
    @FunctionalInterface
    interface SpillOpener {
        BackupSpill open() throws IOException;
    }

    /** Ends the encoding of a stream that nobody needs any more. */
    private static final class Ended extends RuntimeException {
        private static final long serialVersionUID = 1L;

        Ended() {
            super(null, null, false, false);
        }
    }

    BackupStream(int partBytes, Pace pace, Tab memory, SpillOpener spills) {
        this.partBytes = partBytes;
        this.pace = pace;
        this.memory = memory;
        this.spills = spills;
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
            last = RespValue.nil();
            next = null;
            if (reader != null) {
                reader.accept(failure);
                reader = null;
            }
            notifyAll();
        }
    }

    /** Encodes all records, and releases the source. Returns when the client has them, or does not need them any more. */
    void write(Source source) {
        try {
            encode(source);
            for (BackupSpill rest = spill; rest != null && !rest.isEmpty(); ) {
                awaitClient(() -> false);
                offer(reply(rest.remove()));
            }
            awaitClient(() -> false);
            offer(RespValue.nil());
            awaitClient(() -> false);
        } catch (Ended e) {
            // The reason is known to the client, or came from it.
        } catch (CommandException e) {
            fail(e.reply().errorMessage());
        } catch (IOException e) {
            failAtFile(e);
        } catch (RuntimeException e) {
            fail("ERR the backup failed on the server: " + e);
            throw e;
        } finally {
            memory.set(0);
            closeSpill();
        }
    }

    private void encode(Source source) throws CommandException {
        long fixedBytes = (long) PARTS_IN_MEMORY * partBytes + source.readerBytes();
        DumpOutput.Receiver receiver = new DumpOutput.Receiver() {
            @Override
            public void write(byte[] records) {
                try {
                    pace.advance(records.length);
                    put(new Part(records, source.encodedKeys()), source);
                    pace.resume();
                } catch (IOException e) {
                    failAtFile(e);
                    throw new Ended();
                }
            }

            @Override
            public void holding(int bytes) {
                memory.set(fixedBytes + bytes);
            }
        };
        try {
            memory.set(fixedBytes);
            source.encode(new DumpOutput(receiver, partBytes));
        } finally {
            source.release();
        }
    }

    private void put(Part part, Source source) throws IOException {
        if (spill == null && isTaken()) {
            offer(reply(part));
        } else {
            BackupSpill file = spill == null ? spills.open() : spill;
            spill = file;
            file.add(part);
            if (isTaken()) {
                offer(reply(file.remove()));
            }
        }
        awaitClient(() -> spill != null || source.isInTheWay() || source.obstacle() != null);
        String obstacle = source.obstacle();
        if (obstacle != null) {
            fail(obstacle);
            throw new Ended();
        }
    }

    private static RespValue reply(Part part) {
        return RespValue.array(
                RespValue.bulk(part.records()),
                RespValue.integer(checksumOf(part.records())),
                RespValue.integer(part.keys()));
    }

    /** Returns the bytes of a reply of {@link #read}. */
    static byte[] recordsOf(RespValue part) throws IOException {
        if (part.isNull()) {
            return new byte[0];
        }
        List<RespValue> row = part.asRow(2);
        byte[] records = ((RespValue.Bulk) row.get(0)).bytes();
        if (checksumOf(records) != row.get(1).asLong()) {
            throw new IOException("ERR a part of the file was damaged between two servers");
        }
        return records;
    }

    private static long checksumOf(byte[] records) {
        CRC32C sum = new CRC32C();
        sum.update(records);
        return sum.getValue();
    }

    private synchronized boolean isTaken() {
        return next == null;
    }

    private synchronized void offer(RespValue part) {
        if (failure == null) {
            next = part;
            pass();
        }
    }

    /** Blocks until the client has taken the next part, or until the condition holds. Throws if the stream has ended. */
    private synchronized void awaitClient(BooleanSupplier isUrgent) {
        try {
            while (next != null && !isUrgent.getAsBoolean()) {
                wait(CHECK_MS);
                if (System.nanoTime() - readNanos > PATIENCE_NANOS) {
                    fail("ERR the backup has ended, because nothing was read for " + PATIENCE_SECONDS
                            + " s; open a new one");
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            fail("ERR the server stops");
        }
        if (failure != null) {
            throw new Ended();
        }
    }

    private void failAtFile(IOException why) {
        LOG.warn("a backup has ended, because its temporary file failed: {}", why.toString());
        fail(
                "ERR the backup has ended: the server is short of memory, and its data folder cannot keep the rest of the shard ("
                        + why.getMessage() + "); free space on that disk, or raise -Xmx");
    }

    private void closeSpill() {
        try {
            if (spill != null) {
                spill.close();
            }
        } catch (IOException e) {
            LOG.warn("could not close the temporary file of a backup; its space may stay in use: {}", e.toString());
        }
    }
}
