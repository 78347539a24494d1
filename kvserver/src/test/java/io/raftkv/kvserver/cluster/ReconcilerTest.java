package io.raftkv.kvserver.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.config.HostPort;
import io.raftkv.kvserver.apply.AnswerCodec;
import io.raftkv.kvserver.apply.Ownership;
import io.raftkv.kvserver.apply.SlotEntries;
import io.raftkv.kvserver.resources.ServerMemory;
import io.raftkv.kvserver.shard.FakeGroup;
import io.raftkv.kvserver.shard.ShardGroup;
import io.raftkv.kvserver.shard.state.ShardStateMachine;
import io.raftkv.protocol.ShardMap;
import io.raftkv.protocol.SlotLayout;
import io.raftkv.protocol.SlotRange;
import io.raftkv.raft.Bytes;
import io.raftkv.raft.Completion;
import io.raftkv.raft.Configuration;
import io.raftkv.raft.RaftException;
import io.raftkv.raft.ReplicaId;
import io.raftkv.raft.session.SessionExpiry;
import io.raftkv.raft.session.SessionMachine;
import io.raftkv.raft.sim.world.DirectEventLoop;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class ReconcilerTest {
    private final ServerMemory memory = new ServerMemory(1 << 30, 1 << 30);
    private final ShardTable table = new ShardTable(FakeGroup.SELF.server(), new HostPort("127.0.0.1", 7001));
    private final List<String> rounds = new ArrayList<>();
    private final Reconciler reconciler = new Reconciler(
            table,
            (server, command) -> new CompletableFuture<>(),
            () -> rounds.add("soon"),
            () -> rounds.add("after a pause"));
    private FakeGroup group;
    private ShardGroup shard;

    /** Opens a shard on three servers that this server leads. The map names two of them. */
    @BeforeEach
    void open() {
        want(2, ":7001", ":7002");
        ShardStateMachine state = new ShardStateMachine(null);
        SessionMachine sessions = new SessionMachine(state, AnswerCodec.INSTANCE);
        group = new FakeGroup(1L << 32, new DirectEventLoop(), sessions);
        shard = new ShardGroup(
                group, state, sessions, table, memory, (changed, before) -> {}, SessionExpiry.DEFAULT_TTL_MS);
        table.add(shard);
        shard.start();
    }

    private void want(long version, String... addresses) {
        TreeMap<String, Long> servers = new TreeMap<>();
        servers.put("127.0.0.1:7001", FakeGroup.SELF.server());
        servers.put("127.0.0.1:7002", FakeGroup.OTHER.server());
        servers.put("127.0.0.1:7003", 0x3333L);
        TreeMap<Integer, List<String>> groups = new TreeMap<>();
        groups.put(1, List.of(addresses));
        ClusterFiles.fill(table, "c", new ShardMap(version, List.of(1), groups), servers, List.of());
    }

    @Test
    void startsTheNextStepAtOnceAfterAChange() {
        reconciler.round(true);
        assertThat(rounds).containsExactly("soon");
    }

    @Test
    void beginsNoMoveByAMapThatMayBeOutdated() {
        assertThat(reconciler.round(false)).isFalse();
        assertThat(rounds).isEmpty();
    }

    @Test
    void continuesAMoveByAMapThatMayBeOutdated() {
        Configuration before = group.status().configuration();
        ReplicaId learner = new ReplicaId(0x4444L, 2);
        group.become(before.next(before.voters(), new TreeSet<>(), new TreeSet<>(List.of(learner)), 2));
        reconciler.round(false);
        assertThat(rounds).containsExactly("soon");
    }

    /** While an abort is being committed, the group refuses further changes at once. */
    @Test
    void retriesARefusedChangeAfterAPause() {
        group.failWith(() -> new RaftException.Busy("another change is under way", 500));
        reconciler.round(true);
        assertThat(rounds).containsExactly("after a pause");
        group.failWith(null);
        reconciler.round(true);
        assertThat(rounds).containsExactly("after a pause", "soon");
    }

    @Test
    void startsTheNextStepAfterAPauseAfterAnAbort() {
        group.keepBack();
        reconciler.round(true);
        want(3, ":7001");
        reconciler.round(true);
        assertThat(rounds).containsExactly("after a pause");
    }

    @Test
    void movesNoShardWhileItsBatchIsOnItsWay() {
        TreeMap<Integer, List<String>> groups =
                new TreeMap<>(table.state().map().groups());
        table.update(state -> state.withMap(new ShardMap(3, List.of(1, 1), groups, SlotLayout.founding(1))));
        ShardStateMachine state = new ShardStateMachine(null, Ownership.first(1, 1));
        SessionMachine sessions = new SessionMachine(state, AnswerCodec.INSTANCE);
        FakeGroup ofTarget = new FakeGroup(1L << 32 | 1, new DirectEventLoop(), sessions);
        ShardGroup target = new ShardGroup(
                ofTarget, state, sessions, table, memory, (changed, before) -> {}, SessionExpiry.DEFAULT_TTL_MS);
        table.add(target);
        target.start();
        apply(SlotEntries.detach(1, new SlotRange(100, 200, 1, 3)));

        assertThat(reconciler.round(true)).isFalse();
        assertThat(rounds).isEmpty();

        apply(SlotEntries.drop(shard.ownership().outgoing().id()));
        reconciler.round(true);
        assertThat(rounds).containsExactly("soon", "soon");
    }

    private void apply(Bytes command) {
        group.propose(command, new Completion() {
            @Override
            public void succeeded(Object result) {}

            @Override
            public void failed(RaftException failure) {
                throw new AssertionError(failure);
            }
        });
    }

    @Test
    void describesWhichReplicasReceiveDataAndHowManyFollow() {
        Configuration alone = Configuration.of(List.of(FakeGroup.SELF));
        ReplicaId next = new ReplicaId(FakeGroup.OTHER.server(), 2);
        want(3, ":7001", ":7002");
        group.become(alone.next(alone.voters(), new TreeSet<>(), new TreeSet<>(List.of(next)), 3));
        assertThat(Reconciler.waitsFor(table, shard)).isEqualTo("moving: 127.0.0.1:7002 has nothing yet");
        want(3, ":7001", ":7002", ":7003");
        assertThat(Reconciler.waitsFor(table, shard)).isEqualTo("moving: 127.0.0.1:7002 has nothing yet; then 1 more");
    }
}
