package io.raftkv.resp;

import static io.raftkv.resp.TestBytes.buffer;
import static io.raftkv.resp.TestBytes.words;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A server's connection without a socket: order of replies, flushes, back-pressure, closing. */
class RequestHandlerTest {
    private final List<String> events = new ArrayList<>();
    private final List<Reply> replies = new ArrayList<>();
    private final EmbeddedChannel channel = new EmbeddedChannel();
    private final OutputBudget output = new OutputBudget(10_000_000);
    private ServerConnection connection;
    private int flushes;
    private boolean finishesPipeline;

    private void start(RespHandler handler, BackPressure pressure) {
        channel.pipeline().addFirst(new ChannelOutboundHandlerAdapter() {
            @Override
            public void flush(ChannelHandlerContext ctx) {
                flushes++;
                ctx.flush();
            }
        });
        connection = new ServerConnection(
                1, channel, pressure, output, new FlushList(channel.eventLoop()), List.of(), false);
        channel.pipeline()
                .addLast(new RequestHandler(
                        connection, handler, RespLimits.DEFAULT, channel, () -> events.add("closed")));
    }

    /** Keeps replies; commands with a known name get their reply immediately. */
    private void start(BackPressure pressure) {
        start(
                new RespHandler() {
                    @Override
                    public void connected(RespConnection c) {
                        events.add("connected");
                    }

                    @Override
                    public void command(RespConnection c, byte[][] args, Reply reply) {
                        String name = words(args).get(0);
                        switch (name) {
                            case "now" -> reply.ok();
                            case "quit" -> {
                                c.closeAfterReplies();
                                reply.ok();
                            }
                            case "fail" -> throw new IllegalStateException("on purpose");
                            case "error" -> throw new OutOfMemoryError("on purpose");
                            case "kill" -> c.close();
                            default -> replies.add(reply);
                        }
                        events.add(name);
                    }

                    @Override
                    public boolean finishesPipeline(RespConnection c) {
                        return finishesPipeline;
                    }

                    @Override
                    public void disconnected(RespConnection c) {
                        events.add("disconnected");
                    }
                },
                pressure);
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
        assertThat(channel.isOpen()).isFalse();
    }

    @Test
    void repliesInOrderOfRequestsWhateverTheOrderOfCompletion() {
        start(BackPressure.DEFAULT);
        channel.writeInbound(buffer("a\r\nb\r\nc\r\nnow\r\nd\r\n"));
        assertThat(sent()).isEmpty();
        replies.get(2).bulk(TestBytes.bytes("c"));
        replies.get(1).integer(2);
        assertThat(sent()).isEmpty();
        assertThat(connection.pendingReplies()).isEqualTo(5);
        replies.get(0).simple("a");
        assertThat(sent()).isEqualTo("+a\r\n:2\r\n$1\r\nc\r\n+OK\r\n");
        replies.get(3).nil();
        assertThat(sent()).isEqualTo("$-1\r\n");
        assertThat(connection.pendingReplies()).isZero();
        assertThat(connection.replies().bytes()).isZero();
    }

    @Test
    void flushesOncePerLoopIteration() {
        start(BackPressure.DEFAULT);
        channel.writeInbound(buffer("now\r\nnow\r\na\r\nb\r\nc\r\n"));
        assertThat(flushes).isEqualTo(1);
        replies.forEach(Reply::ok);
        assertThat(flushes).isEqualTo(1);
        assertThat(sent()).isEqualTo("+OK\r\n".repeat(5));
        assertThat(flushes).isEqualTo(2);
    }

    @Test
    void detectsASecondReply() {
        start(BackPressure.DEFAULT);
        channel.writeInbound(buffer("a\r\nb\r\n"));
        replies.get(0).ok();
        assertThatThrownBy(() -> replies.get(0).nil()).isInstanceOf(IllegalStateException.class);
        replies.get(1).ok();
        assertThat(sent()).isEqualTo("+OK\r\n+OK\r\n");
    }

