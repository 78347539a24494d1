package io.raftkv.callback;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.awaitility.Awaitility.await;

import io.netty.channel.EventLoopGroup;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.raftkv.callback.FakeCluster.Fate;
import io.raftkv.net.SocketIo;
import io.raftkv.resp.RespValue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import org.assertj.core.api.InstanceOfAssertFactories;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(180)
class RaftClientTest {
    private final Recorder told = new Recorder();
    private FakeCluster cluster;
    private RaftClient client;

    @BeforeEach
    void connect() throws Exception {
        cluster = new FakeCluster(3);
        client = new RaftClient(told);
        client.connect(cluster.config());
    }

    @AfterEach
    void close() {
        client.close();
        cluster.close();
    }

    private RaftClient other(RaftCallBack callBack) {
        return other(callBack, cluster.config());
    }

    private static RaftClient other(RaftCallBack callBack, ClientConfig config) {
        RaftClient other = new RaftClient(callBack);
        other.connect(config);
        return other;
    }

    @Test
    void hearsOfOthersInOrderOnOneThread() throws Exception {
        client.join(0, "a:1");
        try (RaftClient other = other(new Recorder())) {
            other.join(1, "b:2");
            other.setSlot(2, "x");
            assertThat(told.next()).isEqualTo("member-join 1 b:2");
            assertThat(told.next()).isEqualTo("slot 2 x");
            assertThat(client.getCurrentAlive()).containsExactly("a:1", "b:2");
            assertThat(client.getCurrentSlot()).containsExactly(null, null, "x");
        }
        assertThat(told.next()).isEqualTo("member-leave b:2");
        cluster.event(RespValue.bulk("map"), RespValue.bulk("4"));
        cluster.event(RespValue.bulk("level"), RespValue.bulk("2"));
        cluster.event(RespValue.bulk("news of a later version"));
        cluster.event(RespValue.bulk("slot"), RespValue.integer(1), RespValue.nil());
        assertThat(told.next()).isEqualTo("map 4");
        assertThat(told.next()).isEqualTo("level 2");
        assertThat(told.next()).isEqualTo("slot 1 null");
        assertThat(told.threads.stream().distinct()).singleElement().satisfies(thread -> assertThat(thread.getName())
                .startsWith("raftkv-callback-events-"));
    }

    @Test
    void theLargerEpochWins() throws Exception {
        Recorder otherTold = new Recorder();
        try (RaftClient other = other(otherTold)) {
            client.electLeader(1);
            assertThat(told.next()).isEqualTo("become-leader");
            other.electLeader(1);
            assertThat(otherTold.next()).isEqualTo("select-leader-failed");
            assertThat(other.leadership()).isEqualTo(new Leadership(1, client.sessionId()));
            other.electLeader(2);
            assertThat(otherTold.next()).isEqualTo("become-leader");
            assertThat(told.next()).isEqualTo("deposed 1");
            other.setSlot(0, "new", 2);
            assertThat(told.next()).isEqualTo("slot 0 new");
            CoordinatorException e =
                    catchThrowableOfType(CoordinatorException.class, () -> client.setSlot(0, "old", 1));
            assertThat(e).hasMessage("FENCED epoch 1 < 2, the current epoch");
        }
        assertThat(told.next()).isEqualTo("leader-failed 2");
        assertThat(client.leadership()).isEqualTo(new Leadership(2, 0));
        assertThat(client.leadership().isVacant()).isTrue();
    }

    @Test
    void claimsAreAnsweredInTheirOrder() throws Exception {
        cluster.script(FakeCluster.first("ELECT", Fate.LOSE_REQUEST, Fate.ANSWER, Fate.LOSE_REPLY));
        client.electLeader(5);
        client.electLeader(4);
        client.electLeader(6);
        assertThat(told.next()).isEqualTo("suspended");
        assertThat(told.next()).isEqualTo("resumed");
        assertThat(told.next()).isEqualTo("become-leader");
        assertThat(told.next()).isEqualTo("suspended");
        assertThat(told.next()).isEqualTo("resumed");
        assertThat(told.next()).isEqualTo("select-leader-failed");
        assertThat(told.next()).isEqualTo("become-leader");
        assertThat(cluster.executions("ELECT")).isEqualTo(3);
    }

