package io.raftkv.raft;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

class ConfigurationTest {
    private static SortedSet<ReplicaId> replicas(long... servers) {
        SortedSet<ReplicaId> replicas = new TreeSet<>();
        for (long server : servers) {
            replicas.add(new ReplicaId(server, 1));
        }
        return replicas;
    }

    /** Each replica has reached the number of its server. */
    private static long reached(SortedSet<ReplicaId> voters, SortedSet<ReplicaId> oldVoters) {
        return new Configuration(voters, oldVoters, replicas(100, 101, 102), 0).reachedByQuorum(ReplicaId::server);
    }

    @Test
    void aMajorityOfTheVotersReachesTheLowerMiddleValue() {
        assertThat(reached(replicas(), replicas())).isZero();
        assertThat(reached(replicas(5), replicas())).isEqualTo(5);
        assertThat(reached(replicas(5, 6), replicas())).isEqualTo(5);
        assertThat(reached(replicas(1, 5, 9), replicas())).isEqualTo(5);
        assertThat(reached(replicas(1, 5, 6, 9), replicas())).isEqualTo(5);
        assertThat(reached(replicas(1, 2, 5, 6, 9), replicas())).isEqualTo(5);
    }

    @Test
    void aJointConfigurationNeedsBothMajorities() {
        assertThat(reached(replicas(1, 5, 9), replicas(6, 7, 8))).isEqualTo(5);
        assertThat(reached(replicas(6, 7, 8), replicas(1, 5, 9))).isEqualTo(5);
    }

    @Test
    void theOrderOfTheCallersSetsHasNoEffect() {
        SortedSet<ReplicaId> reversed = new TreeSet<>(replicas(1, 2, 3)).descendingSet();
        Configuration first = new Configuration(reversed, replicas(), replicas(), 0);
        assertThat(first).isEqualTo(Configuration.of(replicas(1, 2, 3)));

        SortedMap<Long, Long> retired = new TreeMap<>(Map.of(4L, 1L, 5L, 1L)).descendingMap();
        Configuration later = new Configuration(reversed, reversed, reversed, 1, retired, 0, first.origin());
        assertThat(List.of(later.voters(), later.oldVoters(), later.learners()))
                .allSatisfy(set -> assertThat(set).containsExactlyElementsOf(replicas(1, 2, 3)));
        assertThat(later.retired().keySet()).containsExactly(4L, 5L);
        assertThat(new MembershipGoal(new TreeSet<>(List.of(1L, 2L)).descendingSet(), 1).servers())
                .containsExactly(1L, 2L);
    }
}
