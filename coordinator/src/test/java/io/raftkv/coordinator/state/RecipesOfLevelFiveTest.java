package io.raftkv.coordinator.state;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.protocol.FeatureLevel;
import io.raftkv.raft.Bytes;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Shared locks, periods, and the data of members. */
class RecipesOfLevelFiveTest {
    private static final Role LOCK = new Role(false, "l");

    private final StateFixture fixture = new StateFixture(4, new Node(1, ":1", 0, FeatureLevel.NEWEST));

    private record Claim(long number, int limit) {}

    @Test
    void theHoldersAreTheLongestHeadOfTheQueueThatAllOfThemAllow() {
        long session = fixture.open("s");
        Random random = new Random(1);
        List<Claim> queue = new ArrayList<>();
        for (long number = 0; number < 3_000; number++) {
            if (queue.size() > random.nextInt(12)) {
                fixture.ok(new Command.LeaveQueue(session, queue.remove(random.nextInt(queue.size())).number));
            } else {
                int limit =
                        List.of(1, 3, 4, Integer.MAX_VALUE, Integer.MAX_VALUE).get(random.nextInt(5));
                Command.JoinQueue join = new Command.JoinQueue(session, number, LOCK, Bytes.utf8("" + number));
                fixture.apply(limit == 1 ? join : new Command.ShareLock(join, limit));
                queue.add(new Claim(number, limit));
            }
            if (random.nextInt(50) == 0) {
                fixture.load(fixture.snapshot());
            }
            int holders = (int) IntStream.rangeClosed(1, queue.size())
                    .filter(count -> queue.stream().limit(count).allMatch(claim -> claim.limit >= count))
                    .count();
            List<Long> numbers = queue.stream().map(Claim::number).toList();
            assertThat(labels(fixture.state.lists().locks("s"))).isEqualTo(numbers.subList(0, holders));
            assertThat(labels(fixture.state.lists().claims("s", LOCK))).isEqualTo(numbers);
        }
    }

    private static List<Long> labels(RespValue holders) {
        return holders.asList(holder -> Long.valueOf(holder.asList().get(1).asText()));
    }

    private List<Integer> begin(long atMs, String name, long lengthMs, boolean isAligned) {
        fixture.timeMs = atMs;
        return StateFixture.numbers(fixture.apply(new Command.BeginPeriod("s", name, lengthMs, isAligned)));
    }

    @Test
    void aPeriodBeginsOnceAndSurvivesASnapshot() {
        assertThat(begin(10_300, "aligned", 1_000, true)).containsExactly(1, 700);
        assertThat(begin(10_300, "free", 1_000, false)).containsExactly(1, 1_000);
        fixture.load(fixture.snapshot());
        assertThat(begin(10_999, "aligned", 1_000, true)).containsExactly(0, 1);
        assertThat(begin(11_000, "aligned", 1_000, true)).containsExactly(1, 1_000);
        assertThat(begin(11_000, "free", 1_000, false)).containsExactly(0, 300);
        assertThat(begin(11_000, "free", 700, false)).as("with a lower length").containsExactly(1, 700);
    }

    @Test
    void periodsAreLimitedAndForgottenAfterTheirEnd() {
        IntStream.range(0, Limits.MAX_PERIODS).forEach(job -> begin(0, "j" + job, 1_000, false));
        assertThat(fixture.error(new Command.BeginPeriod("s", "more", 1, false)))
                .startsWith("REFUSED");
        assertThat(begin(1_000, "more", 1, false)).containsExactly(1, 1);
        assertThat(fixture.snapshot()).hasSizeLessThan(1_000);
    }

    private void join(long session, String data) {
        fixture.ok(new Command.JoinWithData(new Command.JoinMember(session, 0, Bytes.utf8("a")), Bytes.utf8(data)));
    }

    @Test
    void anAddressHasTheDataOfItsNewestSessionInTheListAndInTheLastEvent() {
        long watcher = fixture.open("s");
        long older = fixture.open("s");
        long newer = fixture.open("s");
        List<Runnable> steps = List.of(
                () -> join(older, "1"),
                () -> join(newer, "2"),
                () -> join(older, "3"),
                () -> fixture.load(fixture.snapshot()),
                () -> fixture.ok(new Command.CloseSession(newer)),
                () -> join(older, "4"));
        List<String> expected = List.of("1", "2", "2", "2", "3", "4");
        for (int i = 0; i < steps.size(); i++) {
            steps.get(i).run();
            assertThat(fixture.state
                            .lists()
                            .membersWithData("s")
                            .asList()
                            .get(1)
                            .asList(StateFixture::texts))
                    .containsExactly(List.of("a", expected.get(i)));
        }
        assertThat(fixture.events("s", watcher, 0))
                .containsExactly("member-join 0 a 1", "member-join 0 a 2", "member-data a 3", "member-data a 4");
    }
}
