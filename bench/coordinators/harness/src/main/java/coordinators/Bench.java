package coordinators;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.StringJoiner;
import java.util.concurrent.TimeUnit;
import java.util.function.ToDoubleFunction;
import java.util.stream.Stream;

/**
 * Measures one running system: {@code Bench <class> <addresses> <warm-up s> <s per node> <results file> <test>...}.
 *
 * <p>A request costs more at a follower than at the leader, so the nodes take turns. The turns are short, so that a
 * drift of the machine or of the JIT compiler affects all nodes alike.
 *
 * <p>Threads: the main thread.
 */
public final class Bench {
    private final Cluster cluster;
    private final int warmUpTurns;
    private final int turnsPerNode;
    private final Path results;
    /** True until the first measurement, which gets a longer warm-up: four JVMs compile their common code in it. */
    private boolean isCold = true;

    private Bench(Cluster cluster, int warmUpTurns, int turnsPerNode, Path results) {
        this.cluster = cluster;
        this.warmUpTurns = warmUpTurns;
        this.turnsPerNode = turnsPerNode;
        this.results = results;
    }

    public static void main(String[] args) {
        try {
            Cluster cluster = (Cluster)
                    Class.forName(args[0]).getConstructor(List.class).newInstance(List.of(args[1].split(",")));
            awaitLeader(cluster);
            cluster.createKeys();
            Bench bench = new Bench(cluster, Integer.parseInt(args[2]), Integer.parseInt(args[3]), Path.of(args[4]));
            for (String test : List.of(args).subList(5, args.length)) {
                bench.run(test);
            }
        } catch (Throwable e) {
            exit(e);
        }
        System.exit(0);
    }

    /** Ends the process, which the threads of a client library would keep alive. The script logs standard error. */
    public static void exit(Throwable failure) {
        System.out.println("failed: " + failure);
        failure.printStackTrace();
        System.exit(1);
    }

    /** Blocks until all nodes reply and one of them leads, and returns that node. */
    public static int awaitLeader(Cluster cluster) throws InterruptedException {
        long start = System.nanoTime();
        Exception last = null;
        while (System.nanoTime() - start < TimeUnit.SECONDS.toNanos(2 * Replies.PATIENCE_SECONDS)) {
            try {
                List<Integer> leaders = new ArrayList<>();
                for (int node = 0; node < Cluster.NODES; node++) {
                    if (cluster.isLeader(node)) {
                        leaders.add(node);
                    }
                }
                if (leaders.size() == 1) {
                    return leaders.get(0);
                }
            } catch (Exception e) {
                last = e;
            }
            Thread.sleep(200);
        }
        throw new IllegalStateException("the nodes did not form a cluster; last error: " + last, last);
    }

    private void run(String test) throws Exception {
        switch (test) {
            case "writes" -> {
                // The heavier load runs first: it also warms up the code of the lighter one.
                measure("writes/s, 50 in flight", "%.0f", Bench::mean, Throughput.writes(cluster, Cluster.KEYS));
                measure("writes/s, 1 in flight", "%.0f", Bench::mean, Throughput.writes(cluster, 1));
            }
            case "reads" ->
                measure("linearizable reads/s, 50 in flight", "%.0f", Bench::mean, Throughput.reads(cluster, 50));
            case "handover" -> measure("handover, median ms", "%.2f", Bench::median, new Handover(cluster));
            case "watchers" ->
                measure("notifying 1,000 watchers, median ms", "%.2f", Bench::median, new FanOut(cluster, 1000));
            default -> throw new IllegalArgumentException("there is no test " + test);
        }
    }

    private void measure(String title, String format, ToDoubleFunction<List<Double>> summary, Measurement measurement)
            throws Exception {
        List<List<Double>> byNode = Stream.<List<Double>>generate(ArrayList::new)
                .limit(Cluster.NODES)
                .toList();
        int warmUp = isCold ? 3 * warmUpTurns : warmUpTurns;
        isCold = false;
        try (measurement) {
            for (int turn = -warmUp; turn < turnsPerNode * Cluster.NODES; turn++) {
                int node = Math.floorMod(turn, Cluster.NODES);
                List<Double> samples = measurement.turn(node);
                // The log shows whether the warm-up, the negative turns, was long enough.
                System.err.printf(
                        Locale.ROOT, "%s: turn %d, node %d: %.2f%n", title, turn, node, summary.applyAsDouble(samples));
                if (turn >= 0) {
                    byNode.get(node).addAll(samples);
                }
            }
        }
        int leader = awaitLeader(cluster);
        StringJoiner nodes = new StringJoiner(", ");
        for (int node = 0; node < Cluster.NODES; node++) {
            String role = node == leader ? "leader " : "follower ";
            nodes.add(role + String.format(Locale.ROOT, format, summary.applyAsDouble(byNode.get(node))));
        }
        List<Double> all = byNode.stream().flatMap(List::stream).toList();
        String figure = String.format(Locale.ROOT, format, summary.applyAsDouble(all));
        report(results, cluster, title, figure, nodes + "; " + all.size() + " samples");
    }

    /** Prints a result, and appends it to the file from which the script makes the table. */
    public static void report(Path results, Cluster cluster, String title, String figure, String details)
            throws IOException {
        String system = cluster.getClass().getSimpleName();
        System.out.printf("%-10s %-36s %8s   (%s)%n", system, title, figure, details);
        Files.writeString(results, String.join("\t", system, title, figure, details) + "\n", StandardOpenOption.APPEND);
    }

    private static double mean(List<Double> samples) {
        return samples.stream().mapToDouble(Double::doubleValue).average().orElseThrow();
    }

    private static double median(List<Double> samples) {
        List<Double> sorted = samples.stream().sorted().toList();
        return (sorted.get((sorted.size() - 1) / 2) + sorted.get(sorted.size() / 2)) / 2;
    }
}
