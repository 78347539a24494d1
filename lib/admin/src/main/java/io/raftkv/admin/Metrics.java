package io.raftkv.admin;

import io.prometheus.metrics.model.snapshots.ClassicHistogramBuckets;
import io.prometheus.metrics.model.snapshots.CounterSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import io.prometheus.metrics.model.snapshots.HistogramSnapshot;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricSnapshot;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import io.raftkv.raft.DurationHistogram;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Collects the values for one reply of a {@link MetricsPage}. The names are those that Prometheus shows. A metric with labels has one
 * call for each value.
 *
 * <pre>{@code
 * metrics.gauge("raftkv_replicas", "The replicas of this server, by state.", 5, "state", "follower");
 * }</pre>
 *
 * <p>Threads: one.
 */
public final class Metrics {
    private static final String TOTAL = "_total";

    private final Map<String, GaugeSnapshot.Builder> gauges = new LinkedHashMap<>();
    private final Map<String, CounterSnapshot.Builder> counters = new LinkedHashMap<>();
    private final Map<String, HistogramSnapshot.Builder> histograms = new LinkedHashMap<>();

    /**
     * Adds a value that can go up and down.
     *
     * @param labels names and values in turn
     */
    public void gauge(String name, String help, double value, String... labels) {
        gauges.computeIfAbsent(name, added -> GaugeSnapshot.builder().name(name).help(help))
                .dataPoint(GaugeSnapshot.GaugeDataPointSnapshot.builder()
                        .value(value)
                        .labels(Labels.of(labels))
                        .build());
    }

    /**
     * Adds a value that only grows, until the process restarts.
     *
     * @param name ends with {@code _total}
     */
    public void counter(String name, String help, double value, String... labels) {
        if (!name.endsWith(TOTAL)) {
            throw new IllegalArgumentException("the name of the counter " + name + " must end with " + TOTAL);
        }
        String base = name.substring(0, name.length() - TOTAL.length()); // The format adds the ending again.
        counters.computeIfAbsent(
                        name, added -> CounterSnapshot.builder().name(base).help(help))
                .dataPoint(CounterSnapshot.CounterDataPointSnapshot.builder()
                        .value(value)
                        .labels(Labels.of(labels))
                        .build());
    }

    /** Adds durations. */
    public void histogram(String name, String help, DurationHistogram durations, String... labels) {
        histogram(name, help, DurationHistogram.limits(), durations.counts(), durations.seconds(), labels);
    }

    /**
     * Adds values in buckets.
     *
     * @param limits of the buckets; the last one is infinite
     * @param counts the number of values in each bucket
     * @param sum of all values
     */
    public void histogram(String name, String help, double[] limits, long[] counts, double sum, String... labels) {
        histograms
                .computeIfAbsent(
                        name, added -> HistogramSnapshot.builder().name(name).help(help))
                .dataPoint(HistogramSnapshot.HistogramDataPointSnapshot.builder()
                        .classicHistogramBuckets(ClassicHistogramBuckets.of(limits, counts))
                        .sum(sum)
                        .labels(Labels.of(labels))
                        .build());
    }

    MetricSnapshots snapshots() {
        List<MetricSnapshot> all = new ArrayList<>();
        gauges.values().forEach(gauge -> all.add(gauge.build()));
        counters.values().forEach(counter -> all.add(counter.build()));
        histograms.values().forEach(histogram -> all.add(histogram.build()));
        return new MetricSnapshots(all);
    }
}
