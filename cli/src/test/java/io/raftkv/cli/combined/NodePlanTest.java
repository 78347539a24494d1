package io.raftkv.cli.combined;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftkv.cli.Run;
import io.raftkv.cli.conf.ConfArguments;
import io.raftkv.cli.console.Console;
import io.raftkv.config.NodeAddress;
import io.raftkv.config.ServerConfig;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** From a command line and a data folder to the plan of a node. Starts nothing. */
class NodePlanTest {
    private static final Console CONSOLE = Console.of(InputStream.nullInputStream(), System.out, System.err);

    /** An address for documents, which no machine has. Nothing is sent to it. */
    private static final String FOREIGN = "192.0.2.77";

    @TempDir
    Path dir;

    private NodeSettings settings(String line) {
        return new NodeSettings(ConfArguments.read(Stream.concat(
                        Stream.of("--dir", dir.toString()),
                        Stream.of(line.split(" ")).filter(word -> !word.isEmpty()))
                .map(word -> word.equals("''") ? "" : word)
                .toList()));
    }

    private NodePlan plan(String line) throws IOException {
        NodeSettings settings = settings(line);
        settings.check();
        try (NodeFolder folder = NodeFolder.open(settings.data())) {
            return NodePlan.of(settings, folder, CONSOLE);
        }
    }

    private Founding founding(String line, NodeFolder.State state) {
        return Founding.of(settings(line), state);
    }

    @Test
    void withoutArgumentsANodeFoundsAClusterOnLoopback() throws IOException {
        NodePlan plan = plan("");

        assertThat(plan.founding().foundsAlone()).isTrue();
        assertThat(plan.server().listen()).hasToString("127.0.0.1:7379");
        assertThat(plan.coordinator().listen()).hasToString("127.0.0.1:8379");
        assertThat(plan.server().admin()).hasToString("127.0.0.1:9379");
        assertThat(plan.ports().hosts()).allMatch(InetAddress::isLoopbackAddress);
        assertThat(plan.peerKey()).exists();
    }

