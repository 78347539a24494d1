package io.raftkv.kvserver.service;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.embedded.EmbeddedChannel;
import io.raftkv.kvserver.apply.DataCommands;
import io.raftkv.kvserver.apply.TransactionId;
import io.raftkv.kvserver.apply.TransactionPart;
import io.raftkv.kvserver.apply.TransactionPart.Terms;
import io.raftkv.kvserver.command.Queued;
import io.raftkv.kvserver.metrics.MeasuredClient;
import io.raftkv.kvserver.plain.AcrossWork;
import io.raftkv.kvserver.plain.LeaderLink;
import io.raftkv.kvserver.plain.ShardClient;
import io.raftkv.kvserver.plain.ShardWork;
import io.raftkv.kvserver.shard.SessionToken;
import io.raftkv.resp.Reply;
import io.raftkv.resp.RespConnection;
import io.raftkv.resp.RespValue;
import io.raftkv.testkit.Patience;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** The leader is lost during a pop at the plain port, for longer than the time-out of the call. */
@ExtendWith(UntrackedBuffers.class)
class LateResultTest {
    private static final RespValue LOST = RespValue.error("UNKNOWN the shard lost its leader");
    private static final RespValue NO_LEADER = RespValue.error("TRYAGAIN the shard has no leader");
    private static final List<Queued> POP = List.of(
            new Queued(1, DataCommands.get("lpop"), new byte[][] {"lpop".getBytes(UTF_8), "jobs".getBytes(UTF_8)}));

    private final EmbeddedChannel clock = new EmbeddedChannel();
    private final CompletableFuture<RespValue> result = new CompletableFuture<>();
    private FakeServer server;
    private boolean hasClientLeft;
    /** Whether the work reaches the real shard. */
    private boolean arrives;
    /** What the server of the client gets instead of the reply of the shard, or null. */
    private RespValue failure;

    private ShardWork lastWrite;

    @BeforeEach
    void start() throws Exception {
        clock.freezeTime();
        server = new FakeServer(1);
        assertThat(call("RPUSH", "jobs", "first", "second").asLong()).isEqualTo(2);
    }

    @AfterEach
    void stop() throws Exception {
        server.close();
    }

    @Test
    void aPopThatWasExecutedDeliversItsElement() throws Exception {
        pop(true, LOST);
        passOutage();
        assertThat(result).isNotDone();

        recover();
        assertThat(result).isCompletedWithValue(RespValue.array(List.of(RespValue.bulk("first"))));
        assertThat(call("LLEN", "jobs").asLong()).isOne();
    }

    @Test
    void aPopThatWasNotExecutedNeverWillBe() throws Exception {
        pop(false, LOST);
        ShardWork lateCopy = lastWrite;
        passOutage();

        recover();
        assertThat(result).isCompletedWithValueMatching(reply -> hasCode(reply, "TRYAGAIN"));
        assertThat(forward(lateCopy).asList()).isEmpty();
        assertThat(call("LLEN", "jobs").asLong()).isEqualTo(2);
    }

    @Test
    void aPopThatNoLeaderHasTakenEndsInTime() {
        pop(false, NO_LEADER);
        passSeconds(ShardClient.TIMEOUT_MS / 1_000);
        assertThat(result).isCompletedWithValueMatching(reply -> hasCode(reply, "TRYAGAIN"));
    }

    @Test
    void theCallEndsWhenItsClientHasLeft() {
        pop(true, LOST);
        passOutage();
        hasClientLeft = true;
        passOutage();
        assertThat(result).isCompletedWithValueMatching(reply -> hasCode(reply, "UNKNOWN"));
    }

    @Test
    void aTransactionDeliversItsReplies() {
        send(true, LOST, (session, sequence) -> new ShardWork.Exec(session, sequence, List.of(), POP));
        passOutage();

        recover();
        assertThat(result).isCompletedWithValue(RespValue.array(List.of(RespValue.bulk("first"))));
    }

