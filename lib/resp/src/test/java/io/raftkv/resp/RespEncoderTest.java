package io.raftkv.resp;

import static io.raftkv.resp.RespValue.array;
import static io.raftkv.resp.RespValue.integer;
import static io.raftkv.resp.RespValue.simple;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.buffer.UnpooledByteBufAllocator;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RespEncoderTest {
    private static final UnpooledByteBufAllocator HEAP = new UnpooledByteBufAllocator(false);

    private static String encode(int protocol, RespValue... values) {
        ByteBuf wire = Unpooled.buffer();
        RespEncoder encoder = new RespEncoder(HEAP, part -> {
            wire.writeBytes(part);
            part.release();
        });
        encoder.protocol(protocol);
        for (RespValue value : values) {
            encoder.value(value);
        }
        encoder.drain();
        return TestBytes.text(wire);
    }

    @Test
    void writesIntegersOfAnySize() {
        for (long value : new long[] {0, 9, 10, -1, 1234567890123L, Long.MAX_VALUE, Long.MIN_VALUE}) {
            assertThat(encode(2, integer(value))).isEqualTo(":" + value + "\r\n");
        }
    }

    /** The process pays for the capacity of a buffer, not for its content. */
    @ParameterizedTest
    @ValueSource(ints = {30, 1_000, 11_000, 16_383, 17_000, 99_000})
    void fillsTheBuffersOfALongReply(int valueBytes) {
        List<ByteBuf> parts = new ArrayList<>();
        RespEncoder encoder = new RespEncoder(HEAP, parts::add);
        RespValue value = RespValue.bulk(new byte[valueBytes]);
        ByteBuf encoded = Unpooled.wrappedBuffer(value.toBytes());
        int count = 100_000 / encoded.readableBytes();

        encoder.value(array(Collections.nCopies(count, value)));
        for (int i = 0; i < count; i++) {
            encoder.copy(encoded);
        }

        assertThat(parts).hasSizeGreaterThan(4).allSatisfy(part -> assertThat(part.writableBytes())
                .isLessThan(part.capacity() / 100));
        encoder.drain();
        assertThat(TestBytes.text(Unpooled.wrappedBuffer(parts.toArray(ByteBuf[]::new))))
                .isEqualTo("*" + count + "\r\n"
                        + ("$" + valueBytes + "\r\n" + "\0".repeat(valueBytes) + "\r\n").repeat(2 * count));
        parts.forEach(ByteBuf::release);
    }

    @Test
    void keepsLinesWhole() {
        assertThat(encode(2, RespValue.error("ERR a\r\nb"), simple("c\nd"))).isEqualTo("-ERR a  b\r\n+c d\r\n");
    }

    @Test
    void writesTypesOfResp3InTermsOfResp2() {
        RespValue[] values = {
            RespValue.nil(),
            RespValue.map(simple("a"), integer(1)),
            new RespValue.SetValue(List.of(integer(1))),
            new RespValue.Bool(true),
            new RespValue.DoubleValue(1.5),
            new RespValue.DoubleValue(3),
            new RespValue.Verbatim("txt", "hi"),
            new RespValue.BigNumber(BigInteger.TEN)
        };
        assertThat(encode(2, values).replace("\r\n", "~")).isEqualTo("$-1~*2~+a~:1~*1~:1~:1~$3~1.5~$1~3~$2~hi~$2~10~");
        assertThat(encode(3, values).replace("\r\n", "~")).isEqualTo("_~%1~+a~:1~~1~:1~#t~,1.5~,3~=6~txt:hi~(10~");
    }

    @Test
    void refusesAPushInResp2() {
        assertThatThrownBy(() -> encode(2, RespValue.push("event"))).isInstanceOf(IllegalStateException.class);
        assertThat(encode(3, RespValue.push("event", array()))).isEqualTo(">2\r\n$5\r\nevent\r\n*0\r\n");
    }

    @Test
    void keepsTheOrderOfShortAndLongItems() {
        Random random = new Random(9);
        int[] lengths = {0, 1, 9, 10, 29, 30, 99, 100, 2_040, 2_048, 20_000};
        for (int size = 0; size < 100; size++) {
            List<RespValue> items = new ArrayList<>();
            StringBuilder expected = new StringBuilder("*" + size + "\r\n");
            for (int i = 0; i < size; i++) {
                RespValue bulk = RespValue.bulk("x".repeat(lengths[random.nextInt(lengths.length)]));
                List<RespValue> kinds = List.of(bulk, integer(random.nextInt(220) - 20), RespValue.nil());
                RespValue item = kinds.get(random.nextInt(kinds.size()));
                int copies = random.nextInt(10) == 0 ? random.nextInt(10) : -1;
                items.add(copies < 0 ? item : array(Collections.nCopies(copies, item)));
                expected.append(
                        copies < 0
                                ? encode(2, item)
                                : "*" + copies + "\r\n" + encode(2, item).repeat(copies));
            }

            assertThat(encode(2, array(items), integer(1))).isEqualTo(expected + ":1\r\n");
        }
    }

    @Test
    void passesFullBuffersOnInsteadOfGrowing() {
        List<ByteBuf> parts = new ArrayList<>();
        RespEncoder encoder = new RespEncoder(HEAP, parts::add);
        for (int i = 0; i < 100_000; i++) {
            encoder.ok();
        }
        encoder.drain();
        assertThat(parts).hasSizeGreaterThan(4).allMatch(part -> part.capacity() <= 64 * 1024);
        parts.forEach(ByteBuf::release);
    }

    @Test
    void whatIsWrittenIsReadTheSame() {
        for (int protocol = 2; protocol <= 3; protocol++) {
            RandomValues random = new RandomValues(new Random(7), protocol);
            for (int i = 0; i < 2_000; i++) {
                RespValue value = random.next();
                byte[] wire = TestBytes.bytes(encode(protocol, value));
                assertThat(ValueDecoderTest.decode(List.of(wire), RespLimits.DEFAULT))
                        .containsExactly(value);
            }
        }
    }

    @Test
    void aValueInAFileIsReadTheSame() {
        RandomValues random = new RandomValues(new Random(8), 3);
        for (int i = 0; i < 2_000; i++) {
            RespValue value = random.next();
            byte[] bytes = value.toBytes();
            assertThat(RespValue.ofBytes(bytes)).isEqualTo(value);
            assertThatIllegalArgumentException()
                    .isThrownBy(() -> RespValue.ofBytes(Arrays.copyOf(bytes, bytes.length - 1)));
            assertThatIllegalArgumentException()
                    .isThrownBy(() -> RespValue.ofBytes(Arrays.copyOf(bytes, bytes.length + 1)));
        }
        assertThatIllegalArgumentException().isThrownBy(() -> RespValue.ofBytes(TestBytes.bytes("*999999999\r\n")));
    }

    /** RESP3 does not distinguish these types, but a client with RESP2 may receive the value later. */
    @Test
    void aValueInAFileKeepsTheTypesOfResp2() {
        RespValue pairs = new RespValue.Pairs(List.of(RespValue.bulk("a"), RespValue.integer(1)));
        RespValue map = new RespValue.PairedMap(List.of(RespValue.bulk("b"), pairs));
        RespValue value = RespValue.array(RespValue.nil(), RespValue.nullArray(), map, new RespValue.Pairs(List.of()));

        assertThat(RespValue.ofBytes(value.toBytes())).isEqualTo(value);
        assertThatIllegalArgumentException().isThrownBy(() -> RespValue.ofBytes(TestBytes.bytes("P1\r\n:1\r\n")));
        assertThat(encode(3, value)).isEqualTo("*4\r\n_\r\n_\r\n%1\r\n$1\r\nb\r\n*1\r\n*2\r\n$1\r\na\r\n:1\r\n*0\r\n");
        assertThat(encode(2, map)).isEqualTo("*1\r\n*2\r\n$1\r\nb\r\n*2\r\n$1\r\na\r\n:1\r\n");
    }
}
