package io.raftkv.raft.driver;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.raft.core.Input;
import io.raftkv.raft.driver.ManualNodes.Node;
import io.raftkv.raft.driver.ManualNodes.Outcome;
import io.raftkv.raft.driver.ManualNodes.Text;
import io.raftkv.raft.replica.RaftObserver;
import io.raftkv.raft.sim.world.SimDisk;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Limits how many groups read entries from disk at a time. */
class CommittedEntryReaderTest {
    private static final long GROUP = 1;

    private final ManualNodes nodes = new ManualNodes();

    /** Otherwise a few idle groups would block all others. */
    @Test
    void aSnapshotDuringAReadReturnsThePermit() throws IOException {
        List<Node> all = new ArrayList<>();
        for (long id = 1; id <= 3; id++) {
            Node node = nodes.new Node(id, new SimDisk(id), RaftObserver.NONE);
            node.open(GROUP, new Text(), 1, 2, 3);
            all.add(node);
        }
        Node leader = null;
        nodes.append(all, GROUP, "stored");
        nodes.advance(1000);
        leader = all.stream().filter(node -> node.leads(GROUP)).findFirst().orElseThrow();
        Node old = all.get(leader.id == 3 ? 1 : 2);
        old.die();
        old.disk.kill();
        all.remove(old);

        nodes.backgroundMs = 60_000;
        Text text = new Text();
        Node again = nodes.new Node(old.id, old.disk, RaftObserver.NONE);
        again.open(GROUP, text, 1, 2, 3);
        nodes.until("it reads", () -> again.group(GROUP).status().commitIndex() > 0);
        assertThat(text.text).isEmpty();

        nodes.backgroundMs = 0;
        nodes.link = (from, to, lane) -> from != old.id && to != old.id;
        nodes.append(all, GROUP, " and new");
        Outcome trimmed = new Outcome();
        leader.node.replicas().get(GROUP).trim(new Input.TrimLog(false), trimmed);
        nodes.until("the log is trimmed", () -> trimmed.done);
        nodes.link = (from, to, lane) -> true;
        nodes.until("a snapshot came first", () -> text.text.toString().equals("stored and new"));
        nodes.advance(70_000);

        int[] granted = {0};
        again.node.resources().replayPermits().acquire(() -> granted[0]++);
        again.node.resources().replayPermits().acquire(() -> granted[0]++);
        assertThat(granted[0]).as("permits of a node with one loop").isEqualTo(2);
        assertThat(nodes.failures).isEmpty();
    }
}
