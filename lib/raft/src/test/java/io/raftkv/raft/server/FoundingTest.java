package io.raftkv.raft.server;

import static io.raftkv.raft.server.TestCluster.GROUP;
import static io.raftkv.raft.server.TestCluster.get;
import static io.raftkv.raft.server.TestCluster.until;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftkv.raft.Bytes;
import io.raftkv.raft.EntryInfo;
import io.raftkv.raft.RaftException;
import io.raftkv.raft.RaftGroup;
import io.raftkv.raft.ReadMode;
import io.raftkv.raft.ReplicaId;
import io.raftkv.raft.ResultCodec;
import io.raftkv.raft.SmallStateMachine;
import io.raftkv.raft.session.SessionMachine;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Founding and reopening as separate calls, exports, and read-only members. */
class FoundingTest {
    @TempDir
    Path folder;

    private TestCluster cluster;

    @BeforeEach
    void prepare() {
        cluster = new TestCluster(folder);
    }

    @AfterEach
    void close() throws IOException {
        cluster.close();
    }

    private RaftGroup found(long id, long sum) throws IOException {
        RaftGroup group = cluster.start(id, id).foundGroup(GROUP, cluster.sums.get(id));
        until(group::isLeader);
        get(group.propose(Sum.add(sum)));
        return group;
    }

    private static SortedSet<ReplicaId> replicas(long... servers) {
        return LongStream.of(servers)
                .mapToObj(id -> new ReplicaId(id, 1))
                .collect(Collectors.toCollection(TreeSet::new));
    }

    @Test
    void aGroupIsFoundedOnceAndNeverByReopening() throws IOException {
        found(1, 7);
        cluster.stop(1);
        RaftServer server = cluster.start(1, 1);

        assertThatThrownBy(() -> server.foundGroup(GROUP, new Sum())).hasMessageContaining("call reopenGroup");
        assertThatThrownBy(() -> server.reopenGroup(GROUP + 1, new Sum()))
                .hasMessageContaining("has no replica of group");
        server.reopenGroup(GROUP, cluster.sums.get(1L));
        until(() -> cluster.sums.get(1L).sum() == 7);
    }

    @Test
    void anExportFoundsAGroupOfOtherServers() throws Exception {
        found(1, 7);
        Path file = folder.resolve("export");
        try (InputStream export = cluster.servers.get(1L).exportSnapshot(GROUP)) {
            Files.copy(export, file);
        }
        Path cut =
                Files.write(folder.resolve("cut"), Arrays.copyOf(Files.readAllBytes(file), (int) Files.size(file) - 1));

        for (long id = 2; id <= 3; id++) {
            RaftServer server = cluster.start(id, 2, 3);
            assertThatThrownBy(() -> server.foundGroup(GROUP, new Sum(), cut)).hasMessageContaining("cut off");
            cluster.groups.put(id, server.foundGroup(GROUP, cluster.sums.get(id), file));
        }
        assertThat(Sum.add(cluster::leader, 1)).isEqualTo(8);
    }

    @Test
    void aReadOnlyMemberReadsAndNeverVotes() throws IOException {
        RaftGroup leader = found(1, 7);
        RaftGroup reader = cluster.start(2, 1).joinGroup(GROUP, 1, cluster.sums.get(2L));

        get(leader.changeMembers(replicas(1), replicas(2), 1));
        until(() -> reader.leader() != null);
        // A read is refused while the new member is far behind. The first one that succeeds must be right.
        long sum = await().ignoreExceptionsMatching(e -> e.getCause() instanceof RaftException.Busy)
                .until(() -> get(reader.read(ReadMode.ANY, cluster.sums.get(2L)::sum)), _ -> true);
        assertThat(sum).isEqualTo(7);
        cluster.stop(2);
        assertThat(get(leader.propose(Sum.add(1)))).isEqualTo(8L);
        assertThat(leader.status().configuration().learners()).isEqualTo(replicas(2));
        assertThatThrownBy(() -> get(leader.changeMembers(replicas(2), replicas(1), 2)))
                .hasMessageContaining("cannot become read-only");
    }

    @Test
    void aRequestForThePresentMembersRefusesOlderOnesAndLeavesItsVersionUnused() throws IOException {
        RaftGroup leader = found(1, 7);
        cluster.start(2, 1).joinGroup(GROUP, 1, cluster.sums.get(2L));

        get(leader.changeMembers(replicas(1), replicas(), 3));
        assertThatThrownBy(() -> get(leader.changeMembers(replicas(1), replicas(2), 2)))
                .hasMessageContaining("use a larger version");
        get(leader.changeMembers(replicas(1), replicas(2), 3));

        get(leader.changeMembers(replicas(1), replicas(2), 5));
        assertThatThrownBy(() -> get(leader.changeMembers(replicas(1, 2), replicas(), 4)))
                .hasMessageContaining("use a larger version");
        get(leader.changeMembers(replicas(1, 2), replicas(), 5));
        assertThat(leader.status().configuration().voters()).isEqualTo(replicas(1, 2));
    }

    @Test
    void commandsThatLookLikeThoseOfSessionsStayBare() throws IOException {
        Bytes command = Bytes.wrap(new byte[] {1, 0, 0, 0, 8});
        List<Bytes> applied = new CopyOnWriteArrayList<>();
        SmallStateMachine machine = new SmallStateMachine() {
            @Override
            public Object apply(EntryInfo entry, Bytes bytes) {
                return applied.add(bytes);
            }

            @Override
            public byte[] save() {
                throw new UnsupportedOperationException();
            }

            @Override
            public void restore(byte[] state) {}
        };
        RaftGroup group = cluster.start(1, 1).openGroup(GROUP, machine);
        until(group::isLeader);
        get(group.propose(command));
        cluster.stop(1);
        RaftServer server = cluster.start(1, 1);

        assertThatThrownBy(() -> server.openGroup(GROUP, new SessionMachine(machine, ResultCodec.BYTES)))
                .hasMessageContaining("addedTo");
        server.openGroup(GROUP, SessionMachine.addedTo(machine, ResultCodec.BYTES));
        until(() -> applied.equals(List.of(command, command)));
    }
}
