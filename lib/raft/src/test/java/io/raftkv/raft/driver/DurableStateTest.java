package io.raftkv.raft.driver;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.raft.Bytes;
import io.raftkv.raft.DurableState;
import io.raftkv.raft.EntryInfo;
import io.raftkv.raft.RaftException;
import io.raftkv.raft.ReadMode;
import io.raftkv.raft.ReplicaId;
import io.raftkv.raft.SmallStateMachine;
import io.raftkv.raft.StateMachine;
import io.raftkv.raft.driver.ManualNodes.Node;
import io.raftkv.raft.driver.ManualNodes.Outcome;
import io.raftkv.raft.driver.ManualNodes.Text;
import io.raftkv.raft.repair.UnsafeRecovery;
import io.raftkv.raft.replica.RaftObserver;
import io.raftkv.raft.sim.world.SimDisk;
import io.raftkv.raft.sim.world.StateFile;
import io.raftkv.raft.snapshot.SnapshotStore;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import org.junit.jupiter.api.Test;

/** State machines that keep their state on disk, or that run on their own executor. */
class DurableStateTest {
    private static final long GROUP = 3;
    private static final String LONG = "x".repeat(400);

    private final ManualNodes nodes = new ManualNodes();
    private final List<SimDisk> disks = List.of(new SimDisk(1), new SimDisk(2), new SimDisk(3));

    /** A text in a {@link StateFile}. */
    private static final class DiskText implements SmallStateMachine, DurableState {
        private static final Bytes TEXT = Bytes.utf8("text");

        final StringBuilder text = new StringBuilder();
        final Executor executor;
        private final StateFile file;
        int applied;
        int saves;
        int loads;
        boolean isClosed;

        DiskText(SimDisk disk, Executor executor) {
            this.file = new StateFile(disk, GROUP);
            this.executor = executor;
        }

        @Override
        public Executor executor() {
            return executor;
        }

        @Override
        public DurableState durableState() {
            return this;
        }

        @Override
        public Object apply(EntryInfo entry, Bytes command) {
            if (command.toUtf8().equals("poison")) {
                throw new IllegalStateException("made by a newer release");
            }
            applied++;
            text.append(command.toUtf8());
            return (long) text.length();
        }

        @Override
        public byte[] save() {
            saves++;
            return Bytes.utf8(text.toString()).toArray();
        }

        @Override
        public void restore(byte[] state) {
            loads++;
            text.replace(0, text.length(), Bytes.wrap(state).toUtf8());
        }

        @Override
        public void clear() {
            text.setLength(0);
            try {
                file.replace(Map.of());
            } catch (IOException e) {
                throw new AssertionError(e);
            }
        }

        @Override
        public Map<Bytes, Bytes> records() throws IOException {
            Map<Bytes, Bytes> records = new HashMap<>(file.open());
            Bytes stored = records.remove(TEXT);
            text.replace(0, text.length(), stored == null ? "" : stored.toUtf8().substring(1));
            return records;
        }

        @Override
        public void commit(Map<Bytes, Bytes> changed) throws IOException {
            Map<Bytes, Bytes> changes = new HashMap<>(changed);
            changes.put(TEXT, Bytes.utf8("=" + text));
            file.change(changes);
        }

        @Override
        public void sync() throws IOException {
            file.sync();
        }

        @Override
        public void close() {
            assertThat(isClosed).isFalse();
            isClosed = true;
        }
    }

    private DiskText diskText(int server) {
        return new DiskText(disks.get(server - 1), server == 2 ? nodes.loop::execute : null);
    }

    private Node start(int server, StateMachine machine, long... voters) throws IOException {
        Node node = nodes.new Node(server, disks.get(server - 1), RaftObserver.NONE);
        node.open(GROUP, machine, voters);
        return node;
    }

    private static void losePower(Node node) {
        node.die();
        node.disk.crash(SimDisk.Survival.NOTHING);
    }

    private boolean hasStateInSnapshot(int server) throws IOException {
        return new SnapshotStore(disks.get(server - 1), "snapshots")
                .newest(GROUP)
                .orElseThrow()
                .hasState();
    }

    /** Appends until the log was shortened. */
    private void fill(List<Node> servers) {
        long first = servers.get(0).group(GROUP).status().firstIndex();
        nodes.until("the logs are shortened", () -> {
            nodes.append(servers, GROUP, LONG);
            return servers.stream().allMatch(node -> node.group(GROUP).status().firstIndex() > first);
        });
    }

