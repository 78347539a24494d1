package io.raftkv.raft.driver;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftkv.raft.Bytes;
import io.raftkv.raft.EntryInfo;
import io.raftkv.raft.ReplicaId;
import io.raftkv.raft.StateMachine;
import io.raftkv.raft.driver.ManualNodes.Node;
import io.raftkv.raft.driver.ManualNodes.Text;
import io.raftkv.raft.replica.RaftObserver;
import io.raftkv.raft.sim.world.SimDisk;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;

/** Calls {@link RaftNode#openGroup} again after failures, and while the group is being dropped. */
class OpenGroupTest {
    private static final long GROUP = 1;

    private final ManualNodes nodes = new ManualNodes();
    private final List<Text> texts = new ArrayList<>();

    private Node start(long id, SimDisk disk) throws IOException {
        Node node = nodes.new Node(id, disk, RaftObserver.NONE);
        Text text = new Text();
        texts.add(text);
        node.open(GROUP, text, 1, 2, 3);
        return node;
    }

    /** A state machine whose first load fails, for example because of too many open files. */
    private static StateMachine failsOnce(Text text) {
        return new StateMachine() {
            private boolean failed;

            @Override
            public Object apply(EntryInfo entry, Bytes command) {
                return text.apply(entry, command);
            }

            @Override
            public FrozenState freeze() {
                return text.freeze();
            }

            @Override
            public Runnable load(InputStream in) throws IOException {
                if (!failed) {
                    failed = true;
                    throw new IOException("Too many open files");
                }
                return text.load(in);
            }
        };
    }

    @Test
    void aRepeatedCallKeepsVotesAndEntries() throws IOException {
        Node a = start(1, new SimDisk(1));
        Node b = start(2, new SimDisk(2));
        Node c = start(3, new SimDisk(3));
        nodes.append(List.of(a, b, c), GROUP, "snapshot ");
        nodes.until("server 2 has it", () -> texts.get(1).text.length() > 0);
        b.group(GROUP).takeSnapshot(new ManualNodes.Outcome());
        nodes.until("server 2 has a snapshot", () -> b.group(GROUP).status().snapshotIndex() > 0);
        nodes.link = (from, to, lane) -> from != 3 && to != 3;
        nodes.append(List.of(a, b), GROUP, "acknowledged");

        a.die();
        b.die();
        b.disk.kill();
        Node again = nodes.new Node(2, b.disk, RaftObserver.NONE);
        Text text = new Text();
        StateMachine machine = failsOnce(text);
        assertThatThrownBy(() -> again.open(GROUP, machine, 1, 2, 3)).hasMessageContaining("Too many open files");
        again.open(GROUP, machine, 1, 2, 3);
        nodes.link = (from, to, lane) -> true;

        nodes.append(List.of(again, c), GROUP, "!");
        assertThat(text.text).hasToString("snapshot acknowledged!");
        assertThat(nodes.failures).isEmpty();
    }

    @Test
    void aFailedFirstCallCanBeRepeated() throws IOException {
        SimDisk disk = new SimDisk(1);
        Node alone = nodes.new Node(1, disk, RaftObserver.NONE);
        disk.failNext(SimDisk.Operation.CREATE, 1);
        Text text = new Text();
        assertThatThrownBy(() -> alone.open(GROUP, text, 1)).isInstanceOf(IOException.class);
        alone.open(GROUP, text, 1);
        nodes.append(List.of(alone), GROUP, "works");
        assertThat(nodes.failures).isEmpty();
    }

    /** The first voters had different peer lists by mistake. This can be corrected before the first vote. */
    @Test
    void aFirstConfigurationCanBeReplacedBeforeTheFirstVote() throws IOException {
        SimDisk disk = new SimDisk(1);
        Node wrong = nodes.new Node(1, disk, RaftObserver.NONE);
        wrong.open(GROUP, new Text(), 1, 2, 3);
        nodes.run();
        wrong.die();
        disk.kill();
        Node right = nodes.new Node(1, disk, RaftObserver.NONE);
        right.open(GROUP, new Text(), 1);
        nodes.append(List.of(right), GROUP, "works");
        right.die();
        disk.kill();
        Node late = nodes.new Node(1, disk, RaftObserver.NONE);
        late.open(GROUP, new Text(), 1, 2, 3);
        nodes.append(List.of(late), GROUP, "goes on alone");
        assertThat(nodes.failures).isEmpty();
    }

