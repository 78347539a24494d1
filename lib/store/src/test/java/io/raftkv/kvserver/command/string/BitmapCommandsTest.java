package io.raftkv.kvserver.command.string;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.kvserver.apply.CommandRunner;
import io.raftkv.kvserver.command.EarlyLimits;
import io.raftkv.kvserver.engine.Engine;
import io.raftkv.resp.RespValue;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Long strings, which the commands read in pieces. RedisDifferenceTest compares the replies for short ones. */
class BitmapCommandsTest {
    private static final long LAST_BIT = (512L << 23) - 1;

    private final CommandRunner commands = new CommandRunner();
    private final Random random = new Random(1);

    private byte[] set(String key, int length) {
        byte[] value = new byte[length];
        random.nextBytes(value);
        commands.run(bytes("set"), bytes(key), value.clone());
        return value;
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.ISO_8859_1);
    }

    private byte[] get(String key) {
        return ((RespValue.Bulk) commands.run("get", key)).bytes();
    }

    private long run(String... words) {
        return commands.run(words).asLong();
    }

    private static boolean bit(byte[] value, long at) {
        return (value[(int) (at / 8)] >>> (7 - at % 8) & 1) != 0;
    }

    @Test
    void countsAndFindsBitsInRanges() {
        byte[] value = set("k", 70_000);
        Arrays.fill(value, 20_000, 60_000, (byte) 0);
        commands.run(bytes("setrange"), bytes("k"), bytes("20000"), new byte[40_000]);

        for (int i = 0; i < 50; i++) {
            int from = random.nextInt(8 * value.length);
            int to = from + random.nextInt(8 * value.length - from);
            int count = 0;
            int first = -1;
            for (int at = to; at >= from; at--) {
                if (bit(value, at)) {
                    count++;
                    first = at;
                }
            }
            assertThat(run("bitcount", "k", "" + from, "" + to, "BIT")).isEqualTo(count);
            assertThat(run("bitpos", "k", "1", "" + from, "" + to, "BIT")).isEqualTo(first);
        }
    }

    @Test
    void combinesStringsOfDifferentLengths() {
        byte[] a = set("a", 150_000);
        byte[] b = set("b", 65_536);
        byte[] padded = Arrays.copyOf(b, a.length);
        byte[] or = new byte[a.length];
        byte[] and = new byte[a.length];
        for (int i = 0; i < a.length; i++) {
            or[i] = (byte) (a[i] | padded[i]);
            and[i] = (byte) (a[i] & padded[i]);
        }

        run("expire", "b", "100");
        assertThat(run("bitop", "OR", "c", "a", "b")).isEqualTo(a.length);
        assertThat(get("c")).isEqualTo(or);
        assertThat(run("bitop", "AND", "b", "a", "b")).isEqualTo(a.length);
        assertThat(get("b")).isEqualTo(and);
        assertThat(run("ttl", "b")).isEqualTo(-1);
        assertThat(run("bitop", "XOR", "a", "a", "a")).isEqualTo(a.length);
        assertThat(get("a")).isEqualTo(new byte[a.length]);
    }

    @Test
    void aGapAfterSetBitsHasZeros() {
        byte[] ones = new byte[20_000];
        Arrays.fill(ones, (byte) -1);
        commands.run(bytes("set"), bytes("k"), ones);
        run("setbit", "k", "400000", "1");
        run("setbit", "k", "999999", "1");

        assertThat(run("bitcount", "k")).isEqualTo(160_002);
        assertThat(run("bitpos", "k", "0")).isEqualTo(160_000);
        assertThat(run("bitpos", "k", "1", "20000")).isEqualTo(400_000);
    }

    @Test
    void gapsTakeNoMemory() {
        long before = commands.engine.heapBytes();

        run("setbit", "k", "" + LAST_BIT, "1");
        assertThat(run("strlen", "k")).isEqualTo(512L << 20);
        assertThat(run("getbit", "k", "" + LAST_BIT)).isEqualTo(1);
        assertThat(run("getbit", "k", "" + (LAST_BIT - 1))).isEqualTo(0);
        assertThat(run("setbit", "short", "" + (8 * 20_000_000), "1")).isEqualTo(0);
        assertThat(run("bitop", "OR", "copy", "short", "none")).isEqualTo(20_000_001);
        assertThat(run("bitcount", "copy")).isEqualTo(1);

        assertThat(commands.engine.heapBytes() - before).isLessThan(8 << 20);
    }

    @Test
    void longStringsTakeManySteps() {
        run("setbit", "k", "" + LAST_BIT, "1");

        assertThat(commands.steps("getbit", "k", "7")).isLessThan(10);
        assertThat(commands.steps("bitfield_ro", "k", "GET", "u8", "#77777")).isLessThan(10);
        for (List<String> words : List.of(List.of("bitcount", "k"), List.of("bitpos", "k", "1"))) {
            assertThat(commands.steps(words.toArray(new String[0]))).isGreaterThan(Engine.MAX_STEPS);
        }
        assertThat(commands.run("bitop", "NOT", "k", "k")).isEqualTo(EarlyLimits.TOO_MANY_STEPS_REPLY);
        assertThat(run("bitpos", "k", "0")).isEqualTo(0);

        run("setbit", "shorter", "" + (LAST_BIT / 50), "1");
        String[] words = new String[20];
        Arrays.fill(words, "none");
        words[0] = "bitop";
        words[1] = "OR";
        words[3] = "shorter";
        assertThat(commands.run(words)).isEqualTo(EarlyLimits.TOO_MANY_STEPS_REPLY);
    }
}
