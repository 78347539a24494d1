package io.raftkv.config.units;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.math.BigInteger;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.ToLongFunction;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks the parsers of sizes and times with random texts. A failure names its text. */
class UnitsTest {
    private static final int ROUNDS = 500;

    /** As in redis.conf. */
    private static final Map<String, Long> BYTES = new TreeMap<>(Map.of(
            "",
            1L,
            "b",
            1L,
            "k",
            1_000L,
            "kb",
            1_024L,
            "m",
            1_000_000L,
            "mb",
            1_048_576L,
            "g",
            1_000_000_000L,
            "gb",
            1_073_741_824L));

    private static final Map<String, Long> NANOS = new TreeMap<>(Map.of(
            "",
            1_000_000_000L,
            "us",
            1_000L,
            "ms",
            1_000_000L,
            "s",
            1_000_000_000L,
            "m",
            60_000_000_000L,
            "h",
            3_600_000_000_000L,
            "d",
            86_400_000_000_000L));

    private final Random random = new Random(1);

    /** Returns a number of 1 to 18 digits; short ones are as likely as long ones. */
    private long number() {
        return random.nextLong(1L << random.nextInt(1, 60));
    }

    private static void isExactOrRefused(ToLongFunction<String> parser, String text, BigInteger expected) {
        if (expected.bitLength() < Long.SIZE) {
            assertThat(parser.applyAsLong(text)).as(text).isEqualTo(expected.longValue());
        } else {
            assertThatIllegalArgumentException()
                    .as(text)
                    .isThrownBy(() -> parser.applyAsLong(text))
                    .withMessageContaining("is too l");
        }
    }

    @Test
    void aSizeIsItsNumberTimesItsUnitInAnyLetterCase() {
        for (int round = 0; round < ROUNDS; round++) {
            BYTES.forEach((unit, factor) -> {
                long number = number();
                String text = number + (random.nextBoolean() ? unit : unit.toUpperCase(Locale.ROOT));
                isExactOrRefused(Sizes::parse, text, BigInteger.valueOf(number).multiply(BigInteger.valueOf(factor)));
            });
        }
    }

    @Test
    void aSizeIsReadAsItIsWritten() {
        for (int round = 0; round < ROUNDS; round++) {
            long bytes = random.nextLong(1 << 12) << random.nextInt(45);
            assertThat(Sizes.parse(Sizes.text(bytes))).isEqualTo(bytes);
        }
        assertThat(List.of(0L, 1_000L, 3L << 10, 1_536L << 20, 1L << 40).stream()
                        .map(Sizes::text))
                .containsExactly("0", "1000", "3kb", "1536mb", "1024gb");
    }

    @Test
    void aTimeIsItsNumberTimesItsUnitWithoutRounding() {
        for (int round = 0; round < ROUNDS; round++) {
            NANOS.forEach((unit, nanos) -> {
                long thousandths = random.nextBoolean() ? number() : number() / 1_000 * 1_000;
                String fraction =
                        thousandths % 1_000 == 0 ? "" : String.format(Locale.ROOT, ".%03d", thousandths % 1_000);
                isExactOrRefused(
                        text -> Times.parse(text).toNanos(),
                        thousandths / 1_000 + fraction + unit,
                        BigInteger.valueOf(thousandths).multiply(BigInteger.valueOf(nanos / 1_000)));
            });
        }
        assertThat(Times.parse("4.35s")).isEqualTo(Duration.ofMillis(4_350));
    }

    @Test
    void aNumberWithoutAUnitStaysAsItIs() {
        for (int round = 0; round < ROUNDS; round++) {
            long number = random.nextBoolean() ? number() : -number();
            for (Unit unit : Unit.values()) {
                assertThat(unit.parse(Long.toString(number))).isEqualTo(number);
            }
        }
    }

    @Test
    void anotherUnitIsConvertedButNeverRounded() {
        assertThat(Unit.SECONDS.parse("5m")).isEqualTo(300);
        assertThat(Unit.BYTES.parse("5m")).isEqualTo(5_000_000);
        assertThat(Unit.MILLISECONDS.parse("1.5s")).isEqualTo(1_500);
        assertThat(Unit.MICROSECONDS.parse("10ms")).isEqualTo(10_000);
        assertThat(Unit.MEBIBYTES.parse("2gb")).isEqualTo(2_048);
        assertThatIllegalArgumentException()
                .isThrownBy(() -> Unit.SECONDS.parse("500ms"))
                .withMessage("'500ms' is not a whole number of seconds");
        assertThatIllegalArgumentException().isThrownBy(() -> Unit.MILLISECONDS.parse("1.5"));
        assertThatIllegalArgumentException().isThrownBy(() -> Unit.MEBIBYTES.parse("1g"));
        assertThatIllegalArgumentException().isThrownBy(() -> Unit.NONE.parse("1k"));
    }

    /** A point may be meant to separate thousands. */
    @ParameterizedTest
    @ValueSource(strings = {"2.000", "60.000"})
    void aFractionNeedsAUnit(String text) {
        assertThatIllegalArgumentException().isThrownBy(() -> Unit.MILLISECONDS.parse(text));
    }

    @Test
    void aStrayCharacterIsRefusedAndNamed() {
        String stray =
                " \t\n-+,_%x\u00a0\u0663\u212a"; // Also an Arabic digit, and the Kelvin sign, whose lower case is k.
        for (int round = 0; round < ROUNDS; round++) {
            boolean isSize = random.nextBoolean();
            List<String> units = List.copyOf((isSize ? BYTES : NANOS).keySet());
            StringBuilder builder = new StringBuilder(random.nextInt(10_000) + units.get(random.nextInt(units.size())));
            String text = builder.insert(
                            random.nextInt(builder.length() + 1), stray.charAt(random.nextInt(stray.length())))
                    .toString();
            ToLongFunction<String> parser =
                    isSize ? Sizes::parse : time -> Times.parse(time).toNanos();
            assertThatIllegalArgumentException()
                    .as(text)
                    .isThrownBy(() -> parser.applyAsLong(text))
                    .withMessageStartingWith("'" + text + "' is not a ");
        }
    }
}
