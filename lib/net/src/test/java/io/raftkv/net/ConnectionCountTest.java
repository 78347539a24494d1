package io.raftkv.net;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ConnectionCountTest {
    private final ConnectionCount count = new ConnectionCount(() -> 4);

    private long openAll() {
        return Stream.generate(count::tryOpen)
                .limit(100)
                .filter(Objects::nonNull)
                .count();
    }

    @Test
    void bothDirectionsShareOneLimit() {
        count.accept();
        count.accept();
        assertThat(count.isScarce()).isFalse();
        count.accept();
        assertThat(count.isScarce()).isTrue();
        Runnable release = count.accept();
        assertThat(openAll()).isEqualTo(ConnectionCount.OWN_OUTGOING);

        release.run();
        release.run();
        assertThat(openAll()).isOne();
        assertThat(count.isFull()).isTrue();
    }
}
