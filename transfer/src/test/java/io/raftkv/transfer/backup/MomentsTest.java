package io.raftkv.transfer.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Instant;
import java.time.ZoneId;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MomentsTest {
    private final Moments moments = in("Europe/Berlin");

    private static Moments in(String zone) {
        return new Moments(Instant.parse("2026-12-29T14:00:00Z"), new LocalZone(ZoneId.of(zone), ""));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            2026-12-29T13:05:30Z               | 2026-12-29T13:05:30Z
            2026-12-29t13:05:30.123456789z     | 2026-12-29T13:05:30.123Z
            2026-12-29 14:05                   | 2026-12-29T13:05:00Z
            2026-12-29  14:05:30,5             | 2026-12-29T13:05:30.500Z
            2026-07-01 14:05                   | 2026-07-01T12:05:00Z
            2026-12-29 14:05:30+02             | 2026-12-29T12:05:30Z
            2026-12-29 14:05-05:00             | 2026-12-29T19:05:00Z
            2026-12-29T14:05-05                | 2026-12-29T19:05:00Z
            2026-12-29 14:05:30 -0500          | 2026-12-29T19:05:30Z
            2026-12-29 14:05 UTC+5:30          | 2026-12-29T08:35:00Z
            2026-12-29 14:05 america/new_york  | 2026-12-29T19:05:00Z
            2026-12-29T14:05+09:00[Asia/Tokyo] | 2026-12-29T05:05:00Z
            2026-12-29 14:05:30.1 -0600 CST    | 2026-12-29T20:05:30.100Z
            Tue Dec 29 2026 14:05:30 GMT+0900 (Japan Standard Time) | 2026-12-29T05:05:30Z
            2026-12-29 14:05 (UTC)             | 2026-12-29T14:05:00Z
            2026-12-29T13-05-30Z               | 2026-12-29T13:05:30Z
            2026\u201112\u201129\u00a014:05    | 2026-12-29T13:05:00Z
            2026/12/29 2:05 PM                 | 2026-12-29T13:05:00Z
            20261229T130530Z                   | 2026-12-29T13:05:30Z
            1.2.2026 14:05                     | 2026-02-01T13:05:00Z
            29 Dec 2026 14:05:30.123           | 2026-12-29T13:05:30.123Z
            [29/Dec/2026:14:05:30 +0000]       | 2026-12-29T14:05:30Z
            Tue, 29 Dec 2026 13:05:30 GMT      | 2026-12-29T13:05:30Z
            Tue Dec 29 14:05:30 CET 2026       | 2026-12-29T13:05:30Z
            Tue 2026-12-29 14:05:30 CET        | 2026-12-29T13:05:30Z
            Dec 29 14:05:30                    | 2026-12-29T13:05:30Z
            December 28, 2026 at 12am          | 2026-12-27T23:00:00Z
            14:05:30                           | 2026-12-29T13:05:30Z
            9:05 utc                           | 2026-12-29T09:05:00Z
            12:30 p.m.                         | 2026-12-29T11:30:00Z
            yesterday 14:05                    | 2026-12-28T13:05:00Z
            Yesterday at 2pm                   | 2026-12-28T13:00:00Z
            14:05 yesterday                    | 2026-12-28T13:05:00Z
            today 1:00 Pacific/Auckland        | 2026-12-29T12:00:00Z
            10 minutes ago                     | 2026-12-29T13:50:00Z
            an hour and 30 secs ago            | 2026-12-29T12:59:30Z
            1.5h ago                           | 2026-12-29T12:30:00Z
            -1h30m                             | 2026-12-29T12:30:00Z
            now-2d                             | 2026-12-27T14:00:00Z
            now                                | 2026-12-29T14:00:00Z
            @1798549530                        | 2026-12-29T13:05:30Z
            1798549530.123456                  | 2026-12-29T13:05:30.123Z
            1798549530123                      | 2026-12-29T13:05:30.123Z
            2026-10-25 02:30 CEST              | 2026-10-25T00:30:00Z
            2026-10-25 02:30 +01:00            | 2026-10-25T01:30:00Z
            """)
    void readsATime(String typed, Instant meant) {
        assertThat(Instant.ofEpochMilli(moments.parse(typed))).isEqualTo(meant);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            2026-10-25 02:30        | shown this time twice; add +02:00 or +01:00
            2026-03-29 02:30        | skipped this time
            2026-12-29 14:05 CST    | the zone CST is not certain
            2026-12-29 14:05 (PST)  | the zone PST is not certain
            2026-12-29 14:05 CEST   | the zone CEST is not certain
            01/02/2026 14:05        | the order of day and month
            2026-12-29              | the time of the day is missing
            yesterday               | the time of the day is missing
            2026-02-30 14:05        | FEBRUARY 30
            24:30                   | HourOfDay
            14:05 pm                | 1 to 12
            10m                     | this is no time
            -1M                     | this is no time
            2 months ago            | this is no time
            -10                     | this is no time
            1405                    | this is no time
            ''                      | this is no time
            """)
    void refusesAndSaysWhy(String typed, String reason) {
        assertThatThrownBy(() -> moments.parse(typed))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining(reason);
    }

    @Test
    void eachPrintedTimeIsReadBackInAnyZone() {
        SplittableRandom random = new SplittableRandom(1);
        List<String> zones = ZoneId.getAvailableZoneIds().stream().sorted().toList();
        for (int i = 0; i < 500; i++) {
            long timeMs = random.nextLong(1_600_000_000_000L, 2_000_000_000_000L);
            Moments other = in(zones.get(random.nextInt(zones.size())));
            assertThat(moments.parse(other.text(timeMs))).isEqualTo(timeMs);
            assertThat(moments.parse(other.describe(timeMs))).isEqualTo(timeMs);
        }
    }

    @Test
    void aMistypedTimeCausesNoOtherFailure() {
        SplittableRandom random = new SplittableRandom(2);
        List<String> samples = List.of(
                "2026-12-29 14:05:30.1 +01:00", "Tue Dec 29 2:05 pm CET 2026", "999999999 weeks ago", "@1798549530.5");
        int refused = 0;
        for (int i = 0; i < 2_000; i++) {
            StringBuilder text = new StringBuilder(samples.get(i % samples.size()));
            int at = random.nextInt(text.length());
            text.replace(at, at + random.nextInt(3), String.valueOf("0189 :-+.,/TZa(".charAt(random.nextInt(15))));
            try {
                moments.parse(text.toString());
            } catch (IllegalArgumentException e) {
                assertThat(e).hasMessageStartingWith("--at '" + text + "': ");
                refused++;
            }
        }
        assertThat(refused).isBetween(1_000, 1_900);
    }
}
