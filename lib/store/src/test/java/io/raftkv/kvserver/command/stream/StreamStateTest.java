package io.raftkv.kvserver.command.stream;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.kvserver.apply.CommandRunner;
import io.raftkv.protocol.Feature;
import io.raftkv.resp.RespValue;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The state that streams have from feature level 4 on, and how it gets along with earlier entries. */
class StreamStateTest {

    private final CommandRunner commands = new CommandRunner();

    private RespValue run(String command) {
        commands.level = Feature.REDIS_8.level();
        return commands.run(command.split(" "));
    }

    private RespValue runEarly(String command) {
        commands.level = Feature.REDIS_8.level() - 1;
        return commands.run(command.split(" "));
    }

    private void fillEarly(int entries) {
        for (int i = 1; i <= entries; i++) {
            runEarly("xadd s " + i + "-1 f v");
        }
        runEarly("xgroup create s g 0");
    }

    private long info(String field) {
        return run("xinfo stream s").asMap().get(field).asLong();
    }

    private static List<String> ids(RespValue read) {
        return ((RespValue.PairedMap) read).keysAndValues().get(1).asList(entry -> entry.asList()
                .get(0)
                .asText());
    }

    @Test
    void onlyEarlyEntriesKeepTheWrongLagAfterATrim() {
        fillEarly(10);
        run("xgroup create s h 0");
        runEarly("xreadgroup GROUP g c COUNT 1 STREAMS s >");
        run("xreadgroup GROUP h c COUNT 1 STREAMS s >");
        run("xtrim s MAXLEN 2");
        runEarly("xreadgroup GROUP g c STREAMS s >");
        run("xreadgroup GROUP h c STREAMS s >");

        assertThat(runEarly("xinfo groups s")
                        .asList(group -> group.asMap().get("lag").asLong()))
                .containsExactly(7L, 0L);
    }

    @Test
    void aConsumerOfAnEarlyEntryWasActiveAtItsLastUse() {
        fillEarly(1);
        runEarly("xreadgroup GROUP g old STREAMS s >");
        runEarly("xreadgroup GROUP g absent STREAMS s >");
        commands.timeMs += 500;
        run("xreadgroup GROUP g old STREAMS s >");
        run("xreadgroup GROUP g new STREAMS s >");

        assertThat(run("xinfo consumers s g")
                        .asList(consumer -> consumer.asMap().get("name").asText() + " "
                                + consumer.asMap().get("idle").asLong() + " "
                                + consumer.asMap().get("inactive").asLong()))
                .containsExactly("new 0 -1", "old 0 500");
    }

    @Test
    void releasedEntriesAreClaimedFirstThenTheOldestOnesThenNewOnes() {
        fillEarly(6);
        runEarly("xreadgroup GROUP g c COUNT 5 STREAMS s >");
        runEarly("xclaim s g c 0 2-1 IDLE 900");
        run("xnack s g FAIL IDS 2 5-1 4-1");
        runEarly("xclaim s g c 0 3-1 IDLE 950"); // A leader that has not learnt the new level keeps the queue too.
        runEarly("xack s g 1-1");

        assertThat(ids(run("xreadgroup GROUP g d CLAIM 100 STREAMS s >")))
                .containsExactly("5-1", "4-1", "3-1", "2-1", "6-1");
        assertThat(run("xreadgroup GROUP g d CLAIM 100 STREAMS s >").isNull()).isTrue();
    }

    @Test
    void aClaimTakesStepsForItsEntriesOnly() {
        fillEarly(2_000);
        run("xreadgroup GROUP g c CLAIM 100 STREAMS s >");
        commands.timeMs += 100;

        assertThat(ids(run("xreadgroup GROUP g d CLAIM 100 COUNT 2 STREAMS s >")))
                .containsExactly("1-1", "2-1");
        assertThat(commands.engine.lastSteps()).isLessThan(100);
    }

    @Test
    void messagesExpireAndLeaveNoRows() {
        run("xadd s MAXLEN 0 IDMP p first * f v");
        commands.timeMs += 99_999;
        assertThat(run("xadd s IDMP p first * f v").asText()).isEqualTo(CommandRunner.TIME_MS + "-0");
        long bytes = run("memory usage s").asLong();

        commands.timeMs++;
        assertThat(List.of(info("pids-tracked"), info("iids-tracked"))).containsExactly(0L, 0L);
        assertThat(run("xadd s MAXLEN 0 IDMP p first * f v").asText()).isEqualTo(commands.timeMs + "-0");
        assertThat(run("memory usage s").asLong()).isEqualTo(bytes);
        assertThat(List.of(info("iids-tracked"), info("iids-added"), info("iids-duplicates")))
                .containsExactly(1L, 2L, 1L);
    }

    /** The names are from dumps of Redis 8.8. The lengths reach each part of the hash function. */
    @ParameterizedTest
    @CsvSource({
        "'', 0, 1a9f7ebbaea1d61d30b6b8daa3e38da7",
        "f, 3, 20f498d3eba2e47a724400d2613190e4",
        "f, 20, 74144448e4774212fd351e99d23a6400",
        "f, 150, 4b019c72f7a396f0419a9be6e5dd7e1f",
        "f, 400, 89380d2b7802021a56075ca4c8199065"
    })
    void aMessageWithoutANameGetsTheSameNameAsInRedis(String field, int length, String hex) {
        commands.level = Feature.REDIS_8.level();
        String name = new String(HexFormat.of().parseHex(hex), StandardCharsets.ISO_8859_1);
        RespValue id = commands.run("xadd", "s", "IDMP", "p", name, "*", "other", "fields");

        assertThat(commands.run("xadd", "s", "IDMPAUTO", "p", "*", field, "v".repeat(length)))
                .isEqualTo(id);
    }

    @Test
    void theRowsOfProducersDoNotDisturbTheNamesOfFields() {
        for (int i = 0; i < 200; i++) {
            run("xadd s IDMP p " + i + " * name" + i / 20 + " v");
            commands.timeMs += 7_000 * (i % 5);
        }

        assertThat(run("xrange s - +")
                        .asList(entry -> entry.asList().get(1).asList().get(0).asText()))
                .isEqualTo(
                        IntStream.range(0, 200).mapToObj(i -> "name" + i / 20).toList());
    }

    @Test
    void earlyEntriesRefuseTheNewOptions() {
        fillEarly(1);

        for (String command : List.of(
                "xadd s IDMP p m * f v",
                "xtrim s MAXLEN 0 ACKED",
                "xread STREAMS s +",
                "xreadgroup GROUP g c CLAIM 0 STREAMS s >")) {
            assertThat(runEarly(command).isError()).as(command).isTrue();
        }
    }
}
