package io.raftkv.transfer.redis;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.resp.RespValue;
import io.raftkv.system.tools.OneServerCluster;
import io.raftkv.transfer.Capacity;
import io.raftkv.transfer.Keyspace;
import io.raftkv.transfer.ServerLink;
import io.raftkv.transfer.Uploader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Replays the writes of Redis into a cluster that shares database 0. */
@Tag("full")
class SharedReplayTest {
    /** Each begins with its database. The keys a, b and c are in three shards. */
    private static final List<String> WRITES = List.of(
            "0 rpush a old",
            "0 lset a 0 older",
            "1 set gone 1",
            "0 flushall",
            "0 mset a 1 b 2 c 3 {a}2 4 a 5",
            "0 incr a",
            "0 pexpireat a 4102444800000",
            "0 rename a b",
            "0 incr a",
            "0 incr b",
            "0 copy b d db 0",
            "0 incr d",
            "0 del c {a}2",
            "0 msetnx c 0 e 0",
            "0 msetex 2 c 8 e 9 xx keepttl",
            "0 renamenx e f",
            "1 incr job",
            "1 swapdb 1 2",
            "2 incr job");

    private static OneServerCluster cluster;

    @BeforeAll
    static void start(@TempDir Path data) throws Exception {
        cluster = new OneServerCluster(data, 3, 0);
    }

    @AfterAll
    static void stop() throws IOException {
        cluster.close();
    }

    @BeforeEach
    void clear() throws IOException {
        cluster.plain().call(0, "FLUSHALL");
    }

    private static void assertResult() throws IOException {
        Uploader plain = cluster.plain();
        assertThat(plain.call(0, "MGET", "a", "b", "c", "d", "e", "f", "{a}2").asList(RespValue::asNullableText))
                .containsExactly("1", "7", "8", "8", null, "9", null);
        assertThat(plain.call(1, "EXISTS", "gone", "job").asLong()).isZero();
        assertThat(plain.call(2, "GET", "job").asText()).isEqualTo("2");
    }

    @Test
    void executesEachWriteOnceWhereverItIsInterrupted() throws IOException {
        ImportMarker marker = new ImportMarker(new Keyspace(cluster.servers(), true, null), cluster.plain(), "id");
        Capacity capacity = Capacity.of(cluster.servers());
        for (int end = 1; end <= WRITES.size(); end++) {
            Replay replay = new Replay(marker, capacity, "redis", true);
            for (int i = 0; i < end; i++) {
                String[] words = WRITES.get(i).split(" ");
                replay.add(new StreamCommand(
                        words[1],
                        Integer.parseInt(words[0]),
                        10L * (i + 1),
                        ServerLink.bytes(Arrays.copyOfRange(words, 1, words.length))));
            }
            replay.flush();
        }
        assertResult();
        assertThat(marker.phase()).isEqualTo(ImportMarker.Phase.REPLAYING);
    }

    @Test
    void importsAnAppendOnlyFile(@TempDir Path folder) throws IOException {
        cluster.ok("import --plain " + appendOnlyFile(folder, WRITES));

        assertResult();
        assertThat(cluster.plain().call(0, "DBSIZE").asLong()).isEqualTo(5);
        assertThat(cluster.plain().call(0, "PEXPIRETIME", "d").asLong()).isEqualTo(4_102_444_800_000L);
    }

    @Test
    void refusesWhatASharedDatabaseRefusesBeforeTheFirstWrite(@TempDir Path folder) throws IOException {
        for (String write : List.of("0 rpoplpush a b", "0 move a 1", "1 move a 0", "1 swapdb 1 0")) {
            assertThat(cluster.run("import --plain " + appendOnlyFile(folder, List.of("0 rpush a 1", write)))
                            .err())
                    .contains("which a shared database refuses");
        }
        assertThat(cluster.plain().call(0, "DBSIZE").asLong()).isZero();
    }

    private static Path appendOnlyFile(Path folder, List<String> writes) throws IOException {
        StringBuilder text = new StringBuilder();
        for (String write : writes) {
            List<String> words = List.of(write.split(" "));
            for (List<String> command : List.of(List.of("select", words.get(0)), words.subList(1, words.size()))) {
                text.append('*').append(command.size()).append("\r\n");
                command.forEach(word -> text.append('$')
                        .append(word.length())
                        .append("\r\n")
                        .append(word)
                        .append("\r\n"));
            }
        }
        return Files.writeString(folder.resolve("writes.aof"), text);
    }
}
