package io.raftkv.cli.node;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class OutOfMemoryGuardTest {
    private final LoggerContext context = new LoggerContext();
    private final List<Integer> ended = new ArrayList<>();

    private Logger logger() {
        OutOfMemoryGuard guard = new OutOfMemoryGuard(ended::add);
        guard.setContext(context);
        guard.start();
        Logger logger = context.getLogger("any");
        logger.addAppender(guard);
        return logger;
    }

    @Test
    void anErrorThatSomebodyCaughtAndLoggedEndsTheProcess() {
        Logger logger = logger();
        logger.warn(
                "a task raised an exception", new IllegalStateException(new OutOfMemoryError("direct buffer memory")));
        assertThat(ended).containsExactly(OutOfMemoryGuard.EXIT_CODE);
    }

    @Test
    void otherErrorsDoNot() {
        Logger logger = logger();
        logger.error("a query failed", new IllegalStateException(new StackOverflowError()));
        logger.error("no error at all");
        assertThat(ended).isEmpty();
    }
}
