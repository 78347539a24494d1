package io.raftkv.kvserver.command.string;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.util.Random;
import org.junit.jupiter.api.Test;

class CommonSubsequenceTest {
    private final Random random = new Random(1);

    private byte[] letters(int length, int kinds) {
        byte[] letters = new byte[length];
        for (int i = 0; i < length; i++) {
            letters[i] = (byte) ('a' + random.nextInt(kinds));
        }
        return letters;
    }

    /** Finds the subsequence with the table and the choices of Redis. */
    private static String expected(byte[] a, byte[] b) {
        int[][] table = new int[a.length + 1][b.length + 1];
        for (int i = 1; i <= a.length; i++) {
            for (int j = 1; j <= b.length; j++) {
                table[i][j] =
                        a[i - 1] == b[j - 1] ? table[i - 1][j - 1] + 1 : Math.max(table[i - 1][j], table[i][j - 1]);
            }
        }
        StringBuilder reversed = new StringBuilder();
        int i = a.length;
        int j = b.length;
        while (i > 0 && j > 0) {
            if (a[i - 1] == b[j - 1]) {
                reversed.append((char) a[--i]).append(--j).append(' ');
            } else if (table[i - 1][j] > table[i][j - 1]) {
                i--;
            } else {
                j--;
            }
        }
        return reversed.toString();
    }

    @Test
    void findsTheSubsequenceOfRedis() {
        for (int round = 0; round < 300; round++) {
            byte[] a = letters(random.nextInt(200), 1 + random.nextInt(5));
            byte[] b = letters(random.nextInt(200), 1 + random.nextInt(5));
            CommonSubsequence common = new CommonSubsequence(a, b);

            StringBuilder reversed = new StringBuilder();
            common.forEachRange((fromA, fromB, length) -> {
                for (int i = length - 1; i >= 0; i--) {
                    reversed.append((char) a[fromA + i]).append(fromB + i).append(' ');
                }
            });
            assertThat(reversed.toString()).isEqualTo(expected(a, b));
            String letters = new StringBuilder(reversed.toString().replaceAll("[0-9 ]", ""))
                    .reverse()
                    .toString();
            assertThat(new String(common.bytes(), StandardCharsets.ISO_8859_1)).isEqualTo(letters);
            assertThat(common.length()).isEqualTo(letters.length());
        }
    }
}
