package io.raftkv.system.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.system.harness.Build;
import io.raftkv.system.harness.NodeProcess;
import io.raftkv.system.harness.Processes;
import io.raftkv.system.harness.Run;
import io.raftkv.testkit.Tools;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Instant;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.params.SetParams;

/** Starts a node with a clock that is two hours ahead, and then follows "A clock was ahead" of docs/operate/recovery.md. */
@Tag("full")
@Tag("soak")
class ClockIT {
    @TempDir
    Path folder;

    @Test
    void theLeadIsReportedAndARestoreEndsIt() throws Exception {
        Tools.require("Version", "faketime", "--version");
        String backup = folder.resolve("backup").toString();
        try (NodeProcess node = new NodeProcess(folder.resolve("data"))) {
            try (Jedis client = start(node, withClockAhead())) {
                client.set("kept", "1");
                client.set("expiring", "1", new SetParams().ex(3_600));
            }
            node.terminate();

            try (Jedis client = start(node, Build.PRESENT)) {
                assertThat(keepsAKeyForHalfAnHour(client)).isFalse();
            }
            Processes.patiently()
                    .untilAsserted(() -> assertThat(node.log).content().contains("s ahead of this server's clock"));
            assertThat(raftkv("ctl", node.config(), "status")).containsPattern("its time is \\d{4} s ahead");
            assertThat(raftkv("ctl", node.config(), "explain", "0")).contains("docs/operate/recovery.md");
            raftkv("backup", node.config(), backup);
            node.terminate();

            Files.move(node.data, folder.resolve("old"));
            try (Jedis client = start(node, Build.PRESENT, "--import", "no")) {
                raftkv("restore", node.config(), backup);
                assertThat(client.get("kept")).isEqualTo("1");
                assertThat(client.ttl("expiring")).isBetween(7_200L, 10_800L);
                assertThat(keepsAKeyForHalfAnHour(client)).isTrue();
            }
            assertThat(raftkv("ctl", node.config(), "status")).doesNotContain("ahead");
        }
    }

    /** The program faketime would stay between this test and the node, and would not pass on SIGTERM. */
    private Build withClockAhead() throws IOException {
        Path script = Files.createDirectory(folder.resolve("bin")).resolve("raftkv");
        Files.writeString(script, """
                #!/bin/sh
                LD_PRELOAD=$(faketime -m now printenv LD_PRELOAD)
                export LD_PRELOAD FAKETIME=+2h FAKETIME_DONT_FAKE_MONOTONIC=1 FAKETIME_FORCE_MONOTONIC_FIX=0
                exec '%s/bin/raftkv' "$@"
                """.formatted(Build.PRESENT.home()));
        Files.setPosixFilePermissions(script, PosixFilePermissions.fromString("rwx------"));
        return new Build(folder);
    }

    private static Jedis start(NodeProcess node, Build build, Object... options) throws IOException {
        node.launch(build, options);
        node.awaitStart();
        return new Jedis("127.0.0.1", node.plainPort, 60_000);
    }

    private static boolean keepsAKeyForHalfAnHour(Jedis client) {
        client.set("dated", "1", new SetParams().exAt(Instant.now().getEpochSecond() + 1_800));
        return client.exists("dated");
    }

    private static String raftkv(String... arguments) {
        return Run.with("", arguments).succeeded();
    }
}
