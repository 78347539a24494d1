package io.raftkv.kvserver.reopen;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.config.HostPort;
import io.raftkv.kvserver.apply.AnswerCodec;
import io.raftkv.kvserver.cluster.ClusterFiles;
import io.raftkv.kvserver.cluster.ShardTable;
import io.raftkv.kvserver.resources.ReplicaRoom;
import io.raftkv.kvserver.resources.ServerMemory;
import io.raftkv.kvserver.shard.FakeGroup;
import io.raftkv.kvserver.shard.ShardGroup;
import io.raftkv.kvserver.shard.state.ShardStateMachine;
import io.raftkv.protocol.ShardMap;
import io.raftkv.raft.MemoryState;
import io.raftkv.raft.session.SessionExpiry;
import io.raftkv.raft.session.SessionMachine;
import io.raftkv.raft.sim.world.DirectEventLoop;
import io.raftkv.testkit.Patience;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("full")
class ClosedReplicasTest {
    private static final String SELF = "127.0.0.1:7001";

    private final ServerMemory memory = new ServerMemory(100 << 20, 128 << 20);
    private final ShardTable table = new ShardTable(FakeGroup.SELF.server(), HostPort.parse(SELF));

    /** Such a write would close the followers, which have both shards. */
    @Test
    void noWriteOfAnotherShardGetsTheRoomOfAReplicaThatReturns() throws Exception {
        ShardGroup closed = addClosedReplica();
        long before = allowedBytes();

        assertThat(allowedBytesWhileOpening()).isLessThan(before - closed.neededBytes());
    }

    @Test
    void theSameHoldsForAReplicaThatOpensWithoutAMarginBesideAnAbsentOne() throws Exception {
        ShardGroup closed = addClosedReplica();
        new ReplicaRoom(memory, () -> false).count(memory.bytesUntilExhausted() - closed.neededBytes(), 0, 0);
        memory.countAbsent(() -> 40 << 20, true);
        long before = allowedBytes();

        assertThat(allowedBytesWhileOpening()).isLessThanOrEqualTo(before);
    }

    private long allowedBytesWhileOpening() throws Exception {
        CompletableFuture<Long> whileOpening = new CompletableFuture<>();
        ClosedReplicas replicas = new ClosedReplicas(
                table,
                memory,
                null,
                (old, discard) -> whileOpening.complete(allowedBytes()),
                whileOpening::completeExceptionally);
        try {
            replicas.closed();
            return Patience.get(whileOpening);
        } finally {
            replicas.close();
        }
    }

    private long allowedBytes() {
        return memory.allowance(MemoryState.FREE, 0, 0).bytes();
    }

    private ShardGroup addClosedReplica() {
        ShardMap map = new ShardMap(2, List.of(1), new TreeMap<>(Map.of(1, List.of(SELF))));
        ClusterFiles.fill(table, "c", map, new TreeMap<>(Map.of(SELF, FakeGroup.SELF.server())), List.of());
        ShardStateMachine state = new ShardStateMachine(null);
        SessionMachine sessions = new SessionMachine(state, AnswerCodec.INSTANCE);
        FakeGroup group = new FakeGroup(1L << 32, new DirectEventLoop(), sessions);
        ShardGroup shard = new ShardGroup(
                group, state, sessions, table, memory, (changed, view) -> {}, SessionExpiry.DEFAULT_TTL_MS);
        group.reportClosedForMemory();
        state.dropData();
        table.add(shard);
        return shard;
    }
}
