package io.raftkv.raft.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.raft.Configuration;
import io.raftkv.raft.GroupStatus.Role;
import io.raftkv.raft.RaftOptions;
import io.raftkv.raft.ReplicaId;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.random.RandomGenerator;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** Tests leases with clocks that differ, and random time-outs. Scenarios have one clock, and no random numbers. */
class LeaseTest {
    private static final long START = 1_000_000_000L;

    private record Flight(int from, int to, Message message) {}

    /** Three replicas with a clock each. Messages and writes take no time. */
    private static final class Group {
        private final List<RaftCore> cores = new ArrayList<>();
        private final ArrayDeque<Flight> network = new ArrayDeque<>();
        private final double[] rates;
        private long elapsedNanos;

        /** @param rates how fast the clocks run; 1 is right */
        Group(RandomGenerator random, double... rates) {
            this.rates = rates;
            Configuration genesis = Configuration.of(LongStream.rangeClosed(1, rates.length)
                            .mapToObj(Group::id)
                            .toList())
                    .withLease(600);
            for (int i = 0; i < rates.length; i++) {
                cores.add(new RaftCore(
                        1, id(i + 1), new RaftOptions(), random, RaftCore.Recovered.fresh(genesis), START));
            }
        }

        private static ReplicaId id(long server) {
            return new ReplicaId(server, 1);
        }

        long clock(int replica) {
            return START + (long) (elapsedNanos * rates[replica]);
        }

        /** Lets time pass until the next timer of a replica. */
        void awaitTimer(int replica) {
            long deadline = cores.get(replica).nextDeadlineNanos();
            elapsedNanos = Math.max(elapsedNanos, (long) Math.ceil((deadline - START) / rates[replica]));
        }

        void step(int replica, Input input) {
            for (Input next : List.of(input, new Input.Flush(Set.of()))) {
                for (Effect effect : cores.get(replica).step(clock(replica), next)) {
                    if (effect instanceof Effect.Persist persist) {
                        step(replica, new Input.Persisted(persist.sequence()));
                    } else if (effect instanceof Effect.Send send) {
                        network.add(new Flight(replica, (int) send.to().server() - 1, send.message()));
                    }
                }
            }
        }

        /** Fires the next timer of a replica, and delivers all messages that follow. */
        void tick(int replica) {
            awaitTimer(replica);
            step(replica, new Input.Tick());
            while (!network.isEmpty()) {
                Flight flight = network.remove();
                step(flight.to(), new Input.Receive(id(flight.from() + 1L), flight.message()));
            }
        }

        /** Replica 0 is elected and gets a lease. Then its links break. */
        void loseLeaderWithLease() {
            while (cores.get(0).role() != Role.LEADER) {
                tick(0);
            }
            tick(0);
            assertThat(cores.get(0).holdsLease(clock(0))).isTrue();
            for (int replica = 1; replica < cores.size(); replica++) {
                step(replica, new Input.LinkDown(id(1)));
            }
        }
    }

    @Test
    void aLeaderWithoutFollowersHasNoTimerForHeartbeats() {
        Group group = new Group(() -> 0L, 1);
        RaftCore core = group.cores.get(0);
        while (core.role() != Role.LEADER) {
            group.tick(0);
        }
        group.tick(0);

        assertThat(core.nextDeadlineNanos() - group.clock(0)).isGreaterThanOrEqualTo(600_000_000L);
    }

    /** The lease is a tenth shorter than the promise of the voters, see {@link Lease}. This is what the tenth is for. */
    @Test
    void endsBeforeAnotherElectionIfClocksAreRightWithinFivePercent() {
        assertThat(hasLeaseDuringElection(1, 1)).isFalse();
        assertThat(hasLeaseDuringElection(0.95, 1.05)).isFalse();
        assertThat(hasLeaseDuringElection(0.9, 1.1)).isTrue();
    }

    /** Returns whether the former leader still has a lease when another replica campaigns as early as it may. */
    private static boolean hasLeaseDuringElection(double leaderClock, double voterClock) {
        Group group = new Group(() -> 0L, leaderClock, voterClock, voterClock);
        group.loseLeaderWithLease();
        group.awaitTimer(1);
        return group.cores.get(0).holdsLease(group.clock(0));
    }

    /** The promises of all voters end at the same moment. If all campaigned then, none would get a majority. */
    @Test
    void votersOfALostLeaderCampaignOneAfterTheOther() {
        for (int seed = 0; seed < 20; seed++) {
            Group group = new Group(new Random(seed), 1, 1, 1);
            group.loseLeaderWithLease();
            long first = group.cores.get(1).nextDeadlineNanos();
            long second = group.cores.get(2).nextDeadlineNanos();
            assertThat(first).as("seed " + seed).isNotEqualTo(second);
        }
    }
}
