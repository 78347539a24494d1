package io.raftkv.system.pressure;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** What the seeds of {@link PressureIT} reach. A new {@link User} changes the users of all seeds, and needs new default seeds. */
class SeriesTest {
    private final List<Series> ofNodes = Series.parse(Series.NODE_SEEDS, true);
    private final List<Series> all = Stream.concat(Series.parse(Series.SEEDS, false).stream(), ofNodes.stream())
            .toList();

    private static Stream<Set<User>> mixesOf(List<Series> series) {
        return series.stream().flatMap(one -> one.seeds().stream()
                .map(seed -> User.of(seed, one.setup().areNodes())));
    }

    @Test
    void theDefaultSeedsHaveAllUsers() {
        assertThat(mixesOf(all).flatMap(Set::stream)).contains(User.values());
        assertThat(mixesOf(all))
                .as("requests that take heap and budget in opposite orders")
                .anyMatch(users -> users.containsAll(Set.of(User.BLOCKED_CLIENTS, User.HALF_SENT_REQUESTS)));
        assertThat(mixesOf(ofNodes))
                .as("the coordinator is checked only if no node is stopped")
                .anyMatch(users -> users.stream().noneMatch(User::hasVictim));
    }

    @Test
    void theDefaultSeedsNeedThreeClusters() {
        assertThat(all.stream().map(Series::setup))
                .extracting(Setup::engine, Setup::isCache, Setup::areNodes, Setup::processors)
                .containsExactly(
                        tuple("memory", true, false, 8),
                        tuple("rocksdb", true, false, 2),
                        tuple("memory", false, true, 2));
    }

    @Test
    void halfOfARangeHasEightProcessors() {
        assertThat(Series.parse("0..199", false))
                .hasSize(20)
                .filteredOn(series -> series.setup().processors() == 8)
                .hasSize(10);
        assertThat(Series.parse("", false)).isEmpty();
    }
}
