package io.raftkv.raft.driver;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftkv.raft.Bytes;
import io.raftkv.raft.EntryInfo;
import io.raftkv.raft.GroupFailure;
import io.raftkv.raft.GroupStatus;
import io.raftkv.raft.RaftException;
import io.raftkv.raft.RaftGroup;
import io.raftkv.raft.ReplicaId;
import io.raftkv.raft.SmallStateMachine;
import io.raftkv.raft.StateDoesNotFit;
import io.raftkv.raft.core.HardState;
import io.raftkv.raft.core.Input;
import io.raftkv.raft.core.RaftCore;
import io.raftkv.raft.driver.ManualNodes.Node;
import io.raftkv.raft.driver.ManualNodes.Outcome;
import io.raftkv.raft.driver.ManualNodes.Text;
import io.raftkv.raft.replica.RaftObserver;
import io.raftkv.raft.sim.world.SimDisk;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** A replica whose state does not fit stops, and is opened again while its server runs. */
class ReopenGroupTest {
    private static final long GROUP = 1;
    private static final long BUSY = 2;
    private static final int ANY = Integer.MAX_VALUE;
    private static final GroupFailure TOO_LONG = new GroupFailure(0, 0, "the text is too long", true);

    private final ManualNodes nodes = new ManualNodes();
    private final List<Node> servers = new ArrayList<>();

    /** A text of limited length. Commands append to it, and "-" empties it. */
    private static final class Limited implements SmallStateMachine {
        private final int maxLength;
        String text = "";

        Limited(int maxLength) {
            this.maxLength = maxLength;
        }

        @Override
        public Object apply(EntryInfo entry, Bytes command) {
            set(command.toUtf8().equals("-") ? "" : text + command.toUtf8());
            return text;
        }

        private void set(String next) {
            if (next.length() > maxLength) {
                throw new StateDoesNotFit(TOO_LONG.cause());
            }
            text = next;
        }

        @Override
        public byte[] save() {
            return Bytes.utf8(text).toArray();
        }

        @Override
        public void restore(byte[] state) {
            set(Bytes.wrap(state).toUtf8());
        }
    }

    @AfterEach
    void noServerHasStopped() {
        assertThat(nodes.failures).isEmpty();
    }

    /** Starts three servers. The first one leads, and the last one has room for three characters. */
    private Node startThree() throws IOException {
        for (long id = 1; id <= 3; id++) {
            Node server = nodes.new Node(id, new SimDisk(id), RaftObserver.NONE);
            server.open(GROUP, new Limited(id == 3 ? 3 : ANY), 1, 2, 3).preferLeader(new ReplicaId(1, 1));
            servers.add(server);
        }
        nodes.until("the first server leads", () -> servers.get(0).leads(GROUP));
        return servers.get(2);
    }

    private void awaitClosed(Node server) {
        nodes.until("the replica stops", () -> status(server).failure() != null);
        assertThat(status(server).failure()).isEqualTo(TOO_LONG);
    }

    private static GroupStatus status(Node server) {
        return server.group(GROUP).status();
    }

    private void finish(CompletionStage<Void> stage) {
        CompletableFuture<Void> done = stage.toCompletableFuture();
        nodes.until("the call ends", done::isDone);
        done.join();
    }

    private Limited reopen(Node server, int maxLength) throws IOException {
        finish(server.node.releaseGroup(GROUP));
        Limited machine = new Limited(maxLength);
        server.open(GROUP, machine);
        return machine;
    }

    private void snapshot(Node server) {
        Outcome taken = new Outcome();
        server.node.replicas().get(GROUP).trim(new Input.TrimLog(false), taken);
        nodes.until("the snapshot is taken", () -> taken.value != null);
        nodes.run();
    }

    private static HardState hardState(Node server) {
        RaftCore core = server.node.replicas().get(GROUP).replica().core();
        return new HardState(core.term(), core.votedFor());
    }

    @Test
    void aReopenedReplicaHasItsVoteAndTheEntriesThatItHasAcknowledged() throws IOException {
        Node small = startThree();
        nodes.link = (from, to, lane) -> from != 2 && to != 2;
        nodes.append(servers, GROUP, "only on 1 and 3");
        awaitClosed(small);
        HardState voted = hardState(small);
        assertThat(voted.votedFor()).isNotNull();
        servers.get(0).die();
        nodes.link = (from, to, lane) -> true;

        Limited machine = reopen(small, ANY);

        assertThat(hardState(small)).isEqualTo(voted);
        assertThat(status(small).isRecovering()).isFalse();
        nodes.append(servers, GROUP, "!");
        nodes.until("it has applied the log", () -> machine.text.endsWith("!"));
        assertThat(machine.text).isEqualTo("only on 1 and 3!");
    }

    @Test
    void aReplicaThatHasStoppedKeepsNoEntriesInMemory() throws IOException {
        Node small = startThree();
        nodes.append(servers, GROUP, "large");
        awaitClosed(small);
        nodes.run();

        assertThat(small.node.replicas().get(GROUP).replica().core().cachedBytes())
                .isZero();
    }

