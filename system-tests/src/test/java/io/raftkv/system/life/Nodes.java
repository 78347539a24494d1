package io.raftkv.system.life;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftkv.system.harness.Run;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/** The nodes of one life, and the procedures of docs/start/node.md on them. */
final class Nodes implements AutoCloseable {
    private final Path folder;
    private final Transcript transcript;
    private final List<String> options;
    private final List<Node> members = new ArrayList<>();
    private final List<Ports.OfNode> unused;

    /** @param options those that Redis does not have */
    Nodes(Path folder, int size, Ports ports, List<String> options, Transcript transcript) throws IOException {
        this.folder = folder;
        this.transcript = transcript;
        this.options = options;
        this.unused = new ArrayList<>(ports.nodes());
        for (int i = 0; i < size; i++) {
            add();
        }
    }

    static Path createKeyFile(Path folder) {
        Path file = folder.resolve("cluster.key");
        Run.with("", "node", "key", file.toString(), "--dir=" + folder).succeeded();
        return file;
    }

    private Node add() throws IOException {
        Ports.OfNode ports = unused.remove(0);
        Node node = new Node(folder.resolve("node-" + ports.cluster()), ports, transcript);
        members.add(node);
        return node;
    }

    List<Node> all() {
        return List.copyOf(members);
    }

    void start(RedisConf conf) throws IOException {
        start(members, conf, peers());
    }

    private List<String> peers() {
        return members.size() == 1
                ? List.of()
                : List.of(members.stream().map(Node::address).collect(Collectors.joining(",", "--peers=", "")));
    }

    private void start(List<Node> nodes, RedisConf conf, List<String> others) throws IOException {
        List<String> line = new ArrayList<>(options);
        line.addAll(others);
        for (Node node : nodes) {
            node.launch(conf, line);
        }
        List<Node> starting = new ArrayList<>(nodes);
        await("the start")
                .atMost(Duration.ofMinutes(3))
                .pollInterval(Duration.ofMillis(50))
                .pollInSameThread()
                .dontCatchUncaughtExceptions()
                .until(() -> {
                    for (Node node : starting.stream().filter(Node::isListening).toList()) {
                        starting.remove(node);
                        assertProtected(node, conf);
                    }
                    return starting.isEmpty();
                });
    }

    /** No message excuses this difference, and it may not last for a moment. */
    private static void assertProtected(Node node, RedisConf conf) {
        try (Client client = new Client(node.ports.plain())) {
            assertThat(conf.hasPassword() && client.accepts("PING"))
                    .withFailMessage("the file has a password, and the node serves without one")
                    .isFalse();
        }
    }

    /** Founds the cluster with the files of Redis in the folder of one node. */
    void startFromFiles(Node first, RedisConf conf) throws IOException {
        if (members.size() > 1) {
            Run.with("", "node", "init", "--dir=" + first.dir).succeeded();
        }
        start(List.of(first), conf, peers());
        start(members.stream().filter(node -> !node.equals(first)).toList(), conf, peers());
    }

    void restartInTurn(RedisConf conf) throws IOException {
        for (Node node : members) {
            Node.stop(List.of(node));
            start(List.of(node), conf, peers());
        }
    }

    void stop() {
        Node.stop(members);
    }

    void loseDataFolders() throws IOException {
        for (Node node : members) {
            Files.move(node.data(), Files.createTempDirectory(folder, "lost").resolve("data"));
        }
    }

    boolean canJoin() {
        return !unused.isEmpty();
    }

    void join(RedisConf conf) throws IOException {
        start(List.of(add()), conf, List.of("--join=" + members.get(0).address()));
    }

    void retire(Node node) {
        members.get(members.size() - 1)
                .ctl("retire --force --for 2m " + node.address())
                .succeeded();
        Node.stop(List.of(node));
        members.remove(node);
    }

    @Override
    public void close() {
        stop();
    }
}
