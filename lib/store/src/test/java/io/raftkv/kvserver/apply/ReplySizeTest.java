package io.raftkv.kvserver.apply;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.resp.PackingList;
import io.raftkv.resp.RespValue;
import java.util.List;
import org.junit.jupiter.api.Test;

class ReplySizeTest {
    /** Replicas of released versions count objects. */
    @Test
    void packedItemsCountAsObjectsDo() {
        List<RespValue> items = new PackingList();
        for (int i = 0; i < 40_000; i++) {
            items.add(RespValue.bulk("item" + i));
        }
        RespValue objects = RespValue.array(List.copyOf(items));
        RespValue packed = RespValue.array(items);

        assertThat(PackingList.packedCount(packed.asList())).isPositive();
        assertThat(ReplySize.of(packed)).isEqualTo(ReplySize.of(objects));
        assertThat(ReplySize.encoded(packed)).isEqualTo(ReplySize.encoded(objects));
    }
}
