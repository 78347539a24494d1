package io.raftkv.raft.driver;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.raft.Bytes;
import io.raftkv.raft.EntryInfo;
import io.raftkv.raft.ReadMode;
import io.raftkv.raft.StateMachine;
import io.raftkv.raft.driver.ManualNodes.Node;
import io.raftkv.raft.driver.ManualNodes.Outcome;
import io.raftkv.raft.driver.ManualNodes.Text;
import io.raftkv.raft.replica.RaftObserver;
import io.raftkv.raft.sim.Logging;
import io.raftkv.raft.sim.world.SimDisk;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A follower replaces its state by a snapshot, without both in memory. */
class SnapshotLoadingTest {
    private static final long GROUP = 1;

    @BeforeAll
    static void silence() {
        Logging.silence();
    }

    /** A state machine that has at most one state in memory. */
    private static final class Large implements StateMachine {
        private final Text text = new Text();
        private boolean holdsState = true;
        private Exception failure;
        private int loads;
        private boolean wasRead;

        private Text text() {
            assertThat(holdsState).as("not used while it is being loaded").isTrue();
            return text;
        }

        @Override
        public Object apply(EntryInfo entry, Bytes command) {
            return text().apply(entry, command);
        }

        @Override
        public FrozenState freeze() {
            return text().freeze();
        }

        @Override
        public void clear() {
            text().text.setLength(0);
            holdsState = false;
        }

        @Override
        public Runnable load(InputStream in) throws IOException {
            assertThat(text.text).as("the old state is gone").isEmpty();
            loads++;
            if (failure instanceof IOException io) {
                failure = null;
                throw io;
            } else if (failure != null) {
                throw new IllegalStateException(failure);
            }
            Runnable swap = text.load(in);
            wasRead = true;
            return () -> {
                holdsState = true;
                swap.run();
            };
        }
    }

    private final ManualNodes nodes = new ManualNodes();
    private final SimDisk disk = new SimDisk(3);
    private final List<Node> others = new ArrayList<>();
    private Node third;
    private Large state;

    private void startThird() throws IOException {
        third = nodes.new Node(3, disk, RaftObserver.NONE);
        state = new Large();
        third.open(GROUP, state, 1, 2, 3);
    }

    /** Server 3 has a state, and is so far behind that it needs a snapshot. */
    @BeforeEach
    void leaveBehind() throws IOException {
        nodes.raft = nodes.raft.with(o -> {
            o.lagBytes = 0;
            o.snapshotThresholdBytes = 1 << 20;
        });
        for (long id = 1; id <= 2; id++) {
            Node node = nodes.new Node(id, new SimDisk(id), RaftObserver.NONE);
            node.open(GROUP, new Text(), 1, 2, 3);
            others.add(node);
        }
        startThird();
        nodes.append(others, GROUP, "old");
        nodes.until("all have it", () -> state.text.text.length() == 3);
        nodes.link = (from, to, lane) -> from != 3 && to != 3;
        nodes.advance(2_000);
        nodes.append(others, GROUP, "new");
        nodes.advance(1_000);
        for (Node node : others) {
            Outcome outcome = new Outcome();
            node.group(GROUP).takeSnapshot(outcome);
            nodes.until("a snapshot is taken", () -> outcome.value != null);
        }
    }

    private void heal() {
        nodes.link = (from, to, lane) -> true;
    }

    @Test
    void theOldStateIsDroppedBeforeTheNewStateIsLoaded() {
        nodes.backgroundMs = 300;
        heal();
        nodes.until("the old state is dropped", () -> !state.holdsState);
        Outcome read = new Outcome();
        third.group(GROUP).read(ReadMode.ANY, () -> state.text().text.toString(), read);
        nodes.advance(100);
        assertThat(state.holdsState).isFalse();
        assertThat(read.value).as("reads wait for the new state").isNull();

        nodes.until("it is completed", () -> read.value != null);
        assertThat(read.value).isEqualTo("oldnew");
        nodes.append(others, GROUP, "er");
        nodes.until("it goes on", () -> state.text.text.toString().equals("oldnewer"));
        assertThat(state.loads).isEqualTo(1);
        assertThat(nodes.failures).isEmpty();
    }

    @Test
    void loadingIsRetriedAfterAnIoError() {
        state.failure = new IOException("too many open files");
        heal();
        nodes.until("it has the state", () -> state.text.text.toString().equals("oldnew"));
        assertThat(state.loads).isEqualTo(2);
        assertThat(nodes.failures).isEmpty();
    }

    @Test
    void theNextStartLoadsTheSnapshotAfterAFailure() throws IOException {
        state.failure = new IllegalArgumentException("unknown format");
        heal();
        nodes.until("it fails", () -> state.loads == 1);
        nodes.advance(100);
        assertThat(nodes.failures).as("the server goes on").isEmpty();
        third.die();
        disk.kill();

        nodes.link = (from, to, lane) -> from != 3 && to != 3;
        startThird();
        assertThat(state.loads).isEqualTo(1);
        assertThat(state.text.text.toString()).isEqualTo("oldnew");
        heal();
        nodes.append(others, GROUP, "er");
        nodes.until("it goes on", () -> state.text.text.toString().equals("oldnewer"));
    }

    @Test
    void theNextStartLoadsTheSnapshotAfterACrash() throws IOException {
        nodes.backgroundMs = 300;
        heal();
        nodes.until("the old state is dropped", () -> !state.holdsState);
        third.die();
        disk.crash(SimDisk.Survival.NOTHING);

        nodes.link = (from, to, lane) -> from != 3 && to != 3;
        startThird();
        assertThat(state.text.text.toString()).isEqualTo("oldnew");
    }

    /** Otherwise the end of a server would wait for a large state. */
    @Test
    void aClosedReplicaLoadsNoFurther() {
        nodes.backgroundMs = 300;
        heal();
        nodes.until("the old state is dropped", () -> !state.holdsState);
        third.node.closeGroup(GROUP);
        nodes.advance(1_000);
        assertThat(state.wasRead).isFalse();
        assertThat(nodes.failures).isEmpty();
    }
}