    @Test
    void repliesForAHandlerThatThrows() {
        start(BackPressure.DEFAULT);
        channel.writeInbound(buffer("fail\r\nnow\r\n"));
        assertThat(sent()).isEqualTo("-ERR internal error (IllegalStateException); see the server's log\r\n+OK\r\n");
    }

    @Test
    void stopsReadingWhileTooManyRepliesAreDueAndResumesAtHalf() {
        start(new BackPressure(4, 1_000_000, 1_000_000));
        channel.writeInbound(buffer("a\r\nb\r\nc\r\nd\r\ne\r\nf\r\n"));
        assertThat(replies).hasSize(4);
        assertThat(channel.config().isAutoRead()).isFalse();
        channel.writeInbound(buffer("g\r\n")); // Bytes in flight may still arrive.
        replies.get(0).ok();
        sent();
        assertThat(replies).hasSize(4);
        replies.get(1).ok();
        sent();
        assertThat(replies).hasSize(6);
        assertThat(channel.config().isAutoRead()).isFalse();
        replies.subList(2, 6).forEach(Reply::ok);
        sent();
        assertThat(replies).hasSize(7);
        assertThat(channel.config().isAutoRead()).isTrue();
        assertThat(events).containsExactly("connected", "a", "b", "c", "d", "e", "f", "g");
    }

    @Test
    void countsBytesOfRequestsInProcess() {
        start(new BackPressure(1_000, 10_000, 10_000));
        channel.writeInbound(buffer(("*1\r\n$6000\r\n" + "x".repeat(6000) + "\r\n").repeat(3)));
        assertThat(replies).hasSize(2);
        replies.get(0).ok();
        replies.get(1).ok();
        sent();
        assertThat(replies).hasSize(3);
    }

    @Test
    void countsBytesOfKeptReplies() {
        start(new BackPressure(1_000, 10_000, 10_000));
        channel.writeInbound(buffer("a\r\nb\r\n"));
        replies.get(1).bulk(new byte[10_000]);
        channel.writeInbound(buffer("c\r\n"));
        assertThat(replies).hasSize(2);
        replies.get(0).ok();
        sent();
        assertThat(replies).hasSize(3);
    }

    @Test
    void stopsForAClientThatDoesNotRead() {
        start(
                (c, args, reply) -> {
                    events.add("get");
                    reply.bulk(new byte[400_000]);
                },
                new BackPressure(1_000, 1_000_000, 1_000_000));
        // Nothing is flushed before the read is complete, as on a socket that accepts no more bytes.
        channel.pipeline().fireChannelRead(buffer("get\r\n".repeat(10)));
        assertThat(events).hasSize(3);
        channel.pipeline().fireChannelReadComplete();
        sent();
        channel.runPendingTasks();
        for (int i = 0; i < 10; i++) {
            sent();
        }
        assertThat(events).hasSize(10);
        assertThat(channel.config().isAutoRead()).isTrue();
    }

    @Test
    void keepsThePipelineOfAClientThatDoesNotReadYet() {
        start(BackPressure.DEFAULT);
        unread(2_000_000);
        for (String piece : List.of("a\r\nb", "\r\n", "c\r\n".repeat(500))) {
            channel.pipeline().fireChannelRead(buffer(piece));
            assertThat(channel.config().isAutoRead()).isTrue();
        }
        assertThat(replies).isEmpty();
        channel.flush();
        sent();
        assertThat(events).startsWith("connected", "a", "b", "c").hasSize(503);
        assertThat(output.tryKeepInput(10_000_000)).isTrue();
    }

    @Test
    void executesLargeCommandsWithSmallRepliesInsteadOfKeepingThem() {
        start(new BackPressure(1_000, 10_000, 10_000));
        unread(20_000);
        sendUnread(("*2\r\n$3\r\nnow\r\n$1000\r\n" + "x".repeat(1_000) + "\r\n").repeat(60), 10);
        assertThat(connection.memory().keptInput()).isLessThan(300_000);
    }

