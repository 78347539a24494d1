package io.raftkv.resp;

import static io.raftkv.resp.TestBytes.buffer;
import static io.raftkv.resp.TestBytes.words;
import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.channel.EventLoop;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.raftkv.ledger.Account;
import io.raftkv.ledger.Ledger;
import java.lang.ref.WeakReference;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Function;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Clients that wait, leave or do not read, at a server whose budget admits one large request at a time. */
class StuckClientsTest {
    private static final int LARGE_BYTES = 7 << 20;
    private static final String LARGE_HEAD = "*2\r\n$5\r\nlarge\r\n$" + LARGE_BYTES + "\r\n";
    private static final String LARGE_REST = "v".repeat(LARGE_BYTES) + "\r\n";
    /** Takes heap for its first keys, and asks for the budget only then. */
    private static final String MANY_KEYS =
            "*201\r\n$4\r\nkeys\r\n" + ("$1000\r\n" + "k".repeat(1000) + "\r\n").repeat(200);

    private final Ledger ledger = new Ledger(Ledger.LEAST_HEAP_BYTES);
    private final Account otherWork = ledger.open("other", Account.Kind.PASSING, 0);
    private final OutputBudget budget = OutputBudget.of(RespLimits.DEFAULT, ledger, "clients");
    private final List<Client> clients = new ArrayList<>();
    private final List<String> executed = new ArrayList<>();

    /** One connection, with its socket and its handler. */
    private final class Client extends ChannelOutboundHandlerAdapter implements RespHandler {
        final EmbeddedChannel channel;
        final ServerConnection connection;
        /** The replies to the commands {@code later}, which the test sends itself. */
        final List<Reply> due = new ArrayList<>();

        boolean serverReads;
        boolean clientReads = true;
        boolean wasClosed;

        Client(String input) {
            this(input, budget, FlushList::new);
        }

        Client(String input, OutputBudget ofPort, Function<EventLoop, FlushList> flushes) {
            channel = new EmbeddedChannel();
            connection = new ServerConnection(
                    1, channel, BackPressure.DEFAULT, ofPort, flushes.apply(channel.eventLoop()), List.of(), false);
            clients.add(this);
            channel.pipeline()
                    .addLast(this, new RequestHandler(connection, this, RespLimits.DEFAULT, channel, () -> {}));
            send(input);
        }

        void send(String input) {
            serverReads = false;
            channel.writeInbound(buffer(input));
        }

        String readAll() {
            clientReads = true;
            channel.runPendingTasks();
            channel.flush();
            StringBuilder sent = new StringBuilder();
            for (ByteBuf part; (part = channel.readOutbound()) != null; part.release()) {
                sent.append(TestBytes.text(part));
            }
            return sent.toString();
        }

        void endInput() {
            channel.pipeline().fireUserEventTriggered(ChannelInputShutdownEvent.INSTANCE);
        }

        @Override
        public void read(ChannelHandlerContext ctx) {
            serverReads = true;
        }

        @Override
        public void close(ChannelHandlerContext ctx, ChannelPromise promise) {
            wasClosed = true;
            ctx.close(promise);
        }

        @Override
        public void flush(ChannelHandlerContext ctx) {
            if (clientReads) {
                ctx.flush();
            }
        }

        @Override
        public void command(RespConnection sender, byte[][] args, Reply reply) {
            String name = words(args).get(0);
            executed.add(name);
            if (name.equals("block")) {
                sender.pauseInput();
                sender.watchEnd();
            } else if (name.equals("echo")) {
                reply.bulk(args[1]);
            } else if (name.equals("later")) {
                due.add(reply);
            } else {
                reply.ok();
            }
        }
    }

    /** Lets all waiting requests ask again, once for each client. */
    private void settle() {
        for (int round = 0; round < clients.size(); round++) {
            budget.wake();
            clients.forEach(client -> client.channel.runPendingTasks());
        }
    }

    private void fillBudgetWithUnread(RespValue.Push message) {
        while (!budget.isFull()) {
            Client stuck = new Client("ping\r\n");
            stuck.clientReads = false;
            stuck.connection.message(message);
            stuck.channel.runPendingTasks();
        }
    }

