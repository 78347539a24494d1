package io.raftkv.cli.combined;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.netty.channel.EventLoopGroup;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.raftkv.cli.Run;
import io.raftkv.cli.conf.ConfArguments;
import io.raftkv.cli.console.Console;
import io.raftkv.config.HostPort;
import io.raftkv.config.NodeAddress;
import io.raftkv.coordinator.Coordinator;
import io.raftkv.ledger.Ledger;
import io.raftkv.net.SocketIo;
import io.raftkv.resp.CommandGate;
import io.raftkv.resp.RespValue;
import io.raftkv.testkit.FreePorts;
import io.raftkv.transfer.ServerLink;
import io.raftkv.transfer.text.ArgumentSplitter;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Files, commands and restarts, on nodes in this process. */
@Tag("full")
class ConfigurationTest {
    private static final Console CONSOLE = Console.of(InputStream.nullInputStream(), System.out, System.err);
    private static final String UNKNOWN = "ERR unknown command";
    private static final String UNKNOWN_IN_SCRIPT = "Unknown Redis command called from script";

    private final EventLoopGroup loops = SocketIo.newLoops(1, new DefaultThreadFactory("test-loop", true));
    private final Node first = new Node();
    private final Node second = new Node();

    @TempDir
    Path dir;

    @AfterEach
    void stop() throws IOException {
        second.stop();
        first.stop();
        loops.shutdownGracefully(0, 1, TimeUnit.SECONDS);
    }

    @Test
    void theLastChangeWinsAndAStartNamesTheLinesThatLost() throws Exception {
        first.start("requirepass one", "timeout 100", "tcp-keepalive 100");
        assertThat(first.said).noneMatch(line -> line.contains("in force"));
        assertThat(first.ask(
                        "AUTH one",
                        "CONFIG SET maxmemory-policy allkeys-lru timeout 200 acllog-max-len 5 requirepass ''"))
                .isEqualTo("OK");

        first.start("requirepass one", "timeout 100", "maxmemory-policy volatile-ttl");
        assertThat(first.ask("PING")).startsWith("NOAUTH");
        assertThat(first.ask("AUTH one", "CONFIG GET maxmemory-policy timeout tcp-keepalive"))
                .isEqualTo("maxmemory-policy volatile-ttl timeout 200 tcp-keepalive 300");
        assertThat(String.join("\n", first.said))
                .contains(
                        "not in force: timeout '100'",
                        "CONFIG SET timeout '100'",
                        "without a line here: acllog-max-len '5'",
                        "had no password");
        assertThat(first.ctl("status")).contains("not in force at " + first.address + ": timeout '100'");
        assertThat(first.ctl("config"))
                .containsPattern("maxmemory-policy +volatile-ttl +all .*conf:3 at " + first.address)
                .containsPattern("timeout +200 +all +CONFIG SET")
                .containsPattern("tcp-keepalive +300 +all +line removed");
    }

    @Test
    void aNodeThatJoinsInheritsAndSendsOnlyItsEdits() throws Exception {
        Files.writeString(dir.resolve("key"), NodeKeys.newKeyFile());
        first.start("key-file key", "maxmemory 20mb", "maxmemory-policy allkeys-lru", "rename-command KEYS ''");
        String join = "key-file key\njoin " + first.address;
        second.start(join, "timeout 100");
        assertThat(second.ask("CONFIG GET maxmemory-policy timeout"))
                .isEqualTo("maxmemory-policy allkeys-lru timeout 0");
        assertThat(second.ask("KEYS *")).startsWith(UNKNOWN);
        assertThat(second.said).anyMatch(line -> line.startsWith("not in force: timeout"));
        assertThat(first.ctl("status")).contains("maxmemory differs");

        second.start(join, "timeout 100", "tcp-keepalive 7", "rename-command ACL ''");
        await().untilAsserted(() ->
                assertThat(first.ask("CONFIG GET timeout tcp-keepalive")).isEqualTo("timeout 0 tcp-keepalive 7"));
        assertThat(second.ask("KEYS *")).startsWith(UNKNOWN);
        assertThat(first.askAt(first.coordinatorPort, "ACL SETUSER app on")).startsWith(UNKNOWN);
        assertThat(first.ctl("users")).contains("default");
    }

