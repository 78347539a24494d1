package io.raftkv.kvserver.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.raftkv.callback.CoordinatorException;
import io.raftkv.config.HostPort;
import io.raftkv.kvserver.apply.AnswerCodec;
import io.raftkv.kvserver.resources.ServerMemory;
import io.raftkv.kvserver.shard.FakeGroup;
import io.raftkv.kvserver.shard.ShardGroup;
import io.raftkv.kvserver.shard.state.ShardStateMachine;
import io.raftkv.protocol.Genesis;
import io.raftkv.protocol.ShardMap;
import io.raftkv.raft.ReplicaId;
import io.raftkv.raft.session.SessionExpiry;
import io.raftkv.raft.session.SessionMachine;
import io.raftkv.raft.sim.world.DirectEventLoop;
import io.raftkv.resp.RespValue;
import io.raftkv.testkit.OwnThread;
import io.raftkv.testkit.Patience;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

class ShardTableTest {
    private static final String SELF = "127.0.0.1:7001";
    private static final String OTHER = "127.0.0.1:7002";
    private static final String THIRD = "127.0.0.1:7003";
    private static final String FOURTH = "127.0.0.1:7004";
    private static final RespValue MOVED = RespValue.error("MOVED 5 " + OTHER);

    private final ServerMemory memory = new ServerMemory(1 << 30, 1 << 30);
    private final ShardTable table = new ShardTable(FakeGroup.SELF.server(), HostPort.parse(SELF));
    private final ShardStateMachine state = new ShardStateMachine(null);
    private final SessionMachine sessions = new SessionMachine(state, AnswerCodec.INSTANCE);
    private final FakeGroup group = new FakeGroup(1L << 32, new DirectEventLoop(), sessions);
    private final ShardGroup shard = new ShardGroup(
            group, state, sessions, table, memory, (changed, before) -> {}, SessionExpiry.DEFAULT_TTL_MS);

    /** Sets the registered leader of the only shard. */
    private void hear(String leader) {
        TreeMap<String, Long> servers = new TreeMap<>();
        servers.put(SELF, FakeGroup.SELF.server());
        servers.put(OTHER, FakeGroup.OTHER.server());
        servers.put(THIRD, 0x3333L);
        servers.put(FOURTH, 0x4444L);
        TreeMap<Integer, List<String>> groups = new TreeMap<>();
        groups.put(1, List.of(SELF, OTHER));
        ClusterFiles.fill(table, "c", new ShardMap(2, List.of(1), groups), servers, List.of());
        table.update(state -> state.withSlot(0, leader));
    }

    /** Moves the shard to another server, while the coordinator still names the former leader. */
    private void moveWhileTheCoordinatorNames(String leaderBefore) {
        hear(leaderBefore);
        table.add(shard);
        shard.start();
        group.lead(FakeGroup.OTHER, 3, false);
        group.leave();
        table.remove(shard);
        assertThat(table.redirect(5)).isEqualTo(MOVED);
        hear(leaderBefore);
        assertThat(table.redirect(5)).isEqualTo(MOVED);
    }

    /** Otherwise clients would get CLUSTERDOWN from the move until the new leader has registered. */
    @Test
    void redirectsClientsToAMovedShardBeforeTheCoordinatorKnowsItsLeader() {
        moveWhileTheCoordinatorNames(SELF);
    }

    @Test
    void forgetsTheLastLeaderOfAReplicaThatWasBehindTheCoordinator() {
        hear(OTHER);
        table.add(shard);
        shard.start();
        group.lead(new ReplicaId(0x3333L, 1), 3, false);
        group.leave();
        table.remove(shard);
        assertThat(table.redirect(5)).isEqualTo(MOVED);
    }

    /** Otherwise the former servers would redirect clients to each other until the new leader has registered. */
    @Test
    void doesNotRedirectClientsToTheLeaderBeforeTheMove() {
        moveWhileTheCoordinatorNames(THIRD);
        hear(FOURTH);
        assertThat(table.redirect(5)).isEqualTo(RespValue.error("MOVED 5 " + FOURTH));
    }

    @Test
    void aFailedRegistrationWarnsUnlessTheServerStops() {
        hear(OTHER);
        table.add(shard);
        shard.start();
        group.lead(FakeGroup.SELF, 3, true);

        assertThat(warningsOfAFailedRegistration(false)).hasSize(1);
        assertThat(warningsOfAFailedRegistration(true)).isEmpty();
    }

