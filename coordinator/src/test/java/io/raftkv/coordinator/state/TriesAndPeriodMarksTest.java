package io.raftkv.coordinator.state;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.coordinator.state.Command.TakePeriod.Rule;
import io.raftkv.protocol.FeatureLevel;
import io.raftkv.raft.Bytes;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class TriesAndPeriodMarksTest {
    private static final int READER = Integer.MAX_VALUE;

    private final StateFixture fixture = new StateFixture(4, new Node(1, ":1", 0, FeatureLevel.NEWEST));
    private final long session = fixture.open("s");

    private Command.ShareLock claim(int number, int limit) {
        return new Command.ShareLock(new Command.JoinQueue(session, number, new Role(false, "l"), Bytes.EMPTY), limit);
    }

    /** Returns the token, or 0. */
    private long attempt(int number, int limit) {
        return fixture.apply(new Command.TryLock(claim(number, limit)))
                .asList()
                .get(0)
                .asLong();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, READER})
    void aTryTakesAFreeLockOrChangesNothing(int limit) {
        assertThat(List.of(attempt(1, 2), attempt(2, 2))).doesNotContain(0L);
        byte[] before = fixture.snapshot();
        assertThat(attempt(3, limit)).isZero();
        assertThat(fixture.snapshot()).isEqualTo(before);

        fixture.ok(new Command.LeaveQueue(session, 1));
        assertThat(attempt(3, limit) != 0).isEqualTo(limit > 1);
    }

    @Test
    void aTryOvertakesNoClaimAndEndsItsOwnWait() {
        long token = attempt(1, READER);
        fixture.apply(claim(2, 1));
        assertThat(attempt(3, READER)).isZero();
        assertThat(attempt(1, READER)).as("a repetition").isEqualTo(token);
        assertThat(attempt(2, 1)).isZero();
        assertThat(attempt(3, READER)).isGreaterThan(token);
    }

    private boolean begins(long atMs, long lengthMs, Rule rule, long token) {
        fixture.load(fixture.snapshot());
        fixture.timeMs = atMs;
        return fixture.apply(new Command.TakePeriod("s", "j", lengthMs, false, rule, token))
                        .asList()
                        .get(0)
                        .asLong()
                != 0;
    }

    private boolean ends(long beginMs, long token, boolean isDone) {
        return fixture.apply(new Command.EndPeriod("s", "j", beginMs, token, isDone))
                        .asLong()
                != 0;
    }

    @Test
    void aWholePeriodKeepsItsLength() {
        long token = attempt(1, 1);
        assertThat(begins(0, 0, Rule.WHOLE, token)).isTrue();
        assertThat(begins(0, 60_000, Rule.WHOLE, token)).isTrue();
        assertThat(begins(300, 0, Rule.WHOLE, token)).isFalse();
        assertThat(begins(300, 100, Rule.WHOLE, token)).isFalse();
        assertThat(begins(300, 100, Rule.ONCE, token)).isTrue();
    }

    @Test
    void aFormerHolderGivesBackOnlyItsOwnPeriodAndBeginsNone() {
        long first = attempt(1, 1);
        assertThat(begins(10, 1_000, Rule.ONCE, first)).isTrue();
        fixture.ok(new Command.LeaveQueue(session, 1));
        long second = attempt(2, 1);
        assertThat(ends(9, first, false) || ends(10, second, false)).isFalse();
        assertThat(begins(20, 1_000, Rule.ONCE, second)).isFalse();

        assertThat(ends(10, first, false)).isTrue();
        assertThat(fixture.error(new Command.TakePeriod("s", "j", 1, false, Rule.ONCE, first)))
                .startsWith("FENCED");
        assertThat(begins(30, 1_000, Rule.ONCE, second)).isTrue();
    }

    @Test
    void aPeriodIsRepeatedIfItsHolderWasLostBeforeItWasDone() {
        long first = attempt(1, 2);
        long second = attempt(2, 2);
        assertThat(begins(10, 1_000, Rule.REPEAT, first)).isTrue();
        assertThat(begins(20, 1_000, Rule.REPEAT, second)).isFalse();
        fixture.ok(new Command.LeaveQueue(session, 1));
        assertThat(begins(30, 1_000, Rule.REPEAT, second)).isTrue();

        assertThat(ends(10, first, true)).isFalse();
        assertThat(ends(30, second, true)).isTrue();
        assertThat(ends(30, second, false) || ends(30, 0, false)).isFalse();
        assertThat(begins(40, 1_000, Rule.REPEAT, second)).isFalse();
    }
}
