package io.raftkv.resp;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class GlobTest {
    private static boolean matches(String pattern, String text) {
        return new Glob(pattern.getBytes(StandardCharsets.UTF_8)).matches(text.getBytes(StandardCharsets.UTF_8));
    }

    @ParameterizedTest
    @CsvSource({
        "*, anything, true",
        "*, '', true",
        "'', '', true",
        "'', a, false",
        "h?llo, hello, true",
        "h?llo, hllo, false",
        "h*llo, heeeello, true",
        "h*llo, hellp, false",
        "h[ae]llo, hallo, true",
        "h[ae]llo, hillo, false",
        "h[^e]llo, hallo, true",
        "h[^e]llo, hello, false",
        "h[a-c]llo, hbllo, true",
        "h[c-a]llo, hbllo, true",
        "h[a-c]llo, hdllo, false",
        "a\\*b, a*b, true",
        "a\\*b, axb, false",
        "[\\]], ], true",
        "a*b*c, axxbxxc, true",
        "a*b*c, axxbxx, false",
        "user:*:name, user:1:2:name, true",
        "a[b, ab, true"
    })
    void matchesAsRedisDoes(String pattern, String text, boolean expected) {
        assertThat(matches(pattern, text)).isEqualTo(expected);
    }

    /** Each pattern would take seconds on the event loop. */
    @ParameterizedTest
    @ValueSource(strings = {"*aaab", "*[aaaz]b", "*[^bbbz]b"})
    void aHostilePatternEndsWhenItsBudgetIsSpent(String shape) {
        Glob pattern =
                new Glob(shape.replaceFirst("(aaa|bbb)", "$1".repeat(10_000)).getBytes(StandardCharsets.UTF_8));
        byte[] text = "a".repeat(65_536).getBytes(StandardCharsets.UTF_8);
        assertThat(pattern.matches(text)).isFalse();
        assertThat(pattern.isSpent()).isTrue();
    }

    /** Such stars match nothing more, but are tried for each key that matches everything before them. */
    @Test
    void starsAtTheEndCountToo() {
        Glob pattern = new Glob(("?" + "*".repeat(Glob.MAX_STEPS / 4)).getBytes(StandardCharsets.UTF_8));
        for (int key = 0; key < 5; key++) {
            pattern.matches(new byte[] {'a'});
        }
        assertThat(pattern.isSpent()).isTrue();
    }

    /** Each of thousands of patterns would have a budget of its own. */
    @Test
    void thePatternsOfACommandShareABudget() {
        byte[] hostile = ("*" + "a".repeat(1_000) + "b").getBytes(StandardCharsets.UTF_8);
        byte[] text = "a".repeat(3_000).getBytes(StandardCharsets.UTF_8);
        Glob first = new Glob(hostile);
        first.matches(text);
        Glob second = new Glob(hostile, first);
        second.matches(text);
        assertThat(first.isSpent()).isFalse();
        assertThat(second.isSpent()).isTrue();
    }

    @Test
    void aUsualPatternHasBudgetForTheLargestScan() {
        Glob pattern = new Glob("user:*:name:[a-z]*".getBytes(StandardCharsets.UTF_8));
        byte[] key = "user:1234567890:name:smith".getBytes(StandardCharsets.UTF_8);
        for (int i = 0; i < 10_000; i++) {
            assertThat(pattern.matches(key)).isTrue();
        }
        assertThat(pattern.isSpent()).isFalse();
    }

    @Test
    void isNotStoppedByManyStars() {
        assertTimeoutPreemptively(
                Duration.ofSeconds(30), () -> assertThat(matches("a*".repeat(200) + "b", "a".repeat(5_000)))
                        .isFalse());
    }
}
