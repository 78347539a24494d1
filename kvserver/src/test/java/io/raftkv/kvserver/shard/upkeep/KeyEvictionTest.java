package io.raftkv.kvserver.shard.upkeep;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.config.EvictionPolicy;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.shard.upkeep.SimulatedCache.Shard;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** One shard has keys that the policy values. Another one gets keys that nobody uses again. */
class KeyEvictionTest {
    private static final int COLD_BYTES = 4_000;
    /** About as many cold keys fit. */
    private static final int FITTING = SimulatedCache.MAX_BYTES / COLD_BYTES;

    private static final int COLD_PER_ROUND = FITTING / 8;
    private static final int HOT_SECONDS = 20_000;
    private static final int COLD_SECONDS = 10_000;

    private SimulatedCache cache;
    private EvictionPolicy policy;
    private Shard hot;
    private Shard cold;
    private int hotKeys;
    private int coldKeys;

    static Stream<Arguments> caches() {
        return Stream.of(EvictionPolicy.values())
                .filter(policy -> policy.toString().matches(".*-(lru|lfu|lrm|ttl)"))
                .flatMap(policy -> Stream.of(
                        Arguments.of(policy, 1, false), Arguments.of(policy, 2, false), Arguments.of(policy, 2, true)));
    }

    private void start(EvictionPolicy first, int servers, boolean limitsDisk) {
        cache = new SimulatedCache(servers, limitsDisk);
        policy = first;
        cache.use(policy);
        hot = cache.shard(0);
        cold = cache.shard(1);
        cache.run(1_000);
    }

    private void addHot(int count) throws CommandException {
        for (int i = 0; i < count; i++) {
            assertThat(hot.set("hot" + hotKeys++, 1, HOT_SECONDS)).isTrue();
        }
    }

    private void useHot() throws CommandException {
        for (int i = 0; i < hotKeys; i++) {
            assertThat(hot.touch("hot" + i)).as("key %d exists", i).isTrue();
            if (policy.toString().endsWith("lrm")) {
                assertThat(hot.set("hot" + i, 1, HOT_SECONDS)).isTrue();
            }
        }
    }

    private void addCold(int count) throws CommandException {
        for (int i = 0; i < count; i++) {
            assertThat(cold.set("cold" + coldKeys++, COLD_BYTES, COLD_SECONDS)).isTrue();
            cache.run(2);
        }
    }

    private void fill() throws CommandException {
        for (int round = 0; round < 12; round++) {
            useHot();
            addCold(COLD_PER_ROUND);
        }
        useHot();
        cache.run(100);
        assertThat(cold.size()).isBetween(FITTING / 2L, (long) FITTING);
    }

    /** Leaves a shortage below the limit, and the entry that would end it is not committed. */
    private void stallCold() throws CommandException {
        cold.group.keepBack();
        for (int i = 0; i < FITTING / 25; i++) {
            assertThat(hot.set("large" + i, COLD_BYTES, HOT_SECONDS)).isTrue();
        }
    }

    /** With this number of keys, the table of uses is as full as it gets. */
    @ParameterizedTest
    @MethodSource("caches")
    void hotKeysStay(EvictionPolicy policy, int servers, boolean limitsDisk) throws CommandException {
        start(policy, servers, limitsDisk);
        addHot(760);
        fill();
    }

    @ParameterizedTest
    @EnumSource(names = {"ALLKEYS_LRU", "ALLKEYS_LFU", "ALLKEYS_LRM"})
    void newKeysOfAQuietShardOutliveOlderKeysOfAnother(EvictionPolicy policy) throws CommandException {
        start(policy, 1, false);
        addHot(1);
        cache.run(10_000);
        addCold(FITTING / 2);
        cache.run(10_000);

        addHot(3_000);
        addCold(FITTING / 2);

        assertThat(cold.size()).isLessThan(coldKeys);
        assertThat(hot.size()).isEqualTo(hotKeys);
    }

    @ParameterizedTest
    @MethodSource("caches")
    void hotKeysStayWhileTheOtherShardIsSlow(EvictionPolicy policy, int servers, boolean limitsDisk)
            throws CommandException {
        start(policy, servers, limitsDisk);
        addHot(100);
        fill();

        for (int stalls = 0; stalls < 2; stalls++) {
            stallCold();
            cache.run(3_000);
            cold.group.release();
            cache.run(100);
            useHot();
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {300, 900, 20_000})
    void timeInWhichTheMachineStandsStillDoesNotCount(int pauseMs) throws CommandException {
        start(EvictionPolicy.ALLKEYS_LRU, 1, false);
        addHot(100);
        fill();

        stallCold();
        for (int i = 0; i < 15; i++) {
            cache.standStill(pauseMs);
            cache.run(1);
        }

        useHot();
    }

    @ParameterizedTest
    @EnumSource(names = {"ALLKEYS_LFU", "VOLATILE_TTL"})
    void theScoreOfAnEarlierShortageDoesNotStandForWorseNewKeys(EvictionPolicy policy) throws CommandException {
        start(policy, 1, false);
        for (int i = 0; i < FITTING / 8; i++) {
            String key = "best" + i;
            cold.set(key, COLD_BYTES, 2 * HOT_SECONDS);
            IntStream.range(0, 300).forEach(reads -> cold.touch(key));
        }
        // A shortage comes and goes, in which these keys are the best.
        for (int bytes : new int[] {COLD_BYTES, 1}) {
            for (int i = 0; i < FITTING; i++) {
                hot.set("hot" + i, bytes, HOT_SECONDS);
                cache.run(2);
            }
        }
        cache.run(2_000);
        addCold(FITTING / 2);
        long before = hot.size();

        cold.group.keepBack();
        int added = 0;
        while (added < FITTING && hot.set("large" + added, COLD_BYTES, HOT_SECONDS)) {
            added++;
        }
        cache.run(500);

        assertThat(added).isLessThan(FITTING);
        assertThat(hot.size()).isEqualTo(before + added);
    }

    @Test
    void usesCountFromTheMomentOfThePolicy() throws CommandException {
        start(EvictionPolicy.NOEVICTION, 1, false);
        addHot(100);
        addCold(FITTING * 3 / 4);

        cache.use(EvictionPolicy.ALLKEYS_LRU);
        useHot();
        for (int i = 0; i < FITTING / 4; i++) {
            assertThat(cold.set("more" + i, COLD_BYTES, COLD_SECONDS)).isTrue();
        }
        cache.run(1_000);

        useHot();
    }

    /** The third shard is empty, and so never finds a shortage. */
    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void aWriteWaitsOnlyBrieflyForAShardThatCannotEvict(int servers) throws CommandException {
        start(EvictionPolicy.ALLKEYS_LRU, servers, false);
        cache.shard(2);
        addHot(100);
        fill();

        cold.group.keepBack();
        int waitedMs = 0;
        for (int i = 0; i < FITTING; i++) {
            for (; !hot.set("large" + i, COLD_BYTES, HOT_SECONDS); waitedMs += 10) {
                assertThat(waitedMs).isLessThan(3_000);
                cache.run(10);
            }
        }
        assertThat(waitedMs).isPositive();
    }

    @Test
    void aShardThatStaysSilentIsPassedOver() throws CommandException {
        start(EvictionPolicy.ALLKEYS_LRU, 1, false);
        cache.shard(2);
        addHot(100);
        fill();

        stallCold();
        long before = hot.size();
        cache.run(6_000);

        assertThat(hot.size()).isLessThan(before);
    }
}
