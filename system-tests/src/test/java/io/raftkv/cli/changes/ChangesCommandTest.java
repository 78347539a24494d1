package io.raftkv.cli.changes;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.cli.console.ExitCode;
import io.raftkv.system.harness.Run;
import io.raftkv.system.tools.OneServerCluster;
import io.raftkv.transfer.ServerLink;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** {@code raftkv changes} and {@code ctl feed}, on a cluster whose database 1 is shared. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("full")
class ChangesCommandTest {

    private OneServerCluster cluster;

    @TempDir
    Path folder;

    @BeforeAll
    void start(@TempDir Path data) throws Exception {
        cluster = new OneServerCluster(data, 2, 1);
        cluster.plain().call(1, "DEL", "k");
        assertThat(cluster.run("changes").err()).contains("the change feed is off; start it with: raftkv ctl feed on");
    }

    @AfterAll
    void stop() throws IOException {
        cluster.close();
    }

    @BeforeEach
    void restartFeed() {
        cluster.ok("ctl feed on --all --restart");
    }

    private static List<String> withoutPlaces(String lines) {
        return lines.lines()
                .map(line -> line.replaceAll("\"time\":\"[^\"]+\",|,\"shard\".*\\d|\\d{4}-[^\"]+Z", "")
                        .replace('"', '\''))
                .toList();
    }

    @Test
    void theFeedKeepsChangesForDays() {
        assertThat(cluster.ok("ctl feed on --max-age 30d --output json")).contains(":2592000000");
    }

    @Test
    void eachChangeIsOneLineOfJson() throws IOException {
        cluster.plain().call(0, "SET", "text", "a \"line\"\nä", "EX", "100");
        cluster.plain().ask(0, ServerLink.word("RPUSH"), ServerLink.word("bin"), new byte[] {(byte) 0xff});
        cluster.plain().call(0, "ZADD", "z", "inf", "m");
        cluster.plain().call(0, "SET", "large", "v".repeat(5_000));
        cluster.plain().call(0, "SWAPDB", "0", "2");
        cluster.plain().call(2, "FLUSHDB");

        assertThat(withoutPlaces(cluster.ok("changes --from oldest --no-follow")))
                .containsExactly(
                        "{'event':'set','database':0,'key':'text','type':'string','value':'a \\'line\\'\\nä','deadline':'','last':true}",
                        "{'event':'rpush','database':0,'encoding':'base64','key':'Ymlu','type':'list','value':['/w=='],'last':true}",
                        "{'event':'zadd','database':0,'key':'z','type':'zset','value':{'m':'inf'},'last':true}",
                        "{'event':'set','database':0,'key':'large','type':'string','last':true}",
                        "{'event':'swapdb','database':0,'other':2,'last':true}",
                        "{'event':'flush','database':2,'slots':'0-16383','last':true}");
    }

    @Test
    void aFileHasEachChangeOnceWhereverACrashHappens() throws IOException {
        Path output = folder.resolve("changes.jsonl");
        Path cursor = folder.resolve("cursor");
        String command = "changes --no-follow --cursor-file " + cursor + " --append " + output;
        cluster.ok(command);
        cluster.plain().call(0, "MSET", "a", "1", "b", "2");
        cluster.ok(command);
        String page = Files.readString(output);
        CursorFile beforeCrash = new CursorFile(Files.readString(cursor).strip(), 4, page);
        assertThat(page).hasLineCount(2);

        for (int written : new int[] {0, 10, page.length()}) {
            beforeCrash.write(cursor);
            Files.writeString(output, "old\n" + page.substring(0, written));
            cluster.ok(command);
            assertThat(output).hasContent("old\n" + page);
        }

        beforeCrash.write(cursor);
        Files.writeString(output, "foreign\n".repeat(1_000));
        cluster.ok(command);
        assertThat(output).hasContent("foreign\n".repeat(1_000) + page);
        assertThat(cluster.run("changes --cursor-file " + cursor + " --append " + cursor)
                        .code())
                .isEqualTo(ExitCode.USAGE);
    }

    @Test
    void aGapAndADamagedCursorHaveTheirOwnErrors() throws IOException {
        Path cursor = folder.resolve("cursor");
        String command = "changes --no-follow --cursor-file " + cursor;
        cluster.ok(command);
        String stored = Files.readString(cursor);
        Files.writeString(cursor, "\uFEFF" + stored.strip() + " \r\n");
        cluster.ok(command);
        restartFeed();

        Run late = cluster.run(command);
        assertThat(late.code()).isEqualTo(4);
        assertThat(late.err()).contains("COMPACTED");
        Files.writeString(cursor, stored.substring(1));
        assertThat(cluster.run(command).err()).contains("the cursor is damaged");
        Files.writeString(cursor, "");
        assertThat(cluster.run(command).err()).contains("has no cursor");
    }

    @Test
    void ctlSelectsKeysAndShowsTheReaders() throws IOException {
        assertThat(cluster.run("ctl feed on --prefix a").err()).contains("--restart");
        assertThat(cluster.ok("ctl feed on --database 1 --prefix a --max-bytes 1mb --max-age 2h --restart"))
                .startsWith("the change feed is on for the keys that begin with 'a' in the databases cluster,1;"
                        + " each shard keeps up to 1mb for 2h 0m");
        cluster.plain().call(1, "MSET", "a", "1", "b", "2");
        cluster.plain().call(0, "RKV.BOOKMARK", "SET", "1", "mirror:here", "0", "1");

        assertThat(cluster.ok("changes --from oldest --no-follow --database 1")).hasLineCount(1);
        assertThat(cluster.ok("ctl feed")).contains("mirror:here");
        assertThat(cluster.servers()
                        .<String>ask(link -> link.call("RKV.METRICS").asText()))
                .containsPattern("raftkv_mirror_lag_seconds 1\\.\\d+E9")
                .contains("raftkv_archive_lag_seconds 0");
        assertThat(cluster.run("ctl feed forget mirror:there").code()).isEqualTo(ExitCode.FAILED);
        cluster.ok("ctl feed forget mirror:here");
        assertThat(cluster.ok("ctl feed off --output json").strip())
                .isEqualTo("{\"on\":false,\"complete\":true,\"readers\":[]}");
    }
}
