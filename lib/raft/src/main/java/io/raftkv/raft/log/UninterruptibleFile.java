package io.raftkv.raft.log;

import java.io.File;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.AsynchronousFileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.attribute.FileAttribute;
import java.util.List;
import java.util.Set;
import java.util.concurrent.AbstractExecutorService;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A file that stays open if a thread is interrupted while it uses the file. A FileChannel would close itself, and event loops,
 * which write the log, also run the tasks of the embedding program. An {@link AsynchronousFileChannel} ignores interrupts. Here
 * it works on the calling thread, so it makes the same system calls as a FileChannel (ADR 21).
 *
 * <p>Threads: any.
 */
final class UninterruptibleFile implements Disk.DiskFile {
    /**
     * Largest part of a heap buffer that is read or written at a time. The JDK copies it through a direct buffer per
     * thread, whose size this limits.
     */
    private static final int HEAP_STEP_BYTES = 256 << 10;

    /** Null for the threads of the JDK, where the system completes the operations by itself. */
    private static final @Nullable ExecutorService EXECUTOR = File.separatorChar == '/' ? new CallingThread() : null;

    private final AsynchronousFileChannel channel;

    UninterruptibleFile(Path path, Set<? extends OpenOption> options, FileAttribute<?>... attributes)
            throws IOException {
        this.channel = AsynchronousFileChannel.open(path, options, EXECUTOR, attributes);
    }

    @Override
    public int read(ByteBuffer target, long position) throws IOException {
        int start = target.position();
        int limit = target.limit();
        try {
            while (target.position() < limit) {
                target.limit(target.isDirect() ? limit : Math.min(limit, target.position() + HEAP_STEP_BYTES));
                if (await(channel.read(target, position + target.position() - start)) < 0) {
                    break;
                }
            }
        } finally {
            target.limit(limit);
        }
        return target.position() - start;
    }

    @Override
    public void write(ByteBuffer source, long position) throws IOException {
        int start = source.position();
        int limit = source.limit();
        while (source.position() < limit) {
            source.limit(source.isDirect() ? limit : Math.min(limit, source.position() + HEAP_STEP_BYTES));
            await(channel.write(source, position + source.position() - start));
        }
    }

    private static int await(Future<Integer> bytes) throws IOException {
        boolean isInterrupted = false;
        try {
            while (true) {
                try {
                    return bytes.get();
                } catch (InterruptedException e) {
                    isInterrupted = true;
                }
            }
        } catch (ExecutionException e) {
            throw e.getCause() instanceof IOException failure ? failure : new IOException(e.getCause());
        } finally {
            if (isInterrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    @Override
    public void force() throws IOException {
        channel.force(false);
    }

    /** Like {@link #force}, and also for the metadata (fsync). */
    void forceAll() throws IOException {
        channel.force(true);
    }

    /** Locks the file until it is closed. Returns false if it is locked already. */
    boolean tryLock() throws IOException {
        try {
            return channel.tryLock() != null;
        } catch (OverlappingFileLockException byThisProcess) {
            return false;
        }
    }

    void truncate(long bytes) throws IOException {
        channel.truncate(bytes);
    }

    boolean isOpen() {
        return channel.isOpen();
    }

    @Override
    public long size() throws IOException {
        return channel.size();
    }

    @Override
    public void close() throws IOException {
        channel.close();
    }

    /** Runs each task at once. Has no thread, so there is nothing to shut down. */
    private static final class CallingThread extends AbstractExecutorService {
        @Override
        public void execute(Runnable task) {
            task.run();
        }

        @Override
        public void shutdown() {}

        @Override
        public List<Runnable> shutdownNow() {
            return List.of();
        }

        @Override
        public boolean isShutdown() {
            return false;
        }

        @Override
        public boolean isTerminated() {
            return false;
        }

        @Override
        public boolean awaitTermination(long timeout, TimeUnit unit) {
            return false;
        }
    }
}
