package io.raftkv.transfer.redis;

import com.fasterxml.jackson.core.JsonProcessingException;
import io.raftkv.overview.Json;
import io.raftkv.transfer.file.FileOutput;
import io.raftkv.transfer.file.WholeFile;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * What a live import has received from one server: a snapshot, and the replication stream since. So the import can continue after a restart.
 *
 * <p>Threads: any, after {@link #receive}.
 */
final class ImportFolder {
    private static final String STATE = "import.json";
    private static final String SNAPSHOT = "snapshot.rdb";
    private static final int MARK_BYTES = 40;

    private final Path folder;
    private @Nullable State state;

    /**
     * The origin of the data.
     *
     * @param id a random name of this snapshot
     * @param replication the name of the replication stream
     * @param offset of the stream that belongs to the snapshot
     * @param done the offset up to which the cluster has executed the stream, or a lower one; -1 if none was noted
     * @param database the selected one there
     */
    record State(String id, String replication, long offset, long done, int database) {}

    ImportFolder(Path folder) throws IOException {
        this.folder = folder;
        this.state = read(folder);
    }

    Path path() {
        return folder;
    }

    Path snapshot() {
        return folder.resolve(SNAPSHOT);
    }

    /** Returns whether a snapshot was received completely. */
    synchronized boolean hasSnapshot() {
        return state != null;
    }

    synchronized State state() {
        return Objects.requireNonNull(state);
    }

    /** Notes the name that the stream has after a failover. */
    synchronized void rename(String replication) throws IOException {
        State old = state();
        write(new State(old.id, replication, old.offset, old.done, old.database));
    }

    synchronized void noteDone(long done, int database) throws IOException {
        State old = state();
        write(new State(old.id, old.replication, old.offset, done, database));
    }

    private static @Nullable State read(Path folder) throws IOException {
        Path path = folder.resolve(STATE);
        if (!Files.exists(path)) {
            return null;
        }
        try {
            if (Json.parse(Files.readString(path)) instanceof Map<?, ?> map
                    && map.get("id") instanceof String id
                    && map.get("replication") instanceof String replication
                    && map.get("offset") instanceof Long offset
                    && map.get("done") instanceof Long done
                    && map.get("database") instanceof Long database) {
                return new State(id, replication, offset, done, database.intValue());
            }
        } catch (JsonProcessingException e) {
            throw new IOException(path + " is damaged; delete " + folder + ", and start the import again", e);
        }
        throw new IOException(path + " is damaged; delete " + folder + ", and start the import again");
    }

    private synchronized void write(State changed) throws IOException {
        Map<String, Object> map = new LinkedHashMap<>();
        map.put("id", changed.id);
        map.put("replication", changed.replication);
        map.put("offset", changed.offset);
        map.put("done", changed.done);
        map.put("database", changed.database);
        WholeFile.write(folder.resolve(STATE), Json.of(map) + "\n");
        state = changed;
    }

    /** Deletes everything that belongs to the import, and the folder if it is empty then. */
    void delete() throws IOException {
        if (!Files.exists(folder)) {
            return;
        }
        Files.deleteIfExists(folder.resolve(STATE)); // First, because the rest is useless without it.
        Files.deleteIfExists(snapshot());
        Files.deleteIfExists(WholeFile.temporary(snapshot()));
        ReplicationLog.delete(folder);
        WholeFile.deleteIfEmpty(folder);
    }

    /**
     * Stores the snapshot that follows a reply {@code +FULLRESYNC replication offset}.
     *
     * @param progress gets the number of received bytes
     */
    void receive(RedisSource.Raw link, String reply, LongConsumer progress) throws IOException {
        String[] words = reply.split(" ", -1);
        if (words.length < 3 || !words[2].matches("\\d{1,18}")) {
            throw new IOException("Redis has sent an unknown reply to PSYNC: " + reply);
        }
        delete();
        WholeFile.createFolder(folder);
        String head = link.line();
        try (OutputStream out = new BufferedOutputStream(FileOutput.open(WholeFile.temporary(snapshot())), 1 << 16)) {
            if (head.startsWith("$EOF:")) {
                copyUntil(link, head.substring(5).getBytes(StandardCharsets.US_ASCII), out, progress);
            } else if (head.matches("\\$\\d{1,18}")) {
                copy(link, Long.parseLong(head.substring(1)), out, progress);
            } else {
                throw new IOException("Redis has sent no snapshot: " + head);
            }
        }
        WholeFile.finish(snapshot());
        write(new State(UUID.randomUUID().toString(), words[1], Long.parseLong(words[2]), -1, 0));
    }

    private static void copy(RedisSource.Raw link, long length, OutputStream out, LongConsumer progress)
            throws IOException {
        byte[] buffer = new byte[1 << 16];
        for (long done = 0; done < length; ) {
            int count = link.in().read(buffer, 0, (int) Math.min(buffer.length, length - done));
            if (count < 0) {
                throw new IOException("Redis has closed the connection within its snapshot");
            }
            out.write(buffer, 0, count);
            done += count;
            progress.accept(done);
        }
    }

    /** Copies a snapshot of unknown length. Redis sends the mark at its end, and then waits for a reply. */
    private static void copyUntil(RedisSource.Raw link, byte[] mark, OutputStream out, LongConsumer progress)
            throws IOException {
        if (mark.length != MARK_BYTES) {
            throw new IOException("Redis has sent a snapshot without a correct mark");
        }
        byte[] buffer = new byte[1 << 16];
        int held = 0; // The last bytes, which may be a part of the mark.
        long done = 0;
        while (held < MARK_BYTES || !Arrays.equals(mark, 0, MARK_BYTES, buffer, held - MARK_BYTES, held)) {
            if (held > MARK_BYTES) {
                out.write(buffer, 0, held - MARK_BYTES);
                System.arraycopy(buffer, held - MARK_BYTES, buffer, 0, MARK_BYTES);
                held = MARK_BYTES;
            }
            int count = link.in().read(buffer, held, buffer.length - held);
            if (count < 0) {
                throw new IOException("Redis has closed the connection within its snapshot");
            }
            held += count;
            done += count;
            progress.accept(done);
        }
        out.write(buffer, 0, held - MARK_BYTES);
    }
}