    @Test
    void aPasswordAndAnEditCountWhileTheCoordinatorIsDown() throws Exception {
        Files.writeString(dir.resolve("key"), NodeKeys.newKeyFile());
        first.start("key-file key", "maxmemory-policy allkeys-lru");
        String file = "key-file key\nrequirepass one\njoin " + first.address;
        second.start(file);
        assertThat(second.ask("AUTH one", "CONFIG SET requirepass ''")).isEqualTo("OK");
        second.stop();
        first.stop();

        second.launch(file, "maxmemory-policy noeviction");
        assertThat(second.askAt(second.clusterPort, "PING")).startsWith("NOAUTH");
        assertThat(second.askAt(second.clusterPort, "AUTH one", "CONFIG GET maxmemory-policy"))
                .endsWith("noeviction");
        second.stop();

        // Without the rest of the node, nothing sends the password.
        NodePlan plan = first.plan("key-file key", "requirepass one");
        CompletableFuture<Long> openFrom = new CompletableFuture<>();
        Coordinator.InNode inNode = new Coordinator.InNode(false, List.of(), openFrom, CommandGate.OPEN);
        try (NodeFolder folder = first.folder;
                Coordinator coordinator = Coordinator.start(plan.coordinator(), new Ledger(32 << 20), inNode)) {
            assertThat(folder.coordinator()).isNotEmptyDirectory();
            int port = coordinator.address().port();
            assertThat(first.askAt(port, "ACL WHOAMI")).startsWith("NOAUTH");
            assertThat(first.askAt(port, "AUTH one", "ACL WHOAMI")).isEqualTo("default");
            openFrom.complete(0L);
            assertThat(first.askAt(port, "ACL WHOAMI")).isEqualTo("default");
        }
    }

    @Test
    void aFolderWithoutARecordUndoesNoCommandAndKeepsItsPasswords() throws Exception {
        Files.writeString(dir.resolve("acl"), "user app on >a");
        first.start("aclfile acl", "timeout 100");
        first.ask("CONFIG SET timeout 200");
        Files.delete(first.folder.settings());
        Files.writeString(dir.resolve("acl"), "user app on >'a'"); // The same line for release 0.4.

        first.start("aclfile acl", "timeout 100");
        assertThat(first.ask("CONFIG GET timeout")).isEqualTo("timeout 200");
        assertThat(first.ask("AUTH app a")).isEqualTo("OK");
        assertThat(first.said).anyMatch(line -> line.matches("not in force: user app.*ACL LOAD"));
    }

    @Test
    void aclLoadReplacesTheUsersOrChangesNone() throws Exception {
        Path file = Files.writeString(dir.resolve("acl"), "user app on >one +ping\nuser same on >x +ping");
        first.start("aclfile acl");
        first.ask("ACL SETUSER admin on >x +@all", "ACL SETUSER same off");

        Files.writeString(file, "user app on >two +ping\nuser same on +nothing");
        assertThat(first.ask("ACL LOAD")).contains("+nothing", "No user was changed");
        assertThat(first.ask("AUTH app one")).isEqualTo("OK");

        Files.writeString(file, "user app on >two +ping\nuser same on >x +ping");
        assertThat(first.ask("AUTH admin x", "ACL LOAD")).isEqualTo("OK");
        assertThat(first.ask("AUTH app one")).startsWith("WRONGPASS");
        assertThat(first.ask("AUTH app two")).isEqualTo("OK");
        assertThat(first.ask("AUTH same x")).isEqualTo("OK");
        assertThat(first.ask("MULTI", "ACL LOAD", "ACL USERS", "EXEC")).isEqualTo("OK app default same");
        assertThat(first.ask("ACL SAVE")).startsWith("ERR RaftKV does not write");
    }

