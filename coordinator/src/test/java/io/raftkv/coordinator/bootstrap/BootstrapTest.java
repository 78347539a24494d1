package io.raftkv.coordinator.bootstrap;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftkv.config.DatabaseLayout;
import io.raftkv.config.ReadPolicy;
import io.raftkv.coordinator.bootstrap.NodeAnnouncement.Stage;
import io.raftkv.coordinator.state.Node;
import io.raftkv.protocol.FeatureLevel;
import io.raftkv.raft.log.FileDisk;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The founding of clusters. */
class BootstrapTest {
    @TempDir
    private Path folder;

    private final TreeMap<Integer, Bootstrap> nodes = new TreeMap<>();
    private long now = 1;
    private long lastUuid;

    private Bootstrap start(int id, int clusterSize, String... members) {
        return start(id, clusterSize, ReadPolicy.STRICT, members);
    }

    private Bootstrap start(int id, int clusterSize, ReadPolicy reads, String... members) {
        return start(id, FeatureLevel.own(), clusterSize, reads, members);
    }

    private Bootstrap start(int id, int level, int clusterSize, ReadPolicy reads, String... members) {
        try {
            NodeFiles files = new NodeFiles(new FileDisk(folder.resolve("n" + id)));
            ClusterPlan plan = new ClusterPlan(16, reads.leaseMs(), DatabaseLayout.TOGETHER);
            Bootstrap.Settings settings = new Bootstrap.Settings("c", clusterSize, plan, List.of(members), false);
            Bootstrap node = new Bootstrap(
                    new Node(id, address(id), 60_000 + id, level), settings, files, () -> new UUID(7, ++lastUuid));
            nodes.put(id, node);
            return node;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static String address(int id) {
        return "127.0.0.1:" + (50_000 + id);
    }

    /** Sends the encoded announcement of {@code from} to {@code to}. */
    private void tell(int from, int to) {
        try {
            nodes.get(to)
                    .receive(
                            NodeAnnouncement.decode(
                                    nodes.get(from).announcement().encode()),
                            now);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void tellAll(int rounds) {
        for (int i = 0; i < rounds; i++) {
            for (int from : nodes.keySet()) {
                for (int to : nodes.keySet()) {
                    tell(from, to);
                }
            }
        }
    }

    private Set<UUID> clusters() {
        return nodes.values().stream()
                .filter(node -> node.cluster() != null)
                .map(node -> node.cluster().id())
                .collect(Collectors.toSet());
    }

    @Test
    void aSingleNodeFoundsAClusterOfOne() throws IOException {
        Bootstrap alone = start(1, 1);
        assertThat(alone.advance(now)).isTrue();
        assertThat(alone.cluster()).isNotNull();
    }

    @Test
    void threeNodesFoundOneCluster() {
        start(3, 3);
        start(1, 3);
        start(2, 3);
        tellAll(4);
        assertThat(clusters()).hasSize(1);
        assertThat(nodes.values()).allSatisfy(node -> assertThat(node.cluster()).isNotNull());
        assertThat(nodes.get(1).cluster().nodes())
                .extracting(Node::address)
                .containsExactly(address(1), address(2), address(3));
        assertThat(nodes.get(1).waitingFor()).isEmpty();
    }

    @Test
    void twoOfThreeNodesWait() {
        start(1, 3);
        start(2, 3);
        tellAll(4);
        assertThat(clusters()).isEmpty();
        assertThat(nodes.get(2).announcement().stage()).isEqualTo(Stage.NEW);
        assertThat(nodes.get(2).waitingFor()).isEqualTo("more nodes: 2 of 3 new coordinator nodes are present");
    }

    @Test
    void aStoppedNodeDoesNotCount() {
        start(1, 3);
        start(2, 3);
        tell(1, 2);
        tell(2, 1);
        now += 4_000_000_000L;
        start(3, 3);
        tell(3, 1);
        assertThat(nodes.get(1).announcement().stage()).isEqualTo(Stage.NEW);
        tell(2, 1);
        assertThat(nodes.get(1).announcement().stage()).isEqualTo(Stage.PROMISED);
    }

    @Test
    void oneNodeTooManyIsLeftOut() {
        for (int id = 1; id <= 4; id++) {
            start(id, 3);
        }
        tell(1, 4);
        tell(2, 4);
        tell(3, 4);
        assertThat(nodes.get(4).announcement().stage()).isEqualTo(Stage.NEW);
        assertThat(nodes.get(4).waitingFor()).contains("4 new coordinator nodes are present, for a cluster of 3");
        tell(2, 1);
        tell(3, 1);
        tellAll(4);
        assertThat(clusters()).hasSize(1);
        assertThat(nodes.get(4).cluster()).isNull();
    }

    @Test
    void twoFoundingListsWithACommonNodeDoNotBothSucceed() {
        for (int id = 1; id <= 4; id++) {
            start(id, 3);
        }
        tell(3, 2);
        tell(4, 2);
        tell(3, 1);
        tell(4, 1);
        assertThat(nodes.get(1).waitingFor()).startsWith("the promise of");
        tellAll(4);
        assertThat(clusters()).hasSizeLessThanOrEqualTo(1);
    }

    @Test
    void aPromiseSurvivesARestart() {
        start(1, 3);
        start(2, 3);
        start(3, 3);
        tell(2, 1);
        tell(3, 1);
        tell(1, 2);
        Cluster list = nodes.get(2).announcement().cluster();
        assertThat(list).isNotNull();
        start(1, 3);
        start(2, 3);
        start(3, 3);
        assertThat(nodes.get(2).announcement().cluster()).isEqualTo(list);
        tellAll(4);
        assertThat(clusters()).containsExactly(list.id());
    }

    /** The other nodes have promised to found a cluster with this node, and make no second promise. */
    @Test
    void aNodeMayBeUpgradedBeforeItsPromise() {
        for (int id = 1; id <= 3; id++) {
            start(id, 1, 3, ReadPolicy.STRICT);
        }
        tell(2, 1);
        tell(3, 1);
        tell(1, 2);
        start(3, 2, 3, ReadPolicy.STRICT);
        tellAll(4);
        assertThat(nodes.values()).allSatisfy(node -> assertThat(node.cluster()).isNotNull());
    }

    @Test
    void aRestartedMemberKnowsItsCluster() {
        start(1, 3);
        start(2, 3);
        start(3, 3);
        tellAll(4);
        Cluster cluster = nodes.get(2).cluster();
        nodes.clear();
        assertThat(start(2, 5).cluster()).isEqualTo(cluster);
    }

    @Test
    void aNewNodeWaitsUntilTheExistingClusterAddsIt() {
        start(1, 3);
        start(2, 3);
        start(3, 3);
        tellAll(4);
        start(9, 3);
        tellAll(4);
        assertThat(nodes.get(9).cluster()).isNull();
        assertThat(nodes.get(9).waitingFor()).startsWith("this node 9 at 127.0.0.1:50009 is not a member of cluster");
    }

    @Test
    void aNewNodeJoinsWhenAMemberAnnouncesIt() throws IOException {
        start(1, 1);
        nodes.get(1).advance(now);
        Cluster cluster = nodes.get(1).cluster();
        start(9, 3);
        tell(1, 9);
        assertThat(nodes.get(9).waitingFor())
                .contains(cluster.publicId() + " of " + address(1) + "; to add it, run: raftkv ctl coordinator add "
                        + address(9));
        assertThat(nodes.get(9).members().addresses()).isEqualTo(address(1));
        Node self = nodes.get(9).announcement().node();
        MemberList both = new MemberList(1, List.of(nodes.get(1).announcement().node(), self));
        nodes.get(1).updateMembers(both);
        tell(1, 9);
        assertThat(nodes.get(9).cluster()).isEqualTo(cluster);
        assertThat(nodes.get(9).cluster().names(9)).as("it founded nothing").isFalse();
        assertThat(start(9, 3).members()).isEqualTo(both);
        assertThat(start(1, 1).members()).isEqualTo(both);
    }

    @Test
    void aNodeWithAnotherPromiseDoesNotJoin() throws IOException {
        start(2, 3);
        start(3, 3);
        start(4, 3);
        tell(3, 2);
        tell(4, 2);
        assertThat(nodes.get(2).announcement().stage()).isEqualTo(Stage.PROMISED);
        start(1, 1);
        nodes.get(1).advance(now);
        nodes.get(1)
                .updateMembers(new MemberList(
                        1,
                        List.of(
                                nodes.get(1).announcement().node(),
                                nodes.get(2).announcement().node())));
        tell(1, 2);
        assertThat(nodes.get(2).cluster()).isNull();
    }

    @Test
    void aRemovedNodeDoesNotStart() throws IOException {
        NodeFiles files = new NodeFiles(new FileDisk(folder.resolve("n1")));
        files.checkNotRemoved(5, "a:1");
        files.removed();
        files.removed();
        assertThatThrownBy(() -> files.checkNotRemoved(5, "a:1"))
                .hasMessageContaining("node 5 was removed from its cluster")
                .hasMessageContaining("raftkv ctl coordinator add a:1");
    }

    @Test
    void nodesWithDifferentSettingsFoundNoCluster() {
        start(1, 3);
        start(2, 3);
        start(3, 2);
        tellAll(4);
        assertThat(clusters()).isEmpty();
    }

    @Test
    void nodesThatDisagreeAboutLeasesFoundNone() {
        start(1, 3, ReadPolicy.LEASE);
        start(2, 3, ReadPolicy.LEASE);
        start(3, 3);
        tellAll(4);
        assertThat(clusters()).isEmpty();
        start(3, 3, ReadPolicy.LEASE);
        tellAll(4);
        assertThat(clusters()).hasSize(1);
        assertThat(start(2, 3).cluster().plan().reads())
                .as("after a restart with another setting")
                .isEqualTo(ReadPolicy.LEASE);
    }

    @Test
    void configuredMembersIgnoreOtherNodes() {
        String[] members = {address(1), address(2)};
        start(1, 2, members);
        start(2, 2, members);
        start(3, 2, members);
        tell(3, 1);
        tell(3, 2);
        tellAll(4);
        assertThat(clusters()).hasSize(1);
        assertThat(nodes.get(3).cluster()).isNull();
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4, 5, 6, 7, 8, 9, 10})
    void inAnyOrderWithLossAndRestartsNoNodeIsInTwoClusters(long seed) {
        Random random = new Random(seed);
        int count = 3 + random.nextInt(3);
        for (int id = 1; id <= count; id++) {
            start(id, 3);
        }
        for (int i = 0; i < 300; i++) {
            if (random.nextInt(15) == 0) {
                start(1 + random.nextInt(count), 3);
            }
            tell(1 + random.nextInt(count), 1 + random.nextInt(count));
            now += random.nextInt(400_000_000);
            List<UUID> formed = new ArrayList<>(clusters());
            assertThat(formed).hasSizeLessThanOrEqualTo(count == 3 ? 1 : count / 3);
        }
        if (count == 3) {
            tellAll(6);
            assertThat(clusters()).hasSize(1);
        }
    }

    @Test
    void refusesDamagedFiles() throws IOException {
        start(1, 1).advance(now);
        Path file = folder.resolve("n1").resolve("cluster");
        byte[] bytes = Files.readAllBytes(file);
        for (int i = 0; i < bytes.length; i++) {
            byte[] damaged = bytes.clone();
            damaged[i] ^= 1;
            Files.write(file, damaged);
            assertThatThrownBy(() -> new NodeFiles(new FileDisk(folder.resolve("n1"))).cluster())
                    .isInstanceOf(IOException.class)
                    .hasMessageContaining("the file 'cluster'")
                    .hasMessageContaining("restore it");
        }
    }

    @Test
    void refusesToStartWithoutTheLog() throws IOException {
        start(1, 1).advance(now);
        NodeFiles files = new NodeFiles(new FileDisk(folder.resolve("n1")));
        files.checkGroup(false);
        files.groupOpened();
        assertThatThrownBy(() -> files.checkGroup(false)).hasMessageContaining("the Raft log is missing");
    }

    private void startPlaced(int id) throws IOException {
        ClusterPlan plan = new ClusterPlan(16, 0, DatabaseLayout.TOGETHER);
        List<String> founders = List.of(address(1), address(2), address(3));
        Bootstrap.Settings settings = new Bootstrap.Settings("c", 3, plan, founders, true);
        NodeFiles files = new NodeFiles(new FileDisk(folder.resolve("n" + id)));
        nodes.put(id, new Bootstrap(new Node(id, address(id), 0), settings, files, () -> new UUID(7, ++lastUuid)));
    }

    private void tellFounders(int seconds) {
        for (int round = 0; round < 9 * seconds; round++) {
            now += 1_000_000_000L / 9;
            tell(1 + round % 3, 1 + round / 3 % 3);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void emptiedNodesListenForTheirOldClusterAndRememberIt(boolean exists) throws IOException {
        start(4, 1).advance(now);
        for (int id = 1; id <= 3; id++) {
            startPlaced(id);
        }
        assertThat(nodes.get(2).missingFounders()).containsExactly(address(1), address(3));
        tellFounders(2);
        if (exists) {
            tell(4, 3);
        }
        nodes.remove(4);
        tellFounders(20);

        assertThat(clusters()).hasSize(exists ? 0 : 1);
    }
}