    @Test
    void theSettingsOfRedisReachTheServer() throws IOException {
        ServerConfig server =
                plan("--maxmemory 1mb --MaxMemory 1GB --maxmemory-policy ALLKEYS-LRU --maxclients 7 --timeout 5"
                                + " --notify-keyspace-events '' --proto-max-bulk-len 2gb --availability-zone a --databases 4 --replicaof NO ONE")
                        .server();

        assertThat(ServerConfig.SETTINGS.values(server))
                .containsEntry("maxmemory", Long.toString(1 << 30))
                .containsEntry("maxmemory-policy", "allkeys-lru")
                .containsEntry("maxConnections", "7")
                .containsEntry("timeout", "5")
                .containsEntry("maxValueBytes", Long.toString(512 << 20))
                .containsEntry("zone", "a");
        long heap = Runtime.getRuntime().maxMemory();
        assertThat(plan("--maxmemory 0").server().maxMemory().of(heap)).isBetween(heap / 100 * 60, heap / 100 * 69);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            --rename-command FLUSHAL ''          | --rename-command: 'FLUSHAL' is no command of Redis; did you mean
            --rename-command FLUSHALL ab         | --rename-command: RaftKV renames no command
            --replicaof 127.0.0.1 6379           | --replicaof: a node is no replica
            --loadmodule a.so                    | --loadmodule: RaftKV has no modules
            --cluster-enabled yes                | --cluster-enabled: cluster clients
            --unixsocket a --unixsocketperm 778  | --unixsocketperm: '778' is not allowed
            --tls-ciphers HIGH                   | --tls-ciphers: RaftKV has no choice
            --requirepas x                       | --requirepas: is unknown; did you mean 'requirepass'
            --requirepass a b                    | --requirepass: has 2 values
            --port 70000                         | --port: '70000' is not a port
            --port 0                             | --port: is 0, and there is no tls-port
            --tls-port 6379                      | --tls-port: is also the port without TLS
            --maxmemory much                     | --maxmemory:
            --bind 192.0.2.77                    | --bind: '192.0.2.77' is no address of this machine
            --dir none                           | --dir: there is no folder
            --tls-port 1 --tls-auth-clients yes  | --tls-auth-clients: needs tls-ca-cert-file
            --listen :7001                       | --listen: belongs to raftkv server
            --user a on +nothing                 | --user: Error in ACL SETUSER modifier '+nothing'
            --user a on --user a off             | --user: a is named twice
            --address 0.0.0.0                    | --address: other nodes cannot connect
            --peers :7379,:7380                  | --peers: needs 3
            --join :7380                         | the nodes of a cluster need the same keys
            --join :7379                         | --join: names only this node
            --key-file none                      | key-file: there is no file
            """)
    void aDirectiveIsRefusedWithItsReason(String line, String message) {
        assertThatThrownBy(() -> plan(line)).hasMessageStartingWith(message);
    }

    @Test
    void aWildcardCoversOnlyItsOwnFamily() throws IOException {
        PlainPorts ports = plan("--bind * -" + FOREIGN).ports();

        assertThat(ports.covers(InetAddress.getByName(FOREIGN))).isTrue();
        assertThat(ports.covers(InetAddress.getByName("::1"))).isFalse();
    }

    @Test
    void onlyTheFirstThreePeersFound() {
        String peers = "--peers :7379,:7380,:7381,:7382 --port ";

        assertThat(founding(peers + 6381, NodeFolder.State.NEW).founders()).hasSize(3);
        assertThat(founding(peers + 6382, NodeFolder.State.NEW).founders()).isEmpty();
        assertThat(founding(peers + 6383, NodeFolder.State.NEW).seeds()).hasSize(4);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "--peers :7379,:7380,:7381", "--address 127.0.0.1"})
    void aMemberNeverFounds(String line) {
        assertThat(founding(line, NodeFolder.State.of(NodeFolder.Stage.MEMBER)).founders())
                .isEmpty();
    }

    @ParameterizedTest
    @EnumSource(NodeFolder.Stage.class)
    void aNodeWithJoinNeverFounds(NodeFolder.Stage stage) {
        assertThat(founding("--join :7380", NodeFolder.State.of(stage)).founders())
                .isEmpty();
    }

    @Test
    void aNodeThatOthersCanReachFoundsOnlyAfterInit() {
        NodeAddress reachable = NodeAddress.parse(FOREIGN + ":7379");

        assertThatThrownBy(() -> Founding.founders(reachable, NodeFolder.Stage.NEW, List.of(), List.of()))
                .hasMessageContainingAll("--join", "raftkv node init");
        assertThat(Founding.founders(reachable, NodeFolder.Stage.FOUNDER, List.of(), List.of()))
                .containsExactly(reachable);
        assertThatThrownBy(() -> founding("", new NodeFolder.State(NodeFolder.Stage.MEMBER, reachable, List.of())))
                .hasMessageEndingWith("add: --address " + reachable);
    }

    @Test
    void aKeyFileBringsTheKeysToAnotherNode() throws IOException {
        String key = Files.readString(plan("").peerKey());
        Path file = dir.resolve("cluster.key");
        assertThat(Run.with("", "node", "key", file.toString(), "--dir", dir.toString())
                        .code())
                .isZero();
        assertThat(Files.getPosixFilePermissions(file))
                .allMatch(right -> right.name().startsWith("OWNER"));
        Files.writeString(file, "\ufeff" + Files.readString(file).replace("\n", " \r\n") + "\r\n");

        assertThat(plan("--data other --join :7380 --key-file cluster.key").peerKey())
                .hasContent(key);

        Files.writeString(file, Files.readString(file).substring(0, 1_000));
        assertThatThrownBy(() -> plan("--key-file cluster.key")).hasMessageContaining("is incomplete");
    }

    @Test
    void aMemberRefusesTheKeysOfAnotherCluster() throws IOException {
        Files.writeString(dir.resolve("other.key"), NodeKeys.newKeyFile());
        String key = Files.readString(plan("").peerKey());
        try (NodeFolder folder = NodeFolder.open(settings("").data())) {
            folder.store(NodeFolder.State.of(NodeFolder.Stage.MEMBER));
        }

        assertThatThrownBy(() -> plan("--peers :7379,:7380,:7381 --key-file other.key"))
                .hasMessageContaining("has other keys");
        assertThat(plan("--join :7380").peerKey()).hasContent(key);
        assertThat(plan("--join :7380").server().coordinators()).hasToString("[127.0.0.1:8379]");
    }

    @Test
    void aPeerWithDataOfRedisFoundsNoEmptyCluster() throws IOException {
        Files.writeString(dir.resolve("dump.rdb"), "");

        assertThat(plan("--insecure --peers :7379,:7380,:7381").founding().founders())
                .isEmpty();
        assertThat(plan("--insecure --peers :7379,:7380,:7381 --import no")
                        .founding()
                        .founders())
                .hasSize(3);
    }

    @Test
    void aFolderOfAnotherProgramIsRefused() throws IOException {
        Files.writeString(dir.resolve("dump.rdb"), "");
        assertThatThrownBy(() -> plan("--data .")).hasMessageContaining("not the data folder of a node");
    }
}
