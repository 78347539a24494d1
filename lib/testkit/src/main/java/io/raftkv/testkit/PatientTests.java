package io.raftkv.testkit;

import java.time.Duration;
import org.awaitility.Awaitility;
import org.junit.platform.launcher.LauncherSession;
import org.junit.platform.launcher.LauncherSessionListener;

/**
 * Sets how tests wait for a condition: long enough for a slow machine, and with short pauses between the checks. JUnit finds this
 * class by its file in {@code META-INF/services}.
 *
 * <p>Threads: one, before the first test.
 */
public final class PatientTests implements LauncherSessionListener {
    private static final Duration PAUSE = Duration.ofMillis(10);

    @Override
    public void launcherSessionOpened(LauncherSession session) {
        Awaitility.setDefaultTimeout(Patience.LIMIT);
        Awaitility.setDefaultPollDelay(Duration.ZERO);
        Awaitility.setDefaultPollInterval(PAUSE);
    }
}
