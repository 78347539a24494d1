package io.raftkv.raft.driver;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.raft.ReplicaId;
import io.raftkv.raft.driver.ManualNodes.Node;
import io.raftkv.raft.driver.ManualNodes.Outcome;
import io.raftkv.raft.driver.ManualNodes.Text;
import io.raftkv.raft.replica.RaftObserver;
import io.raftkv.raft.sim.Logging;
import io.raftkv.raft.sim.world.SimDisk;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

class LostConfigurationTest {
    private static final long GROUP = 1;
    private static final String SNAPSHOTS = "snapshots/0000000000000001";

    @BeforeAll
    static void silence() {
        Logging.silence();
    }

    /**
     * The log of the replica started at a snapshot, which is damaged. So the replica has neither log nor configuration.
     * The other logs start at the first entry, so the leader sends entries, which do not contain the first
     * configuration.
     */
    @Test
    void aReplicaWithoutSnapshotReceivesTheConfigurationAndCanLead() throws IOException {
        ManualNodes nodes = new ManualNodes();
        nodes.raft = nodes.raft.with(o -> o.snapshotThresholdBytes = 1 << 20);
        List<Node> others = new ArrayList<>();
        for (long id = 1; id <= 2; id++) {
            Node node = nodes.new Node(id, new SimDisk(id), RaftObserver.NONE);
            node.open(GROUP, new Text(), 1, 2, 3);
            others.add(node);
        }
        SimDisk disk = new SimDisk(3);
        Node third = nodes.new Node(3, disk, RaftObserver.NONE);
        Text before = new Text();
        third.open(GROUP, before, 1, 2, 3);
        nodes.append(others, GROUP, "a");
        nodes.until("it has it", () -> before.text.length() == 1);
        Outcome taken = new Outcome();
        third.group(GROUP).takeSnapshot(taken);
        nodes.until("a snapshot is taken", () -> taken.value != null);
        nodes.advance(1_000);
        third.die();
        disk.kill();
        for (String name : disk.list(SNAPSHOTS)) {
            disk.flipBit(SNAPSHOTS + "/" + name, 50, 3);
        }

        Node again = nodes.new Node(3, disk, RaftObserver.NONE);
        Text after = new Text();
        again.open(GROUP, after, 1, 2, 3);
        assertThat(again.group(GROUP).status().isRecovering()).isTrue();
        assertThat(again.group(GROUP).status().configuration().voters()).isEmpty();
        nodes.until("it has recovered", () -> !again.group(GROUP).status().isRecovering());
        nodes.until("it has the state", () -> after.text.toString().equals("a"));
        assertThat(again.group(GROUP).status().configuration().voters()).isEqualTo(ManualNodes.members(1, 2, 3));

        nodes.until("it leads", () -> {
            others.forEach(node -> node.group(GROUP).transferLeadership(new ReplicaId(3, 1)));
            return again.leads(GROUP);
        });
        assertThat(nodes.failures).isEmpty();
    }
}
