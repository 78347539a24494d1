package io.raftkv.rdb;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

class DumpInputTest {
    /** From Redis 6.2. */
    private static final String ZIPLIST =
            "0dc34092409704970000009020030d20000002693104f10202693204fd20050a3304fe0d0302693404feff2006033504fe7f20"
                    + "06033604fe8020060c3704c02c010402693804c0d08a20070f3904f0701101050369313005f000ee854009073105d04054"
                    + "8900062014023205d020610080400a073305e000f2052a01200f000a20190034200e80000e800a000200020173030474657874"
                    + "ff0900c0f450f62d5505cb";
    /** From Redis 7.0. */
    private static final String LISTPACK =
            "10c3408b409010900000002000826931030001826932030c20050233030d2005093403dfff02826935037f200c033603df8020"
                    + "0c033703c12c2006173803f1d08a0382693903f2701101048369313004f200ee854009073104f340548900052014023204f3205d"
                    + "0080400a073304f400f2052a01200f000920190034200e80000f800980018001817302847465787405ff0a00c9d56d999c558a21";

    private static final String COMPRESSED = "00c30b3c0361626361e02d020162630a006f6029e4afd764ac";

    private static final List<String> STRINGS = List.of(
            "i1,0,i2,12,i3,13,i4,-1,i5,127,i6,-128,i7,300,i8,-30000,i9,70000,i10,-8000000,i11,9000000,i12,-2147483648,"
                    .concat("i13,5000000000,i14,-9223372036854775808,,,s,text")
                    .split(",", -1));

    private static byte[] bytes(String hex) {
        return HexFormat.of().parseHex(hex);
    }

    private static List<String> text(List<byte[]> strings) {
        return strings.stream().map(string -> new String(string, UTF_8)).toList();
    }

    @Test
    void readsTheListsOfRedis() throws Exception {
        DumpInput ziplist = new DumpInput(bytes(ZIPLIST));
        assertThat(ziplist.type()).isEqualTo(13);
        assertThat(text(ziplist.ziplist())).isEqualTo(STRINGS);

        DumpInput listpack = new DumpInput(bytes(LISTPACK));
        assertThat(listpack.type()).isEqualTo(16);
        assertThat(text(listpack.listpack())).isEqualTo(STRINGS);
    }

    @Test
    void readsACompressedString() throws Exception {
        DumpInput in = new DumpInput(bytes(COMPRESSED));
        assertThat(in.type()).isZero();
        assertThat(new String(in.string(), UTF_8)).isEqualTo("abc".repeat(20));
    }

    @Test
    void readsWhatWasWritten() throws Exception {
        DumpOutput out = new DumpOutput(7);
        long[] lengths = {0, 63, 64, 16_383, 16_384, (1L << 32) - 1, 1L << 32, Long.MAX_VALUE};
        int[] integers = {0, -1, 127, 128, -128, -129, 32_767, 32_768, Integer.MAX_VALUE, Integer.MIN_VALUE};
        for (long length : lengths) {
            out.length(length);
        }
        for (int integer : integers) {
            out.integer(integer);
        }
        out.string(new byte[70_000]);

        DumpInput in = new DumpInput(out.finish());
        assertThat(in.type()).isEqualTo(7);
        for (long length : lengths) {
            assertThat(in.length()).isEqualTo(length);
        }
        for (int integer : integers) {
            assertThat(new String(in.string(), UTF_8)).isEqualTo(Integer.toString(integer));
        }
        assertThat(in.string()).hasSize(70_000);
    }

    @Test
    void refusesEveryChangedByte() {
        for (int i = 0; i < bytes(LISTPACK).length; i++) {
            byte[] payload = bytes(LISTPACK);
            payload[i]++;
            assertThatThrownBy(() -> new DumpInput(payload))
                    .isInstanceOf(BadDumpException.class)
                    .hasMessage("ERR DUMP payload version or checksum are wrong");
        }
    }

    /** A payload with a correct checksum can still be wrong. */
    @Test
    void damagedPayloadsCauseNoOtherException() {
        Random random = new Random(1);
        int read = 0;
        for (int i = 0; i < 100_000; i++) {
            byte[] payload = bytes(i % 3 == 0 ? ZIPLIST : i % 3 == 1 ? LISTPACK : COMPRESSED);
            for (int changes = random.nextInt(3); changes >= 0; changes--) {
                payload[1 + random.nextInt(payload.length - 11)] = (byte) random.nextInt();
            }
            try {
                DumpInput in = new DumpInput(signed(payload));
                switch (in.type()) {
                    case 13 -> in.ziplist();
                    case 16 -> in.listpack();
                    default -> in.strings(in.length());
                }
                read++;
            } catch (BadDumpException e) {
                assertThat(e).hasMessageStartingWith("ERR ");
            }
        }
        assertThat(read).isPositive();
    }

    private static byte[] signed(byte[] payload) {
        int end = payload.length - Long.BYTES;
        ByteBuffer.wrap(payload).order(ByteOrder.LITTLE_ENDIAN).putLong(end, Crc64.of(payload, end));
        return payload;
    }

    @Test
    void limitsTheMemory() {
        byte[] zeros = new byte[3 * 1_000_000];
        for (int i = 0; i < zeros.length; i += 3) {
            zeros[i] = (byte) 0xe0; // 264 bytes from one byte back.
            zeros[i + 1] = (byte) 0xff;
        }
        DumpOutput out = new DumpOutput(0);
        out.length(3); // Replaced below by the mark of a compressed string.
        out.length(zeros.length);
        out.length(264 * 1_000_000);
        byte[] head = out.finish();
        byte[] payload = Arrays.copyOf(head, head.length + zeros.length);
        System.arraycopy(zeros, 0, payload, head.length - DumpOutput.FOOTER_BYTES, zeros.length);
        payload[1] = (byte) 0xc3;
        payload[payload.length - DumpOutput.FOOTER_BYTES] = RdbVersion.COMMON;
        payload[payload.length - DumpOutput.FOOTER_BYTES + 1] = 0;

        assertThatThrownBy(() -> {
                    DumpInput in = new DumpInput(signed(payload));
                    in.type();
                    in.string();
                })
                .hasMessage("ERR the value in this payload would take more than 67108864 bytes");
    }

    @Test
    void hasTheChecksumOfRedis() {
        assertThat(Crc64.of("123456789".getBytes(UTF_8), 9)).isEqualTo(0xe9c6d914c4b8d9caL);
    }
}
