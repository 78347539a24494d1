package io.raftkv.kvserver.command.set;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.kvserver.apply.CommandRunner;
import io.raftkv.kvserver.command.EarlyLimits;
import io.raftkv.kvserver.command.Members;
import io.raftkv.kvserver.engine.Engine;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.engine.Type;
import io.raftkv.resp.RespValue;
import java.nio.charset.StandardCharsets;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class SetCommandsTest {
    private static final int MANY = 120_000;

    private final CommandRunner commands = new CommandRunner();

    /** Adds the numbers {@code [from, to)} that {@code step} divides. */
    private void fill(String key, int from, int to, int step) {
        Members members = Members.change(commands.begin(), Key.of(key), Type.SET);
        for (int i = from; i < to; i += step) {
            members.add(Integer.toString(i).getBytes(StandardCharsets.UTF_8));
        }
        commands.engine.end();
    }

    private List<String> members(String... words) {
        return commands.run(words).asList(RespValue::asText);
    }

    private static Set<String> numbers(int from, int to, int step) {
        Set<String> numbers = new TreeSet<>();
        IntStream.range(from, to).filter(i -> i % step == 0).forEach(i -> numbers.add(Integer.toString(i)));
        return numbers;
    }

    @Test
    void combinesLargeSets() {
        fill("a", 0, 6_000, 2);
        fill("b", 0, 6_000, 3);
        fill("c", 3_000, 9_000, 1);

        assertThat(members("sunion", "a", "b", "c", "none"))
                .doesNotHaveDuplicates()
                .hasSize(1_500 + 1_000 - 500 + 6_000);
        assertThat(members("sinter", "a", "b")).containsExactlyInAnyOrderElementsOf(numbers(0, 6_000, 6));
        assertThat(members("sdiff", "c", "a", "none", "b"))
                .contains("3001", "8999")
                .doesNotContain("3000", "3002", "3003")
                .hasSize(6_000 - 1_500 - 500);
        assertThat(commands.run("sinterstore", "a", "a", "b", "c")).isEqualTo(RespValue.integer(500));
        assertThat(members("smembers", "a")).containsExactlyInAnyOrderElementsOf(numbers(3_000, 6_000, 6));
    }

    @Test
    void intersectionsTakeStepsForTheSmallestSet() {
        fill("large", 0, MANY, 1);
        fill("small", 0, 10, 1);

        assertThat(commands.steps("sinter", "large", "small", "large")).isLessThan(60);
        assertThat(commands.steps("sintercard", "2", "large", "large", "LIMIT", "5"))
                .isLessThan(30);
        assertThat(commands.steps("sdiff", "small", "large")).isLessThan(60);
        assertThat(commands.steps("scard", "large")).isLessThan(10);
        assertThat(commands.steps("srandmember", "large", "5")).isLessThan(30);
    }

    @Test
    void longReadsLeaveTheLoopAndLongWritesAreRefusedBeforeTheFirstChange() {
        fill("large", 0, MANY, 1);
        commands.run("set", "to", "old");

        for (String name : List.of("smembers", "sunion", "sinter", "sdiff")) {
            assertThat(commands.steps(name, "large")).as(name).isGreaterThan(Engine.MAX_STEPS);
        }
        for (String name : List.of("sunionstore", "sinterstore", "sdiffstore")) {
            assertThat(commands.run(name, "to", "large")).as(name).isEqualTo(EarlyLimits.TOO_MANY_STEPS_REPLY);
        }
        assertThat(commands.run("spop", "large", "200000")).isEqualTo(EarlyLimits.TOO_MANY_STEPS_REPLY);
        assertThat(commands.run("scard", "large")).isEqualTo(RespValue.integer(MANY));
        assertThat(commands.run("get", "to")).isEqualTo(RespValue.bulk("old"));
    }

    @Test
    void poppedMembersAreRandomAndGone() {
        fill("k", 0, 100, 1);

        String first = commands.run("spop", "k").asText();
        List<String> more = members("spop", "k", "49");
        List<String> rest = members("smembers", "k");

        assertThat(more).hasSize(49).isNotEqualTo(rest.subList(0, 49));
        Set<String> all = new HashSet<>(more);
        all.add(first);
        all.addAll(rest);
        assertThat(all).isEqualTo(numbers(0, 100, 1));
    }

    /** A watched key must not change if nothing was added. */
    @Test
    void knownMembersChangeNothing() {
        commands.run("sadd", "k", "a", "b");
        long version = commands.engine.read(0, CommandRunner.TIME_MS).version(Key.of("k"));

        assertThat(commands.run("sadd", "k", "b", "a")).isEqualTo(RespValue.integer(0));
        assertThat(commands.run("srem", "k", "c")).isEqualTo(RespValue.integer(0));
        assertThat(commands.run("smove", "k", "k", "a")).isEqualTo(RespValue.integer(1));
        assertThat(commands.engine.read(0, CommandRunner.TIME_MS).version(Key.of("k")))
                .isEqualTo(version);
    }
}
