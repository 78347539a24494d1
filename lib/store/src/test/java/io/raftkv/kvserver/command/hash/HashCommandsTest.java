package io.raftkv.kvserver.command.hash;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.kvserver.apply.CommandRunner;
import io.raftkv.kvserver.command.EarlyLimits;
import io.raftkv.kvserver.command.Members;
import io.raftkv.kvserver.engine.Engine;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.engine.Type;
import io.raftkv.resp.RespValue;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class HashCommandsTest {
    private static final int MANY = 120_000;

    private final CommandRunner commands = new CommandRunner();

    private void fill(String key, int fields) {
        Members members = Members.change(commands.begin(), Key.of(key), Type.HASH);
        for (int i = 0; i < fields; i++) {
            members.put(bytes("f" + i), bytes("v" + i));
        }
        commands.engine.end();
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    @Test
    void readsOfAllFieldsLeaveTheLoop() {
        fill("k", MANY);

        for (String name : List.of("hgetall", "hkeys", "hvals")) {
            assertThat(commands.steps(name, "k")).as(name).isGreaterThan(Engine.MAX_STEPS);
        }
        assertThat(commands.steps("hrandfield", "k", "-200000")).isGreaterThan(Engine.MAX_STEPS);
        assertThat(commands.steps("hrandfield", "k", "110000")).isGreaterThan(Engine.MAX_STEPS);
    }

    @Test
    void otherCommandsTakeStepsForTheirArgumentsOnly() {
        fill("k", MANY);

        assertThat(commands.steps("hget", "k", "f1")).isLessThan(10);
        assertThat(commands.steps("hmget", "k", "f1", "f2", "x")).isLessThan(10);
        assertThat(commands.steps("hlen", "k")).isLessThan(10);
        assertThat(commands.steps("hexists", "k", "f1")).isLessThan(10);
        assertThat(commands.steps("hstrlen", "k", "f1")).isLessThan(10);
        assertThat(commands.steps("hrandfield", "k", "5")).isLessThan(30);
        assertThat(commands.steps("hscan", "k", "0", "COUNT", "20")).isLessThan(30);
        assertThat(commands.steps("object", "encoding", "k")).isLessThan(10);

        assertThat(commands.run("hdel", "k", "f1", "f2", "x")).isEqualTo(RespValue.integer(2));
        assertThat(commands.run("hset", "k", "f1", "new", "f3", "new")).isEqualTo(RespValue.integer(1));
        assertThat(commands.run("hincrby", "k", "n", "1")).isEqualTo(RespValue.integer(1));
        assertThat(commands.run("rename", "k", "k2")).isEqualTo(RespValue.ok());
        assertThat(commands.run("del", "k2")).isEqualTo(RespValue.integer(1));
    }

    @Test
    void copyOfALargeHashIsRefusedBeforeTheFirstChange() {
        fill("k", MANY);
        commands.run("set", "to", "old");

        assertThat(commands.run("copy", "k", "to", "REPLACE")).isEqualTo(EarlyLimits.TOO_MANY_STEPS_REPLY);
        assertThat(commands.run("get", "to")).isEqualTo(RespValue.bulk("old"));
    }

    @Test
    void scanReturnsEachFieldOnce() {
        fill("k", 5_000);

        List<String> found = new ArrayList<>();
        String cursor = "0";
        do {
            List<RespValue> reply =
                    commands.run("hscan", "k", cursor, "COUNT", "100").asList();
            cursor = reply.get(0).asText();
            List<RespValue> fields = reply.get(1).asList();
            assertThat(fields).hasSizeBetween(2, 202);
            for (int i = 0; i < fields.size(); i += 2) {
                found.add(fields.get(i).asText());
                assertThat(fields.get(i + 1).asText())
                        .isEqualTo(fields.get(i).asText().replace('f', 'v'));
            }
        } while (!cursor.equals("0"));

        assertThat(found).hasSize(5_000).doesNotHaveDuplicates();
    }

    /** Rows are part of snapshots, and clients hold cursors: the hash must never change. */
    @Test
    void rowsNeverChange() {
        fill("k", 2);

        Members members = Members.of(commands.engine.read(0, 0), Key.of("k"), Type.HASH);
        Members.Cursor at = members.at(0);
        assertThat(at.next()).isTrue();
        assertThat(at.hash()).isEqualTo(28_763_640_216_774L);
        assertThat(at.next()).isTrue();
        assertThat(at.hash()).isEqualTo(47_011_627_188_745L);
    }

    @Test
    void randomFieldsAreDifferentAndEquallyLikely() {
        fill("k", 10);

        int[] counts = new int[10];
        for (int i = 0; i < 5_000; i++) {
            List<String> fields = commands.run("hrandfield", "k", "4").asList(RespValue::asText);
            assertThat(fields).hasSize(4).doesNotHaveDuplicates();
            fields.forEach(field -> counts[Integer.parseInt(field.substring(1))]++);
        }
        for (int count : counts) {
            assertThat(count).isBetween(1_700, 2_300); // 2,000 expected, standard deviation 35.
        }
        Set<String> repeated =
                new HashSet<>(commands.run("hrandfield", "k", "-1000").asList(RespValue::asText));
        assertThat(repeated).hasSize(10);
        assertThat(commands.run("hrandfield", "k", "11").asList()).hasSize(10);
    }
}