    @AfterEach
    void allMemoryReturns() {
        clients.forEach(client -> client.channel.finishAndReleaseAll());
        assertThat(budget.held()).isZero();
        assertThat(budget.direct.roomBytes()).isEqualTo(ledger.heapBytes() / 3 * 2);
        assertThat(ledger.wantedBytes()).isZero();
    }

    @Test
    void anIncompleteRequestGivesUpItsMemoryAndKeepsItsConnection() {
        Client slow = new Client(LARGE_HEAD + LARGE_REST.substring(0, 100));

        slow.connection.refuseIncompleteRequest();

        assertThat(budget.held()).isZero();
        assertThat(budget.account().usedBytes()).isLessThan(LARGE_BYTES);
        slow.send(LARGE_REST.substring(100) + "ping\r\n");
        assertThat(slow.readAll()).startsWith("-OOM there is no memory").endsWith("+OK\r\n");
        assertThat(executed).containsExactly("ping");
    }

    @Test
    void tooManyUnreadResultsDisconnectTheClientThatHasWaitedLongest() {
        byte[] result = new byte[(int) (ledger.heapBytes() / 8)];
        OutputBudget ofSecondPort = budget.forFurtherPort(ledger, "second");
        for (OutputBudget ofPort : List.of(budget, ofSecondPort, budget)) {
            new Client("later\r\n", ofPort, FlushList::new).clientReads = false;
        }

        for (Client client : clients) {
            client.due.get(0).bulk(result);
            client.channel.runPendingTasks();
        }

        settle();
        assertThat(clients).map(client -> client.channel.isOpen()).containsExactly(false, true, true);
    }

    @Test
    void manyClientsWithLittleUnreadOutputStayWithinTheSameLimit() {
        RespValue.Push message = RespValue.push("news", RespValue.bulk(new byte[60_000]));
        for (int i = 0; i < 1_000; i++) {
            Client stuck = new Client("");
            stuck.clientReads = false;
            stuck.connection.message(message);
            stuck.channel.runPendingTasks();
        }
        clients.forEach(client -> client.channel.runPendingTasks());

        assertThat(budget.held()).isBetween(ledger.heapBytes() / 4, ledger.heapBytes() / 3);
        assertThat(clients.get(0).wasClosed).isTrue();
        assertThat(clients.get(999).wasClosed).isFalse();
    }

    @ParameterizedTest
    @ValueSource(strings = {"messages input output", "input output messages", "output messages input"})
    void allUsesOfTheDirectMemoryShareOneLimit(String order) {
        Map<String, Consumer<Client>> uses = Map.of(
                "messages",
                client -> new Broadcaster()
                        .send(new Broadcaster.Receiver[] {() -> client.connection}, null, new byte[100_000]),
                "input",
                client -> client.send("echo " + "x".repeat(60_000)),
                "output",
                client -> client.connection.message(RespValue.push("news", RespValue.bulk(new byte[100_000]))));
        for (String use : order.split(" ")) {
            for (int i = 0; i < 500; i++) {
                Client stuck = new Client("");
                stuck.clientReads = false;
                uses.get(use).accept(stuck);
                stuck.channel.runPendingTasks();
            }
        }
        clients.forEach(client -> client.channel.runPendingTasks());

        assertThat(budget.held() + budget.direct.readBuffers.keptBytes())
                .isBetween(ledger.heapBytes() / 4, ledger.heapBytes() * 3 / 4);
        assertThat(new Client("echo short\r\n").readAll()).isEqualTo("$5\r\nshort\r\n");
    }

    private Client holdingMessages() {
        Client client = new Client("later\r\n");
        client.due.get(0).holdMessages();
        return client;
    }

