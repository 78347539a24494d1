package io.raftkv.resp;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class PackedItemsTest {
    private static final List<RespValue> WORDS = Stream.<RespValue>generate(() -> RespValue.bulk("a\r\n$1".repeat(200)))
            .limit(1_100)
            .toList();

    @Test
    void aPackedValueHasTheSameItemsAndBytes() {
        RandomValues random = new RandomValues(new Random(9), 3);
        List<RespValue> any = Stream.generate(random::next)
                .filter(item -> !(item instanceof RespValue.Push))
                .limit(2_000)
                .toList();
        RespValue value = RespValue.array(
                RespValue.nullArray(),
                RespValue.array(Stream.concat(any.stream(), WORDS.stream()).toList()),
                new RespValue.DecimalText("1.10"),
                new RespValue.MapValue(WORDS),
                new RespValue.SetValue(WORDS),
                new RespValue.PairedMap(List.of(RespValue.bulk(""), new RespValue.Pairs(WORDS))));
        byte[] bytes = value.toBytes();

        for (RespValue packed : List.of(PackedItems.pack(value), PackedItems.decode(bytes))) {
            assertThat(packed).isEqualTo(value);
            assertThat(packed.toBytes()).isEqualTo(bytes);
            assertThat(PackedItems.encode(packed)).isEqualTo(bytes);
        }
    }

    @Test
    void eachKindOfAggregateStaysPacked() {
        assertThat(List.of(
                        RespValue.array(WORDS),
                        new RespValue.SetValue(WORDS),
                        new RespValue.MapValue(WORDS),
                        new RespValue.Pairs(WORDS),
                        new RespValue.PairedMap(WORDS)))
                .map(PackedItems::pack)
                .allMatch(packed -> PackedItems.itemsOf(packed) instanceof PackedItems);
    }

    @Test
    void onlyTheWholeValueSharesItsArray() {
        RespValue inner = RespValue.array(WORDS);
        byte[] bytes = RespValue.array(inner).toBytes();

        RespValue packed = PackedItems.decode(bytes);

        assertThat(packed.heapBytes()).isBetween((long) bytes.length, inner.heapBytes() - 1);
        assertThat(PackedItems.encode(packed)).isSameAs(bytes);
        assertThat(PackedItems.encode(packed.asList().get(0))).isEqualTo(inner.toBytes());
        assertThat(PackedItems.encode(new RespValue.SetValue(packed.asList()))).startsWith('~');
    }

    @Test
    void aValueThatFitsNoArrayStaysObjects() {
        RespValue value = RespValue.array(
                RespValue.array(Collections.nCopies(2_100, RespValue.bulk(new byte[1 << 20]))),
                RespValue.array(Collections.nCopies(200_000, RespValue.ok())));

        assertThat(PackedItems.pack(value)).isSameAs(value);
    }

    @Test
    void longItemsStayObjects() {
        RespValue value = RespValue.array(RespValue.bulk(new byte[1 << 20]));

        assertThat(PackedItems.pack(value)).isSameAs(value);
        assertThat(PackedItems.decode(value.toBytes()).asList()).isNotInstanceOf(PackedItems.class);
    }
}
