package io.raftkv.system.released;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.EventLoopGroup;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.raftkv.config.HostPort;
import io.raftkv.net.SocketIo;
import io.raftkv.resp.RespValue;
import io.raftkv.system.harness.Build;
import io.raftkv.system.harness.NodeProcess;
import io.raftkv.system.harness.Processes;
import io.raftkv.system.harness.Run;
import io.raftkv.transfer.ServerLink;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Upgrades two nodes of release 0.4 with their command lines. */
@Tag("full")
@Tag("soak")
class ReleasedConfigurationIT {
    @TempDir
    Path folder;

    private final EventLoopGroup loops = SocketIo.newLoops(1, new DefaultThreadFactory("test-loop", true));

    @AfterEach
    void stop() {
        loops.shutdownGracefully(0, 1, TimeUnit.SECONDS);
    }

    @Test
    void settingsAndUsersStayAndADroppedPasswordReturns() throws Exception {
        Build release = Build.of("15e494da");
        Run.with("", "node", "key", folder.resolve("key").toString(), "--dir=" + folder)
                .succeeded();
        Files.writeString(folder.resolve("acl"), "user app on >\"quoted\" ~* +@all\nuser other on >x +get\n");
        Path file = Files.write(
                folder.resolve("redis.conf"),
                List.of(
                        "key-file key",
                        "aclfile acl",
                        "requirepass one",
                        "timeout 100",
                        "maxmemory-policy allkeys-lru"));
        try (NodeProcess first = new NodeProcess(folder.resolve("first"));
                NodeProcess second = new NodeProcess(folder.resolve("second"))) {
            Object[] ofSecond = {file, "--join", first.address(), "--tcp-keepalive", 7};
            start(first, release, file);
            start(second, release, ofSecond);
            call(first, "CONFIG", "SET", "timeout", "200");
            call(first, "ACL", "SETUSER", "other", "+set");
            Processes.patiently().until(() -> stateOf(second)
                    .containsAll(List.of("200", stateOf(first).get(2))));
            List<List<String>> before = List.of(stateOf(first), stateOf(second));
            call(first, "CONFIG", "SET", "requirepass", "");

            first.terminate();
            start(first, Build.PRESENT, file);
            assertThat(Processes.ask(first.plainPort, "PING").errorMessage()).startsWith("NOAUTH");
            second.terminate();
            start(second, Build.PRESENT, ofSecond);
            awaitDifference(first);
            Processes.patiently().untilAsserted(() -> ctl(first, "upgrade finish"));
            Processes.patiently().untilAsserted(() -> assertThat(ctl(first, "config"))
                    .containsPattern("allkeys-lru +all +all nodes at the upgrade"));

            assertThat(List.of(stateOf(first), stateOf(second))).isEqualTo(before);
            assertThat(first.log).content().contains("not in force: timeout", "not in force: user other");
            awaitDifference(first);
        }
    }

    /** The second node is a spare one, which counts only while it has a session. */
    private static void awaitDifference(NodeProcess node) {
        Processes.patiently().until(() -> ctl(node, "status").contains("tcp-keepalive differs"));
    }

    private static void start(NodeProcess node, Build build, Object... line) throws IOException {
        node.launch(build, line);
        node.awaitStart();
    }

    private static String ctl(NodeProcess node, String line) {
        return Run.with(line + "\n", "ctl", node.config()).succeeded();
    }

    /** Returns the lines of the three users, and then some settings. */
    private List<String> stateOf(NodeProcess node) throws IOException {
        return Stream.of(
                        call(node, "ACL", "LIST"),
                        call(
                                node,
                                "CONFIG",
                                "GET",
                                "timeout",
                                "tcp-keepalive",
                                "maxmemory-policy*",
                                "slowlog*",
                                "notify*"))
                .flatMap(reply -> reply.asList(RespValue::asText).stream())
                .toList();
    }

    private RespValue call(NodeProcess node, String... command) throws IOException {
        try (ServerLink link =
                ServerLink.connect(loops, new HostPort("127.0.0.1", node.plainPort), ServerLink.OPTIONS)) {
            link.call("AUTH", "app", "quoted");
            return link.call(command);
        }
    }
}
