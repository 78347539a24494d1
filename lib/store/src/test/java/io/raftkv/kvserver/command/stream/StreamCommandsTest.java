package io.raftkv.kvserver.command.stream;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.kvserver.apply.CommandRunner;
import io.raftkv.kvserver.command.EarlyLimits;
import io.raftkv.kvserver.engine.Engine;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.resp.RespValue;
import java.nio.charset.StandardCharsets;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class StreamCommandsTest {
    private static final int MANY = 120_000;

    private final CommandRunner commands = new CommandRunner();

    private RespValue run(String command) {
        return commands.run(command.split(" "));
    }

    /** Adds entries 1-1 to {@code entries}-1. */
    private void fill(String key, int entries) {
        StreamEntries stream = StreamEntries.create(commands.begin(), Key.of(key));
        for (int i = 1; i <= entries; i++) {
            stream.add(new StreamId(i, 1), List.of(bytes("name"), bytes("value" + i)));
        }
        stream.save();
        commands.engine.end();
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    private static RespValue entry(String id, String... fields) {
        return RespValue.array(
                RespValue.bulk(id),
                RespValue.array(List.of(fields).stream().map(RespValue::bulk).toList()));
    }

    @Test
    void generatedIdsFollowTheClusterTimeAndNeverGoBack() {
        assertThat(run("xadd s * a b").asText()).isEqualTo(CommandRunner.TIME_MS + "-0");
        assertThat(run("xadd s * a b").asText()).isEqualTo(CommandRunner.TIME_MS + "-1");
        assertThat(run("xadd s 2000000-7 a b").asText()).isEqualTo("2000000-7");
        assertThat(run("xadd s * a b").asText()).isEqualTo("2000000-8");
        assertThat(run("xadd s 2000000-18446744073709551615 a b").isError()).isFalse();
        assertThat(run("xadd s * a b").asText()).isEqualTo("2000001-0");
    }

    @Test
    void commandsTakeStepsForTheirEntriesOnly() {
        fill("s", MANY);
        run("xgroup create s g 0");

        assertThat(commands.steps("xlen", "s")).isLessThan(10);
        assertThat(commands.steps("xrange", "s", "60000", "+", "COUNT", "5")).isLessThan(30);
        assertThat(commands.steps("xrevrange", "s", "60000", "-", "COUNT", "5")).isLessThan(30);
        assertThat(commands.steps("xread", "STREAMS", "s", "119990")).isLessThan(50);
        assertThat(commands.steps("xinfo", "stream", "s")).isLessThan(30);
        assertThat(commands.steps("xpending", "s", "g")).isLessThan(30);
        assertThat(commands.steps("xrange", "s", "-", "+")).isGreaterThan(Engine.MAX_STEPS);

        assertThat(run("xread COUNT 1 STREAMS s 60000"))
                .isEqualTo(new RespValue.PairedMap(
                        List.of(RespValue.bulk("s"), RespValue.array(entry("60000-1", "name", "value60000")))));
    }

    @Test
    void anExactTrimOfTooManyEntriesIsRefusedAndAnApproximateOneIsLimited() {
        fill("s", MANY);
        assertThat(run("xtrim s MAXLEN 10")).isEqualTo(EarlyLimits.TOO_MANY_STEPS_REPLY);
        assertThat(run("xadd s MAXLEN 10 * a b")).isEqualTo(EarlyLimits.TOO_MANY_STEPS_REPLY);
        assertThat(run("xlen s")).isEqualTo(RespValue.integer(MANY));

        assertThat(run("xtrim s MAXLEN ~ 10")).isEqualTo(RespValue.integer(10_000));
        assertThat(run("xtrim s MINID ~ 10250")).isEqualTo(RespValue.integer(200));
        assertThat(run("xtrim s MINID 10250")).isEqualTo(RespValue.integer(49));
        assertThat(run("xlen s")).isEqualTo(RespValue.integer(MANY - 10_249));
    }

    @Test
    void oneCommandDeliversALimitedNumberOfEntries() {
        fill("s", MANY);
        run("xgroup create s g 0");
        for (int i = 0; i < MANY / 10_000; i++) {
            List<RespValue> delivered = delivered(run("xreadgroup GROUP g c STREAMS s >"));
            assertThat(delivered).hasSize(10_000);
            assertThat(delivered.get(0)).isEqualTo(entry(10_000 * i + 1 + "-1", "name", "value" + (10_000 * i + 1)));
        }
        assertThat(run("xreadgroup GROUP g c STREAMS s >").isNull()).isTrue();
        assertThat(run("xpending s g").asList().get(0)).isEqualTo(RespValue.integer(MANY));

        Set<RespValue> claimed = new HashSet<>();
        String next = "0-0";
        do {
            List<RespValue> reply =
                    run("xautoclaim s g d 0 " + next + " COUNT 50000 JUSTID").asList();
            next = reply.get(0).asText();
            claimed.addAll(reply.get(1).asList());
        } while (!next.equals("0-0"));
        assertThat(claimed).hasSize(MANY);
        assertThat(run("xgroup delconsumer s g d")).isEqualTo(EarlyLimits.TOO_MANY_STEPS_REPLY);
        assertThat(run("xgroup delconsumer s g c")).isEqualTo(RespValue.integer(0));
    }

    private static List<RespValue> delivered(RespValue reply) {
        return ((RespValue.PairedMap) reply).keysAndValues().get(1).asList();
    }

    @Test
    void aDestroyedGroupIsRemovedInSteps() {
        fill("s", 5_000);
        run("xgroup create s g 0");
        run("xreadgroup GROUP g c STREAMS s >");
        assertThat(run("xgroup destroy s g")).isEqualTo(RespValue.integer(1));
        assertThat(run("xgroup create s g 0")).isEqualTo(RespValue.ok());
        assertThat(run("xpending s g").asList().get(0)).isEqualTo(RespValue.integer(0));
        run("xgroup destroy s g");

        for (int i = 0; i < 100; i++) {
            run("xadd s MAXLEN 5000 * name x");
        }
        fill("t", 5_000);
        long expected = run("memory usage t").asLong();
        assertThat(run("memory usage s").asLong()).isLessThan(expected + 1_000);
    }

    @Test
    void namesOfFieldsAreStoredOnce() {
        String name = "a-name-that-is-much-longer-than-its-value";
        for (int i = 0; i < 200; i++) {
            run("xadd s * " + name + " " + i + " n" + i % 70 + " 1");
            run("xadd s * " + name + " " + i);
        }
        assertThat(run("memory usage s").asLong()).isLessThan(400 * (name.length() + 10));
        List<RespValue> entries = run("xrange s - +").asList();
        for (int i = 0; i < 200; i++) {
            assertThat(entries.get(2 * i).asList().get(1).asList(RespValue::asText))
                    .containsExactly(name, Integer.toString(i), "n" + i % 70, "1");
            assertThat(entries.get(2 * i + 1).asList().get(1).asList(RespValue::asText))
                    .containsExactly(name, Integer.toString(i));
        }
        run("copy s t");
        assertThat(run("xrange t - +").asList()).isEqualTo(entries);
    }

    @Test
    void longNamesOfGroupsAndConsumersAreRefused() {
        String name = "n".repeat(1_025);
        run("xadd s 1-1 a b");
        run("xgroup create s g 0");
        assertThat(run("xgroup create s " + name + " 0").isError()).isTrue();
        assertThat(run("xgroup createconsumer s g " + name).isError()).isTrue();
        assertThat(run("xreadgroup GROUP g " + name + " STREAMS s >").isError()).isTrue();
        assertThat(run("xclaim s g " + name + " 0 1-1 FORCE").isError()).isTrue();
        assertThat(run("xautoclaim s g " + name + " 0 0").isError()).isTrue();
        assertThat(run("xinfo consumers s g")).isEqualTo(RespValue.array());
    }
}
