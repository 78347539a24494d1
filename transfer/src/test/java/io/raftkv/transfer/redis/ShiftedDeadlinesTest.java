package io.raftkv.transfer.redis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftkv.transfer.ServerLink;
import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ShiftedDeadlinesTest {
    /** The time is 5,000 ms. {@code D} stands for the shifted deadline 7,000. */
    @ParameterizedTest
    @CsvSource({
        "PEXPIREAT k 7000, PEXPIREAT k D",
        "PEXPIREAT k 7000 GT, PEXPIREAT k D",
        "PEXPIREAT k 9223372036854774808, PEXPIREAT k 9223372036854774808",
        "EXPIREAT k 7, PEXPIREAT k D",
        "expire k 2, PEXPIREAT k D",
        "PEXPIRE k 2000, PEXPIREAT k D",
        "SET k v PXAT 7000, SET k v PXAT D",
        "SET k v NX EX 2, SET k v NX PXAT D",
        "SET k EX KEEPTTL, SET k EX KEEPTTL",
        "SET k v IFEQ EX GET, SET k v IFEQ EX GET",
        "SETEX k 2 v, SET k v PXAT D",
        "PSETEX k 2000 v, SET k v PXAT D",
        "GETEX k PX 2000, GETEX k PXAT D",
        "GETEX k PERSIST, GETEX k PERSIST",
        "MSETEX 1 EX 2 EX 2, MSETEX 1 EX 2 PXAT D",
        "HPEXPIREAT k 7000 FIELDS 1 f, HPEXPIREAT k D FIELDS 1 f",
        "HSETEX k EX 2 FIELDS 1 EX 2, HSETEX k PXAT D FIELDS 1 EX 2",
        "HGETEX k FIELDS 2 EX 2 EX 2, HGETEX k FIELDS 2 EX 2 PXAT D",
        "RESTORE k 0 x REPLACE, RESTORE k 0 x REPLACE",
        "RESTORE k 7000 x ABSTTL, RESTORE k D x ABSTTL",
        "RESTORE-ASKING k 2000 x REPLACE, RESTORE k D x ABSTTL REPLACE",
        "INCR k, INCR k"
    })
    void shiftsTheTimesInCommands(String text, String expected) throws IOException {
        String[] words = text.split(" ");
        StreamCommand command = new StreamCommand(words[0].toLowerCase(Locale.ROOT), 0, 0, ServerLink.bytes(words));

        assertThat(ShiftedDeadlines.shifted(command, 5_000))
                .isDeepEqualTo(ServerLink.bytes(expected.replaceAll(
                                "\\bD\\b",
                                Long.toString(7_000
                                        + (text.startsWith("H") ? ShiftedDeadlines.FIELDS : ShiftedDeadlines.KEYS)
                                                .ms()))
                        .split(" ")));
    }

    @Test
    void eachDeadlineComesBackOrIsRefused() {
        Random random = new Random(1);
        for (int i = 0; i < 100_000; i++) {
            long deadlineMs = random.nextLong() >>> 1 + random.nextInt(30);
            long shifted = ShiftedDeadlines.KEYS.shifted(deadlineMs);
            assertThat(shifted).isGreaterThanOrEqualTo(1L << 44);
            assertThat(ShiftedDeadlines.KEYS.real(shifted)).isEqualTo(deadlineMs);
            assertThat(ShiftedDeadlines.KEYS.real(deadlineMs))
                    .as("a repeated reset")
                    .isEqualTo(deadlineMs);
        }
        for (ShiftedDeadlines.Shift shift : List.of(ShiftedDeadlines.KEYS, ShiftedDeadlines.FIELDS)) {
            assertThatThrownBy(() -> shift.shifted(shift.ms())).hasMessageContaining("--scan");
            assertThat(shift.real(shift.shifted(shift.ms() - 1))).isEqualTo(shift.ms() - 1);
        }
    }
}