    @Test
    void aVictoryWhoseAnswerIsOvertakenByItsEndIsToldFirst() throws Exception {
        try (RaftClient other = other(new Recorder())) {
            cluster.script(FakeCluster.first("ELECT", Fate.LOSE_REPLY, Fate.IGNORE));
            client.electLeader(1);
            assertThat(told.next()).isEqualTo("suspended");
            assertThat(told.next()).isEqualTo("resumed");
            await().until(() ->
                    cluster.log().stream().filter(c -> c.contains(" ELECT ")).count() == 2);
            other.electLeader(2);
            assertThat(told.next()).isEqualTo("become-leader");
            assertThat(told.next()).isEqualTo("deposed 1");
            cluster.setSlotOfAnother(0, "x");
            assertThat(told.next()).as("and is told once").isEqualTo("slot 0 x");
        }
    }

    @Test
    void aRefusedClaimCountsAsLost() throws Exception {
        cluster.refuse(command -> command.equals("ELECT") ? "REFUSED epoch 9999999 is too far above 0" : null);
        client.electLeader(9_999_999);
        assertThat(told.next()).isEqualTo("select-leader-failed");
        assertThatIllegalArgumentException().isThrownBy(() -> client.electLeader(-1));
    }

    @Test
    void aClaimWhoseAnswerIsNotUnderstoodCountsAsLost() throws Exception {
        cluster.replace(command -> command.equals("ELECT") ? RespValue.array(RespValue.integer(1)) : null);
        client.electLeader(1);
        assertThat(told.next()).isEqualTo("select-leader-failed");
    }

    @Test
    void aCallbackMayCallTheClientAndWait() throws Exception {
        AtomicReference<Object> seen = new AtomicReference<>();
        Recorder inside = new Recorder() {
            @Override
            public void onBecomeLeader(RaftClientImp imp) {
                imp.setSlot(0, "leader", 1);
                imp.electLeader(1);
                seen.set(imp.getCurrentSlot());
                super.onBecomeLeader(imp);
            }
        };
        try (RaftClient other = other(inside)) {
            other.electLeader(1);
            assertThat(inside.next()).isEqualTo("become-leader");
            assertThat(seen.get()).asInstanceOf(InstanceOfAssertFactories.LIST).containsExactly("leader");
            assertThat(inside.next()).isEqualTo("slot 0 leader");
            assertThat(inside.next()).isEqualTo("select-leader-failed");
        }
    }

    @Test
    void aCallbackThatThrowsDoesNotStopTheOthers() throws Exception {
        Recorder faulty = new Recorder() {
            @Override
            public void onShardMapChanged(long version) {
                super.onShardMapChanged(version);
                throw new IllegalStateException("planted");
            }
        };
        try (RaftClient other = other(faulty)) {
            assertThat(other.sessionId()).isPositive();
            cluster.event(RespValue.bulk("map"), RespValue.bulk("1"));
            cluster.event(RespValue.bulk("map"), RespValue.bulk("2"));
            assertThat(faulty.next()).isEqualTo("map 1");
            assertThat(faulty.next()).isEqualTo("map 2");
        }
    }

    @Test
    void aCallbackMayCloseTheClient() throws Exception {
        CountDownLatch closed = new CountDownLatch(1);
        RaftClient[] self = new RaftClient[1];
        Recorder closing = new Recorder() {
            @Override
            public void onShardMapChanged(long version) {
                self[0].close();
                closed.countDown();
            }
        };
        self[0] = other(closing);
        cluster.event(RespValue.bulk("map"), RespValue.bulk("1"));
        closed.await();
        await().until(() -> cluster.executions("SESSION.CLOSE") == 1);
    }