    @Test
    void aReopenedReplicaHasTheConfigurationsInItsLog() throws IOException {
        Node small = startThree();
        Outcome changed = new Outcome();
        servers.get(0).group(GROUP).changeMembers(ManualNodes.members(1, 3), 1, changed);
        nodes.until("the members change", () -> changed.done);
        nodes.append(servers, GROUP, "large");
        awaitClosed(small);

        reopen(small, ANY);

        assertThat(status(small).configuration().voters()).isEqualTo(ManualNodes.members(1, 3));
    }

    @Test
    void aReceivedSnapshotThatDoesNotFitIsLoadedLater() throws IOException {
        Node small = startThree();
        nodes.link = (from, to, lane) -> from != 3 && to != 3;
        nodes.advance(5_000);
        nodes.append(servers, GROUP, "large");
        snapshot(servers.get(0));
        nodes.link = (from, to, lane) -> true;
        awaitClosed(small);

        reopen(small, 3);
        assertThat(status(small).failure()).isEqualTo(TOO_LONG);
        assertThat(reopen(small, ANY).text).isEqualTo("large");
    }

    @Test
    void aServerStartsWithoutAStateThatDoesNotFitAndKeepsItsLogShort() throws IOException {
        nodes.raft = nodes.raft.with(o -> {
            o.snapshotThresholdBytes = 8 << 10;
            o.maxSegments = 6;
        });
        SimDisk disk = new SimDisk(1);
        Node before = nodes.new Node(1, disk, RaftObserver.NONE);
        before.open(GROUP, new Limited(ANY), 1);
        nodes.append(List.of(before), GROUP, "large");
        snapshot(before);
        for (int i = 0; i < 10; i++) {
            nodes.append(List.of(before), GROUP, "x".repeat(500));
        }
        before.die();
        disk.crash(SimDisk.Survival.NOTHING);

        Node server = nodes.new Node(1, disk, RaftObserver.NONE);
        Limited empty = new Limited(3);
        assertThat(server.open(GROUP, empty, 1).status().failure()).isEqualTo(TOO_LONG);
        server.open(BUSY, new Limited(ANY), 1);
        for (int i = 0; i < 200; i++) {
            nodes.append(List.of(server), BUSY, "x".repeat(1_000));
            nodes.append(List.of(server), BUSY, "-");
            nodes.advance(100);
        }

        assertThat(server.node.log().stats().segments()).isLessThan(15);
        assertThat(empty.text).isEmpty();
        assertThat(nodes.propose(server.group(GROUP), "a").failure).isInstanceOf(RaftException.Stopped.class);
        Limited machine = reopen(server, ANY);
        nodes.append(List.of(server), GROUP, "!");
        assertThat(machine.text).isEqualTo("large" + "x".repeat(5_000) + "!");
    }

    @Test
    void aReplicaWithoutItsStateTakesTheSmallerSnapshotOfTheLeader() throws IOException {
        Node small = startThree();
        nodes.append(servers, GROUP, "large");
        awaitClosed(small);
        nodes.append(servers, GROUP, "-");
        nodes.append(servers, GROUP, "ab");
        snapshot(servers.get(0));
        HardState voted = hardState(small);

        finish(small.node.discardState(GROUP, "it does not fit"));
        Limited machine = new Limited(3);
        small.open(GROUP, machine);

        assertThat(hardState(small)).isEqualTo(voted);
        assertThat(status(small).isRecovering()).isTrue();
        nodes.until("it has recovered", () -> !status(small).isRecovering());
        assertThat(machine.text).isEqualTo("ab");
    }

    /** Otherwise the second server would be elected, and the entry lost. */
    @Test
    void aReplicaWithoutItsStateDoesNotVoteEvenAfterACrash() throws IOException {
        Node small = startThree();
        nodes.link = (from, to, lane) -> from != 2 && to != 2;
        nodes.append(servers, GROUP, "only on 1 and 3");
        awaitClosed(small);
        servers.get(0).die();
        nodes.link = (from, to, lane) -> true;

        finish(small.node.discardState(GROUP, "it does not fit"));
        small.die();
        small.disk.crash(SimDisk.Survival.NOTHING);
        Node restarted = nodes.new Node(3, small.disk, RaftObserver.NONE);
        restarted.open(GROUP, new Text(), 1, 2, 3);
        nodes.advance(30_000);

        assertThat(status(servers.get(1)).leader()).isNull();
        assertThat(status(restarted).isRecovering()).isTrue();
    }

    @Test
    void aGroupOpensOnlyOnceAfterItsReleaseAndNotAfterADrop() throws IOException {
        Node server = startThree();
        CompletionStage<Void> release = server.node.releaseGroup(GROUP);
        assertThatThrownBy(() -> server.open(GROUP, new Text())).hasMessageContaining("opened before");
        assertThatThrownBy(() -> server.node.releaseGroup(GROUP)).hasMessageContaining("is not open");
        finish(release);
        assertThat(server.node.incarnationOnDisk(GROUP)).isEqualTo(1);
        RaftGroup again = server.open(GROUP, new Text());
        assertThatThrownBy(() -> server.open(GROUP, new Text())).hasMessageContaining("opened before");

        server.node.discardState(again.id(), "it does not fit");
        finish(server.node.dropGroup(GROUP));

        assertThat(server.node.groupsOnDisk()).isEmpty();
        assertThatThrownBy(() -> server.open(GROUP, new Text())).hasMessageContaining("was removed");
    }
}
