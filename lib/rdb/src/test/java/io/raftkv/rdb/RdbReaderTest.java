package io.raftkv.rdb;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RdbReaderTest {
    private static byte[] file(Consumer<DumpOutput> records) throws IOException {
        ByteArrayOutputStream file = new ByteArrayOutputStream();
        RdbWriter writer = new RdbWriter(file, Map.of("redis-ver", "7.0.0"));
        DumpOutput out = new DumpOutput(null, 0);
        records.accept(out);
        writer.write(out.toBytes());
        writer.finish();
        return file.toByteArray();
    }

    private static List<RdbRecord> read(byte[] file, int partBytes) throws IOException {
        List<RdbRecord> records = new ArrayList<>();
        RdbReader.read(new ByteArrayInputStream(file), partBytes, records::add);
        return records;
    }

    private static void string(DumpOutput out, String text) {
        out.string(text.getBytes(UTF_8));
    }

    /** A list, a set of integers with a deadline, and a stream with a group. */
    private static void someValues(DumpOutput out) {
        out.type(RdbCode.DATABASE);
        out.length(3);
        out.type(RdbCode.LIST);
        string(out, "list");
        out.length(1_000);
        for (int i = 0; i < 1_000; i++) {
            out.integer(i);
        }
        out.type(RdbCode.DEADLINE);
        out.time(123_456);
        out.type(RdbCode.HASH);
        string(out, "hash");
        out.length(1);
        string(out, "name");
        string(out, "value");
    }

    @Test
    void readsValuesWithTheirDatabaseAndDeadline() throws Exception {
        List<RdbRecord> records = read(file(RdbReaderTest::someValues), 1 << 20);

        assertThat(((RdbRecord.Setting) records.get(0)).name()).isEqualTo("redis-ver");
        assertThat(records.get(1)).isEqualTo(new RdbRecord.Database(3));
        RdbRecord.Value list = (RdbRecord.Value) records.get(2);
        assertThat(list.isWhole()).isTrue();
        assertThat(list.deadlineMs()).isEqualTo(RdbRecord.NO_DEADLINE);
        assertThat(((RdbValue.Elements) RdbValue.read(list.payload())).elements())
                .hasSize(1_000);
        RdbRecord.Value hash = (RdbRecord.Value) records.get(3);
        assertThat(hash.deadlineMs()).isEqualTo(123_456);
        assertThat(records).hasSize(4);
    }

    @Test
    void returnsLargeValuesInParts() throws Exception {
        List<String> elements = new ArrayList<>();
        int parts = 0;
        for (RdbRecord next : read(file(RdbReaderTest::someValues), 500)) {
            if (next instanceof RdbRecord.Value value && new String(value.key(), UTF_8).equals("list")) {
                assertThat(value.isFirst()).isEqualTo(parts == 0);
                assertThat(value.payload().length).isBetween(100, 600);
                ((RdbValue.Elements) RdbValue.read(value.payload()))
                        .elements()
                        .forEach(element -> elements.add(new String(element, UTF_8)));
                parts++;
                assertThat(value.isLast()).isEqualTo(elements.size() == 1_000);
            }
        }
        assertThat(parts).isGreaterThan(3);
        assertThat(elements).hasSize(1_000).startsWith("0", "1").endsWith("998", "999");
    }

    /** Otherwise a part could take 88 times more memory than intended, and no server would accept it. */
    @Test
    void partsOfCompressedValuesAreNoLarger() throws Exception {
        byte[] compressed = {(byte) 0xc3, 5, 0x40, 64, 0, 'a', (byte) 0xe0, 54, 0}; // 64 times "a".
        DumpOutput payload = new DumpOutput(RdbCode.LIST);
        payload.length(100);
        for (int i = 0; i < 100; i++) {
            payload.bytes(compressed);
        }
        int elements = 0;
        int parts = 0;
        List<RdbRecord> records = new ArrayList<>();
        RdbReader.readDump("list".getBytes(UTF_8), 5, payload.finish(), 640, records::add);
        for (RdbRecord next : records) {
            RdbRecord.Value part = (RdbRecord.Value) next;
            assertThat(part.deadlineMs()).isEqualTo(5);
            elements += ((RdbValue.Elements) RdbValue.read(part.payload()))
                    .elements()
                    .size();
            parts++;
        }
        assertThat(elements).isEqualTo(100);
        assertThat(parts).isEqualTo(10);
    }

    /** As Redis 2.4 wrote it: deadlines in seconds, small hashes as zipmaps, and no checksum. */
    @Test
    void readsAnOldFile() throws Exception {
        ByteArrayOutputStream file = new ByteArrayOutputStream();
        file.writeBytes("REDIS0002".getBytes(UTF_8));
        file.writeBytes(new byte[] {(byte) 0xfd, 10, 0, 0, 0, 9, 1, 'h', 11});
        file.writeBytes(new byte[] {1, 2, 'a', 'b', 3, 1, 'x', 'y', 'z', 0, (byte) 0xff});
        file.write(0xff);

        RdbRecord.Value hash = (RdbRecord.Value) read(file.toByteArray(), 1_000).get(0);
        assertThat(hash.deadlineMs()).isEqualTo(10_000);
        assertThat(((RdbValue.Fields) RdbValue.read(hash.payload())).fieldsAndValues())
                .extracting(text -> new String(text, UTF_8))
                .containsExactly("ab", "xyz");
    }

    @Test
    void refusesEveryIncompleteFile() throws Exception {
        byte[] file = file(RdbReaderTest::someValues);
        for (int length = 0; length < file.length; length++) {
            byte[] part = Arrays.copyOf(file, length);
            assertThatThrownBy(() -> read(part, 500))
                    .isInstanceOf(RdbException.class)
                    .hasMessage("the data ends after " + length + " bytes, before the end mark; it is incomplete");
        }
    }

    @Test
    @Tag("full")
    void refusesDamagedFilesWithoutAnotherException() throws Exception {
        byte[] file = file(RdbReaderTest::someValues);
        Random random = new Random(1);
        for (int i = 0; i < 20_000; i++) {
            byte[] damaged = file.clone();
            damaged[random.nextInt(file.length - Long.BYTES)] ^= (byte) (1 + random.nextInt(255));
            assertThatThrownBy(() -> read(damaged, 500)).isInstanceOf(RdbException.class);
        }
    }

    @Test
    void longStringsPassInPiecesWithAndWithoutTheirZeros() throws Exception {
        Random random = new Random(1);
        for (int round = 0; round < 300; round++) {
            byte[] text = new byte[1 + random.nextInt(1 << random.nextInt(17))];
            for (int left = random.nextInt(1 << random.nextInt(12)); left > 0; left--) {
                text[random.nextInt(text.length)] = (byte) random.nextInt();
            }
            int cut = random.nextInt(text.length);
            DumpOutput dump = new DumpOutput(RdbCode.STRING);
            dump.sparseString(
                    text.length, List.of(Arrays.copyOf(text, cut), Arrays.copyOfRange(text, cut, text.length)));
            byte[] payload = dump.finish();
            assertThat(((RdbValue.Text) RdbValue.read(payload)).bytes()).isEqualTo(text);

            List<RdbRecord> parts = new ArrayList<>();
            int partBytes = 1 + random.nextInt(20_000);
            RdbReader.readDump(new byte[0], 0, payload, partBytes, parts::add);
            ByteArrayOutputStream joined = new ByteArrayOutputStream();
            for (RdbRecord part : parts) {
                byte[] piece = ((RdbValue.Text) RdbValue.read(((RdbRecord.Value) part).payload())).bytes();
                assertThat(piece.length).isLessThan(partBytes + 264);
                joined.writeBytes(piece);
                assertThat(((RdbRecord.Value) part).isLast()).isEqualTo(joined.size() == text.length);
            }
            assertThat(joined.toByteArray()).isEqualTo(text);
        }
    }

    /** The payloads are those of Redis 8.8 and Valkey 9.1 for the fields a = 1 with a deadline, and b = 2. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "1900d8c32cbb0300001d1d00000006008161020101f400d8c32cbb0300000981620202010001ff0e00fc8995e33a83163c",
                "16020161c00100d8c32cbb0300000162c002ffffffffffffffff50005f5f2bc0a7e3b8d3"
            })
    void readsTheDeadlinesOfFields(String hex) throws Exception {
        byte[] payload = HexFormat.of().parseHex(hex);
        RdbValue.Fields hash = (RdbValue.Fields)
                RdbValue.read(FieldDeadlines.change((RdbValue.Fields) RdbValue.read(payload), ms -> ms));

        assertThat(hash.fieldsAndValues())
                .extracting(text -> new String(text, UTF_8))
                .containsExactly("a", "1", "b", "2");
        assertThat(hash.deadlinesMs()).containsExactly(4_102_444_800_000L, RdbRecord.NO_DEADLINE);
        assertThatThrownBy(() -> RdbValue.readOfRedis7(payload, 1_000))
                .hasMessage("ERR DUMP payload version or checksum are wrong");
    }

    @Test
    void returnsWhatFollowsTheFile() throws Exception {
        byte[] file = file(RdbReaderTest::someValues);
        InputStream rest =
                RdbReader.read(new ByteArrayInputStream(Arrays.copyOf(file, file.length + 100_000)), 500, next -> {});
        assertThat(rest.readAllBytes()).hasSize(100_000);
    }
}