    private List<ILoggingEvent> warningsOfAFailedRegistration(boolean isClosing) {
        SlotRegistrar registrar = new SlotRegistrar(table, () -> isClosing);
        assertThat(registrar.leaderChanged(shard)).isTrue();
        Logger logger = (Logger) LoggerFactory.getLogger(SlotRegistrar.class);
        ListAppender<ILoggingEvent> log = new ListAppender<>();
        log.start();
        logger.addAppender(log);
        try {
            assertThat(registrar.registerAll((slot, address, fence) -> {
                        throw new CoordinatorException(CoordinatorException.CLOSED, "the client was closed", false);
                    }))
                    .isFalse();
        } finally {
            logger.detachAppender(log);
        }
        // Servers of other tests may log meanwhile.
        return log.list.stream()
                .filter(line ->
                        line.getThreadName().equals(Thread.currentThread().getName()))
                .toList();
    }

    /** Clients can send commands while the first shard map arrives. */
    @Test
    void repliesWhileTheFirstMapArrives() throws Exception {
        for (int i = 0; i < 2_000; i++) {
            ShardTable fresh = new ShardTable(FakeGroup.SELF.server(), HostPort.parse(SELF));
            assertThat(fresh.redirect(5).errorMessage()).startsWith("CLUSTERDOWN");
            CompletableFuture<Void> client = CompletableFuture.runAsync(
                    () -> {
                        while (fresh.redirect(5).errorMessage().contains("does not know the shards")) {
                            Thread.onSpinWait();
                        }
                    },
                    OwnThread::start);
            ClusterFiles.fill(fresh, "c", new ShardMap(1, List.of(0), new TreeMap<>()), new TreeMap<>(), List.of());
            Patience.get(client);
        }
    }

    @Test
    void ignoresMembersThatAreNoServers() {
        hear(SELF);
        table.setAlive(List.of("worker-1", "", "LocalHost:7002", "a b:1"));
        assertThat(table.isAlive(HostPort.parse(OTHER))).isTrue();
        assertThat(table.isAlive(HostPort.parse(THIRD))).isFalse();
    }

    @Test
    void redirectsClientsIfAShardIsNotOpenYet() {
        hear(SELF);
        assertThat(table.redirect(5)).isEqualTo(MOVED);
    }

    private Topology.Service serviceOfTheShard() {
        return table.topology().shards().get(0).service();
    }

    /** A registered leader may be down, so it does not prove that its shard is served. */
    @Test
    void aShardIsServedOnlyIfItsLeaderAndAMajorityLive() {
        hear(OTHER);
        table.update(state -> state.withGenesis(List.of(new Genesis(
                0,
                1,
                List.of(
                        new Genesis.Voter(FakeGroup.OTHER.server(), 1, OTHER),
                        new Genesis.Voter(0x3333L, 1, THIRD),
                        new Genesis.Voter(0x4444L, 1, FOURTH)),
                0))));
        table.setAlive(List.of(OTHER, THIRD));
        assertThat(serviceOfTheShard()).isEqualTo(Topology.Service.SERVED);
        table.setAlive(List.of(THIRD, FOURTH));
        assertThat(serviceOfTheShard()).isEqualTo(Topology.Service.ELECTING);
        table.setAlive(List.of(OTHER));
        assertThat(serviceOfTheShard()).isEqualTo(Topology.Service.DOWN);
    }

    /** The coordinator names the former leader until the next one has registered. */
    @Test
    void findsNoReplicaForNumbersThatAreNoShards() {
        hear(SELF);
        table.add(shard);
        assertThat(table.group(0)).isSameAs(shard);
        assertThat(table.group(-1)).isNull();
        assertThat(table.group(1L << 32)).isNull();
    }

    @Test
    void aLeaderThatLostItsMajorityRedirectsClients() {
        hear(SELF);
        table.add(shard);
        shard.start();
        assertThat(table.topology().ownerOf(0)).isEqualTo(HostPort.parse(SELF));
        group.lead(null, 3, false);
        table.leaderChanged(shard);
        assertThat(table.topology().ownerOf(0)).isEqualTo(HostPort.parse(OTHER));
        table.setAlive(List.of());
        assertThat(table.topology().ownerOf(0)).isEqualTo(HostPort.parse(OTHER));
    }
}