    @Test
    void closesAClientWhosePipelineExceedsTheMemoryOnlyIfItDoesNotRead() {
        start(BackPressure.DEFAULT);
        unread(3_000_000);
        sendUnread("now\r\n".repeat(10_000), 190);
        assertThat(channel.config().isAutoRead()).isFalse();
        assertThat(output.isAwaited()).isTrue();
        connection.closeIfStalled(0);
        channel.unsafe().outboundBuffer().removeBytes(100_000);
        connection.closeIfStalled(0);
        assertThat(channel.isOpen()).isTrue();
        connection.closeIfStalled(0);
        assertThat(channel.isOpen()).isFalse();
        assertThat(output.tryKeepInput(10_000_000)).isTrue();
    }

    @Test
    void aPipelineContinuesWhenAnotherOneHasReleasedItsMemory() {
        start(BackPressure.DEFAULT);
        unread(3_000_000);
        output.tryKeepInput(9_300_000);
        sendUnread("now\r\n".repeat(10_000), 3);
        assertThat(channel.config().isAutoRead()).isFalse();
        connection.closeIfStalled(0);
        output.releaseInput(9_300_000);
        connection.closeIfStalled(0);
        channel.runPendingTasks();
        assertThat(channel.isOpen()).isTrue();
        assertThat(channel.config().isAutoRead()).isTrue();
    }

    /** Sends input, while the socket accepts no output. */
    private void sendUnread(String piece, int times) {
        channel.pipeline().addFirst(new ChannelOutboundHandlerAdapter() {
            @Override
            public void flush(ChannelHandlerContext ctx) {}
        });
        for (int i = 0; i < times; i++) {
            channel.writeInbound(buffer(piece));
        }
    }

    /**
     * Replies to each request with a value of 400 kB. Like a read of a shard, it is created only when there is memory
     * for it.
     */
    private void startWithLargeValues() {
        start(
                new RespHandler() {
                    @Override
                    public void command(RespConnection c, byte[][] args, Reply reply) {
                        make(reply);
                    }

                    private void make(Reply reply) {
                        if (reply.reserve(400_000, () -> make(reply))) {
                            events.add("made");
                            reply.bulk(new byte[400_000]);
                        }
                    }
                },
                new BackPressure(1_000, 1_000_000, 1_000_000));
    }

    @Test
    void makesNoMoreLargeRepliesThanTheClientReads() {
        startWithLargeValues();
        channel.pipeline().fireChannelRead(buffer("get\r\n".repeat(100)));
        assertThat(events).hasSizeBetween(1, 3);
        channel.pipeline().fireChannelReadComplete();
        for (int i = 0; i < 200; i++) {
            sent();
        }
        assertThat(events).hasSize(100);
        assertThat(connection.pendingReplies()).isZero();
        assertThat(output.held()).isZero();
    }

    @Test
    void makesTheNextReplyThoughLaterOnesUseTheMemoryUp() {
        start(new BackPressure(1_000, 1_000_000, 1_000_000));
        channel.writeInbound(buffer("a\r\nb\r\n"));
        assertThat(replies.get(1).reserve(900_000, () -> {})).isTrue();
        replies.get(1).bulk(new byte[900_000]);
        assertThat(replies.get(0).reserve(900_000, () -> events.add("resumed"))).isFalse();
        sent();
        assertThat(events).contains("resumed");
        assertThat(replies.get(0).reserve(900_000, () -> {})).isTrue();
        replies.get(0).nil();
        for (int i = 0; i < 5; i++) {
            sent();
        }
        assertThat(output.held()).isZero();
    }

    @Test
    void waitsWhileOtherConnectionsHoldTheMemoryOfTheServer() {
        startWithLargeValues();
        output.add(9_900_000);
        channel.writeInbound(buffer("get\r\n"));
        sent();
        assertThat(events).doesNotContain("made");
        assertThat(output.isAwaited()).isTrue();
        output.add(-9_900_000);
        sent();
        assertThat(events).contains("made");
    }

