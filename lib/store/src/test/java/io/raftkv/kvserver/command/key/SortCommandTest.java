package io.raftkv.kvserver.command.key;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.kvserver.apply.CommandRunner;
import io.raftkv.kvserver.command.Members;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.engine.Rows;
import io.raftkv.kvserver.engine.Type;
import io.raftkv.resp.RespValue;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

/** The expected replies are those of Redis 7.0. */
class SortCommandTest {
    private final CommandRunner commands = new CommandRunner();

    private void list(String key, String... elements) {
        Rows rows = commands.begin().create(Key.of(key), Type.LIST);
        for (String element : elements) {
            rows.insert(rows.size(), element.getBytes(StandardCharsets.UTF_8));
        }
        commands.engine.end();
    }

    private String sort(String... words) {
        RespValue reply = commands.run(words);
        return reply.isError() ? reply.errorMessage() : String.join(" ", reply.asList(RespValue::asText));
    }

    @Test
    void sortsByNumber() {
        list("k", "10", "-1", "2.5", "1e1", "0x10", "inf", " 3", "-0", "0");

        assertThat(sort("sort", "k")).isEqualTo("-1 -0 0 2.5  3 10 1e1 0x10 inf");
        assertThat(sort("sort_ro", "k", "DESC", "LIMIT", "1", "2")).isEqualTo("0x10 1e1");
        assertThat(sort("sort", "k", "LIMIT", "-5", "1")).isEqualTo("-1");
        assertThat(sort("sort", "k", "LIMIT", "7", "-2")).isEqualTo("0x10 inf");
        assertThat(sort("sort", "k", "LIMIT", "9", "1")).isEmpty();
        assertThat(sort("sort", "k", "LIMIT", "0", "0")).isEmpty();
    }

    @Test
    void refusesTextsThatAreNoNumbers() {
        for (String text : new String[] {"x", "1 ", "1d", "nan", "1e999", "1e-999", "0x", "."}) {
            list("k" + text, "1", text);
            assertThat(sort("sort", "k" + text))
                    .as(text)
                    .isEqualTo("ERR One or more scores can't be converted into double");
            assertThat(sort("sort", "k" + text, "STORE", "to")).as(text).startsWith("ERR One");
        }
    }

    @Test
    void sortsByText() {
        list("k", "b", "10", "a", "9", "B");

        assertThat(sort("sort", "k", "ALPHA")).isEqualTo("10 9 B a b");
        assertThat(sort("sort", "k", "ALPHA", "DESC")).isEqualTo("b a B 9 10");
    }

    @Test
    void keepsTheOrderForAConstant() {
        list("k", "b", "10", "a");

        assertThat(sort("sort", "k", "BY", "nosort")).isEqualTo("b 10 a");
        assertThat(sort("sort", "k", "BY", "nosort", "DESC", "LIMIT", "0", "2")).isEqualTo("a 10");
    }

    @Test
    void storesAList() {
        list("k", "3", "1", "2");

        assertThat(commands.run("sort", "k", "STORE", "k")).isEqualTo(RespValue.integer(3));
        assertThat(sort("sort", "k", "BY", "nosort")).isEqualTo("1 2 3");
        assertThat(commands.run("sort", "nokey", "STORE", "k")).isEqualTo(RespValue.integer(0));
        assertThat(commands.run("exists", "k")).isEqualTo(RespValue.integer(0));
    }

    @Test
    void sortsTheMembersOfASet() {
        Members members = Members.change(commands.begin(), Key.of("k"), Type.SET);
        for (String member : new String[] {"10", "9", "8"}) {
            members.put(member.getBytes(StandardCharsets.UTF_8), new byte[0]);
        }
        commands.engine.end();

        assertThat(sort("sort", "k")).isEqualTo("8 9 10");
        assertThat(commands.run("sort", "k", "BY", "nosort", "STORE", "to")).isEqualTo(RespValue.integer(3));
        assertThat(sort("sort", "to", "BY", "nosort")).isEqualTo("10 8 9");
    }
}