    /** The group started without this server, which has itself in its peer list after a restart. */
    @Test
    void anAddedReplicaIgnoresAFirstConfiguration() throws IOException {
        SimDisk disk = new SimDisk(1);
        Node added = nodes.new Node(1, disk, RaftObserver.NONE);
        added.open(GROUP, new Text());
        nodes.run();
        added.die();
        disk.kill();
        Node again = nodes.new Node(1, disk, RaftObserver.NONE);
        again.open(GROUP, new Text(), 1);
        nodes.advance(10_000);
        assertThat(again.group(GROUP).status().configuration().members()).isEmpty();
        assertThat(again.leads(GROUP)).isFalse();
    }

    @Test
    void aDroppedGroupCanBeOpenedAfterItsDataIsDeleted() throws IOException {
        SimDisk disk = new SimDisk(1);
        Node first = nodes.new Node(1, disk, RaftObserver.NONE);
        first.open(GROUP, new Text(), 1);
        nodes.append(List.of(first), GROUP, "old");
        first.die();
        disk.kill();

        // Not opened since the restart.
        Node next = nodes.new Node(1, disk, RaftObserver.NONE);
        CompletionStage<Void> dropped = next.node.dropGroup(GROUP);
        assertThatThrownBy(() -> next.node.openGroup(GROUP, new ReplicaId(1, 2), null, new Text()))
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContaining("dropped");
        nodes.until("it is dropped", () -> dropped.toCompletableFuture().isDone());
        next.node.openGroup(GROUP, new ReplicaId(1, 2), null, new Text());
        nodes.run();
        assertThat(nodes.failures).isEmpty();
    }

    @Test
    void aStartFinishesAnInterruptedDrop() throws IOException {
        SimDisk disk = new SimDisk(1);
        Node first = nodes.new Node(1, disk, RaftObserver.NONE);
        long kept = GROUP + 1;
        for (long group : List.of(GROUP, kept)) {
            first.open(group, new Text(), 1);
            nodes.append(List.of(first), group, "old");
            first.group(group).takeSnapshot(new ManualNodes.Outcome());
            nodes.until("it has a snapshot", () -> first.group(group).status().snapshotIndex() > 0);
        }
        disk.failNext(SimDisk.Operation.DELETE, 1);
        CompletionStage<Void> dropped = first.node.dropGroup(GROUP);
        nodes.until("the deletion fails", () -> dropped.toCompletableFuture().isCompletedExceptionally());
        first.die();
        disk.kill();

        Node next = nodes.new Node(1, disk, RaftObserver.NONE);

        assertThat(next.node.groupsOnDisk()).containsExactly(kept);
        assertThat(next.node.snapshotBytesOnDisk(GROUP)).isZero();
        assertThat(next.node.snapshotBytesOnDisk(kept)).isPositive();
    }

    /** The mark of the lost replica does not concern its replacement. */
    @Test
    void aReplacementOfALostReplicaCanBeClosedAndDropped() throws IOException {
        SimDisk disk = new SimDisk(1);
        Node first = nodes.new Node(1, disk, RaftObserver.NONE);
        first.open(GROUP, new Text(), 1);
        nodes.append(List.of(first), GROUP, "lost");
        nodes.advance(1000);
        first.die();
        disk.kill();
        disk.flipBit("log/0000000000000001.wal", 200, 3);

        Node next = nodes.new Node(1, disk, RaftObserver.NONE);
        assertThat(next.node.incarnationOnDisk(GROUP)).isEqualTo(1);
        next.node.openGroup(GROUP, new ReplicaId(1, 2), null, new Text());
        nodes.run();
        next.node.closeGroup(GROUP);
        CompletionStage<Void> dropped = next.node.dropGroup(GROUP);
        nodes.until("it is dropped", () -> dropped.toCompletableFuture().isDone());
        assertThat(next.node.droppedIncarnation(GROUP)).isEqualTo(2);
        assertThat(nodes.failures).isEmpty();
    }
}