    /** Its own result is empty. So the result of the empty write would not show whether it was executed. */
    @Test
    void aCommitWithoutCommandsStaysUnknown() {
        send(false, LOST, (session, sequence) -> part(session, sequence, sequence, List.of()));
        passOutage();
        assertThat(result).isCompletedWithValueMatching(reply -> hasCode(reply, "UNKNOWN"));
    }

    @Test
    void aCommitWaitsForItsOutcome() {
        send(false, LOST, (session, sequence) -> part(session, sequence, sequence, POP));
        passOutage();

        recover();
        assertThat(result).isCompletedWithValueMatching(reply -> hasCode(reply, "TRYAGAIN"));
    }

    /** Otherwise its transaction would be committed late. */
    @Test
    void aLockEndsInTime() {
        send(false, LOST, (session, sequence) -> part(session, sequence, sequence + 1, POP));
        passSeconds(ShardClient.TIMEOUT_MS / 1_000);
        assertThat(result).isCompletedWithValueMatching(reply -> hasCode(reply, "UNKNOWN"));
    }

    private static ShardWork part(SessionToken session, long sequence, long ofCommit, List<Queued> commands) {
        TransactionId id = new TransactionId(session.group(), session.session(), ofCommit);
        Terms terms = new Terms(id, List.of(0, 1), 2_000, 0, false);
        return new AcrossWork.Part(session, sequence, false, 0, new TransactionPart(terms, List.of(), commands));
    }

    private void pop(boolean isExecuted, RespValue firstReply) {
        send(isExecuted, firstReply, (session, sequence) -> new ShardWork.Write(session, sequence, POP));
    }

    private void send(boolean isExecuted, RespValue firstReply, ShardClient.NumberedWork work) {
        arrives = isExecuted;
        failure = firstReply;
        LeaderLink.Leader leader = stub(LeaderLink.Leader.class, (_, _, args) -> {
            ((Reply) args[args.length - 1]).send(answer((ShardWork) args[1]));
            return null;
        });
        new ShardClient(server.table, 0, clock.eventLoop(), leader).once(work, client(), result::complete);
        clock.runPendingTasks();
    }

    private RespValue answer(ShardWork work) throws Exception {
        if (!work.isWrite()) {
            return forward(work);
        }
        lastWrite = work;
        RespValue reply = arrives ? forward(work) : null;
        return failure == null ? reply : failure;
    }

    private void passOutage() {
        arrives = false;
        failure = NO_LEADER;
        passSeconds(3 * ShardClient.TIMEOUT_MS / 1_000);
    }

    private void recover() {
        arrives = true;
        failure = null;
        passSeconds(1);
    }

    private void passSeconds(int seconds) {
        for (int i = 0; i < seconds; i++) {
            clock.advanceTimeBy(1, TimeUnit.SECONDS);
            clock.runPendingTasks();
        }
    }

    private RespValue forward(ShardWork work) throws Exception {
        RespValue reply = Patience.get(server.client().send(work.toArgs(0)));
        return reply instanceof RespValue.Bulk encoded ? RespValue.ofBytes(encoded.bytes()) : reply;
    }

    private RespValue call(String... command) throws Exception {
        return Patience.get(server.plainClient().send(command));
    }

    private static boolean hasCode(RespValue reply, String code) {
        return reply instanceof RespValue.Error error && error.code().equals(code);
    }

    private Reply client() {
        MeasuredClient state = stub(MeasuredClient.class, (_, _, _) -> false);
        RespConnection connection = stub(RespConnection.class, (_, method, _) -> switch (method.getName()) {
            case "id" -> 1L;
            case "eventLoop" -> clock.eventLoop();
            case "attachment" -> state;
            case "hasClientLeft", "isClosing" -> hasClientLeft;
            default -> throw new UnsupportedOperationException(method.getName());
        });
        return stub(Reply.class, (_, _, _) -> connection);
    }

    private static <T> T stub(Class<T> type, InvocationHandler handler) {
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
    }
}