    @ParameterizedTest
    @CsvSource({"1,100000", "3000,20"})
    void aMessageCountsOnceWhileItWaitsBehindReplies(int count, int bytes) {
        for (int i = 0; i < 100; i++) {
            holdingMessages();
        }
        Broadcaster.Receiver[] all = clients.stream()
                .<Broadcaster.Receiver>map(client -> () -> client.connection)
                .toArray(Broadcaster.Receiver[]::new);
        Broadcaster broadcaster = new Broadcaster();
        for (int i = 0; i < count; i++) {
            broadcaster.send(all, null, TestBytes.bytes("x".repeat(bytes)));
        }
        assertThat(budget.held() + budget.account().usedBytes()).isBetween(100_000L, 7_000_000L);

        String message = "*1\r\n$" + bytes + "\r\n" + "x".repeat(bytes) + "\r\n";
        for (Client client : clients.subList(1, 100)) {
            client.due.get(0).ok();
            assertThat(client.readAll()).isEqualTo("+OK\r\n" + message.repeat(count));
        }
        clients.get(0).channel.close();
        clients.get(0).due.get(0).ok();
        assertThat(budget.account().usedBytes()).isZero();
    }

    @Test
    void messagesLeaveRoomForTheReplyThatTheyWaitFor() {
        Client client = holdingMessages();
        Broadcaster broadcaster = new Broadcaster();
        while (budget.held() < 2 * LARGE_BYTES) {
            broadcaster.send(new Broadcaster.Receiver[] {() -> client.connection}, null, new byte[100_000]);
        }

        assertThat(client.due.get(0).reserveNow(LARGE_BYTES)).isTrue();
        client.due.get(0).ok();
    }

    @ParameterizedTest
    @CsvSource({"true,1000", "true,1000000", "false,1000000"})
    void messagesBehindRepliesCannotFillTheMemory(boolean isShared, int bytes) {
        Broadcaster broadcaster = new Broadcaster();
        byte[] content = new byte[bytes];
        for (int i = 0; i < 25; i++) {
            ServerConnection connection = holdingMessages().connection;
            for (int sent = 0; sent < 7_000_000; sent += bytes) {
                if (isShared) {
                    broadcaster.send(new Broadcaster.Receiver[] {() -> connection}, null, content);
                } else {
                    connection.messageBehindReplies(RespValue.push("news", RespValue.bulk(content)));
                }
            }
        }

        assertThat(clients.get(0).wasClosed).isFalse();
        assertThat(clients).filteredOn(client -> !client.wasClosed).hasSizeLessThan(16);
    }

