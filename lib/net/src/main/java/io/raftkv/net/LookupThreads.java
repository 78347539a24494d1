package io.raftkv.net;

import io.netty.util.concurrent.DefaultThreadFactory;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/** The threads that resolve host names. They end after 10 s without a lookup. */
final class LookupThreads {
    private static final int COUNT = 4;
    static final ThreadPoolExecutor POOL = pool();

    private LookupThreads() {}

    private static ThreadPoolExecutor pool() {
        ThreadPoolExecutor pool = new ThreadPoolExecutor(
                COUNT,
                COUNT,
                10,
                TimeUnit.SECONDS,
                new LinkedBlockingQueue<>(),
                new DefaultThreadFactory("raftkv-lookup", true));
        pool.allowCoreThreadTimeOut(true);
        return pool;
    }
}
