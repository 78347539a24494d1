package io.raftkv.overview;

import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * The metrics of one process at one moment: the reply to {@code RKV.METRICS} or {@code COORD.METRICS}. docs/reference/metrics.md describes the
 * names.
 *
 * <pre>{@code
 * double leads = now.get("raftkv_replicas{state=\"leader\"}");
 * double commands = now.since(before).sum("raftkv_commands_total");
 * }</pre>
 *
 * <p>Threads: immutable.
 */
public final class MetricValues {
    /** Stands for a process that has not replied. */
    public static final MetricValues NONE = new MetricValues(new TreeMap<>());

    /** By name and labels, as in the text. */
    private final NavigableMap<String, Double> values;

    private MetricValues(NavigableMap<String, Double> values) {
        this.values = values;
    }

    /** Reads the text format of Prometheus. Lines that are not in this format are ignored. */
    public static MetricValues parse(String text) {
        NavigableMap<String, Double> values = new TreeMap<>();
        text.lines().filter(line -> !line.startsWith("#")).forEach(line -> {
            int blank = line.lastIndexOf(' ');
            if (blank > 0) {
                values.put(line.substring(0, blank), number(line.substring(blank + 1)));
            }
        });
        return new MetricValues(values);
    }

    private static double number(String text) {
        try {
            return Double.parseDouble(text.replace("Inf", "Infinity"));
        } catch (NumberFormatException e) {
            return 0;
        }
    }

    /** Returns one value, or 0 if there is none. The labels are part of the name. */
    public double get(String name) {
        return values.getOrDefault(name, 0.0);
    }

    /** Returns whether the process has reported this value. */
    boolean has(String name) {
        return values.containsKey(name);
    }

    /** Returns the sum over all labels. */
    public double sum(String name) {
        return get(name)
                + labelled(name).values().stream()
                        .mapToDouble(Double::doubleValue)
                        .sum();
    }

    /** Returns the label of a metric that has one label and one value, such as the release; "" if there is none. */
    public String label(String name) {
        return labelled(name).keySet().stream()
                .findFirst()
                .map(MetricValues::valueOf)
                .orElse("");
    }

    /** Returns the values of a metric with one label, by that label. */
    public Map<String, Double> byLabel(String name) {
        Map<String, Double> found = new TreeMap<>();
        labelled(name).forEach((labels, value) -> found.put(valueOf(labels), value));
        return found;
    }

    private static String valueOf(String oneLabel) {
        return oneLabel.replaceFirst(".*=\"(.*)\"}", "$1");
    }

    private Map<String, Double> labelled(String name) {
        return values.subMap(name + "{", name + "|"); // In ASCII, | follows {.
    }

    /** Returns the growth of all values since an earlier moment. After a restart of the process, this is the growth since the restart. */
    public MetricValues since(MetricValues earlier) {
        NavigableMap<String, Double> growth = new TreeMap<>();
        values.forEach((name, value) -> {
            double before = earlier.get(name);
            growth.put(name, value >= before ? value - before : value);
        });
        return new MetricValues(growth);
    }

    /** Returns the sums of the values of two processes. */
    public MetricValues plus(MetricValues other) {
        NavigableMap<String, Double> sums = new TreeMap<>(values);
        other.values.forEach((name, value) -> sums.merge(name, value, Double::sum));
        return new MetricValues(sums);
    }

    /**
     * Estimates the value that a part of all values in a histogram does not exceed.
     *
     * @param part such as 0.99
     * @param labels such as {@code kind="read"}; "" if the histogram has none
     * @return 0 if the histogram is empty
     */
    public double quantile(double part, String histogram, String labels) {
        NavigableMap<Double, Double> counts = new TreeMap<>();
        String start = histogram + "_bucket{" + (labels.isEmpty() ? "" : labels + ",") + "le=\"";
        values.subMap(start, start + "~")
                .forEach((name, count) -> counts.put(number(name.substring(start.length(), name.length() - 2)), count));
        double rank = counts.isEmpty() ? 0 : part * counts.lastEntry().getValue();
        double low = 0;
        double below = 0;
        for (Map.Entry<Double, Double> bucket : counts.entrySet()) {
            double count = bucket.getValue();
            if (count >= rank && count > below) {
                return bucket.getKey().isInfinite()
                        ? low
                        : low + (bucket.getKey() - low) * (rank - below) / (count - below);
            }
            low = bucket.getKey();
            below = count;
        }
        return 0;
    }
}
