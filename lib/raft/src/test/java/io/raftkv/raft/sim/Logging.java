package io.raftkv.raft.sim;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import org.slf4j.ILoggerFactory;
import org.slf4j.LoggerFactory;

/**
 * Turns off the log output of the library, because simulated nodes crash thousands of times. The trace contains all
 * important events.
 */
public final class Logging {
    private Logging() {}

    /** Turns off all log output of the library in this process. */
    public static void silence() {
        ILoggerFactory factory = LoggerFactory.getILoggerFactory();
        // Compares the name first, because Logback may be missing in other projects.
        if (factory.getClass().getName().startsWith("ch.qos.logback")) {
            Logback.silence(factory);
        }
    }

    private static final class Logback {
        static void silence(ILoggerFactory factory) {
            ((LoggerContext) factory).getLogger("io.raftkv.raft").setLevel(Level.OFF);
        }
    }
}