    @Test
    void goesOnAtAnotherNodeWithoutMissingOrRepeatingAnEvent() throws Exception {
        client.join(0, "a:1");
        for (int round = 0; round < 5; round++) {
            int node = cluster.nodeOf(client.sessionId());
            cluster.stop(node);
            cluster.setSlotOfAnother(round, "missed");
            assertThat(told.next()).isEqualTo("suspended");
            assertThat(told.next()).isEqualTo("resumed");
            assertThat(told.next()).isEqualTo("slot " + round + " missed");
            cluster.repeatLastEvent();
            cluster.setSlotOfAnother(round, "seen");
            assertThat(told.next()).isEqualTo("slot " + round + " seen");
            assertThat(cluster.nodeOf(client.sessionId())).isNotEqualTo(node);
            cluster.restart(node);
        }
        assertThat(cluster.executions("SESSION.OPEN")).isEqualTo(1);
        assertThat(client.getCurrentAlive()).containsExactly("a:1");
    }

    @Test
    void keepsItsSessionWhenAllNodesThatItWasGivenAreReplacedOneAfterTheOther() throws Exception {
        Recorder heard = new Recorder();
        cluster.membersAre(0);
        try (RaftClient wanderer = new RaftClient(heard)) {
            wanderer.connect(cluster.config(0));
            assertThat(cluster.nodeOf(wanderer.sessionId())).isZero();
            for (int node = 0; node < 2; node++) {
                cluster.membersAre(node, node + 1);
                cluster.membersAre(node + 1);
                assertThat(wanderer.getCurrentAlive())
                        .as("answered after it was told")
                        .isEmpty();
                cluster.stop(node);
                assertThat(heard.next()).isEqualTo("suspended");
                assertThat(heard.next()).isEqualTo("resumed");
                assertThat(cluster.nodeOf(wanderer.sessionId())).isEqualTo(node + 1);
            }
            wanderer.setSlot(3, "still the same");
            assertThat(heard.next()).isEqualTo("slot 3 still the same");
        }
    }

    @Test
    void goesBackToTheNodesThatItWasGivenIfWhatItIsToldIsOfNoUse() throws Exception {
        Recorder heard = new Recorder();
        cluster.membersAre(2);
        try (RaftClient client = new RaftClient(heard)) {
            client.connect(cluster.config(0, 1));
            int first = cluster.nodeOf(client.sessionId());
            assertThat(client.getCurrentAlive())
                    .as("answered after it was told")
                    .isEmpty();
            cluster.stop(2);
            cluster.stop(first);
            assertThat(heard.next()).isEqualTo("suspended");
            assertThat(heard.next()).isEqualTo("resumed");
            assertThat(cluster.nodeOf(client.sessionId())).isEqualTo(1 - first);
        }
    }

    @Test
    void survivesThatNoNodeIsThereForAWhile() throws Exception {
        for (int node = 0; node < 3; node++) {
            cluster.stop(node);
        }
        assertThat(told.next()).isEqualTo("suspended");
        client.electLeader(1);
        cluster.restart(1);
        assertThat(told.next()).isEqualTo("resumed");
        assertThat(told.next()).isEqualTo("become-leader");
    }

    @Test
    void leavesANodeThatAnswersNoHeartbeats() throws Exception {
        Recorder heard = new Recorder();
        try (RaftClient brisk = other(heard, cluster.config().withSessionTimeoutMs(3_000))) {
            int node = cluster.nodeOf(brisk.sessionId());
            cluster.script(command -> command.equals("SESSION.PING") ? Fate.IGNORE : Fate.ANSWER);
            assertThat(heard.next()).isEqualTo("suspended");
            cluster.script(command -> Fate.ANSWER);
            assertThat(heard.next()).isEqualTo("resumed");
            assertThat(cluster.nodeOf(brisk.sessionId())).isNotEqualTo(node);
        }
    }