    @Test
    void aDisabledCommandIsUnknownOnEachWay() throws Exception {
        first.start(
                "rename-command DEL ''",
                "rename-command config ''",
                "rename-command DEBUG ''",
                "shared-database 1",
                "user app on >x ~k ~{k}m +@all");
        await().until(() -> first.ask("SET k 1").equals("OK")
                && first.askAt(first.clusterPort, "SET k 1").equals("OK"));
        String script = "EVAL \"return redis.call('DeL', KEYS[1])\" 1 k";
        String replay = "RKV.REPLAY {k}m source 0 3 SET k 1 1 ";
        for (int port : List.of(first.port, first.clusterPort)) {
            for (String command : List.of("del k", "DEL", "CONFIG", "CONFIG GET x", replay + "2 DEL k")) {
                assertThat(first.askAt(port, command)).startsWith(UNKNOWN);
            }
            assertThat(first.askAt(port, "AUTH app x", replay + "3 SET {k}other 1"))
                    .startsWith("NOPERM");
            assertThat(first.askAt(port, "AUTH app x", replay + "3 SET k 1")).isEqualTo("1");
            assertThat(first.askAt(port, replay + "9 DEL k")).startsWith("ERR");
            assertThat(first.askAt(port, "MULTI", replay + "2 DEL k", "EXEC")).startsWith("EXECABORT");
            assertThat(first.askAt(port, "MULTI", "DEL k", "EXEC")).startsWith("EXECABORT");
            assertThat(first.askAt(port, script)).contains(UNKNOWN_IN_SCRIPT);
            assertThat(first.askAt(port, "AUTH app x", script)).contains(UNKNOWN_IN_SCRIPT);
            assertThat(first.askAt(port, "MULTI", script, "EXEC")).contains(UNKNOWN_IN_SCRIPT);
            assertThat(first.askAt(port, script.replace("DeL", "get"))).isEqualTo("1");
        }
        assertThat(first.ask("SELECT 1", script)).contains(UNKNOWN_IN_SCRIPT);
        assertThat(first.ask(
                        "FUNCTION LOAD \"#!lua name=l\\nredis.register_function('f', function(k) return redis.call('del', k[1]) end)\"",
                        "FCALL f 1 k"))
                .contains(UNKNOWN_IN_SCRIPT);
        String once = "RKV.ONCE k " + first.askAt(first.clusterPort, "RKV.SESSION OPEN k") + " 1 1 ";
        for (String command :
                List.of(once + "DEL k", "RKV.PLAIN 0 DEL k", "RKV.PLAIN 0 " + replay + "2 DEL k", "RKV.CONFIG")) {
            assertThat(first.askAt(first.clusterPort, command)).startsWith(UNKNOWN);
        }
        assertThat(first.askAt(first.clusterPort, once + script)).contains(UNKNOWN_IN_SCRIPT);
        assertThat(first.ctl("config")).contains("config debug del");

        first.start("shared-database 1");
        assertThat(first.ask("CONFIG SET rename-command get")).startsWith("ERR Unknown option");
        await().untilAsserted(() -> assertThat(first.ask("GET k"))
                .as("after the replay of the scripts")
                .isEqualTo("1"));
        assertThat(first.ask(script)).isEqualTo("1");
    }

    private static String text(RespValue reply) {
        if (reply instanceof RespValue.Array array) {
            return array.items().stream().map(ConfigurationTest::text).collect(Collectors.joining(" "));
        }
        return reply.isError() ? reply.errorMessage() : reply.equals(RespValue.integer(1)) ? "1" : reply.asText();
    }

    private final class Node {
        final int port = FreePorts.next();
        final int clusterPort = FreePorts.nextNode();
        final String address = "127.0.0.1:" + clusterPort;
        final int coordinatorPort = NodeAddress.parse(address).coordinator().port();
        final List<String> said = new CopyOnWriteArrayList<>();
        NodeFolder folder;
        RunningNode running;

        /** Starts or restarts the node with a file, and waits until it has sent the edits. */
        void start(String... lines) throws Exception {
            launch(lines);
            CompletableFuture<?> ready = CompletableFuture.allOf(
                    running.listening(), running.configuration().sent());
            assertThat(CompletableFuture.anyOf(ready, running.failure()).get(1, TimeUnit.MINUTES))
                    .isNull();
        }

        void launch(String... lines) throws IOException {
            NodePlan plan = plan(lines);
            folder.storeClientConfig(plan.founding().coordinators(), plan.peerKey());
            running = RunningNode.start(plan, folder, said::add, null);
        }

        /** Stops the node, and opens its folder. */
        NodePlan plan(String... lines) throws IOException {
            stop();
            said.clear();
            Path file = Files.write(dir.resolve(port + ".conf"), List.of(lines));
            NodeSettings settings = new NodeSettings(ConfArguments.read(List.of(
                    file.toString(),
                    "--dir=" + dir,
                    "--data=" + port,
                    "--port=" + port,
                    "--address=" + address,
                    "--shards=1",
                    "--admin=off")));
            folder = NodeFolder.open(settings.data());
            return NodePlan.of(settings, folder, CONSOLE);
        }

        void stop() throws IOException {
            if (running != null) {
                running.close();
                folder.close();
                running = null;
            }
        }

        String ask(String... commands) throws IOException {
            return askAt(port, commands);
        }

        /** Sends commands over a new connection, and returns the last reply. */
        String askAt(int at, String... commands) throws IOException {
            try (ServerLink link = ServerLink.connect(loops, new HostPort("127.0.0.1", at), ServerLink.OPTIONS)) {
                RespValue reply = RespValue.nil();
                for (String command : commands) {
                    reply = link.replyTo(link.send(ArgumentSplitter.splitDirective(ServerLink.word(command))
                            .toArray(byte[][]::new)));
                }
                return text(reply);
            }
        }

        String ctl(String command) {
            Run run = Run.with("", "ctl", "--config=" + folder.path().resolve("client.yaml"), command);
            assertThat(run.code()).as(run.err()).isZero();
            return run.out();
        }
    }
}