    /** Otherwise all memory could belong to replies that wait for earlier ones, while those wait for memory. */
    @Test
    void repliesThatWaitForOthersLeaveMemoryForThose() {
        start(BackPressure.DEFAULT);
        channel.writeInbound(buffer("a\r\nb\r\n"));
        output.add(4_000_000); // Such replies of other connections.
        assertThat(replies.get(1).reserve(4_000_000, () -> events.add("later"))).isFalse();
        assertThat(replies.get(0).reserve(4_000_000, () -> events.add("next"))).isFalse();
        sent();
        assertThat(events).contains("next").doesNotContain("later");
        assertThat(replies.get(0).reserve(4_000_000, () -> {})).isTrue();
        replies.get(0).nil();
        output.add(-4_000_000);
        sent();
        assertThat(events).contains("later");
    }

    /** Clients often send a large value and its length in separate packets. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aLargeRequestIsReadOnlyOnceThereIsMemoryForIt(boolean inOnePiece) {
        start(BackPressure.DEFAULT);
        String head = "*2\r\n$3\r\nset\r\n$200000\r\n";
        String value = "x".repeat(200_000) + "\r\nnow\r\n";
        output.add(9_900_000);
        channel.writeInbound(buffer(inOnePiece ? head + value : head));
        assertThat(channel.config().isAutoRead()).isFalse();
        output.add(-9_900_000);
        sent();
        if (!inOnePiece) {
            assertThat(channel.config().isAutoRead()).isTrue();
            channel.writeInbound(buffer(value));
        }
        assertThat(sent()).isEmpty(); // The reply to "now" waits for that to "set".
        assertThat(events).contains("set", "now");
        assertThat(output.held()).isEqualTo(200_003);
        replies.get(0).ok();
        assertThat(sent()).isEqualTo("+OK\r\n+OK\r\n");
        assertThat(output.held()).isZero();
        assertThat(channel.config().isAutoRead()).isTrue();
    }

    @Test
    void aValueApartFromItsLengthNeedsNoWaitingWhileThereIsMemory() {
        start(BackPressure.DEFAULT);
        channel.writeInbound(buffer("*2\r\n$3\r\nset\r\n$200000\r\n"));
        assertThat(channel.config().isAutoRead()).isTrue();
        channel.writeInbound(buffer("x".repeat(200_000) + "\r\n"));
        assertThat(events).contains("set");
    }

    /** Native sockets read all input of a client that has closed its output, even if the connection is paused. */
    @Test
    void executesTheInputOfAPausedConnectionThatHasEnded() {
        start(new BackPressure(1, 1_000_000, 1_000_000));
        channel.writeInbound(buffer("a\r\nnow\r\n"));
        channel.writeInbound(buffer("now\r\n"));
        channel.pipeline().fireUserEventTriggered(ChannelInputShutdownEvent.INSTANCE);
        replies.get(0).ok();
        assertThat(sent()).isEqualTo("+OK\r\n+OK\r\n+OK\r\n");
        assertThat(channel.isOpen()).isFalse();
    }

    @Test
    void theEndOfWrongInputDropsNoEarlierCommand() {
        start(BackPressure.DEFAULT);
        channel.writeInbound(buffer("a\r\n*x\r\n"));
        channel.pipeline().fireUserEventTriggered(ChannelInputShutdownEvent.INSTANCE);
        replies.get(0).ok();
        assertThat(sent()).startsWith("+OK\r\n-ERR Protocol error");
        assertThat(channel.isOpen()).isFalse();
    }

    /** The command "a" is due, and the rest waits for it. */
    private void pauseBefore(String rest) {
        finishesPipeline = true;
        start(new BackPressure(1, 1_000_000, 1_000_000));
        channel.freezeTime();
        channel.writeInbound(buffer("a\r\n"));
        channel.writeInbound(buffer(rest));
    }