    @Test
    void aBusyLoopDisconnectsItsSlowestClientBeforeItRunsATask() {
        SlowReaders readers = new SlowReaders(100, 100, () -> 0);
        Client slowest = new Client("");
        Client ofOtherLoop = new Client("");
        readers.count(slowest.connection, 60);
        readers.count(ofOtherLoop.connection, 60);
        assertThat(slowest.wasClosed).isFalse();

        readers.count(slowest.connection, 70);
        assertThat(slowest.wasClosed).isTrue();
        ofOtherLoop.channel.runPendingTasks();
        assertThat(ofOtherLoop.wasClosed).isFalse();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void outputForManyClientsDoesNotWaitForTheEndOfTheTask(boolean isMessage) {
        byte[] value = new byte[20_000];
        FlushList ofAll = new FlushList(new Client("").channel.eventLoop());
        long unflushedBytes = 0;
        for (int i = 0; i < 1_000; i++) {
            Client client = new Client("later\r\n", budget, loop -> ofAll);
            if (isMessage) {
                client.connection.message(RespValue.push("news", RespValue.bulk(value)));
            } else {
                client.due.get(0).bulk(value);
            }
            unflushedBytes += client.connection.encoder().bufferedBytes();
        }
        assertThat(unflushedBytes).isBetween(1L << 20, 3L << 20);
    }

    @Test
    void readsAreShortWhilePausedConnectionsKeepTooMuchInput() {
        var reads = budget.direct.readBuffers.newHandle();
        reads.attemptedBytesRead(reads.guess());
        reads.lastBytesRead(reads.guess()); // After a full read, the next one is longer.
        while (!budget.direct.readBuffers.isFull()) {
            new Client("block\r\n" + "ping\r\n".repeat(10_000));
        }
        assertThat(clients).hasSizeBetween(100, 200);
        ByteBuf whileFull = reads.allocate(UnpooledByteBufAllocator.DEFAULT);
        clients.get(0).channel.close();
        ByteBuf afterwards = reads.allocate(UnpooledByteBufAllocator.DEFAULT);

        assertThat(whileFull.capacity()).isEqualTo(ReadBuffers.SHORT_BYTES).isLessThan(afterwards.capacity());
        whileFull.release();
        afterwards.release();
    }

    @Test
    void unfinishedInlineRequestsCannotFillTheMemory() {
        for (int i = 0; i < 500; i++) {
            new Client("echo " + "x".repeat(60_000));
        }
        assertThat(budget.direct.readBuffers.keptBytes()).isLessThan(ledger.heapBytes() / 5);
        assertThat(clients.get(499).wasClosed).isTrue();
        assertThat(new Client("echo short\r\n").readAll()).isEqualTo("$5\r\nshort\r\n");
        clients.get(0).send("\r\n");
        assertThat(clients.get(0).readAll()).startsWith("$60000\r\n");
    }

    /** The process pays for the capacity of a buffer, not for its content. */
    @ParameterizedTest
    @ValueSource(ints = {9_000, 17_000, 33_000})
    void unreadRepliesFillTheirBuffersAndArriveWhole(int valueBytes) {
        int count = 20;
        Client client = new Client("later\r\n".repeat(count));
        client.clientReads = false;
        for (Reply reply : client.due) {
            reply.bulk(new byte[valueBytes]);
            settle();
        }
        long counted = budget.held();

        client.clientReads = true;
        client.channel.flush();
        settle();
        StringBuilder sent = new StringBuilder();
        long capacity = 0;
        for (ByteBuf part; (part = client.channel.readOutbound()) != null; part.release()) {
            capacity += part.capacity();
            sent.append(TestBytes.text(part));
        }
        assertThat(sent).hasToString(("$" + valueBytes + "\r\n" + "\0".repeat(valueBytes) + "\r\n").repeat(count));
        assertThat(capacity).isLessThan(sent.length() + (64 << 10)).isLessThan(counted + counted / 100);
    }

    @Test
    void eachUnreadDeliveryOfASharedMessageCounts() {
        Client client = new Client("ping\r\n");
        client.clientReads = false;
        SharedMessage message = new SharedMessage(client.connection, new byte[4_200]);
        for (int i = 0; i < 1_000; i++) {
            client.connection.deliver(message);
        }
        message.release();

        assertThat(budget.held()).isBetween(1_000_000L, 2_000_000L);
        assertThat(budget.account().usedBytes()).isGreaterThan(400_000);
        client.channel.close();
        assertThat(budget.account().usedBytes()).isZero();
    }

    @Test
    void messagesThatEndAlikeShareTheirEnd() {
        String text = "v".repeat(100_000);
        byte[] end = TestBytes.bytes(text);
        try (Broadcaster.Series series = new Broadcaster().series(null)) {
            for (int i = 10; i < 70; i++) {
                Client client = new Client("");
                client.clientReads = false;
                assertThat(series.send(
                                new Broadcaster.Receiver[] {() -> client.connection}, TestBytes.bytes("p" + i), end))
                        .isTrue();
            }
        }
        settle();
        assertThat(budget.held()).isLessThan(4L * end.length);

        for (int i = 10; i < 70; i++) {
            assertThat(clients.get(i - 10).readAll())
                    .isEqualTo("*2\r\n$3\r\np" + i + "\r\n$100000\r\n" + text + "\r\n");
        }
    }

    @Test
    void aBurstOfLargeMessagesDisconnectsTheReceiversThatExceedTheMemory() {
        byte[] message = new byte[LARGE_BYTES];
        Broadcaster broadcaster = new Broadcaster();
        for (int i = 0; i < 20; i++) {
            Client client = new Client("");
            client.clientReads = false;
            broadcaster.send(new Broadcaster.Receiver[] {() -> client.connection}, null, message);
        }
        assertThat(budget.held()).isLessThan(ledger.heapBytes() / 3);
        assertThat(budget.direct.messages.fillBudget()).isTrue();
        assertThat(clients.get(0).wasClosed).isFalse();
        assertThat(clients.get(19).wasClosed).isTrue();

        Client other = new Client("");
        broadcaster.send(new Broadcaster.Receiver[] {() -> other.connection}, null, new byte[10_000]);
        assertThat(other.readAll()).hasSizeGreaterThan(10_000);
    }

    @Test
    void aBurstOfMessagesDoesNotWaitForTheEndOfTheTask() {
        Client client = new Client("ping\r\n");
        client.connection.holdFlush();
        for (int i = 0; i < 1_000; i++) {
            client.connection.message(RespValue.push("news", RespValue.bulk(new byte[1_000])));
            assertThat(client.channel.unsafe().outboundBuffer().totalPendingWriteBytes())
                    .isLessThan(64 << 10);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void manyClientsWithLittleUnreadOutputDoNotKeepTheBudget(boolean isSubscriber) {
        RespValue.Push message = RespValue.push("news", RespValue.bulk(new byte[40_000]));
        Client reader = new Client("ping\r\n");
        fillBudgetWithUnread(message);

        for (Client client : clients) {
            if (isSubscriber) {
                client.connection.message(message);
            } else {
                client.connection.closeIfStalled(0);
                client.connection.closeIfStalled(0);
            }
        }

        assertThat(reader.channel.isOpen()).isTrue();
        assertThat(clients.get(1).channel.isOpen()).isFalse();
        assertThat(budget.held()).isLessThan(2 * budget.maxItemBytes() + (256 << 10));
    }

    @Test
    void aPipelineOfSmallRepliesEndsAlthoughTheBudgetIsFull() {
        budget.add(2 * budget.maxItemBytes());
        Client client = new Client(("echo " + "x".repeat(500) + "\r\n").repeat(400));
        for (int i = 0; i < 400; i++) {
            client.channel.runPendingTasks();
        }
        budget.add(-2 * budget.maxItemBytes());

        assertThat(executed).hasSize(400);
    }

    @Test
    void aClientWithLittleUnreadOutputIsNotStalledWhileItReads() {
        RespValue.Push message = RespValue.push("news", RespValue.bulk(new byte[40_000]));
        fillBudgetWithUnread(message);
        Client reader = clients.get(0);
        reader.connection.closeIfStalled(0);

        reader.clientReads = true;
        reader.channel.flush();
        settle();
        reader.clientReads = false;
        reader.connection.message(message);
        reader.channel.runPendingTasks();

        reader.connection.closeIfStalled(0);
        assertThat(reader.channel.isOpen()).isTrue();
        reader.connection.closeIfStalled(0);
        assertThat(reader.channel.isOpen()).isFalse();
    }

    @Test
    void aFullBudgetDisconnectsSubscribersAndNoReceiverOfResults() {
        new Client("ping\r\n");
        new Client("ping\r\n").connection.willPushResults();

        for (Client client : clients) {
            client.clientReads = false;
            for (int i = 0; i < 4; i++) {
                client.connection.message(RespValue.push("result", RespValue.bulk(new byte[LARGE_BYTES])));
                settle();
            }
        }

        assertThat(clients).map(client -> client.channel.isOpen()).containsExactly(false, true);
    }

    @Test
    void aRequestThatWaitsForHeapLeavesTheBudgetToThoseThatHoldTheHeap() {
        otherWork.add(ledger.freeBytes() - RequestHeap.of(LARGE_BYTES, 2) - (1 << 20));
        budget.add(budget.maxItemBytes());
        new Client(LARGE_HEAD + LARGE_REST);
        for (int i = 0; i < 20; i++) {
            new Client(MANY_KEYS);
        }
        assertThat(executed).isEmpty();
        budget.add(-budget.maxItemBytes());
        settle();
        assertThat(executed).hasSize(21).contains("large");
        assertThat(budget.account().usedBytes()).isZero();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aRequestThatCannotBeCompletedWaitsForNoMemory(boolean endsDuringAnEarlierPause) {
        otherWork.add(ledger.freeBytes());
        Client client = new Client("ping\r\n");
        if (endsDuringAnEarlierPause) {
            client.connection.pauseInput();
        }
        client.send(LARGE_HEAD + "part");
        client.endInput();
        if (endsDuringAnEarlierPause) {
            client.connection.resumeInput();
        }
        settle();
        assertThat(client.channel.isOpen()).isFalse();
    }

    @Test
    void aCompleteRequestStillWaitsForMemoryAfterTheEndOfItsInput() {
        otherWork.add(ledger.freeBytes());
        Client client = new Client(LARGE_HEAD);
        client.send(LARGE_REST);
        client.endInput();
        otherWork.release(otherWork.usedBytes());
        settle();
        assertThat(executed).containsExactly("large");
    }

    /** TCP delivers the end of the input only behind all of it. */
    @Test
    void aBlockedConnectionReadsItsPipelineAndLeavesMemoryForOthers() {
        Client client = new Client("block\r\n");
        while (client.serverReads) {
            client.send("ping\r\n".repeat(10_000));
        }
        assertThat(client.connection.memory().keptInput()).isBetween(4L << 20, 5L << 20);
        assertThat(executed).containsExactly("block");
        Client next = new Client("block\r\n");
        assertThat(next.serverReads).isTrue();

        next.send("ping\r\n".repeat(10_000));
        assertThat(next.serverReads).isFalse();
    }

    @Test
    void anUnreadMessageKeepsNoHeap() {
        Client subscriber = new Client("subscribe\r\n");
        subscriber.clientReads = false;
        WeakReference<byte[]> published = publish(subscriber);
        settle();
        System.gc();
        assertThat(budget.held()).isGreaterThan(50_000);
        assertThat(published.refersTo(null)).as("no account has these bytes").isTrue();
    }

    private static WeakReference<byte[]> publish(Client subscriber) {
        byte[] message = new byte[50_000];
        new Broadcaster().send(new Broadcaster.Receiver[] {() -> subscriber.connection}, null, message);
        return new WeakReference<>(message);
    }

    /** A pipeline refers to its first replies for as long as the last one waits for the client. */
    @Test
    void aWrittenReplyKeepsNoValue() {
        Client client = new Client("later\r\nlater\r\n");
        WeakReference<byte[]> early = replyWithRoom(client.due.get(1));
        budget.add(2 * budget.maxItemBytes());
        WeakReference<byte[]> parked = replyWithRoom(client.due.get(0));
        assertThat(client.connection.replies().count()).isEqualTo(2);
        budget.add(-2 * budget.maxItemBytes());
        settle();
        assertThat(client.connection.replies().count()).isZero();
        client.channel.releaseOutbound();
        System.gc();
        assertThat(early.refersTo(null)).as("the reply that was ready early").isTrue();
        assertThat(parked.refersTo(null)).as("the reply that waited for room").isTrue();
    }

    private static WeakReference<byte[]> replyWithRoom(Reply reply) {
        byte[] value = new byte[1 << 20];
        Runnable send = () -> reply.bulk(value);
        if (reply.reserve(value.length, send, refusal -> send.run())) {
            send.run();
        }
        return new WeakReference<>(value);
    }

    /** A call to a shard may fail while the shard is still at work. */
    @Test
    void aRequestThatHasEndedKeepsNoReservation() {
        Client client = new Client("later\r\n");
        Reply reply = client.due.get(0);
        List<String> ends = new ArrayList<>();
        budget.add(2 * budget.maxItemBytes());
        assertThat(reply.reserve(1 << 20, () -> ends.add("retry"), refusal -> ends.add("refusal")))
                .isFalse();
        settle();
        reply.error("TRYAGAIN late");
        budget.add(-2 * budget.maxItemBytes());
        settle();
        assertThat(ends).containsExactly("refusal");

        assertThat(reply.tryReserve(1 << 20)).isTrue();
        assertThat(budget.held()).isZero();
        assertThat(budget.account().usedBytes()).isZero();
    }

    @Test
    void aWrittenReplyKeepsNoLaterOne() {
        Client client = new Client("later\r\nlater\r\n");
        client.due.forEach(Reply::ok);
        WeakReference<Reply> second = new WeakReference<>(client.due.remove(1));
        System.gc();
        assertThat(second.refersTo(null)).isTrue();
    }
}
