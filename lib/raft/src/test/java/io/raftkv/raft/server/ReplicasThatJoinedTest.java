package io.raftkv.raft.server;

import static io.raftkv.raft.server.TestCluster.GROUP;
import static io.raftkv.raft.server.TestCluster.get;
import static io.raftkv.raft.server.TestCluster.until;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.raft.RaftException;
import io.raftkv.raft.RaftGroup;
import io.raftkv.raft.ReplicaId;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.TreeSet;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Replicas that joined later keep their ids, even if their logs are damaged. */
class ReplicasThatJoinedTest {
    @TempDir
    Path folder;

    private TestCluster cluster;
    private long version;

    @BeforeEach
    void start() throws IOException {
        cluster = new TestCluster(folder);
        for (long id = 1; id <= 3; id++) {
            cluster.start(id, 1, 2, 3);
        }
        for (long id = 1; id <= 3; id++) {
            cluster.open(id);
        }
        cluster.add();
    }

    @AfterEach
    void close() throws IOException {
        cluster.close();
    }

    private void changeTo(ReplicaId... voters) {
        TreeSet<ReplicaId> wanted = new TreeSet<>(List.of(voters));
        until(() -> {
            try {
                RaftGroup leader = cluster.leader();
                if (!leader.status().configuration().voters().equals(wanted)) {
                    get(leader.changeMembers(wanted, ++version));
                }
                return true;
            } catch (CompletionException again) {
                assertThat(again).hasCauseInstanceOf(RaftException.class);
                return false;
            }
        });
    }

    private void recovers(ReplicaId expected) throws IOException {
        cluster.add();
        long id = expected.server();
        until(() -> cluster.sums.get(id).sum() == cluster.sums.get(1L).sum());
        cluster.stop(id);
        cluster.damage(id);
        cluster.add();

        cluster.start(id, id == 4 ? new long[0] : new long[] {1, 2, 3});
        RaftGroup opened = cluster.open(id);

        assertThat(opened.self()).isEqualTo(expected);
        until(() -> !opened.status().isRecovering()
                && cluster.sums.get(id).sum() == cluster.sums.get(1L).sum());
        assertThat(opened.status().configuration().voters()).contains(expected);
    }

    @Test
    void aServerThatJoinedLaterRecoversFromDamageUnderItsId() throws IOException {
        ReplicaId joined = new ReplicaId(4, 1);
        cluster.groups.put(4L, cluster.start(4).joinGroup(GROUP, 1, cluster.sums.get(4L)));
        changeTo(new ReplicaId(1, 1), new ReplicaId(2, 1), joined);
        recovers(joined);
    }

    @Test
    void aFounderThatWasRemovedAndAddedAgainRecoversFromDamageUnderItsNewId() throws IOException {
        changeTo(new ReplicaId(1, 1), new ReplicaId(2, 1));
        RaftServer server = cluster.servers.get(3L);
        get(server.node().dropGroup(GROUP));
        ReplicaId again = new ReplicaId(3, 2);
        cluster.sums.put(3L, new Sum());
        cluster.groups.put(3L, server.joinGroup(GROUP, 2, cluster.sums.get(3L)));
        changeTo(new ReplicaId(1, 1), new ReplicaId(2, 1), again);
        recovers(again);
    }
}