    /** {@link EmbeddedChannel#close} would cancel the timers. */
    private void breakSocket() {
        channel.pipeline().close();
        channel.runPendingTasks();
    }

    @ParameterizedTest
    @CsvSource({"now now, now now", "quit now, quit", "kill now, kill", "now error now, now", "now *2 $3, now"})
    void executesTheRestOfAPipelineWithoutItsSocket(String rest, String executed) {
        pauseBefore(rest.replace(" ", "\r\n") + "\r\n");
        breakSocket();
        assertThat(connection.isClosing()).isTrue();
        replies.get(0).ok();
        channel.runPendingTasks(); // The end is a further task.
        assertThat(sent()).isEmpty();
        assertThat(String.join(" ", events)).isEqualTo("connected a " + executed + " disconnected closed");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"handler", "stall before", "input", "closed before", "closed later", "stall later", "output"})
    void dropsTheRestOfAPipeline(String reason) {
        pauseBefore("now\r\n");
        switch (reason) {
            case "handler" -> finishesPipeline = false;
            case "stall before" -> {
                channel.advanceTimeBy(PipelineRest.STALL_MS, TimeUnit.MILLISECONDS);
                channel.writeInbound(buffer("quit\r\n"));
            }
            case "input" -> channel.writeInbound(buffer("x".repeat(PipelineRest.MAX_BYTES)));
            case "closed before" -> connection.close();
            default -> {}
        }
        breakSocket();
        switch (reason) {
            case "closed later" -> connection.close();
            case "stall later" -> channel.advanceTimeBy(PipelineRest.STALL_MS, TimeUnit.MILLISECONDS);
            case "output" -> replies.get(0).bulk(new byte[PipelineRest.MAX_BYTES]);
            default -> {}
        }
        channel.runPendingTasks();
        assertThat(events).containsExactly("connected", "a", "disconnected", "closed");
    }

    @Test
    void aStallCountsUntilTheNextPipeline() {
        pauseBefore("b\r\nc\r\n");
        for (int i = 0; i < 3; i++) {
            assertThat(connection.rest().hasStalled()).isFalse();
            channel.advanceTimeBy(PipelineRest.STALL_MS - 2 + i, TimeUnit.MILLISECONDS);
            replies.get(i).ok();
            assertThat(sent()).isEqualTo("+OK\r\n");
        }
        assertThat(connection.rest().hasStalled()).isTrue();
        channel.writeInbound(buffer("d\r\n"));
        assertThat(connection.rest().hasStalled()).isFalse();
    }

    @Test
    void messagesWaitBehindTheLastReplyThatHoldsThem() {
        start(BackPressure.DEFAULT);
        channel.writeInbound(buffer("a\r\nb\r\nc\r\n"));
        replies.get(0).holdMessages();
        deliver("1");
        deliver("2");
        replies.get(1).holdMessages();
        deliver("3");
        replies.get(1).simple("b");
        assertThat(sent()).isEmpty();

        replies.get(0).simple("a");
        deliver("4");
        assertThat(sent().replace("*1\r\n$1\r\n", "")).isEqualTo("+a\r\n1\r\n2\r\n+b\r\n3\r\n4\r\n");
        assertThat(connection.replies().messageBytes()).isZero();
    }

    private void deliver(String text) {
        SharedMessage message = new SharedMessage(connection, text.getBytes(StandardCharsets.US_ASCII));
        connection.deliver(message);
        message.release();
    }

    @Test
    void aFailureAfterAPauseClosesTheConnection() {
        start(new BackPressure(1, 1_000_000, 1_000_000));
        channel.writeInbound(buffer("a\r\n"));
        channel.writeInbound(buffer("error\r\n"));
        replies.get(0).ok();
        channel.runPendingTasks();
        assertThat(channel.isOpen()).isFalse();
        assertThat(events).endsWith("disconnected", "closed");
    }

    @Test
    void inputOfPausedConnectionsIsLimited() {
        start(new BackPressure(1, 1_000_000, 1_000_000));
        channel.writeInbound(buffer("a\r\nb\r\n"));
        assertThat(channel.config().isAutoRead()).isFalse();
        channel.writeInbound(buffer("now\r\n".repeat(1_000_000)));
        channel.pipeline().fireUserEventTriggered(ChannelInputShutdownEvent.INSTANCE);
        assertThat(channel.isOpen()).isTrue();
        assertThat(output.tryKeepInput(5_000_001)).isFalse();
        channel.writeInbound(buffer("now\r\n".repeat(1_000_001)));
        assertThat(channel.isOpen()).isFalse();
        assertThat(output.tryKeepInput(10_000_000)).isTrue();
    }

    /** Otherwise it could block all other clients. */
    @Test
    void closesAClientThatHoldsMemoryAndDoesNothing() {
        start(BackPressure.DEFAULT);
        connection.closeIfStalled(0);
        connection.closeIfStalled(0);
        assertThat(channel.isOpen()).isTrue();
        channel.writeInbound(buffer("*2\r\n$3\r\nset\r\n$200000\r\nx"));
        assertThat(output.held()).isEqualTo(200_003);
        connection.closeIfStalled(3_600_000_000_000L);
        assertThat(channel.isOpen()).isTrue();
        connection.closeIfStalled(0);
        assertThat(channel.isOpen()).isFalse();
        assertThat(output.held()).isZero();
    }

    @Test
    void aClosedConnectionReleasesItsMemory() {
        startWithLargeValues();
        channel.pipeline().fireChannelRead(buffer("get\r\n".repeat(10)));
        channel.close();
        channel.runPendingTasks();
        assertThat(output.held()).isZero();
    }

    @Test
    void aRequestAfterTheEndReleasesItsMemory() {
        start(BackPressure.DEFAULT);
        channel.writeInbound(buffer("*2\r\n$4\r\nmget\r\n$200000\r\n" + "x".repeat(200_000) + "\r\n"));
        assertThat(output.held()).isEqualTo(200_004);
        channel.close();
        channel.runPendingTasks();
        output.add(9_000_000);
        assertThat(replies.get(0).reserve(4_000_000, () -> {})).isFalse();
        sent();
        assertThat(output.held()).isEqualTo(9_000_000);
    }

    /** A link of a few megabits needs more than the permitted 10 s for a large value. */
    @Test
    void aClientThatReadsSlowlyIsNotStalled() {
        start(BackPressure.DEFAULT);
        unread(1_000_000);
        for (int i = 0; i < 3; i++) {
            connection.closeIfStalled(0);
            assertThat(channel.isOpen()).isTrue();
            channel.unsafe().outboundBuffer().removeBytes(100_000);
        }
        connection.closeIfStalled(0);
        connection.closeIfStalled(0);
        assertThat(channel.isOpen()).isFalse();
    }

    /** Otherwise strangers could take all memory again and again, and let each large request wait. */
    @Test
    void aClientThatHasNotAuthenticatedMustReadAtOnce() {
        start(BackPressure.DEFAULT);
        unread(100);
        connection.closeIfStalled(3_600_000_000_000L);
        assertThat(channel.isOpen()).isTrue();
        connection.setUser(null);
        connection.closeIfStalled(3_600_000_000_000L);
        assertThat(channel.isOpen()).isFalse();
    }

    /** Otherwise it could hold the memory for hours. */
    @Test
    void aClientThatReadsNextToNothingIsStalled() {
        start(BackPressure.DEFAULT);
        unread(1_000_000);
        connection.closeIfStalled(0);
        channel.unsafe().outboundBuffer().removeBytes(100);
        connection.closeIfStalled(0);
        assertThat(channel.isOpen()).isFalse();
    }

    @Test
    void aClientThatSendsNextToNothingIsStalled() {
        start(BackPressure.DEFAULT);
        channel.writeInbound(buffer("*2\r\n$3\r\nset\r\n$200000\r\nx"));
        long begin = System.nanoTime();
        while (System.nanoTime() - begin < 5_000_000) {
            Thread.onSpinWait();
        }
        channel.writeInbound(buffer("x"));
        connection.closeIfStalled(5_000_000);
        assertThat(channel.isOpen()).isFalse();
    }

    private void unread(int bytes) {
        channel.unsafe().outboundBuffer().addMessage(buffer("x".repeat(bytes)), bytes, channel.newPromise());
        channel.unsafe().outboundBuffer().addFlush();
    }

    @Test
    void refusesMalformedInputAfterTheDueReplies() {
        start(BackPressure.DEFAULT);
        channel.writeInbound(buffer("a\r\n*1\r\n:5\r\nnow\r\n"));
        assertThat(sent()).isEmpty();
        replies.get(0).ok();
        assertThat(sent()).isEqualTo("+OK\r\n-ERR Protocol error: expected '$', got ':'\r\n");
        assertThat(channel.isOpen()).isFalse();
        assertThat(events).containsExactly("connected", "a", "disconnected", "closed");
    }

    @ParameterizedTest
    @ValueSource(strings = {"POST / HTTP/1.1", "post /", "GET / HTTP/1.1\r\nHost: 127.0.0.1:7001", "HOST: x", " Post"})
    void anHttpRequestEndsTheConnectionBeforeItsBodyIsExecuted(String head) {
        start(BackPressure.DEFAULT);
        channel.writeInbound(buffer(head + "\r\nContent-Length: 9\r\n\r\nnow\r\n*1\r\n$3\r\nnow\r\n"));
        assertThat(channel.isOpen()).isFalse();
        assertThat(events).doesNotContain("now", "Content-Length:");
    }

    @Test
    void aValueThatLooksLikeHttpIsData() {
        start(BackPressure.DEFAULT);
        channel.writeInbound(buffer("now post host:\r\n*2\r\n$3\r\nnow\r\n$6\r\nPOST\r\n\r\n"));
        assertThat(sent()).isEqualTo("+OK\r\n+OK\r\n");
    }

    @Test
    void closesAfterTheDueRepliesAndExecutesNoMoreCommands() {
        start(BackPressure.DEFAULT);
        channel.writeInbound(buffer("a\r\nquit\r\nnow\r\n"));
        channel.writeInbound(buffer("now\r\n"));
        assertThat(channel.isOpen()).isTrue();
        replies.get(0).ok();
        assertThat(sent()).isEqualTo("+OK\r\n+OK\r\n");
        assertThat(channel.isOpen()).isFalse();
        assertThat(events).containsExactly("connected", "a", "quit", "disconnected", "closed");
    }

    @Test
    void executesNothingAfterClose() {
        start(BackPressure.DEFAULT);
        channel.writeInbound(buffer("kill\r\nnow\r\n"));
        assertThat(sent()).isEmpty();
        assertThat(events).containsExactly("connected", "kill", "disconnected", "closed");
    }

    @Test
    void dropsRepliesAfterTheEnd() {
        start(BackPressure.DEFAULT);
        channel.writeInbound(buffer("a\r\nb\r\n*1\r\n$4\r\npa"));
        channel.close();
        replies.get(1).bulk(new byte[10]);
        replies.get(0).ok();
        assertThat(sent()).isEmpty();
        assertThat(connection.pendingReplies()).isZero();
    }

    @Test
    void sendsPushesInProtocol3Only() {
        start(BackPressure.DEFAULT);
        RespValue.Push push = RespValue.push("event", RespValue.integer(1));
        assertThatThrownBy(() -> connection.push(push)).isInstanceOf(IllegalStateException.class);
        connection.setProtocol(3);
        channel.writeInbound(buffer("a\r\n"));
        connection.push(push);
        replies.get(0).nil();
        assertThat(sent()).isEqualTo(">2\r\n$5\r\nevent\r\n:1\r\n_\r\n");
    }
}
