package io.raftkv.transfer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class PollTest {
    private static final Duration LONG = Duration.ofDays(1);
    private static final Duration SHORT = Duration.ofMillis(1);

    @Test
    void allowsAttemptsBeforeTheDeadline() throws IOException {
        Poll poll = new Poll(SHORT, LONG);

        assertThat(poll.next()).isTrue();
        assertThat(poll.rest()).isPositive().isLessThan(LONG);
    }

    @Test
    void doesNotPauseAtTheDeadline() throws IOException {
        assertThat(new Poll(LONG, Duration.ZERO).next()).isFalse();
    }

    @Test
    void keepsAnInterrupt() {
        Thread.currentThread().interrupt();
        Poll.pauseDespiteInterrupt(SHORT);

        assertThatThrownBy(new Poll(LONG, LONG)::next).isInstanceOf(InterruptedIOException.class);
        assertThat(Thread.interrupted()).isTrue();
    }
}
