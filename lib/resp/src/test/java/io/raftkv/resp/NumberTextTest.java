package io.raftkv.resp;

import static org.assertj.core.api.Assertions.assertThat;

import java.math.BigDecimal;
import java.math.MathContext;
import java.math.RoundingMode;
import java.util.Random;
import org.junit.jupiter.api.Test;

class NumberTextTest {
    private static final MathContext DIGITS_17 = new MathContext(17, RoundingMode.HALF_EVEN);

    @Test
    void writesNumbersAsPrintf() {
        assertThat(NumberText.of(0)).isEqualTo("0");
        assertThat(NumberText.of(-0.0)).isEqualTo("-0");
        assertThat(NumberText.of(0.1)).isEqualTo("0.10000000000000001");
        assertThat(NumberText.of(-3.5)).isEqualTo("-3.5");
        assertThat(NumberText.of(1.0E16)).isEqualTo("10000000000000000");
        assertThat(NumberText.of(1.0E17)).isEqualTo("1e+17");
        assertThat(NumberText.of(123_456_789_012_345_678.0)).isEqualTo("1.2345678901234568e+17");
        assertThat(NumberText.of(0.0001)).isEqualTo("0.0001");
        assertThat(NumberText.of(0.00001)).isEqualTo("1.0000000000000001e-05");
        assertThat(NumberText.of(9.999999999999998)).isEqualTo("9.9999999999999982");
        assertThat(NumberText.of(Double.MIN_VALUE)).isEqualTo("4.9406564584124654e-324");
        assertThat(NumberText.of(Double.MAX_VALUE)).isEqualTo("1.7976931348623157e+308");
        assertThat(NumberText.of(Double.NEGATIVE_INFINITY)).isEqualTo("-inf");
        assertThat(NumberText.of(Double.NaN)).isEqualTo("nan");
    }

    @Test
    void writesTheNearest17Digits() {
        Random random = new Random(1);
        for (int i = 0; i < 50_000; i++) {
            double value = i % 2 == 0
                    ? Double.longBitsToDouble(random.nextLong())
                    : random.nextInt(1 << random.nextInt(31)) / Math.pow(10, random.nextInt(14));
            if (Double.isFinite(value)) {
                String text = NumberText.of(value);
                assertThat(new BigDecimal(text)).isEqualByComparingTo(new BigDecimal(value).round(DIGITS_17));
                assertThat(Double.parseDouble(text)).isEqualTo(value);
            }
        }
    }

    @Test
    void writesAFixedNumberOfDigits() {
        assertThat(NumberText.fixed(-0.0000001, 6)).isEqualTo("-0.000000");
        assertThat(NumberText.fixed(181, 6)).isEqualTo("181.000000");
        assertThat(NumberText.fixed(13.361389338970184, 17)).isEqualTo("13.36138933897018433");
        Random random = new Random(1);
        for (int i = 0; i < 20_000; i++) {
            // Numbers with few bits often lie between two results.
            double value = Math.scalb((double) (random.nextLong() >>> 1 + random.nextInt(63)), -random.nextInt(70));
            int digits = random.nextInt(10);
            assertThat(NumberText.fixed(value, digits))
                    .isEqualTo(new BigDecimal(value)
                            .setScale(digits, RoundingMode.HALF_EVEN)
                            .toPlainString());
        }
    }

    /** The texts are those of Redis 8 and Valkey 9. */
    @Test
    void theShortestTextIsThatOfRedis() {
        for (String text :
                "19.99 -0.7 5e-324 1e-7 0.000001 1.234e-4 1234567890123.5 4611686018427387904 9223372036854776000 1e+21 1.7976931348623157e+308"
                        .split(" ", 0)) {
            assertThat(NumberText.shortest(Double.parseDouble(text))).isEqualTo(text);
        }
        assertThat(NumberText.shortest(1e23)).isEqualTo("99999999999999990000000");
    }

    @Test
    void theShortestTextIsReadAsTheSameNumber() {
        new Random(1)
                .longs(100_000)
                .mapToDouble(Double::longBitsToDouble)
                .filter(Double::isFinite)
                .forEach(value -> assertThat(Double.parseDouble(NumberText.shortest(value)))
                        .isEqualTo(value));
    }
}
