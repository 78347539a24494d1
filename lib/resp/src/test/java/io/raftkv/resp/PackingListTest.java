package io.raftkv.resp;

import static io.raftkv.resp.PackingList.LOOSE_ITEMS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.UnpooledByteBufAllocator;
import java.io.ByteArrayOutputStream;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PackingListTest {
    @ParameterizedTest
    @ValueSource(ints = {0, LOOSE_ITEMS - 2, LOOSE_ITEMS, 2 * LOOSE_ITEMS + 2})
    void packsManyShortStrings(int count) {
        assertIsLikeObjects(words(count), count - count % LOOSE_ITEMS);
    }

    @Test
    void packsShortStringsOnBothSidesOfALongOne() {
        List<RespValue> objects = words(2 * LOOSE_ITEMS + 4_096);
        objects.set(3_000, RespValue.bulk(new byte[100_000]));
        List<RespValue> items = new PackingList();
        items.addAll(objects);

        assertIsLikeObjects(objects, 2 * LOOSE_ITEMS);
        assertThat(items.get(3_000)).as("a long string is not copied").isSameAs(objects.get(3_000));
        for (int index : List.of(0, 4_096, LOOSE_ITEMS + 1)) {
            assertThat(items.get(index)).as("a short string keeps no object").isNotSameAs(objects.get(index));
        }
    }

    @Test
    void aValueDoesNotChange() {
        List<RespValue> items = new PackingList();
        items.addAll(Collections.nCopies(LOOSE_ITEMS, RespValue.bulk("a")));
        RespValue value = RespValue.array(items);

        assertThatThrownBy(() -> items.add(RespValue.ok())).isInstanceOf(UnsupportedOperationException.class);
        assertThat(value.asList()).hasSize(LOOSE_ITEMS);
    }

    private static void assertIsLikeObjects(List<RespValue> objects, int packed) {
        List<RespValue> items = new PackingList();
        items.addAll(objects);
        RespValue value = replyWith(items);
        RespValue expected = replyWith(objects);

        assertThat(PackingList.packedCount(value.asList().get(0).asList())).isEqualTo(packed);
        assertThat(value).isEqualTo(expected);
        assertThat(value.heapBytes()).isEqualTo(expected.heapBytes());
        assertThat(PackedItems.encode(PackedItems.pack(value))).isEqualTo(expected.toBytes());
        assertThat(sent(value, 2)).isEqualTo(sent(expected, 2));
        assertThat(sent(value, 3)).isEqualTo(sent(expected, 3));
    }

    private static RespValue replyWith(List<RespValue> items) {
        return RespValue.array(
                RespValue.array(items), RespValue.ok(), new RespValue.MapValue(items), new RespValue.Pairs(items));
    }

    private static List<RespValue> words(int count) {
        Random random = new Random(count);
        List<RespValue> words = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            byte[] word = new byte
                    [i % 500 == 0 ? (int) Math.pow(10, random.nextInt(5)) - random.nextInt(2) : random.nextInt(20)];
            random.nextBytes(word);
            words.add(RespValue.bulk(word));
        }
        return words;
    }

    private static byte[] sent(RespValue value, int protocol) {
        ByteArrayOutputStream wire = new ByteArrayOutputStream();
        RespEncoder encoder = new RespEncoder(UnpooledByteBufAllocator.DEFAULT, part -> {
            wire.writeBytes(ByteBufUtil.getBytes(part));
            part.release();
        });
        encoder.protocol(protocol);
        encoder.value(value);
        encoder.drain();
        return wire.toByteArray();
    }
}
