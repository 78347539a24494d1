package io.raftkv.system.tools;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.system.harness.Run;
import io.raftkv.system.harness.TestCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the shell's commands on all keys and across shards, against two servers that have different shards. */
class WholeClusterTest {
    private static final List<String> KEYS =
            IntStream.range(0, 40).mapToObj(i -> "key" + i).toList();

    private static TestCluster cluster;

    @BeforeAll
    static void start(@TempDir Path folder) throws Exception {
        cluster = new TestCluster(folder, 2).startCoordinator(4).startAll().joinInGroupsOf(1);
        String writes = KEYS.stream().map(key -> "PUT " + key + " v\n").collect(Collectors.joining());
        assertThat(shell(writes + "RPUSH list a").err()).isEmpty();
    }

    @AfterAll
    static void stop() throws IOException {
        cluster.close();
    }

    @Test
    void dbsizeCountsAllShards() {
        assertThat(shell("dbsize")).isEqualTo(new Run(0, "(integer) 41\n", ""));
    }

    @Test
    void keysListsAllShards() {
        assertThat(texts(shell("keys key*"))).containsExactlyInAnyOrderElementsOf(KEYS);
        assertThat(shell("KEYS none*").out()).isEqualTo("(empty array)\n");
    }

    @Test
    void aLargePageContainsAllShards() {
        List<String> reply = texts(shell("scan 0 match key* count 1000"));
        assertThat(reply.get(0)).isEqualTo("0");
        assertThat(reply.subList(1, reply.size())).containsExactlyInAnyOrderElementsOf(KEYS);
        assertThat(texts(shell("SCAN 0 TYPE list"))).containsExactly("0", "list");
    }

    @Test
    void cursorsLeadThroughAllShards() {
        List<String> found = new ArrayList<>();
        String cursor = "0";
        int pages = 0;
        do {
            List<String> reply = texts(shell("SCAN " + cursor + " COUNT 8 TYPE string"));
            cursor = reply.get(0);
            found.addAll(reply.subList(1, reply.size()));
            pages++;
        } while (!cursor.equals("0"));
        assertThat(found).containsExactlyInAnyOrderElementsOf(KEYS);
        assertThat(pages).isGreaterThan(2);
    }

    @Test
    void reportsWrongArguments() {
        assertThat(shell("KEYS\nDBSIZE 1\nSCAN 0 COUNT\nSCAN -1 COUNT 5\nSCAN x COUNT 5"))
                .isEqualTo(new Run(1, "", """
                        invalid command: wrong number of arguments; write KEYS pattern
                        invalid command: wrong number of arguments; write DBSIZE
                        (error) ERR syntax error
                        (error) ERR invalid cursor
                        (error) ERR invalid cursor
                        """));
    }

    @Test
    void commandsSpanShards() {
        Run run = shell("MSET a 1 b 2 c 3\nRENAME c d\nMGET a b c d\nSUNION a b\nDELETE a b d\nEXISTS a b c d");
        assertThat(run.out()).isEqualTo("""
                OK
                OK
                1) "1"
                2) "2"
                3) (nil)
                4) "3"
                ok
                (integer) 0
                """);
        assertThat(run.err()).startsWith("(error) CROSSSLOT").contains("hash tag");
    }

    @Test
    void aTransactionSpansShards() {
        assertThat(shell("WATCH a b\nGET a\nmulti\nPUT a 1\nINCR b\nMGET a b\nDELETE a b\nexec"))
                .isEqualTo(new Run(0, """
                        OK
                        (nil)
                        OK
                        QUEUED
                        QUEUED
                        QUEUED
                        QUEUED
                        1) OK
                        2) (integer) 1
                        3) 1) "1"
                           2) "1"
                        4) (integer) 2
                        """, ""));
    }

    @Test
    void aChangeOfAWatchedKeyCountsUntilUnwatchOrDiscard() {
        String change = "WATCH a b\nINCR b\n";
        String exec = "MULTI\nPUT a 1\nEXEC\nDEL a b";
        assertThat(shell(change + exec).out()).endsWith("QUEUED\n(nil)\n(integer) 1\n");
        assertThat(shell(change + "UNWATCH\n" + exec).out()).endsWith("1) OK\n(integer) 2\n");
        assertThat(shell(change + "MULTI\nPUT c 1\nDISCARD\n" + exec).out()).endsWith("1) OK\n(integer) 2\n");
    }

    @ParameterizedTest
    @ValueSource(strings = {"NONSENSE", "GET", "PUT b \"1", "RENAME a b", "KEYS *", "SUBSCRIBE x", "EXEC now"})
    void aWrongLineAbortsItsTransaction(String line) {
        Run run = shell("MULTI\nPUT a 1\n" + line + "\nEXEC\nGET a");
        assertThat(run.out()).isEqualTo("OK\nQUEUED\n(nil)\n");
        assertThat(run.err().lines()).hasSize(2).last().asString().startsWith("(error) EXECABORT");
    }

    @Test
    void reportsCommandsOfATransactionInTheWrongPlace() {
        assertThat(shell("EXEC\nDISCARD\nMULTI 1\nMULTI\nMULTI\nWATCH a\nPUT a 1"))
                .isEqualTo(new Run(1, "OK\nQUEUED\n", """
                        (error) ERR EXEC without MULTI
                        (error) ERR DISCARD without MULTI
                        (error) ERR wrong number of arguments for 'multi' command
                        (error) ERR MULTI calls can not be nested
                        (error) ERR WATCH inside MULTI is not allowed
                        the transaction was discarded, because MULTI had no EXEC
                        """));
        assertThat(shell("GET a").out()).isEqualTo("(nil)\n");
    }

    /** Returns the texts of a reply, which the shell prints in quotes. */
    private static List<String> texts(Run run) {
        assertThat(run.err()).isEmpty();
        return Pattern.compile("\"(.*)\"")
                .matcher(run.out())
                .results()
                .map(text -> text.group(1))
                .toList();
    }

    private static Run shell(String lines) {
        return Run.with(
                lines,
                "shell",
                "--coordinators",
                cluster.coordinator().address().toString(),
                "--timeout",
                "60s");
    }
}
