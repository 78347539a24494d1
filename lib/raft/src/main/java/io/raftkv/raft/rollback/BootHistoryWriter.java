package io.raftkv.raft.rollback;

import io.raftkv.raft.EventLoop;
import io.raftkv.raft.log.Disk;
import java.io.IOException;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/** Writes the boot history of a server to its data folder in the background. Threads: any. */
public final class BootHistoryWriter {
    /** Locked during a write, so that {@link #close} waits for it. */
    private final Disk disk;

    private final Executor executor;
    private final EventLoop loop;
    private final Consumer<Throwable> onFailure;
    private boolean closed;

    /** @param loop runs the callbacks */
    public BootHistoryWriter(Disk disk, Executor executor, EventLoop loop, Consumer<Throwable> onFailure) {
        this.disk = disk;
        this.executor = executor;
        this.loop = loop;
        this.onFailure = onFailure;
    }

    /** Writes {@code history} on the calling thread. It is durable on return. */
    void writeNow(BootHistory history) throws IOException {
        history.write(disk);
    }

    /** Writes {@code history}. Then runs {@code done} on the event loop. */
    void write(BootHistory history, Runnable done) {
        executor.execute(() -> {
            synchronized (disk) {
                if (closed) {
                    return;
                }
                try {
                    history.write(disk);
                } catch (IOException e) {
                    onFailure.accept(e);
                    return;
                }
                loop.execute(done);
            }
        });
    }

    /** Returns the name of the data folder for error texts. */
    String folder() {
        return disk.toString();
    }

    /** Waits for a write in progress. Nothing is written afterwards. */
    void close() {
        synchronized (disk) {
            closed = true;
        }
    }
}
