package io.raftkv.transfer.mirror;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.resp.RespValue;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.Random;
import org.junit.jupiter.api.Test;

class PageQueueTest {
    @Test
    void returnsRepliesInTheirOrderWhileMoreArrive() throws IOException {
        Random random = new Random(1);
        PageQueue queue = new PageQueue();
        Queue<RespValue> model = new ArrayDeque<>();
        for (int i = 0; i < 300 || !model.isEmpty(); i++) {
            if (i < 300 && (model.isEmpty() || random.nextBoolean())) {
                byte[] bytes = new byte[random.nextInt(10_000)];
                random.nextBytes(bytes);
                RespValue reply = RespValue.array(RespValue.integer(i), RespValue.bulk(bytes), RespValue.nil());
                model.add(reply);
                queue.add(reply);
            } else {
                assertThat(queue.remove()).isEqualTo(model.remove());
            }
            assertThat(queue.isEmpty()).isEqualTo(model.isEmpty());
        }
    }
}
