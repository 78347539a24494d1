package io.raftkv.kvserver.shard;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.shard.state.ShardStateMachine;
import io.raftkv.raft.RaftGroup;
import io.raftkv.raft.session.SessionMachine;
import io.raftkv.raft.sim.Client;
import io.raftkv.raft.sim.Report;
import io.raftkv.raft.sim.Service;
import io.raftkv.raft.sim.Simulator;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Simulates a replica whose data is damaged, and checks that a replica reports the difference. {@link TransferSimulationTest} checks that equal
 * replicas report none.
 */
@Tag("full")
@Tag("simulation")
class DamagedReplicaSimulationTest {
    private static final Pattern DIFFERENCE = Pattern.compile(".* differs from that of the leader at entry (\\d+);.*");
    private static final AtomicLong REPORTED = new AtomicLong();

    /** Adds a key to one replica in each run. */
    private static final class DamagingWorkload extends TransferWorkload {
        private static final long DAMAGED_AFTER_SECONDS = 10;

        /** The last entry of the replica before the damage. */
        private final List<Long> damaged = new ArrayList<>();

        private boolean isReported;

        @Override
        public Service<Call> service(RaftGroup group, SessionMachine machine) {
            ShardStateMachine state = state(machine);
            group.loop().schedule(TimeUnit.SECONDS.toNanos(DAMAGED_AFTER_SECONDS), () -> {
                long index = state.log().lastIndex();
                // A replica on disk would soon restart from a checkpoint without the damage.
                if (damaged.isEmpty() && index > 0 && state.durableState() == null) {
                    damaged.add(index);
                    state.engine().begin(0, index, state.engine().lastTimeMs()).set(Key.of("damage"), new byte[1]);
                }
            });
            return super.service(group, machine);
        }

        @Override
        public Call next(Client client) {
            return client.random().nextInt(4) == 0 ? new Call("", SimulatedShard.MARK) : super.next(client);
        }

        /** The simulator would find the difference at once. */
        @Override
        public long hash(SessionMachine machine) {
            return 0;
        }

        @Override
        public void check(SessionMachine machine) {
            String difference = state(machine).difference();
            if (difference == null) {
                return;
            }
            Matcher matcher = DIFFERENCE.matcher(difference);
            assertThat(matcher.matches()).as(difference).isTrue();
            assertThat(damaged).singleElement().satisfies(index -> assertThat(index)
                    .isLessThan(Long.parseLong(matcher.group(1))));
            if (!isReported) {
                isReported = true;
                REPORTED.incrementAndGet();
            }
        }
    }

    @Test
    void aDifferenceIsReportedWithItsPlaceInTheLog() throws Exception {
        Report report = Simulator.of(DamagingWorkload::new, DamagedReplicaSimulationTest.class)
                .run(12);
        System.out.println("runs in which a damaged replica was found: " + REPORTED + " of " + report.runs());
        // A replica that restarts from an older snapshot is not damaged any more.
        assertThat(REPORTED.get()).isGreaterThan(report.runs() / 3);
    }
}
