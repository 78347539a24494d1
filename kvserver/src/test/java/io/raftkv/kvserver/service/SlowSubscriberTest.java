package io.raftkv.kvserver.service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftkv.kvserver.command.Limits;
import io.raftkv.resp.RespClient;
import io.raftkv.resp.RespValue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A client that does not read its messages costs a limited amount of memory, and slows nobody down. */
@Tag("full")
class SlowSubscriberTest {
    private static final int MESSAGES = 60;
    private static final String MEGABYTE = "x".repeat(1 << 20);

    @Test
    void isDisconnectedWhileOthersGetAllMessages() throws Exception {
        try (FakeServer server = new FakeServer(1, new Limits(1024, 8 << 20));
                RawClient slow = new RawClient("slow", server.port(), 2)) {
            BlockingQueue<RespValue> received = new LinkedBlockingQueue<>();
            RespClient.Options options =
                    RespClient.Options.DEFAULT.withProtocol(3).withOnPush(received::add);
            server.call("PING"); // Opens the connection that publishes.
            slow.call("SUBSCRIBE", "news");
            server.client(server.port(), options).send("SUBSCRIBE", "news");
            assertThat(received.poll(30, TimeUnit.SECONDS)).isNotNull();
            for (int i = 0; i < MESSAGES; i++) {
                server.call("PUBLISH", "news", MEGABYTE);
                // So this client never has too much unread output itself.
                assertThat(received.poll(30, TimeUnit.SECONDS)).isNotNull();
            }
            await().until(() -> server.call("PUBLISH", "news", "last"), RespValue.integer(1)::equals);
        }
    }
}
