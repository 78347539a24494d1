package io.raftkv.raft.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class FairPermitsTest {
    private static final long SECOND = 1_000_000_000L;

    @Test
    void grantsPermitsInTheOrderOfTheRequests() {
        FairPermits permits = new FairPermits(1, Long.MAX_VALUE);
        assertThat(permits.enter("a", 0)).isTrue();
        assertThat(permits.enter("b", 0)).isFalse();
        assertThat(permits.enter("c", 0)).isFalse();
        assertThat(permits.enter("a", 1)).isTrue();
        permits.leave("a");
        assertThat(permits.enter("c", 2)).as("b was first").isFalse();
        assertThat(permits.enter("a", 2)).isFalse();
        assertThat(permits.enter("b", 2)).isTrue();
        permits.leave("b");
        permits.leave("c");
        assertThat(permits.enter("a", 3)).isTrue();
    }

    @Test
    void grantsAllPermits() {
        FairPermits permits = new FairPermits(2, Long.MAX_VALUE);
        assertThat(permits.enter("a", 0)).isTrue();
        assertThat(permits.enter("b", 0)).isTrue();
        assertThat(permits.enter("c", 0)).isFalse();
        assertThat(permits.enter("d", 0)).isFalse();
        permits.leave("a");
        permits.leave("b");
        assertThat(permits.enter("d", 1))
                .as("there are two permits for the two waiting holders")
                .isTrue();
        assertThat(permits.enter("c", 1)).isTrue();
    }

    @Test
    void aHolderThatDoesNotRepeatItsRequestLosesItsPlace() {
        FairPermits permits = new FairPermits(1, Long.MAX_VALUE);
        permits.enter("a", 0);
        permits.enter("gone", 0);
        permits.enter("b", SECOND);
        permits.leave("a");
        assertThat(permits.enter("b", 4 * SECOND)).isFalse();
        assertThat(permits.enter("b", 6 * SECOND)).isTrue();
    }

    @Test
    void anIdlePermitPassesToAWaitingHolder() {
        FairPermits permits = new FairPermits(1, SECOND);
        permits.enter("idle", 0);
        assertThat(permits.enter("idle", 10 * SECOND)).isTrue();
        permits.use("idle", 10 * SECOND);
        assertThat(permits.enter("b", 11 * SECOND)).isFalse();
        assertThat(permits.enter("b", 11 * SECOND + 1)).isTrue();
        assertThat(permits.enter("idle", 11 * SECOND + 2)).isFalse();
    }
}
