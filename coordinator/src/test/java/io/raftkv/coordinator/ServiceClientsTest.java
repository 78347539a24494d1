package io.raftkv.coordinator;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftkv.callback.ClientConfig;
import io.raftkv.callback.CoordinatorClient;
import io.raftkv.callback.Leadership;
import io.raftkv.callback.RaftCallBack;
import io.raftkv.callback.RaftClient;
import io.raftkv.callback.RaftClientImp;
import io.raftkv.testkit.Patience;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Services with the client library at a real node. */
@Timeout(180)
class ServiceClientsTest {
    @TempDir
    private Path folder;

    private final List<Member> members = new ArrayList<>();
    private TestCluster cluster;

    private final class Member implements RaftCallBack {
        final List<String> told = new CopyOnWriteArrayList<>();
        final RaftClient client = new RaftClient(this);

        Member() {
            members.add(this);
        }

        @Override
        public void onBecomeLeader(RaftClientImp leader) {
            told.add("leader");
        }

        @Override
        public void onSelectLeaderFailed(RaftClientImp loser) {
            told.add("not elected");
        }

        @Override
        public void onLeaderFailed(int epoch) {
            told.add("failed " + epoch);
        }

        @Override
        public void onMemberJoin(int idx, String address) {
            told.add("join " + idx + " " + address);
        }

        @Override
        public void onMemberLeave(String address) {
            told.add("leave " + address);
        }

        @Override
        public void onSessionLost(String why) {
            told.add("lost");
        }

        void receives(String... expected) {
            await().untilAsserted(() -> assertThat(told).containsExactly(expected));
        }
    }

    @BeforeEach
    void start() {
        cluster = new TestCluster(folder, 1).startAll();
    }

    @AfterEach
    void close() {
        System.clearProperty("raftkv.config");
        members.forEach(member -> member.client.close());
        cluster.close();
    }

    private Member connected() {
        Member member = new Member();
        member.client.connect(cluster.clientConfig());
        return member;
    }

    private void nameTheFile() throws IOException {
        Path file = Files.writeString(
                folder.resolve("clients.xml"), """
                <?xml version="1.0" encoding="UTF-8"?>
                <hosts><host><ip>%s</ip></host><sessionTimeoutMs>60000</sessionTimeoutMs></hosts>
                """.formatted(cluster.address(0)).indent(3));
        System.setProperty("raftkv.config", file.toString());
    }

    @Test
    void connectReplacesTheSessionOfAnEarlyRequest() throws IOException {
        nameTheFile();
        Member member = new Member();
        member.client.setSlot(0, "in the default service");
        member.client.connect(cluster.clientConfig().withService("orders"));
        assertThat(member.client.getCurrentSlot()).isEmpty();
        assertThat(member.client.coordinator().alive("default")).isEmpty();
    }

    @Test
    void ofSeveralThreadsOneJoins() throws IOException {
        nameTheFile();
        Member watcher = connected();
        Member member = new Member();
        IntStream.range(0, 8)
                .mapToObj(idx -> CompletableFuture.runAsync(
                        () -> member.client.setSlot(idx, "host:1"), task -> new Thread(task).start()))
                .toList()
                .forEach(CompletableFuture::join);
        watcher.client.electLeader(1);
        await().until(() -> watcher.told.contains("leader"));
        assertThat(watcher.told).hasSize(2);
    }

    @Test
    void aProgramNeedsNeitherConnectNorJoin() throws IOException {
        nameTheFile();
        Member first = new Member();
        Member second = new Member();
        first.client.setSlot(0, "host:1");
        second.client.electLeader(1);
        second.receives("leader");
        second.client.setSlot(1, "host:2");
        second.client.setSlot(5, "no address");
        connected().client.setSlot(6, "after connect, this does not join");
        assertThat(first.client.getCurrentAlive()).containsExactly("host:1", "host:2");
        second.client.close();
        first.receives("join 1 host:2", "leave host:2", "failed 1");
    }

    @Test
    void aClientOfAnEarlierClusterTakesNoSessionOfTheNewOne() {
        long old = connected().client.sessionId();
        Member survivor = connected();
        cluster.stop(0);
        cluster.emptyFolder(0);
        cluster.startAll();
        for (int i = 0; i < 3; i++) {
            connected();
        }
        survivor.receives("lost");
        try (CoordinatorClient raw = cluster.client()) {
            assertThatThrownBy(() -> Patience.get(raw.call("SESSION.RESUME", "default", "" + old, "0")))
                    .hasMessageContaining("SESSIONEXPIRED");
        }
    }

    @Test
    void everyMemberSeesWhoLeads() {
        Member early = connected();
        Member leader = connected();
        leader.client.electLeader(3);
        leader.receives("leader");
        Leadership expected = new Leadership(3, leader.client.sessionId());
        assertThat(connected().client.leadership()).isEqualTo(expected);
        await().until(() -> early.client.leadership().equals(expected));
    }

    @Test
    void aClientWhoseSessionHasEndedUnnoticedWritesNoSlot() throws Exception {
        Member zombie = new Member();
        ClientConfig rareHeartbeats = cluster.clientConfig().withSessionTimeoutMs(600_000);
        zombie.client.connect(rareHeartbeats);
        try (CoordinatorClient raw = cluster.client()) {
            Patience.get(raw.call("SESSION.CLOSE", "" + zombie.client.sessionId()));
            assertThatThrownBy(() -> zombie.client.setSlot(0, "zombie")).hasMessageStartingWith("SESSIONEXPIRED");
            assertThat(raw.slots("default")).isEmpty();
            assertThat(Patience.get(raw.call("SESSION.OPEN", "default", "0")).asList())
                    .as("the reply without WITHLEADER")
                    .hasSize(2);
        }
    }
}
