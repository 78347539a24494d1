package io.raftkv.overview;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import org.junit.jupiter.api.Test;

class MetricValuesTest {
    private static final MetricValues BEFORE = MetricValues.parse("""
            # HELP calls_total Calls.
            # TYPE calls_total counter
            calls_total{command="get"} 10.0
            calls_total{command="set"} 5.0
            calls_total_other 100.0
            keys 1.0E3
            release{version="1.2"} 1.0
            nonsense
            """);

    private static MetricValues times(int fast, int medium, int slow) {
        return MetricValues.parse("""
                time_bucket{kind="read",le="0.001"} %d
                time_bucket{kind="read",le="0.002"} %d
                time_bucket{kind="read",le="+Inf"} %d
                time_bucket{kind="write",le="0.001"} 1000
                """.formatted(fast, fast + medium, fast + medium + slow));
    }

    @Test
    void findsValuesWithAndWithoutLabels() {
        assertThat(BEFORE.get("keys")).isEqualTo(1000);
        assertThat(BEFORE.get("calls_total{command=\"set\"}")).isEqualTo(5);
        assertThat(BEFORE.sum("calls_total")).isEqualTo(15);
        assertThat(BEFORE.sum("missing")).isZero();
        assertThat(BEFORE.label("release")).isEqualTo("1.2");
        assertThat(BEFORE.label("missing")).isEmpty();
    }

    @Test
    void growthBeginsAgainAfterARestart() {
        MetricValues now = MetricValues.parse("keys 1500\ncalls_total{command=\"get\"} 3\n");
        assertThat(now.since(BEFORE).get("keys")).isEqualTo(500);
        assertThat(now.since(BEFORE).sum("calls_total")).isEqualTo(3);
    }

    @Test
    void estimatesQuantiles() {
        assertThat(times(90, 10, 0).quantile(0.95, "time", "kind=\"read\"")).isCloseTo(0.0015, within(1e-9));
        assertThat(times(100, 0, 0).quantile(0.5, "time", "kind=\"read\"")).isCloseTo(0.0005, within(1e-9));
        assertThat(times(0, 0, 5).quantile(0.5, "time", "kind=\"read\"")).isEqualTo(0.002);
        assertThat(times(0, 0, 0).quantile(0.5, "time", "kind=\"read\"")).isZero();
        assertThat(MetricValues.NONE.quantile(0.5, "time", "")).isZero();
    }
}
