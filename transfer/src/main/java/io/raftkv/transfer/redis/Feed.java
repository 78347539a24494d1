package io.raftkv.transfer.redis;

import io.netty.channel.EventLoopGroup;
import io.raftkv.rdb.RdbReader;
import io.raftkv.rdb.RdbRecord;
import io.raftkv.transfer.RdbFiles;
import io.raftkv.transfer.ServerLink;
import io.raftkv.transfer.Source;
import io.raftkv.transfer.TransferListener;
import io.raftkv.transfer.TransferProgress;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * One server that a live import follows as a replica: its snapshot, and its writes since.
 *
 * <p>Threads: one; the receiver has its own.
 */
final class Feed implements AutoCloseable {
    private static final long NOTE_NANOS = TimeUnit.SECONDS.toNanos(5);

    private final RedisSource source;
    private final ImportFolder folder;
    private final ReplicationLog log;
    private final StreamReceiver receiver;
    private @Nullable Cursor cursor;
    private long notedNanos = System.nanoTime();

    /** Receives a snapshot, unless the folder has one. From then on, the writes are stored as they arrive. */
    Feed(RedisSource source, Path spool, TransferListener listener) throws IOException {
        this.source = source;
        this.folder = new ImportFolder(spool.resolve(source.address().toString().replace(':', '_')));
        RedisSource.Raw link = folder.hasSnapshot() ? null : receiveSnapshot(listener);
        this.log = new ReplicationLog(folder.path(), folder.state().offset());
        this.receiver = new StreamReceiver(source, folder, log, link);
        Thread thread = new Thread(receiver, "raftkv-import-receiver");
        thread.setDaemon(true);
        thread.start();
    }

    private RedisSource.Raw receiveSnapshot(TransferListener listener) throws IOException {
        RedisSource.Raw link = StreamReceiver.handshake(source);
        try (TransferProgress progress = new TransferProgress(listener, "receiving the snapshot of " + name())) {
            folder.receive(link, link.call("PSYNC", "?", "-1"), bytes -> progress.show(0, bytes));
            return link;
        } catch (IOException | RuntimeException e) {
            link.close();
            throw e;
        }
    }

    String name() {
        return source.address().toString();
    }

    /** Returns a random name of the snapshot. */
    String id() {
        return folder.state().id();
    }

    RdbFiles.File snapshot() throws IOException {
        return RdbFiles.File.of(
                "the snapshot of " + name(),
                Files.size(folder.snapshot()),
                () -> Files.newInputStream(folder.snapshot()));
    }

    /** Notes that the cluster has just the snapshot. */
    void noteLoaded() throws IOException {
        folder.noteDone(folder.state().offset(), selectedDatabase());
    }

    /** A replica passes the stream of its primary on without a new SELECT. Its snapshot names the database in its head. */
    private int selectedDatabase() throws IOException {
        int[] database = {0};
        try (InputStream in = Files.newInputStream(folder.snapshot())) {
            RdbReader.read(in, Source.PART_BYTES, next -> {
                if (!(next instanceof RdbRecord.Setting setting)) {
                    throw new EOFException();
                } else if (setting.name().equals("repl-stream-db")) {
                    database[0] = StreamCommand.databaseOf(setting.value());
                }
            });
        } catch (EOFException behindTheHead) {
            // The rest was checked before.
        }
        return database[0] == Integer.MAX_VALUE ? 0 : database[0]; // Redis writes -1 if a SELECT follows.
    }

    /** Receives a write. */
    @FunctionalInterface
    interface Writes {
        void accept(StreamCommand command) throws IOException;
    }

    /** A place in the stream. */
    final class Cursor implements AutoCloseable {
        private final ReplicationLog.Reader in;
        private final StreamReader reader;

        private Cursor(long offset, int database) {
            in = log.new Reader(offset);
            reader = new StreamReader(in, "the replication stream in " + folder.path(), offset, database);
        }

        long offset() {
            return reader.offset();
        }

        /** Passes the writes that have arrived, up to about {@code end}. Waits for the first one for a short time. */
        void read(long end, int waitMs, Writes writes) throws IOException {
            try {
                for (int wait = waitMs; offset() < end && in.await(wait); wait = 0) {
                    StreamCommand command = reader.next();
                    if (command != null) {
                        writes.accept(command);
                    }
                }
            } finally {
                requireStream();
            }
        }

        /** Returns a second cursor at this place. The caller closes it. */
        Cursor copy() {
            return new Cursor(offset(), reader.database());
        }

        @Override
        public void close() throws IOException {
            in.close();
        }
    }

    private void requireStream() throws IOException {
        String failure = receiver.failure();
        if (failure != null) {
            throw new IOException(failure + ". Raise repl-backlog-size in Redis, delete the folder "
                    + folder.path().getParent() + ", and start again with --replace");
        }
    }

    /** Returns the place behind the writes that were sent to the cluster. */
    Cursor cursor() {
        if (cursor == null) {
            cursor = new Cursor(folder.state().done(), folder.state().database());
        }
        return cursor;
    }

    /** Notes now and then that the cluster has executed all writes before the cursor, and frees their disk space. */
    void noteExecuted() throws IOException {
        if (System.nanoTime() - notedNanos > NOTE_NANOS) {
            notedNanos = System.nanoTime();
            folder.noteDone(cursor().offset(), cursor().reader.database());
            log.deleteBefore(cursor().offset());
        }
    }

    /** Returns how many bytes have arrived behind the cursor. */
    long lag() {
        return log.end() - cursor().offset();
    }

    /** Returns why there is no connection now, or null. */
    @Nullable
    String interruption() {
        return receiver.interruption();
    }

    /** Asks the server for the offset behind its last write. */
    long askOffset(EventLoopGroup loops) throws IOException {
        try (ServerLink link = source.connect(loops)) {
            Map<String, String> info = link.info("replication");
            String offset = info.get("master_repl_offset");
            if (offset == null) {
                throw new IOException(name() + " does not report its replication offset");
            } else if ("down".equals(info.get("master_link_status"))) {
                throw new IOException(
                        name() + " has lost its primary, so it may lack writes; repeat the command when it has them");
            }
            return Long.parseLong(offset);
        }
    }

    /** Closes the feed, and deletes its files. */
    void delete() throws IOException {
        close();
        folder.delete();
    }

    @Override
    public void close() throws IOException {
        receiver.close();
        log.close();
        if (cursor != null) {
            cursor.close();
        }
    }
}
