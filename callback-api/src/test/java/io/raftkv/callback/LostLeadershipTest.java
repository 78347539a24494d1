package io.raftkv.callback;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftkv.callback.FakeCluster.Fate;
import io.raftkv.protocol.Fence;
import io.raftkv.resp.RespValue;
import io.raftkv.testkit.OwnThread;
import io.raftkv.testkit.Patience;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A leader receives the end of its leadership in time, and cannot act afterwards. */
@Timeout(180)
class LostLeadershipTest {
    private final Semaphore slowCallback = new Semaphore(0);
    private final Recorder told = new Recorder() {
        @Override
        public void onShardMapChanged(long version) {
            super.onShardMapChanged(version);
            slowCallback.acquireUninterruptibly();
        }
    };
    private final RaftClient client = new RaftClient(told);
    private FakeCluster cluster;

    @BeforeEach
    void start() throws Exception {
        cluster = new FakeCluster(3);
    }

    @AfterEach
    void close() {
        slowCallback.release();
        client.close();
        cluster.close();
    }

    private void lead(ClientConfig config) throws InterruptedException {
        client.connect(config);
        client.electLeader(1);
        assertThat(told.next()).isEqualTo("become-leader");
    }

    /** Blocks the thread of the callbacks until {@link #slowCallback} has a permit, and lets events wait. */
    private void fallBehind(int events) throws InterruptedException {
        cluster.event(RespValue.bulk("map"), RespValue.bulk("1"));
        assertThat(told.next()).isEqualTo("map 1");
        for (int i = 0; i < events; i++) {
            cluster.setSlotOfAnother(0, "text " + i);
        }
    }

    @Test
    void aLeaderWithTooSlowCallbacksReceivesTheLossNextAndFreesItsRoleByClosing() throws Exception {
        lead(cluster.config());
        fallBehind(CallbackExecutor.MAX_WAITING + 1);
        await().until(() -> client.leadership().isVacant());
        // The same task of the client's loop posts the loss a moment later.
        CompletableFuture<Void> isPosted = new CompletableFuture<>();
        client.coordinator().requests().engine().run(() -> isPosted.complete(null));
        Patience.get(isPosted);
        slowCallback.release();
        assertThat(told.next()).startsWith("session-lost");
        client.close();
        await().until(() -> cluster.executions("SESSION.CLOSE") == 1);
        assertThat(told.waiting()).isZero();
    }

    @Test
    void theEndOfALeadershipOvertakesEventsButNotItsWin() throws Exception {
        client.connect(cluster.config());
        try (RaftClient successor = new RaftClient(new Recorder())) {
            successor.connect(cluster.config());
            fallBehind(2);
            cluster.event(RespValue.bulk("leader-failed"), RespValue.bulk("1"));
            await().until(() -> client.leadership().epoch() == 1);
            client.electLeader(2);
            await().until(() -> client.leadership().session() == client.sessionId());
            successor.electLeader(3);
            await().until(() -> client.leadership().session() != client.sessionId());
            client.getCurrentAlive(); // Its reply follows the handling of the event.
            slowCallback.release();
            assertThat(told.next()).isEqualTo("leader-failed 1");
            assertThat(told.next()).isEqualTo("become-leader");
            assertThat(told.next()).isEqualTo("deposed 2");
            assertThat(told.next()).isEqualTo("slot 0 text 0");
            assertThat(told.next()).isEqualTo("slot 0 text 1");
        }
    }

    /** Replies keep arriving, so the connection stays. But each confirms an older heartbeat. */
    @Test
    void lateRepliesCauseAWarning() throws Exception {
        client.connect(cluster.config().withSessionTimeoutMs(1_500));
        AtomicInteger pings = new AtomicInteger();
        cluster.script(command -> {
            if (command.equals("SESSION.PING") && pings.incrementAndGet() % 2 == 0) {
                cluster.releaseReply();
            }
            return command.equals("SESSION.PING") ? Fate.HOLD_REPLY : Fate.ANSWER;
        });
        assertThat(told.next()).isEqualTo("suspended");
        cluster.script(command -> Fate.ANSWER);
        await().until(() -> !cluster.releaseReply());
        assertThat(told.next()).isEqualTo("resumed");
    }

    @Test
    void aLostClientWritesNoSlot() throws Exception {
        lead(cluster.config());
        synchronized (cluster) {
            cluster.breakConnection(client.sessionId());
            cluster.expire(client.sessionId());
        }
        await().until(() -> told.next().startsWith("session-lost"));
        assertThatThrownBy(() -> client.setSlot(0, "zombie")).hasMessageStartingWith("SESSIONEXPIRED");
        assertThatThrownBy(() -> client.setSlot(0, "zombie", new Fence(1, 1))).hasMessageStartingWith("SESSIONEXPIRED");
        assertThat(client.leadership()).isEqualTo(new Leadership(1, 0));
        assertThat(cluster.executions("SETSLOT")).isZero();
    }

    /** The configured address may be a proxy, and the nodes' own addresses unreachable. */
    @Test
    void afterAResetTheConfiguredAddressComesFirst() throws Exception {
        cluster.membersAre(1, 2);
        lead(cluster.config(0));
        cluster.breakConnection(client.sessionId());
        assertThat(told.next()).isEqualTo("suspended");
        assertThat(told.next()).isEqualTo("resumed");
        assertThat(cluster.nodeOf(client.sessionId())).isZero();
    }

    @Test
    void closingEndsAConnectThatWaits() throws Exception {
        cluster.script(command -> command.equals("SESSION.RESUME") ? Fate.IGNORE : Fate.ANSWER);
        CompletableFuture<Void> connecting =
                CompletableFuture.runAsync(() -> client.connect(cluster.config()), OwnThread::start);
        await().until(() -> cluster.log().stream().anyMatch(command -> command.startsWith("SESSION.RESUME")));
        client.close();
        assertThatThrownBy(() -> Patience.get(connecting)).hasMessageContaining("CLOSED");
    }

    @Test
    void opensItsSessionAtANodeOfAnOlderRelease() throws Exception {
        AtomicInteger openings = new AtomicInteger();
        cluster.refuse(command -> command.equals("SESSION.OPEN") && openings.incrementAndGet() == 1
                ? "ERR wrong number of arguments"
                : null);
        lead(cluster.config());
        client.setSlot(0, "text");
        assertThat(cluster.log())
                .anyMatch(command -> command.endsWith(" SESSION.OPEN default 60000"))
                .anyMatch(command -> command.endsWith(" SETSLOT default 0 text"));
    }
}
