package io.raftkv.kvserver.command;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The sums are those of Redis 7.0 on x86-64. */
class FloatingNumberTest {
    private static FloatingNumber number(String text) throws CommandException {
        return FloatingNumber.parse(text.getBytes(StandardCharsets.ISO_8859_1), FloatingNumber.NO_FLOAT);
    }

    private static String sum(String a, String b) throws CommandException {
        return new String(number(a).plus(number(b)).bytes(), StandardCharsets.ISO_8859_1);
    }

    @ParameterizedTest
    @CsvSource({
        "0.1, 0.2, 0.3",
        "3.0, -3, 0",
        "5., +1, 6",
        "5e3, .5, 5000.5",
        "1E+2, 1E-2, 100.01",
        "0x1.8p3, 0X.8, 12.5",
        "17179869184.5, 0.1, 17179869184.59999999962747097",
        "0, 3.14159265358979323846264338327950288, 3.14159265358979324",
        "1e30, 0, 1000000000000000000024696061952",
        "1e4932, -1e4932, 0",
        "0, 0e4000000000000, 0",
        // 17 digits after the point
        "0, 5e-18, 0",
        "0, 5.1e-18, 0.00000000000000001",
        "0, 1.5e-17, 0.00000000000000002",
        "-1, 1e-18, -1",
        "0, -1e-18, 0",
        // 64 bits, rounded to the even neighbour
        "0, 18446744073709551615, 18446744073709551615",
        "0, 18446744073709551617, 18446744073709551616",
        "9223372036854775807, 0.5, 9223372036854775807.5",
        "9223372036854775807.5, 0.25, 9223372036854775808",
        "0, 36893488147419103233, 36893488147419103232",
        "0, 36893488147419103235, 36893488147419103236",
        // the smallest numbers
        "0, 1.83e-4951, 0",
        "0, 0x1.8p-16446, 0",
    })
    void addsAsRedisDoes(String a, String b, String expected) throws CommandException {
        assertThat(sum(a, b)).isEqualTo(expected);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                " 1",
                "1 ",
                "+",
                ".",
                "e5",
                "1e",
                "1e+",
                "0x",
                "0x.",
                "0x1p",
                "1,5",
                "1_000",
                "1f",
                "1d",
                "--1",
                "nan",
                "nan(1)",
                "infinit",
                "1\0",
                "1e4000000000000",
                "1e-4000000000000",
                "1e4933",
                "1.1897314953572317651e4932",
                "1.8e-4951",
                "0x1p-16446",
                "0x1p16384"
            })
    void refusesWhatIsNoNumber(String text) {
        assertThatThrownBy(() -> number(text))
                .isInstanceOf(CommandException.class)
                .hasMessage("ERR value is not a valid float");
    }

    @ParameterizedTest
    @CsvSource({"inf, 1", "-Infinity, 1", "1, INF", "inf, -inf", "1e4932, 1e4932", "-1e4932, -1e4932"})
    void refusesInfiniteSums(String a, String b) {
        assertThatThrownBy(() -> sum(a, b))
                .isInstanceOf(CommandException.class)
                .hasMessage("ERR increment would produce NaN or Infinity");
    }

    @Test
    void refusesLongTexts() throws CommandException {
        byte[] digits = new byte[FloatingNumber.MAX_CHARS + 1];
        Arrays.fill(digits, (byte) '0');

        assertThatThrownBy(() -> FloatingNumber.parse(digits, "ERR too long"))
                .isInstanceOf(CommandException.class)
                .hasMessage("ERR too long");
        assertThat(FloatingNumber.parse(Arrays.copyOf(digits, FloatingNumber.MAX_CHARS), "")
                        .bytes())
                .isEqualTo(new byte[] {'0'});
    }

    /** The text of a sum is the value of the next INCRBYFLOAT. */
    @Test
    void readsItsLongestText() throws CommandException {
        String largest = sum("-1.1897314953572317650e4932", "0");

        assertThat(largest).hasSize(4_934);
        assertThat(sum(largest, "0")).isEqualTo(largest);
    }
}