    @Test
    void aFounderWithoutEntriesOpensAnEmptySnapshot() throws IOException {
        Node node = start(1, diskText(1), 1, 2, 3);
        var opened = node.group(GROUP).openSnapshot().toCompletableFuture();
        nodes.until("the call ends", opened::isDone);
        assertThat(opened).isCompleted();
        opened.join().close();

        losePower(node);
        List<Node> all = List.of(start(1, diskText(1)), start(2, diskText(2), 1, 2, 3));
        nodes.until("one leads", () -> all.stream().anyMatch(each -> each.leads(GROUP)));
    }

    @Test
    void aRestartAppliesOnlyTheCommandsThatTheStateLacks() throws IOException {
        DiskText before = diskText(1);
        Node node = start(1, before, 1);
        fill(List.of(node));
        nodes.append(List.of(node), GROUP, "end");
        assertThat(hasStateInSnapshot(1)).isFalse();
        losePower(node);
        assertThat(before.isClosed).isTrue();

        DiskText after = diskText(1);
        Node again = start(1, after);
        nodes.until("it leads", () -> again.leads(GROUP));

        assertThat(after.text).hasToString(before.text.toString());
        assertThat(after.applied).isLessThan(before.applied);
        assertThat(after.loads).isZero();
    }

    @Test
    void aFollowerReceivesTheStateAndThenNoFileContainsIt() throws IOException {
        List<Node> servers = new ArrayList<>();
        servers.add(start(1, diskText(1), 1, 2, 3));
        servers.add(start(2, diskText(2), 1, 2, 3));
        fill(servers);

        DiskText late = diskText(3);
        Node third = start(3, late, 1, 2, 3);
        nodes.append(servers, GROUP, "end");
        nodes.until("it catches up", () -> late.text.toString().endsWith("end"));
        assertThat(late.loads).isEqualTo(1);
        nodes.advance(15_000);

        for (int server = 1; server <= 3; server++) {
            assertThat(hasStateInSnapshot(server)).as("server " + server).isFalse();
        }
        losePower(third);
        DiskText again = diskText(3);
        start(3, again);
        assertThat(again.text).hasToString(late.text.toString());
        assertThat(again.loads).isZero();
    }

    @Test
    void aLeaderWritesItsStateOnceForAllReplicasThatJoin() throws IOException {
        DiskText leading = diskText(1);
        Node leader = start(1, leading, 1);
        fill(List.of(leader));
        leader.group(GROUP).changeMembers(ManualNodes.members(1, 2, 3), 1, new Outcome());
        DiskText second = diskText(2);
        start(2, second);
        nodes.until("server 2 has joined", () -> second.loads == 1);
        nodes.advance(60_000);
        assertThat(hasStateInSnapshot(1)).isTrue();

        DiskText third = diskText(3);
        start(3, third);
        nodes.until("server 3 has joined", () -> third.loads == 1);
        assertThat(leading.saves).isEqualTo(1);
        nodes.advance(15_000);

        for (int server = 1; server <= 3; server++) {
            assertThat(hasStateInSnapshot(server)).as("server " + server).isFalse();
        }
    }

    /** The state can have many gigabytes, and a server may be down for days. */
    @Test
    void noStateIsWrittenForASilentFollower() throws IOException {
        List<DiskText> states = List.of(diskText(1), diskText(2));
        List<Node> servers = List.of(start(1, states.get(0), 1, 2, 3), start(2, states.get(1), 1, 2, 3));
        for (int minute = 0; minute < 10; minute++) {
            fill(servers);
            nodes.advance(60_000);
        }
        // In the first minute, the leader cannot distinguish a silent follower from a slow one.
        assertThat(states.get(0).saves + states.get(1).saves).isLessThanOrEqualTo(1);

        DiskText late = diskText(3);
        start(3, late, 1, 2, 3);
        nodes.append(servers, GROUP, "end");
        nodes.until("it catches up", () -> late.text.toString().endsWith("end"));
        assertThat(late.loads).isEqualTo(1);
    }

    @Test
    void noFileIsKeptForAReplicaThatNeverJoins() throws IOException {
        Node leader = start(1, diskText(1), 1);
        fill(List.of(leader));
        leader.group(GROUP).changeMembers(ManualNodes.members(1, 2, 3), 1, new Outcome());
        DiskText second = diskText(2);
        start(2, second);
        nodes.until("server 2 has joined", () -> second.loads == 1);
        nodes.advance(120_000);
        assertThat(hasStateInSnapshot(1)).isFalse();
    }

