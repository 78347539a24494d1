package io.raftkv.transfer.redis;

import io.raftkv.transfer.text.FailureText;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Writes the replication stream of Redis to the disk as it arrives, as a replica does. Connects again if the connection breaks.
 *
 * <p>Threads: one of its own; others call {@link #failure} and {@link #close}.
 */
final class StreamReceiver implements Runnable, AutoCloseable {
    private static final int ACKNOWLEDGE_MS = 1_000;
    private static final long ACKNOWLEDGE_NANOS = TimeUnit.MILLISECONDS.toNanos(ACKNOWLEDGE_MS);
    /** Redis sends something every 10 s. */
    private static final int SILENCE_SECONDS = 60;
    /** Whose files this release reads. */
    private static final String NEWEST_VALKEY = "9.1.0";

    private final RedisSource source;
    private final ImportFolder folder;
    private final ReplicationLog log;
    private final CountDownLatch closed = new CountDownLatch(1);
    private volatile RedisSource.@Nullable Raw link;

    private volatile @Nullable String failure;
    private volatile @Nullable String interruption;

    /** @param link a connection on which the stream begins now, or null */
    StreamReceiver(RedisSource source, ImportFolder folder, ReplicationLog log, RedisSource.@Nullable Raw link) {

        this.source = source;
        this.folder = folder;

        this.log = log;
        this.link = link;
    }

    /** Introduces this process as a replica. */
    static RedisSource.Raw handshake(RedisSource source) throws IOException {
        RedisSource.Raw link = source.connectRaw();
        try {
            link.call("PING");
            link.call("REPLCONF", "listening-port", "0");
            link.call("REPLCONF", "capa", "eof", "capa", "psync2");
            // Without a version, Valkey sends a format that lacks the deadlines of fields. Redis refuses the option.
            link.send("REPLCONF", "version", NEWEST_VALKEY);
            link.line();
            return link;
        } catch (IOException e) {
            link.close();
            throw e;
        }
    }

    /** Returns why the stream cannot continue, or null. */
    @Nullable
    String failure() {
        return failure;
    }

    /** Returns why there is no connection now, or null. */
    @Nullable
    String interruption() {
        return interruption;
    }

    @Override
    public void run() {
        while (closed.getCount() > 0 && failure == null) {
            try {
                RedisSource.Raw open = link == null ? connect() : link;
                if (open != null) {
                    interruption = null;
                    receive(open);
                }
            } catch (IOException e) {
                interruption = FailureText.of(e);
            }
            RedisSource.Raw broken = link;
            if (broken != null) {
                broken.close();
                link = null;
            }
            try {
                closed.await(1, TimeUnit.SECONDS);
            } catch (InterruptedException e) {
                return;
            }
        }
    }

    /** Continues the stream where it ended. Returns null if Redis does not have the next bytes any more. */
    private RedisSource.@Nullable Raw connect() throws IOException {
        RedisSource.Raw open = handshake(source);
        link = open;
        String reply = open.call("PSYNC", folder.state().replication(), Long.toString(log.end() + 1));
        if (!reply.startsWith("+CONTINUE")) {
            failure = source.address() + " no longer has the writes since the import was interrupted";
            log.close(); // Its reader may wait for the rest of a command.
            return null;
        }
        String[] words = reply.split(" ", -1);
        if (words.length > 1 && !words[1].equals(folder.state().replication())) {
            folder.rename(words[1]);
        }
        return open;
    }

    private void receive(RedisSource.Raw open) throws IOException {
        open.socket().setSoTimeout(ACKNOWLEDGE_MS);
        byte[] buffer = new byte[1 << 16];
        long acknowledgedNanos = System.nanoTime() - ACKNOWLEDGE_NANOS; // Redis waits for the first one.
        long receivedNanos = System.nanoTime();
        while (closed.getCount() > 0) {
            if (System.nanoTime() - acknowledgedNanos >= ACKNOWLEDGE_NANOS) {
                log.force();
                open.send("REPLCONF", "ACK", Long.toString(log.end()));
                acknowledgedNanos = System.nanoTime();
            }
            int count;
            try {
                count = open.in().read(buffer);
            } catch (SocketTimeoutException e) {
                if (System.nanoTime() - receivedNanos > TimeUnit.SECONDS.toNanos(SILENCE_SECONDS)) {
                    throw new IOException("Redis has sent nothing for " + SILENCE_SECONDS + " s", e);
                }
                continue;
            }
            receivedNanos = System.nanoTime();
            if (count < 0) {
                throw new IOException("Redis has closed the connection");
            }
            log.append(buffer, count);
        }
    }

    @Override
    public void close() {
        closed.countDown();
        RedisSource.Raw open = link;
        if (open != null) {
            open.close();
        }
    }
}
