package coordinators;

import coordinators.Cluster.Candidacy;
import coordinators.Cluster.Client;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Measures the milliseconds from the resignation of a leader to the callback of its successor. The two clients use
 * neighbouring nodes and swap roles, so all six pairs of different nodes occur.
 *
 * <p>Threads: one.
 */
final class Handover implements Measurement {
    /**
     * Time for a successor to start waiting, which not every library reports. A new watch of etcd needs up to 100 ms
     * to catch up; a shorter time would count that as part of the handover.
     */
    private static final int SETTLE_MS = 200;

    /** Elections that share one such pause. Their handovers happen one at a time. */
    private static final int ELECTIONS = 10;

    /** Time for the last handover to end on all nodes. */
    private static final int PAUSE_MS = 10;

    private final Cluster cluster;

    Handover(Cluster cluster) {
        this.cluster = cluster;
    }

    @Override
    public List<Double> turn(int node) throws Exception {
        try (Client first = cluster.connect(node);
                Client second = cluster.connect((node + 1) % Cluster.NODES)) {
            List<Double> samples = new ArrayList<>();
            List<Candidacy> leaders = enter(first);
            for (Candidacy leader : leaders) {
                Replies.await(leader.elected(), "an election with one candidate");
            }
            long begin = System.nanoTime();
            // An even number of rounds, so that both directions count alike.
            for (int round = 0; round % 2 == 1 || System.nanoTime() - begin < TURN_NANOS; round++) {
                List<Candidacy> successors = enter(round % 2 == 0 ? second : first);
                Thread.sleep(SETTLE_MS);
                for (int i = 0; i < ELECTIONS; i++) {
                    samples.add(handOver(leaders.get(i), successors.get(i)));
                    Thread.sleep(PAUSE_MS);
                }
                leaders = successors;
            }
            for (Candidacy leader : leaders) {
                leader.resignation().close();
            }
            return samples;
        }
    }

    private static List<Candidacy> enter(Client client) throws Exception {
        List<Candidacy> candidacies = new ArrayList<>();
        for (int i = 0; i < ELECTIONS; i++) {
            candidacies.add(client.elect("election-" + i));
        }
        return candidacies;
    }

    private static double handOver(Candidacy leader, Candidacy successor) throws Exception {
        if (successor.elected().isDone()) {
            Replies.await(successor.elected(), "a candidacy");
            throw new IllegalStateException("a candidate was elected before the leader resigned");
        }
        CompletableFuture<Long> end = successor.elected().thenApply(elected -> System.nanoTime());
        long start = System.nanoTime();
        leader.resignation().close();
        return (Replies.await(end, "a handover") - start) / 1e6;
    }
}
