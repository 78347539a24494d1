package io.raftkv.kvserver.resources;

import io.netty.util.concurrent.DefaultThreadFactory;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * Creates threads for work that is too long for an event loop. Each duty has its own, so that a stalled disk delays no large write. The common
 * pool of the JVM does not fit: it may have one thread, and the program around a server can block that.
 *
 * <p>Threads: any; no state.
 */
public final class SideThread {
    private static final int IDLE_SECONDS = 10;

    private SideThread() {}

    /** Returns an executor with one thread, which ends when it is idle. The caller must bound the waiting tasks. */
    public static Executor named(String duty) {
        ThreadPoolExecutor executor = new ThreadPoolExecutor(
                1,
                1,
                IDLE_SECONDS,
                TimeUnit.SECONDS,
                new LinkedBlockingQueue<>(),
                new DefaultThreadFactory("raftkv-kvserver-" + duty, true));
        executor.allowCoreThreadTimeOut(true);
        return executor;
    }
}
