package io.raftkv.kvserver.command.hash;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.kvserver.apply.CommandRunner;
import io.raftkv.kvserver.engine.Engine;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.engine.PageEngine;
import io.raftkv.protocol.Feature;
import io.raftkv.resp.RespValue;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Compares hashes with a map that keeps its order, while fields expire, are removed, and pass through snapshots and dumps. */
class HashModelTest {
    private static final long NEVER = Long.MAX_VALUE;

    private record Field(String value, long deadlineMs) {}

    private final CommandRunner runner = new CommandRunner();
    private final Map<String, Field> model = new LinkedHashMap<>();
    private Random random;
    private int names;

    @ParameterizedTest
    @CsvSource({"1, 4", "2, 40", "3, 400", "4, 3000"})
    void behavesAsTheModel(long seed, int nameCount) throws IOException {
        runner.level = Feature.REDIS_8.level();
        random = new Random(seed);
        names = nameCount;
        for (int step = 0; step < 3_000; step++) {
            change();
            runner.timeMs += random.nextInt(3);
            model.values().removeIf(field -> field.deadlineMs <= runner.timeMs);
            String name = name();
            Field field = model.get(name);
            assertThat(run("hget", "h", name).asNullableText()).isEqualTo(field == null ? null : field.value);
            assertThat(run("hpexpiretime", "h", "FIELDS", 1, name)
                            .asList()
                            .get(0)
                            .asLong())
                    .isEqualTo(field == null ? -2 : field.deadlineMs == NEVER ? -1 : field.deadlineMs);
            assertThat(run("hlen", "h").asLong()).isEqualTo(model.size());
            assertThat(run("exists", "h").asLong()).isEqualTo(model.isEmpty() ? 0 : 1);
            if (step % 50 == 0) {
                checkAll();
            }
        }
        new ArrayList<>(model.keySet()).forEach(name -> run("hpexpire", "h", 1, "FIELDS", 1, name));
        runner.engine.removeExpired(1, runner.timeMs + 1, Integer.MAX_VALUE, Hash::removeExpired);
        assertThat(List.of(runner.engine.size(), runner.engine.bytes(), runner.engine.expiringKeys()))
                .containsOnly(0L);
        assertThat(runner.engine.nextDeadlineMs()).isEqualTo(NEVER);
    }

    private String name() {
        return "f" + random.nextInt(names);
    }

    private RespValue run(Object... words) {
        RespValue reply = runner.run(Stream.of(words).map(String::valueOf).toArray(String[]::new));
        assertThat(reply.isError()).as("%s: %s", List.of(words), reply).isFalse();
        return reply;
    }

    private void change() {
        String name = name();
        String value = Integer.toString(random.nextInt(1_000));
        long deadlineMs = runner.timeMs + 1 + random.nextInt(names * 2);
        Field old = model.get(name);
        switch (random.nextInt(14)) {
            case 0, 1, 2 -> {
                assertThat(run("hset", "h", name, value).asLong()).isEqualTo(old == null ? 1 : 0);
                model.put(name, new Field(value, NEVER));
            }
            case 3, 4, 5, 6 -> {
                run("hsetex", "h", "PXAT", deadlineMs, "FIELDS", 1, name, value);
                model.put(name, new Field(value, deadlineMs));
            }
            case 7 ->
                model.put(
                        name,
                        new Field(
                                Long.toString(run("hincrby", "h", name, 1).asLong()),
                                old == null ? NEVER : old.deadlineMs));
            case 8 -> {
                run("hpexpireat", "h", deadlineMs, "FIELDS", 1, name);
                model.computeIfPresent(name, (same, field) -> new Field(field.value, deadlineMs));
            }
            case 9 -> {
                run("hpersist", "h", "FIELDS", 1, name);
                model.computeIfPresent(name, (same, field) -> new Field(field.value, NEVER));
            }
            case 10 -> assertThat(run("hdel", "h", name).asLong()).isEqualTo(model.remove(name) == null ? 0 : 1);
            case 11 -> runner.engine.removeExpired(1, runner.timeMs, 2, Hash::removeExpired);
            case 12 ->
                run(random.nextBoolean() ? new Object[] {"persist", "h"} : new Object[] {"pexpire", "h", 1_000_000});
            default -> moveAround();
        }
    }

    private void moveAround() {
        if (model.isEmpty() || random.nextInt(10) > 0) {
            return;
        } else if (random.nextBoolean()) {
            run("copy", "h", "other");
        } else {
            assertThat(runner.run(
                            "restore".getBytes(ISO_8859_1),
                            "other".getBytes(ISO_8859_1),
                            new byte[] {'0'},
                            ((RespValue.Bulk) run("dump", "h")).bytes()))
                    .isEqualTo(RespValue.ok());
        }
        run("rename", "other", "h");
    }

    private static List<String> texts(RespValue reply) {
        return reply.asList().stream().map(RespValue::asText).toList();
    }

    private void checkAll() throws IOException {
        List<String> all = texts(run("hkeys", "h"));
        if (names <= FieldOrder.MAX_FIELDS) {
            assertThat(all).isEqualTo(List.copyOf(model.keySet()));
            assertThat(texts(run("hscan", "h", 0, "NOVALUES").asList().get(1))).isEqualTo(all);
        }
        assertThat(new TreeSet<>(all)).hasSameSizeAs(all).isEqualTo(model.keySet());
        Set<String> drawn = new TreeSet<>(texts(run("hrandfield", "h", Math.max(0, model.size() - 1))));
        assertThat(drawn).hasSize(Math.max(0, model.size() - 1)).allMatch(model::containsKey);

        PageEngine loaded = PageEngine.read(new ByteArrayInputStream(snapshot(runner.engine)), Feature.REDIS_8.level());
        assertThat(snapshot(loaded)).isEqualTo(snapshot(runner.engine));
        assertThat(loaded.nextDeadlineMs()).isEqualTo(runner.engine.nextDeadlineMs());
        assertThat(Hash.of(loaded.read(0, runner.timeMs), Key.of(new byte[] {'h'}))
                        .size())
                .isEqualTo(model.size());
    }

    private static byte[] snapshot(Engine engine) throws IOException {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        try (Engine.Frozen frozen = engine.freeze()) {
            frozen.writeTo(out);
        }
        return out.toByteArray();
    }

    @Test
    void aSetOfFewIntegersIsSorted() {
        runner.level = Feature.REDIS_8.level();
        run("sadd", "s", 30, 10, -20, 5);
        assertThat(texts(run("smembers", "s"))).containsExactly("-20", "5", "10", "30");
        assertThat(texts(run("sscan", "s", 0).asList().get(1))).containsExactly("-20", "5", "10", "30");
    }
}
