package io.raftkv.kvclient;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.protocol.KvCommands;
import io.raftkv.resp.CommandSpec;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;

class CommandInfoTest {
    @Test
    void findsTheKey() {
        assertThat(of("get", "k").keyIndex()).isEqualTo(1);
        assertThat(of("BITOP", "AND", "k", "a").keyIndex()).isEqualTo(2);
        assertThat(of("PING").keyIndex()).isZero();
        assertThat(of("PING", "text").keyIndex()).isZero();
        assertThat(of("GET").keyIndex()).isZero();
        assertThat(of("SOMETHING.NEW", "k", "v").keyIndex()).isEqualTo(1);
    }

    @Test
    void sendsNoWriteAgainByItself() {
        assertThat(of("GET", "k").repeatable()).isTrue();
        for (String write :
                List.of("set k v", "MSET k v", "APPEND k v", "DEL k", "BITOP NOT k a", "SOMETHING.NEW k v")) {
            assertThat(of(write.split(" ")).repeatable()).as(write).isFalse();
        }
    }

    @Test
    void asksForSessionsForWritesOfKeysOnly() {
        assertThat(of("append", "k", "v").isWrite()).isTrue();
        assertThat(of("SOMETHING.NEW", "k", "v").isWrite()).isTrue();
        for (String command :
                List.of("GET k", "TOUCH k", "WAIT 1 0", "PING k", "RKV.SCAN 0", "CONFIG GET *", "FLUSHALL")) {
            assertThat(of(command.split(" ")).isWrite()).as(command).isFalse();
        }
    }

    @Test
    void leavesSessionsToThoseWhoOpenThem() {
        assertThat(List.of(of("RKV.SESSION", "OPEN", "k"), of("RKV.ONCE", "k", "1-1", "1", "1", "INCR", "k")))
                .allMatch(info -> info.isNumbered() && !info.readOnly() && !info.isWrite() && !info.waits())
                .map(CommandInfo::keyIndex)
                .containsExactly(2, 1);
    }

    @Test
    void findsTheWritesInOtherCommands() {
        assertThat(of("FUNCTION", "LOAD", "code").repeatable()).isFalse();
        assertThat(of("FUNCTION", "LIST").repeatable()).isTrue();
        assertThat(of("RKV.PLAIN", "0", "INCR", "k").repeatable()).isFalse();
        assertThat(of("RKV.PLAIN", "0", "GET", "k").repeatable()).isTrue();
    }

    @Test
    void aCommandOnDataWithoutKeysCoversAllShards() {
        assertThat(KvCommands.all())
                .filteredOn(row -> row.firstKey() == 0 && row.finder() == null)
                .filteredOn(
                        row -> row.flags().contains("readonly") || row.flags().contains("write"))
                .map(CommandSpec::name)
                .filteredOn(name -> of(name).reach() != CommandInfo.Reach.ALL_KEYS)
                .as("decide on the reach of a new command")
                .containsExactlyInAnyOrder("lolwut", "swapdb", "rkv.scan", "rkv.changes", "rkv.bigkeys", "rkv.forward");
    }

    @Test
    void findsHowLongACommandWaits() {
        assertThat(of("BLPOP", "k", "l", "0").waitMs()).isEqualTo(CommandInfo.FOR_EVER);
        assertThat(of("brpoplpush", "k", "l", "1.5").waitMs()).isEqualTo(1_500);
        assertThat(of("BLMPOP", "2", "1", "k", "LEFT").waitMs()).isEqualTo(2_000);
        assertThat(of("XREAD", "COUNT", "1", "block", "70", "STREAMS", "k", "$").waitMs())
                .isEqualTo(70);
        assertThat(of("XREAD", "STREAMS", "block", "0").waitMs()).isEqualTo(CommandInfo.NEVER);
        assertThat(of("XREADGROUP GROUP streams block BLOCK 70 STREAMS k >".split(" "))
                        .waitMs())
                .isEqualTo(70);
        assertThat(of("BLPOP", "k", "-1").waitMs()).isEqualTo(CommandInfo.NEVER);
        assertThat(of("BLPOP", "k", "x").waitMs()).isEqualTo(CommandInfo.NEVER);
        assertThat(of("BLPOP", "k", "1e300").waitMs()).isPositive();
        assertThat(of("LPOP", "k", "5").waitMs()).isEqualTo(CommandInfo.NEVER);
        assertThat(of("BLPOP", "k", "0").isWrite()).isFalse();
    }

    private static CommandInfo of(String... words) {
        return CommandInfo.of(Arrays.stream(words)
                .map(word -> word.getBytes(StandardCharsets.UTF_8))
                .toArray(byte[][]::new));
    }
}
