package io.raftkv.kvserver.command.dump;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.kvserver.apply.CommandRunner;
import io.raftkv.kvserver.command.zset.SortedSet;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.resp.RespValue;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Restores payloads in the encodings of several releases of Redis. Redis 7.0 reads the same values from all of them. */
class DumpCommandsTest {
    private final CommandRunner commands = new CommandRunner();

    private RespValue restore(String payload) {
        return commands.run(
                bytes("restore"), bytes("k"), bytes("0"), HexFormat.of().parseHex(payload), bytes("REPLACE"));
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    /** Restores a value, dumps it, and restores the result. */
    private void restoreTwice(String payload) {
        assertThat(restore(payload)).isEqualTo(RespValue.ok());
        byte[] dumped = ((RespValue.Bulk) commands.run("dump", "k")).bytes();
        assertThat(restore(HexFormat.of().formatHex(dumped))).isEqualTo(RespValue.ok());
    }

    private List<String> members() {
        return commands.run("sort", "k", "BY", "nosort").asList(RespValue::asText);
    }

    private List<String> scores() {
        List<String> scores = new ArrayList<>();
        SortedSet set = SortedSet.of(commands.engine.read(0, CommandRunner.TIME_MS), Key.of("k"));
        for (SortedSet.Cursor at = set.members(); at.next(); ) {
            scores.add(new String(at.member(), StandardCharsets.UTF_8) + "=" + at.score());
        }
        return scores;
    }

    @Test
    void restoresLists() {
        restoreTwice("120102121200000004008161020101ded402816202ff0a00237418615608ea9c"); // Redis 7.0.
        assertThat(members()).containsExactly("a", "1", "-300", "b");
        restoreTwice("1203020d0d0000000200816102816202ff0105706c61696e020a0a0000000100816302ff0a00f03f1ff7cd8b78cb");
        assertThat(members()).containsExactly("a", "b", "plain", "c");
        restoreTwice(
                "0e0210100000000d000000020000016103f4ff0e0e0000000a0000000100000162ff0900d447de9ca038993a"); // 3.2.
        assertThat(members()).containsExactly("a", "3", "b");
        restoreTwice("0a191900000012000000040000016103f402fe64030474657874ff090033a2302e0e4edf44"); // 2.6.
        assertThat(members()).containsExactly("a", "3", "100", "text");
    }

    @Test
    void restoresSets() {
        restoreTwice("0b140400000003000000feffffff01000000701101000a0030527df8cc311f3b");
        assertThat(members()).containsExactlyInAnyOrder("1", "-2", "70000");
        restoreTwice("0b180800000002000000000efad5feffffff01000000000000000a009c139e07ea35a37e");
        assertThat(members()).containsExactlyInAnyOrder("1", "-5000000000");
        restoreTwice("0202c00101610a00b064e3d36cb07eb6");
        assertThat(members()).containsExactlyInAnyOrder("1", "a");
    }

    @Test
    void restoresSortedSets() {
        restoreTwice(
                "111d1d0000000600816302842d696e6605816102010181620283322e3504ff0a003992339be11f323d"); // Redis 7.0.
        assertThat(scores()).containsExactly("c=-Infinity", "a=1.0", "b=2.5");
        restoreTwice("0502c3094041016262e0340001626200000000000004400161000000000000f03f0a00c1b537a21ada18a2");
        assertThat(scores()).containsExactly("a=1.0", "b".repeat(65) + "=2.5");
        restoreTwice("0c181800000012000000040000016203f30201610303332e35ff090042395dcd8ac78538"); // 2.6.
        assertThat(scores()).containsExactly("b=2.0", "a=3.5");
        restoreTwice("0304016103312e350162fe0163ff0164022d3209002785a0595caaca0d");
        assertThat(scores()).containsExactly("c=-Infinity", "d=-2.0", "a=1.5", "b=Infinity");
    }

    @Test
    void namesTheEncodingOfRedis() {
        restore("111d1d0000000600816302842d696e6605816102010181620283322e3504ff0a003992339be11f323d");
        assertThat(commands.run("object", "encoding", "k")).isEqualTo(RespValue.bulk("listpack"));
        restore("0502c3094041016262e0340001626200000000000004400161000000000000f03f0a00c1b537a21ada18a2");
        assertThat(commands.run("object", "encoding", "k")).isEqualTo(RespValue.bulk("skiplist"));
        restore("0b140400000003000000feffffff01000000701101000a0030527df8cc311f3b");
        assertThat(commands.run("object", "encoding", "k")).isEqualTo(RespValue.bulk("intset"));
        restore("0202c00101610a00b064e3d36cb07eb6");
        assertThat(commands.run("object", "encoding", "k")).isEqualTo(RespValue.bulk("hashtable"));
    }
}
