package io.raftkv.kvserver.command.zset;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.kvserver.apply.CommandRunner;
import io.raftkv.kvserver.apply.DataCommands;
import io.raftkv.kvserver.command.Args;
import io.raftkv.kvserver.command.EarlyLimits;
import io.raftkv.kvserver.engine.Engine;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.engine.View;
import io.raftkv.resp.RespValue;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class SortedSetCommandsTest {
    private static final int MANY = 120_000;

    private final CommandRunner commands = new CommandRunner();

    /** Adds the members m0, m1 and so on, whose scores are their numbers. */
    private void fill(String key, int members) {
        SortedSet set = SortedSet.change(commands.begin(), Key.of(key));
        for (int i = 0; i < members; i++) {
            set.put(("m" + i).getBytes(StandardCharsets.UTF_8), Double.NaN, i);
        }
        commands.engine.end();
    }

    @Test
    void readsOfAllMembersLeaveTheLoop() {
        fill("k", MANY);

        for (String command : List.of(
                "zrange k 0 -1",
                "zrangebyscore k -inf inf",
                "zunion 1 k",
                "zrandmember k 110000",
                "zrandmember k -9223372036854775807",
                "zintercard 2 k k")) {
            assertThat(commands.steps(command.split(" "))).as(command).isGreaterThan(Engine.MAX_STEPS);
        }
    }

    @Test
    void otherCommandsTakeStepsForTheirResultsOnly() {
        fill("k", MANY);

        for (String command : List.of(
                "zcard k",
                "zscore k m1",
                "zrank k m5000",
                "zcount k 10 100000",
                "zlexcount k - +",
                "zrange k -10 -1",
                "zrangebyscore k 5 inf LIMIT 90000 10",
                "zrandmember k 5",
                "zscan k 0 COUNT 5",
                "zintercard 2 k k LIMIT 5")) {
            assertThat(commands.steps(command.split(" "))).as(command).isLessThan(50);
        }
        assertThat(commands.run("zpopmin", "k").asList()).hasSize(2);
        assertThat(commands.run("zremrangebyscore", "k", "-inf", "1000")).isEqualTo(RespValue.integer(1_000));
        assertThat(commands.run("zadd", "k", "CH", "7", "m5000", "7", "new")).isEqualTo(RespValue.integer(2));
    }

    @Test
    void writesOfManyMembersAreRefusedBeforeTheFirstChange() {
        fill("k", MANY);

        for (String command : List.of(
                "zremrangebyrank k 0 55000", "zpopmax k 55000", "zunionstore to 1 k", "zrangestore to k 0 60000")) {
            assertThat(commands.run(command.split(" "))).as(command).isEqualTo(EarlyLimits.TOO_MANY_STEPS_REPLY);
        }
        assertThat(commands.run("zcard", "k")).isEqualTo(RespValue.integer(MANY));
        assertThat(commands.run("exists", "to")).isEqualTo(RespValue.integer(0));
    }

    /** Leaderboards remove all members but the best ones. */
    @Test
    void aRangeIsRemovedInStepsForTheRest() {
        fill("k", MANY);
        commands.run("pexpire", "k", "5000");

        assertThat(commands.run("zremrangebyrank", "k", "0", "-301")).isEqualTo(RespValue.integer(MANY - 300));
        assertThat(commands.run("zcard", "k")).isEqualTo(RespValue.integer(300));
        assertThat(commands.run("zrange", "k", "0", "0").asList(RespValue::asText))
                .containsExactly("m" + (MANY - 300));
        assertThat(commands.run("pttl", "k")).isEqualTo(RespValue.integer(5_000));

        assertThat(commands.run("zremrangebyscore", "k", "-inf", "inf")).isEqualTo(RespValue.integer(300));
        assertThat(commands.run("exists", "k")).isEqualTo(RespValue.integer(0));
    }

    @Test
    void scanReturnsEachMemberOnce() {
        fill("k", 3_000);
        List<String> found = new ArrayList<>();
        String cursor = "0";
        do {
            List<RespValue> reply =
                    commands.run("zscan", "k", cursor, "COUNT", "700").asList();
            cursor = reply.get(0).asText();
            List<RespValue> members = reply.get(1).asList();
            for (int i = 0; i < members.size(); i += 2) {
                found.add(members.get(i).asText());
                assertThat(members.get(i + 1).asText())
                        .isEqualTo(members.get(i).asText().substring(1));
            }
        } while (!cursor.equals("0"));

        assertThat(found).hasSize(3_000).doesNotHaveDuplicates();
    }

    /** The limit for a reply must not be far above the reply, or a large set would block small reads. */
    @Test
    void theLimitForAReplyDependsOnTheRange() {
        fill("k", MANY);
        View view = commands.engine.read(0, CommandRunner.TIME_MS);

        assertThat(replyBytes(view, "zrange", "k", "0", "9")).isBetween(10L * 10, 10L * 30);
        assertThat(replyBytes(view, "zrange", "k", "0", "-1")).isBetween(MANY * 10L, MANY * 30L);
        assertThat(replyBytes(view, "zrangebyscore", "k", "(5", "7")).isBetween(2L * 10, 2L * 30);
    }

    private static long replyBytes(View view, String... words) {
        byte[][] args = new byte[words.length][];
        for (int i = 0; i < words.length; i++) {
            args[i] = words[i].getBytes(StandardCharsets.UTF_8);
        }
        return DataCommands.get(words[0]).replyBytes(view, new Args(args, 2));
    }
}
