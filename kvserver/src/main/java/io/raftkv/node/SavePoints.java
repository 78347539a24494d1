package io.raftkv.node;

import io.raftkv.config.Internal;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/**
 * The setting {@code save} of Redis: when the RDB file is written without a command.
 *
 * <p>Threads: immutable.
 */
@Internal
public record SavePoints(List<Point> points) {
    public static final SavePoints NONE = new SavePoints(List.of());
    /** The default of Redis and Valkey. */
    public static final SavePoints OF_REDIS = parse("3600 1 300 100 60 10000");

    /** A save is due when both numbers are reached since the last one. */
    public record Point(long seconds, long changes) {}

    public SavePoints {
        points = List.copyOf(points);
    }

    /** @throws IllegalArgumentException unless the text is empty, or has pairs of seconds and changes */
    public static SavePoints parse(String text) {
        String[] words = text.isBlank() ? new String[0] : text.strip().split("\\s+");
        List<Point> points = new ArrayList<>();
        for (int i = 0; i < words.length; i += 2) {
            if (i + 1 == words.length
                    || !words[i].matches("\\+?0*[1-9][0-9]{0,17}")
                    || !words[i + 1].matches("\\+?[0-9]{1,18}")) {
                throw new IllegalArgumentException("Invalid save parameters");
            }
            points.add(new Point(Long.parseLong(words[i]), Long.parseLong(words[i + 1])));
        }
        return new SavePoints(points);
    }

    public boolean isEmpty() {
        return points.isEmpty();
    }

    /** @param isExact false if there may be more changes. The point with the most seconds then needs none */
    public boolean areDue(long seconds, long changes, boolean isExact) {
        return points.stream().anyMatch(point -> seconds >= point.seconds && changes >= point.changes)
                || !isExact && !isEmpty() && points.stream().allMatch(point -> seconds >= point.seconds);
    }

    @Override
    public String toString() {
        return points.stream().map(point -> point.seconds + " " + point.changes).collect(Collectors.joining(" "));
    }
}
