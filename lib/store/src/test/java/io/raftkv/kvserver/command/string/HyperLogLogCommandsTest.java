package io.raftkv.kvserver.command.string;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.kvserver.apply.CommandRunner;
import io.raftkv.resp.RespValue;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import java.util.zip.CRC32;
import org.junit.jupiter.api.Test;

/** The expected estimates, lengths and checksums are those of Redis 7.0. */
class HyperLogLogCommandsTest {
    private final CommandRunner commands = new CommandRunner();

    private void add(String key, int from, int to) {
        for (int i = from; i < to; i += 500) {
            Stream<String> numbers = IntStream.range(i, Math.min(to, i + 500)).mapToObj(Integer::toString);
            commands.run(Stream.concat(Stream.of("pfadd", key), numbers).toArray(String[]::new));
        }
    }

    /** Returns the estimate, the length, and the checksum of the registers. */
    private List<Long> state(String key) {
        byte[] bytes = ((RespValue.Bulk) commands.run("get", key)).bytes();
        CRC32 crc = new CRC32();
        crc.update(bytes, 16, bytes.length - 16);
        return List.of(commands.run("pfcount", key).asLong(), (long) bytes.length, crc.getValue());
    }

    @Test
    void hasTheBytesOfRedis() {
        add("k", 0, 10);
        assertThat(state("k")).containsExactly(10L, 48L, 4136650549L);
        add("k", 10, 100);
        assertThat(state("k")).containsExactly(100L, 287L, 128274009L);
        add("k", 100, 1_000);
        assertThat(state("k")).containsExactly(1_001L, 1_923L, 1840329093L);
        add("k", 1_000, 1_500);
        assertThat(state("k")).containsExactly(1_512L, 2_766L, 1176551921L);
        add("k", 1_500, 2_000);
        assertThat(state("k")).containsExactly(2_007L, 12_304L, 617334823L);
        add("k", 2_000, 100_000);
        assertThat(state("k")).containsExactly(99_565L, 12_304L, 2005374882L);
        add("k", 100_000, 300_000);
        assertThat(state("k")).containsExactly(301_169L, 12_304L, 2343878500L);
    }

    @Test
    void mergesBothEncodings() {
        add("a", 0, 1_000);
        add("b", 500, 1_400);
        add("large", 0, 300_000);

        assertThat(commands.run("pfcount", "a", "b", "none")).isEqualTo(RespValue.integer(1_411));
        assertThat(commands.run("pfmerge", "a", "b")).isEqualTo(RespValue.ok());
        assertThat(state("a")).containsExactly(1_411L, 2_604L, 2196787606L);
        assertThat(commands.run("pfmerge", "a", "large")).isEqualTo(RespValue.ok());
        assertThat(state("a")).containsExactly(301_169L, 12_304L, 2343878500L);
    }

    @Test
    void mergesDenseRegistersOfAnyValue() {
        Random random = new Random(1);
        BitSet[] registers = new BitSet[2];
        for (int i = 0; i < registers.length; i++) {
            byte[] bytes = new byte[12_288];
            random.nextBytes(bytes);
            registers[i] = BitSet.valueOf(bytes);
            String header = "HYLL" + "\0".repeat(11) + "\u0080";
            commands.run("set", "k" + i, header + new String(bytes, StandardCharsets.ISO_8859_1));
        }

        commands.run("pfmerge", "k0", "k1");

        byte[] bytes = ((RespValue.Bulk) commands.run("get", "k0")).bytes();
        BitSet merged = BitSet.valueOf(Arrays.copyOfRange(bytes, 16, bytes.length));
        for (int i = 0; i < 16_384; i++) {
            assertThat(register(merged, i)).isEqualTo(Math.max(register(registers[0], i), register(registers[1], i)));
        }
    }

    private static int register(BitSet registers, int i) {
        return registers.get(6 * i, 6 * i + 6).stream().map(bit -> 1 << bit).sum();
    }

    /** Redis writes the estimate into the string. A later element must make it invalid. */
    @Test
    void usesTheEstimateOfRedisUntilAnElementIsAdded() {
        for (int elements : new int[] {10, 10_000}) {
            add("k", 0, elements);
            commands.run("setrange", "k", "8", "\u0007\0\0\0\0\0\0\0");

            assertThat(commands.run("pfcount", "k")).isEqualTo(RespValue.integer(7));
            assertThat(commands.run("pfadd", "k", "0")).isEqualTo(RespValue.integer(0));
            assertThat(commands.run("pfcount", "k")).isEqualTo(RespValue.integer(7));
            add("k", elements, 2 * elements);
            assertThat(commands.run("pfcount", "k").asLong()).isBetween(elements * 196L / 100, elements * 204L / 100);
        }
    }

    @Test
    void refusesDamagedStrings() {
        for (String registers : new String[] {"", "\u007f", "\u007f\u00fe", "\u007f\u00ff\0", "\u0000\u007f\u00ff"}) {
            commands.run("set", "k", "HYLL\u0001\0\0\0\0\0\0\0\0\0\0\u0080" + registers);
            for (String name : List.of("pfadd", "pfcount", "pfmerge")) {
                assertThat(commands.run(name, "k").errorMessage())
                        .isEqualTo("INVALIDOBJ Corrupted HLL object detected");
            }
        }
    }
}