    @Test
    void aServerCanKeepItsStateOnDiskOrInMemory() throws IOException {
        Text first = new Text();
        Node inMemory = start(1, first, 1, 2, 3);
        Node second = start(2, diskText(2), 1, 2, 3);
        Node third = start(3, new Text(), 1, 2, 3);
        fill(List.of(inMemory, second, third));
        losePower(inMemory);

        DiskText onDisk = diskText(1);
        Node moved = start(1, onDisk);
        nodes.append(List.of(moved, second, third), GROUP, "a");
        nodes.until("it applies", () -> onDisk.text.toString().endsWith("a"));
        assertThat(onDisk.loads).isEqualTo(1);
        fill(List.of(moved, second, third));
        losePower(moved);

        // The snapshots of the server do not contain the state any more, so it comes from the others.
        Text last = new Text();
        Node back = start(1, last);
        nodes.append(List.of(back, second, third), GROUP, "b");
        nodes.until("it applies", () -> last.text.toString().endsWith("b"));
        assertThat(last.text.toString()).startsWith(first.text.toString());
    }

    @Test
    void theLastSurvivorContinuesWithItsState() throws IOException {
        DiskText before = diskText(1);
        List<Node> servers = List.of(start(1, before, 1, 2, 3), start(2, diskText(2), 1, 2, 3));
        fill(servers);
        servers.forEach(DurableStateTest::losePower);

        UnsafeRecovery recovery = new UnsafeRecovery(List.of(disks.get(0)));
        recovery.execute(List.of(recovery.plan(GROUP)));
        DiskText after = diskText(1);
        Node alone = start(1, after);
        nodes.append(List.of(alone), GROUP, "end");

        assertThat(after.loads).isZero();
        assertThat(after.text.toString()).startsWith(before.text).endsWith("end");
        assertThat(after.applied).isLessThan(before.applied);
    }

    @Test
    void aNewReplicaDoesNotContinueTheStateOfADroppedOne() throws IOException {
        Node node = start(1, diskText(1), 1);
        nodes.append(List.of(node), GROUP, "old");
        node.node.dropGroup(GROUP);
        nodes.run();

        DiskText next = diskText(1);
        node.node.openGroup(GROUP, new ReplicaId(1, 2), null, next);

        assertThat(next.text).isEmpty();
    }

    @Test
    void aCommandThatFailsOnTheExecutorStopsTheGroup() throws IOException {
        DiskText text = new DiskText(disks.get(0), nodes.loop::execute);
        Node node = start(1, text, 1);
        nodes.append(List.of(node), GROUP, "a");

        Outcome sound = new Outcome();
        node.group(GROUP).propose(Bytes.utf8("b"), sound);
        Outcome poison = nodes.propose(node.group(GROUP), "poison");
        nodes.until("it stops", () -> node.group(GROUP).status().failure() != null);

        assertThat(sound.value).isEqualTo(2L);
        assertThat(poison.failure).isInstanceOf(RaftException.OutcomeUnknown.class);
        assertThat(node.group(GROUP).status().failure().command()).isEqualTo(1);
        assertThat(text.isClosed).isTrue();
        assertThat(nodes.failures).isEmpty();
    }

    @Test
    void aGroupIsClosedWhileItsExecutorWorks() throws IOException {
        ArrayDeque<Runnable> held = new ArrayDeque<>();
        boolean[] holds = {false};
        DiskText text = new DiskText(disks.get(0), task -> {
            if (holds[0]) {
                held.add(task);
            } else {
                nodes.loop.execute(task);
            }
        });
        Node node = start(1, text, 1);
        nodes.append(List.of(node), GROUP, "a");
        holds[0] = true;
        Outcome read = new Outcome();
        node.group(GROUP).read(ReadMode.LEADER, () -> text.text.length(), read);
        Outcome write = nodes.propose(node.group(GROUP), "b");
        nodes.advance(100);
        assertThat(held).hasSize(1);

        node.node.closeGroup(GROUP);
        nodes.run();
        assertThat(read.done || write.done || text.isClosed).isFalse();
        holds[0] = false;
        held.remove().run();
        nodes.run();

        assertThat(read.value).isEqualTo(1);
        assertThat(write.value).isEqualTo(2L);
        assertThat(text.isClosed).isTrue();
        assertThat(nodes.failures).isEmpty();
    }
}
