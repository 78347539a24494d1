package io.raftkv.kvserver.save;

import io.netty.util.concurrent.DefaultThreadFactory;
import io.raftkv.node.SavePoints;
import io.raftkv.node.SaveTarget;
import io.raftkv.rdb.RdbRecord;
import io.raftkv.rdb.RdbWriter;
import io.raftkv.resp.RedisVersion;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes the RDB file on request and at the save points, one save at a time.
 *
 * <p>Without the setting {@code save}, the points of Redis apply as soon as there is a file that the node has imported or written. So a job that
 * only copies the file gets recent data, or fails for lack of a file.
 *
 * <p>Threads: any. Saves run on a thread of their own. Only the constructor and {@link #close} block.
 */
public final class FileSaves implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(FileSaves.class);
    /** The save points pause so long after a failure, because each attempt costs as much as a save. */
    private static final long RETRY_SECONDS = 60;

    private static final long CLOSE_SECONDS = 10;
    private static final long CLOCK_CHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    /** The content of the file. Only {@link #writeTo} blocks. */
    public interface Data {
        /** Writes the records of one moment, with all writes that were acknowledged before the call. */
        void writeTo(RdbWriter out) throws IOException, InterruptedException;

        /** Returns a number that grows with each write to a replica on this server. */
        long writeCount();

        /** Returns whether this server has replicas of all these data. */
        boolean countsAllWrites();

        /** Returns the number of this server's keys that belong to no database. */
        long keysLeftOut();
    }

    /**
     * The state for INFO.
     *
     * @param changes since the last save; at least 1 unless the file is known to be up to date
     * @param savedAt seconds since 1970; the start of the server while there is no file
     * @param lastSeconds the duration of the last save, or -1
     * @param runningSeconds -1 unless a save runs or waits
     */
    public record Status(
            long changes, long savedAt, long saves, boolean hasFailed, long lastSeconds, long runningSeconds) {}

    private final SaveTarget target;
    private final Data data;
    private final long reserveBytes;
    private final ScheduledExecutorService thread =
            Executors.newSingleThreadScheduledExecutor(new DefaultThreadFactory("raftkv-kvserver-save", true));

    private @Nullable SavePoints configured;
    private boolean hasFile;
    /** Null without save points. */
    private @Nullable Future<?> timer;
    /** The save that has not begun yet. All requests until then share it. */
    private @Nullable CompletableFuture<Void> next;

    private boolean isRunning;
    private boolean hasFailed;
    private long saves;
    private long savedAt;
    /** {@link #savedAt} at the last {@link #begin}. */
    private volatile long begunAfter;

    private long savedWrites;
    private long lastSeconds = -1;
    private long begunNanos;
    private long savedNanos = System.nanoTime();
    private long endedNanos;

    /**
     * @param points null without the setting
     * @param reserveBytes the space of the disk that a save leaves free
     */
    public FileSaves(SaveTarget target, @Nullable SavePoints points, Data data, long reserveBytes) throws IOException {
        this.target = target;
        this.data = data;
        this.reserveBytes = reserveBytes;
        this.configured = points;
        this.hasFile = target.isKnown();
        this.savedAt = hasFile
                ? Math.min(now(), Files.getLastModifiedTime(target.file()).to(TimeUnit.SECONDS))
                : now();
        this.savedWrites = data.writeCount();
        setTimer();
    }

    public Path file() {
        return target.file();
    }

    public synchronized SavePoints points() {
        return configured != null ? configured : hasFile ? SavePoints.OF_REDIS : SavePoints.NONE;
    }

    public synchronized void setPoints(SavePoints points) {
        configured = points;
        setTimer();
    }

    private synchronized void setTimer() {
        if (timer != null) {
            timer.cancel(false);
        }
        timer = points().isEmpty() || thread.isShutdown()
                ? null
                : thread.scheduleWithFixedDelay(this::saveIfDue, 1, 1, TimeUnit.SECONDS);
    }

    private synchronized void saveIfDue() {
        boolean pauses = hasFailed && secondsSince(endedNanos) < RETRY_SECONDS;
        if (!pauses && points().areDue(secondsSince(savedNanos), changes(), knowsChanges())) {
            begin();
        }
    }

    /** Writes before the start of this process were not counted. */
    private boolean knowsChanges() {
        return saves > 0 && data.countsAllWrites();
    }

    /** The count falls if a replica is opened again. */
    private long changes() {
        return Math.max(knowsChanges() ? 0 : 1, Math.abs(data.writeCount() - savedWrites));
    }

    public synchronized Status status() {
        long runningSeconds = isRunning ? secondsSince(begunNanos) : next == null ? -1 : 0;
        return new Status(changes(), savedAt, saves, hasFailed, lastSeconds, runningSeconds);
    }

    /** Begins a save, whose outcome the log and {@link #status} show. Returns false if another one has not ended. */
    public synchronized boolean begin() {
        if (isRunning || next != null) {
            return false;
        }
        begunAfter = savedAt;
        return !save().isCompletedExceptionally();
    }

    /** Saves all writes that were acknowledged before the call. The result may fail with an {@link IOException}. */
    public synchronized CompletableFuture<Void> save() {
        if (thread.isShutdown()) {
            return CompletableFuture.failedFuture(stopped());
        }
        if (next == null) {
            CompletableFuture<Void> result = new CompletableFuture<>();
            next = result;
            thread.execute(() -> run(result));
        }
        return next.copy();
    }

    private void run(CompletableFuture<Void> result) {
        synchronized (this) {
            next = null;
            isRunning = true;
            begunNanos = System.nanoTime();
        }
        long writes = data.writeCount();
        IOException failure = null;
        try {
            write();
            awaitNewSecond();
        } catch (InterruptedException e) {
            failure = stopped();
        } catch (IOException | RuntimeException e) {
            boolean isClear = e instanceof IOException && !(e instanceof FileSystemException);
            failure = new IOException(file() + " was not saved: " + (isClear ? e.getMessage() : e), e);
        }
        ended(failure == null, writes);
        if (failure == null) {
            result.complete(null);
        } else {
            LOG.warn("{}. The data folder has all writes", failure.getMessage());
            result.completeExceptionally(failure);
        }
    }

    private void write() throws IOException, InterruptedException {
        long leftOut = data.keysLeftOut();
        Map<String, String> facts = new TreeMap<>(target.facts());
        facts.put("redis-ver", RedisVersion.TEXT);
        facts.put("ctime", Long.toString(now()));
        if (leftOut > 0) {
            facts.put(RdbRecord.Setting.KEYS_LEFT_OUT, Long.toString(leftOut));
        }
        try {
            try (SaveOutput file = new SaveOutput(target, reserveBytes)) {
                RdbWriter out = new RdbWriter(file, facts);
                data.writeTo(out);
                out.finish();
            }
            target.replace();
        } finally {
            Files.deleteIfExists(target.temporary());
        }
        if (leftOut > 0) {
            LOG.warn(
                    "saved {} without the keys of cluster clients, of which this node has {}; 'raftkv backup' copies all keys",
                    file(),
                    leftOut);
        } else {
            LOG.info("saved {}", file());
        }
    }

    /** A job waits until LASTSAVE changes, so its BGSAVE must not end in the second of the last save. */
    private void awaitNewSecond() {
        while (now() == begunAfter && !Thread.currentThread().isInterrupted()) {
            LockSupport.parkNanos(CLOCK_CHECK_NANOS);
        }
    }

    private synchronized void ended(boolean isSaved, long writes) {
        isRunning = false;
        hasFailed = !isSaved;
        lastSeconds = secondsSince(begunNanos);
        endedNanos = System.nanoTime();
        if (isSaved) {
            saves++;
            savedAt = now();
            savedNanos = endedNanos;
            savedWrites = writes;
            hasFile = true;
            setTimer();
        }
    }

    private IOException stopped() {
        return new IOException(file() + " was not saved, because the node stops");
    }

    private static long now() {
        return Clock.systemUTC().instant().getEpochSecond();
    }

    private static long secondsSince(long nanos) {
        return TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - nanos);
    }

    /** Ends a running save, which leaves the previous file. */
    @Override
    public void close() {
        CompletableFuture<Void> waiting;
        synchronized (this) {
            thread.shutdownNow();
            waiting = next;
        }
        if (waiting != null) {
            waiting.completeExceptionally(stopped());
        }
        try {
            if (!thread.awaitTermination(CLOSE_SECONDS, TimeUnit.SECONDS)) {
                LOG.warn("a save did not end within {} s; {} may remain", CLOSE_SECONDS, target.temporary());
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
