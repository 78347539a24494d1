package io.raftkv.kvserver.command.list;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.kvserver.apply.CommandRunner;
import io.raftkv.kvserver.apply.DataCommands;
import io.raftkv.kvserver.command.Args;
import io.raftkv.kvserver.command.Command;
import io.raftkv.kvserver.command.EarlyLimits;
import io.raftkv.kvserver.engine.Engine;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.engine.Rows;
import io.raftkv.kvserver.engine.Type;
import io.raftkv.resp.RespValue;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The limits of commands on long lists. RedisDifferenceTest compares everything else. */
class ListCommandsTest {
    private static final int MANY = 250_000;

    private final CommandRunner commands = new CommandRunner();

    /** Creates a list of the numbers below {@code size}. */
    private void fill(int size) {
        Rows list = commands.begin().create(Key.of("l"), Type.LIST);
        for (int i = 0; i < size; i++) {
            list.insert(i, Integer.toString(i).getBytes(StandardCharsets.UTF_8));
        }
        commands.engine.end();
    }

    private void assertElements(int size, String first, String last) {
        assertThat(commands.run("llen", "l")).isEqualTo(RespValue.integer(size));
        assertThat(commands.run("lindex", "l", "0")).isEqualTo(RespValue.bulk(first));
        assertThat(commands.run("lindex", "l", "-1")).isEqualTo(RespValue.bulk(last));
    }

    @Test
    void commandsTakeStepsForTheElementsThatTheyTouch() {
        fill(MANY);

        assertThat(commands.steps("lindex", "l", "-7")).isLessThan(10);
        assertThat(commands.steps("lrange", "l", "100000", "100009")).isLessThan(40);
        assertThat(commands.steps("lpos", "l", "249990", "RANK", "-1")).isLessThan(40);
        assertThat(commands.run("linsert", "l", "BEFORE", "9", "x")).isEqualTo(RespValue.integer(MANY + 1));
        assertThat(commands.run("lrem", "l", "1", "x")).isEqualTo(RespValue.integer(1));
        assertThat(commands.run("lrem", "l", "-1", "249999")).isEqualTo(RespValue.integer(1));
        assertThat(commands.run("lset", "l", "125000", "x")).isEqualTo(RespValue.ok());
        assertThat(commands.run("rpoplpush", "l", "l")).isEqualTo(RespValue.bulk("249998"));
        assertElements(MANY - 1, "249998", "249997");
    }

    @Test
    void longReadsLeaveTheLoop() {
        fill(MANY);

        assertThat(commands.steps("lrange", "l", "0", "-1")).isGreaterThan(Engine.MAX_STEPS);
        assertThat(commands.steps("lpos", "l", "x")).isGreaterThan(Engine.MAX_STEPS);
    }

    @Test
    void longWritesAreRefusedBeforeTheFirstChange() {
        fill(MANY);

        for (String write : List.of(
                "lrem l 0 5",
                "lrem l 1 200000",
                "linsert l AFTER 200000 x",
                "lpop l 150000",
                "rpop l 250000",
                "ltrim l 120000 -1",
                "lmpop 1 l LEFT COUNT 150000")) {
            assertThat(commands.run(write.split(" "))).as(write).isEqualTo(EarlyLimits.TOO_MANY_STEPS_REPLY);
        }
        assertElements(MANY, "0", "249999");
    }

    /** Applications keep the newest entries of a log in this way. */
    @Test
    void trimsALongListToAShortOne() {
        fill(MANY);
        commands.run("pexpireat", "l", Long.toString(CommandRunner.TIME_MS + 1_000));

        assertThat(commands.run("ltrim", "l", "-1000", "-1")).isEqualTo(RespValue.ok());
        assertElements(1_000, "249000", "249999");
        assertThat(commands.run("pttl", "l")).isEqualTo(RespValue.integer(1_000));
        assertThat(commands.run("ltrim", "l", "1000", "-1")).isEqualTo(RespValue.ok());
        assertThat(commands.run("exists", "l")).isEqualTo(RespValue.integer(0));
    }

    @Test
    void theLimitOfAReplyCountsOnlyTheRange() {
        commands.run("rpush", "l", "x".repeat(1 << 20), "a", "b");

        Args args = new Args(new byte[][] {{}, {'l'}, {'1'}, {'2'}}, 2);
        Command lrange = DataCommands.get("lrange");
        assertThat(lrange.replyBytes(commands.engine.read(0, CommandRunner.TIME_MS), args))
                .isBetween(2L, 100L);
    }
}
