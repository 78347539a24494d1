package io.raftkv.cli.node;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxy;
import ch.qos.logback.core.AppenderBase;
import java.util.function.IntConsumer;

/**
 * Ends a process that has run out of memory. Otherwise such a process could keep its port open without replying.
 *
 * <p>With {@code -XX:+ExitOnOutOfMemoryError}, which the start script sets, the JVM ends after errors that it raises itself. It does
 * not end after errors that Java code throws, for example at the limit for memory outside of the heap. Our own code, Netty and
 * JGroups log the errors that they catch, so this class checks logged errors and the errors that end threads.
 *
 * <p>Threads: any.
 */
final class OutOfMemoryGuard extends AppenderBase<ILoggingEvent> {
    /** The exit code of the JVM with {@code -XX:+ExitOnOutOfMemoryError}. */
    static final int EXIT_CODE = 3;

    private final IntConsumer halt;

    /** @param halt ends the process without running shutdown hooks */
    OutOfMemoryGuard(IntConsumer halt) {
        this.halt = halt;
    }

    /** Also ends the process when an {@link OutOfMemoryError} ends a thread. */
    void watchThreads() {
        Thread.setDefaultUncaughtExceptionHandler((thread, thrown) -> {
            System.err.println("thread " + thread.getName() + " ended");
            thrown.printStackTrace();
            check(thrown);
        });
    }

    @Override
    protected void append(ILoggingEvent event) {
        if (event.getThrowableProxy() instanceof ThrowableProxy logged) {
            check(logged.getThrowable());
        }
    }

    private void check(Throwable thrown) {
        for (Throwable cause = thrown; cause != null; cause = cause.getCause()) {
            if (cause instanceof OutOfMemoryError) {
                end(cause.toString());
                return;
            }
        }
    }

    private void end(String error) {
        System.err.println("out of memory; the process ends: " + error
                + "\nIncrease the limit (RAFTKV_JAVA_OPTS=-Xmx..., -XX:MaxDirectMemorySize=...) or store less data;"
                + " see docs/operate/sizing.md");
        halt.accept(EXIT_CODE);
    }
}