    /** Otherwise several heartbeats would be due before the first reply, and the client would leave a node that is well. */
    @Test
    void aPauseOfTheProcessEndsNoConnection() {
        EventLoopGroup loop = SocketIo.newLoops(1, new DefaultThreadFactory("test-loop", true));
        RaftClient paused = new RaftClient(new Recorder());
        try {
            paused.connect(cluster.config().withSessionTimeoutMs(500), loop);
            // Measures until it succeeds, because a busy machine delays some replies.
            await().until(() -> {
                long before = resumptions();
                synchronized (cluster) { // Delays the replies.
                    loop.submit(() -> pause(500)).sync();
                    pause(50);
                }
                int pings = cluster.pings(paused.sessionId());
                await().until(() -> cluster.pings(paused.sessionId()) > pings + 3);
                return resumptions() == before;
            });
        } finally {
            paused.close();
            loop.shutdownGracefully(0, 1, TimeUnit.SECONDS).syncUninterruptibly();
        }
    }

    private static void pause(int ms) {
        LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(ms));
    }

    private long resumptions() {
        return cluster.log().stream()
                .filter(command -> command.startsWith("SESSION.RESUME "))
                .count();
    }

    /** Measures until it succeeds, because a busy machine delays some heartbeats. */
    @Test
    void sendsAtLeastThreeHeartbeatsInATimeout() {
        int timeoutMs = 500;
        try (RaftClient brisk = other(new Recorder(), cluster.config().withSessionTimeoutMs(timeoutMs))) {
            await().until(() -> {
                int before = cluster.pings(brisk.sessionId());
                long start = System.nanoTime();
                await().until(() -> cluster.pings(brisk.sessionId()) >= before + 9);
                return System.nanoTime() - start < TimeUnit.MILLISECONDS.toNanos(3 * timeoutMs);
            });
        }
    }

    @Test
    void isToldThatItsSessionHasEnded() throws Exception {
        client.close();
        client = other(told, cluster.config().withSessionTimeoutMs(3_000));
        client.join(0, "a:1");
        cluster.expire(client.sessionId());
        assertThat(told.next())
                .isEqualTo("session-lost SESSIONEXPIRED session " + client.sessionId() + " has ended; open a new one");
        CoordinatorException e = catchThrowableOfType(CoordinatorException.class, () -> client.electLeader(1));
        assertThat(e.code()).isEqualTo("SESSIONEXPIRED");
        assertThat(catchThrowableOfType(CoordinatorException.class, () -> client.setSlot(0, "x", 1))
                        .code())
                .isEqualTo("SESSIONEXPIRED");
        assertThat(client.getCurrentAlive()).as("reading needs no session").isEmpty();
        cluster.setSlotOfAnother(0, "x");
        client.close();
        assertThat(told.waiting()).as("that was the last call").isZero();
    }

    @Test
    void isToldSoWhenItComesBackTooLate() throws Exception {
        long session = client.sessionId();
        for (int node = 0; node < 3; node++) {
            cluster.stop(node);
        }
        assertThat(told.next()).isEqualTo("suspended");
        client.electLeader(1);
        cluster.expire(session);
        cluster.restart(0);
        assertThat(told.next()).startsWith("session-lost SESSIONEXPIRED");
        assertThat(cluster.executions("ELECT")).as("withdrawn with the session").isZero();
    }

    @Test
    void anAnswerToOpeningThatWasLostGivesTheSameSession() throws Exception {
        cluster.script(FakeCluster.first("SESSION.OPEN", Fate.LOSE_REPLY, Fate.LOSE_REQUEST));
        Recorder otherTold = new Recorder();
        try (RaftClient other = other(otherTold)) {
            assertThat(cluster.executions("SESSION.OPEN")).isEqualTo(2);
            cluster.setSlotOfAnother(0, "x");
            assertThat(otherTold.next()).isEqualTo("slot 0 x");
            assertThat(other.sessionId()).isEqualTo(client.sessionId() + 1);
        }
    }

    @Test
    void closingLeavesAtOnce() throws Exception {
        Recorder otherTold = new Recorder();
        try (RaftClient other = other(otherTold)) {
            other.join(1, "b:2");
            client.join(0, "a:1");
            assertThat(otherTold.next()).isEqualTo("member-join 0 a:1");
            client.close();
            assertThat(otherTold.next()).isEqualTo("member-leave a:1");
        }
        client.close();
        assertThat(catchThrowableOfType(CoordinatorException.class, client::getCurrentSlot)
                        .code())
                .isEqualTo("CLOSED");
        assertThat(catchThrowableOfType(CoordinatorException.class, () -> client.electLeader(1))
                        .code())
                .isEqualTo("CLOSED");
    }

    @Test
    void closingDoesNotWaitForACoordinatorThatIsGone() {
        cluster.close();
        long start = System.nanoTime();
        client.close();
        assertThat(TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - start))
                .as("requests wait for 60 s")
                .isLessThan(30);
    }

    @Test
    void connectsOnceAndAgainOnlyAfterAFailure() {
        assertThatIllegalStateException()
                .isThrownBy(() -> client.connect(cluster.config()))
                .withMessage("the client is connected already");
        RaftClient fresh = new RaftClient(new Recorder());
        cluster.refuse(command -> command.equals("SESSION.OPEN") ? "NOLEADER no majority (1 of 3)" : null);
        // At some deadlines, an attempt has no reply yet.
        await().untilAsserted(() -> assertThatThrownBy(
                        () -> fresh.connect(cluster.config().withRequestTimeoutMs(500)))
                .isInstanceOf(CoordinatorException.class)
                .hasMessageContaining("no majority (1 of 3)"));
        assertThatIllegalStateException()
                .as("it must not turn to the default cluster")
                .isThrownBy(() -> fresh.electLeader(1))
                .withMessage("the client is not connected; call connect first");
        cluster.refuse(command -> null);
        fresh.connect(cluster.config());
        assertThat(fresh.sessionId()).isPositive();
        fresh.close();
        assertThatIllegalStateException()
                .isThrownBy(() -> fresh.connect(cluster.config()))
                .withMessage("the client is closed");
    }

    @Test
    void refusesMembersWithoutAPlaceOrAddress() {
        assertThatIllegalArgumentException().isThrownBy(() -> client.join(-1, "a:1"));
        assertThatIllegalArgumentException().isThrownBy(() -> client.join(0, ""));
        assertThatIllegalArgumentException().isThrownBy(() -> client.join(0, "a".repeat(257)));
    }

    @Test
    void givesTheSessionUpWhenTheCallbacksCannotFollow() throws Exception {
        CountDownLatch blocked = new CountDownLatch(1);
        Recorder slow = new Recorder() {
            @Override
            public void onShardMapChanged(long version) {
                try {
                    blocked.await();
                } catch (InterruptedException e) {
                    throw new IllegalStateException(e);
                }
            }
        };
        try (RaftClient other = other(slow, cluster.config().withSessionTimeoutMs(60_000))) {
            for (int i = 0; i < CallbackExecutor.MAX_WAITING + 10; i++) {
                cluster.event(RespValue.bulk("map"), RespValue.bulk("1"));
            }
            await().until(() -> catchThrowableOfType(CoordinatorException.class, () -> other.setSlot(0, "x", 1))
                    .is(CoordinatorException.SESSION_EXPIRED));
            blocked.countDown();
            assertThat(slow.next()).startsWith("session-lost 4096 events wait for the callbacks");
        }
    }

    @Test
    void givesTheSessionUpWhenAnEventMakesNoSense() throws Exception {
        cluster.event(RespValue.bulk("leader-failed"), RespValue.bulk("soon"));
        assertThat(told.next()).startsWith("session-lost the coordinator sent an unexpected event");
    }
}
