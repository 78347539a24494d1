package io.raftkv.resp;

import static io.raftkv.resp.TestBytes.buffer;
import static io.raftkv.resp.TestBytes.words;
import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.channel.embedded.EmbeddedChannel;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Messages between replies, and commands whose place among the replies matters. */
class MessagesTest {
    private static final long SECOND = TimeUnit.SECONDS.toNanos(1);
    private static final RespValue.Push MESSAGE = RespValue.push("m");

    private final List<Reply> replies = new ArrayList<>();
    private final EmbeddedChannel channel = new EmbeddedChannel();
    private final OutputBudget output = new OutputBudget(10_000_000);
    private final ServerConnection connection = new ServerConnection(
            1, channel, BackPressure.DEFAULT, output, new FlushList(channel.eventLoop()), List.of(), false);

    /** Each command is kept, except {@code turn}, which sends a message in place of its reply when it is next. */
    private void send(String commands) {
        if (channel.pipeline().get(RequestHandler.class) == null) {
            RespHandler handler = (c, args, reply) -> {
                if (words(args).get(0).equals("turn")) {
                    reply.inOrder(() -> {
                        c.message(MESSAGE);
                        reply.none();
                    });
                } else {
                    replies.add(reply);
                }
            };
            channel.pipeline().addLast(new RequestHandler(connection, handler, RespLimits.DEFAULT, channel, () -> {}));
        }
        channel.writeInbound(buffer(commands));
    }

    private String sent() {
        channel.runPendingTasks();
        StringBuilder sent = new StringBuilder();
        for (ByteBuf part; (part = channel.readOutbound()) != null; part.release()) {
            sent.append(TestBytes.text(part));
        }
        return sent.toString();
    }

    @AfterEach
    void nothingIsLeft() {
        channel.finishAndReleaseAll();
        assertThat(output.held()).isZero();
    }

    @Test
    void aCommandCanWaitForAllEarlierReplies() {
        send("a\r\nturn\r\nturn\r\nb\r\nturn\r\n");
        replies.get(1).integer(2);
        assertThat(sent()).isEmpty();
        replies.get(0).integer(1);
        assertThat(sent()).isEqualTo(":1\r\n*1\r\n$1\r\nm\r\n*1\r\n$1\r\nm\r\n:2\r\n*1\r\n$1\r\nm\r\n");
        assertThat(connection.pendingReplies()).isZero();
    }

    @Test
    void eachRequestEndsOnceAlsoIfTheConnectionClosesBeforeItsReply() {
        send("written\r\nrunning\r\nparked\r\nordered\r\n");
        List<Reply> ended = new ArrayList<>();
        replies.forEach(reply -> reply.atEnd(() -> ended.add(reply)));
        replies.get(0).ok();
        assertThat(replies.get(2).reserve(9_000_000, replies.get(2)::ok)).isFalse();
        replies.get(3).inOrder(replies.get(3)::ok);
        channel.runPendingTasks();
        assertThat(ended).containsExactly(replies.get(0));

        channel.close();
        assertThat(ended).containsExactly(replies.get(0), replies.get(3), replies.get(2));
        replies.get(1).none();
        assertThat(ended).containsExactlyInAnyOrderElementsOf(replies);
    }

    @Test
    void thousandsOfWaitingCommandsNeedNoStack() {
        send("a\r\n" + "turn\r\n".repeat(1_000));
        replies.get(0).ok();
        assertThat(sent()).hasSize(5 + 1_000 * 11);
    }

    @Test
    void aMessageDoesNotOvertakeRepliesThatAreReady() {
        connection.setProtocol(3);
        send("a\r\nb\r\n");
        connection.messageBehindReplies(MESSAGE);
        assertThat(sent()).isEqualTo(">1\r\n$1\r\nm\r\n");
        replies.get(1).integer(2);
        connection.messageBehindReplies(MESSAGE);
        assertThat(sent()).isEmpty();
        replies.get(0).integer(1);
        assertThat(sent()).isEqualTo(":1\r\n:2\r\n>1\r\n$1\r\nm\r\n");
    }

    /** The later command may be BLPOP. Until its reply, the client would use old values from its cache. */
    @Test
    void aMessageDoesNotWaitForLaterCommands() {
        connection.setProtocol(3);
        send("a\r\nb\r\nc\r\nd\r\n");
        connection.setReplies(RespConnection.Replies.ALL_BUT_NEXT);
        replies.get(1).integer(2);
        connection.messageBehindReplies(MESSAGE);
        connection.messageBehindReplies(MESSAGE);
        replies.get(0).integer(1);
        assertThat(sent()).isEqualTo(":1\r\n:2\r\n>1\r\n$1\r\nm\r\n>1\r\n$1\r\nm\r\n");
        replies.get(3).integer(4);
        connection.messageBehindReplies(MESSAGE);
        send("skipped\r\ne\r\n");
        replies.get(4).integer(5);
        replies.get(5).integer(6);
        replies.get(2).integer(3);
        assertThat(sent()).isEqualTo(":3\r\n:4\r\n>1\r\n$1\r\nm\r\n:6\r\n");
    }

    @Test
    void aSharedMessageCountsOnceAndIsReleased() {
        byte[] large = new byte[100_000];
        send("a\r\n");
        SharedMessage message = new SharedMessage(connection, TestBytes.bytes("x"), large);
        assertThat(output.held())
                .isGreaterThan(large.length)
                .isEqualTo(message.body().writerIndex() + message.body().maxFastWritableBytes());
        connection.deliver(message);
        connection.setProtocol(3);
        connection.deliver(message);
        assertThat(sent()).startsWith("*2\r\n$1\r\nx\r\n$100000\r\n").contains("\r\n>2\r\n$1\r\nx\r\n");
        assertThat(message.release()).isTrue();
        SharedMessage small = new SharedMessage(connection, TestBytes.bytes("x"));
        connection.deliver(small);
        assertThat(sent()).isEqualTo(">1\r\n$1\r\nx\r\n");
        assertThat(small.release()).isTrue();
    }

    @Test
    void disconnectsASlowClientByTheLimitsOfRedis() {
        PushLimit limit = new PushLimit(32 << 20);
        assertThat(limit.isExceeded((32 << 20) + 1, 0)).isTrue();
        assertThat(limit.isExceeded((8 << 20) + 1, 10 * SECOND)).isFalse();
        assertThat(limit.isExceeded(8 << 20, 60 * SECOND)).isFalse();
        assertThat(limit.isExceeded((8 << 20) + 1, 69 * SECOND)).isFalse();
        assertThat(limit.isExceeded((8 << 20) + 1, 129 * SECOND)).isFalse();
        assertThat(limit.isExceeded((8 << 20) + 1, 130 * SECOND)).isTrue();
    }
}
