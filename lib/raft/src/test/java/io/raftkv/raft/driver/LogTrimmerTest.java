package io.raftkv.raft.driver;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftkv.raft.Bytes;
import io.raftkv.raft.CommittedEntry;
import io.raftkv.raft.EntryInfo;
import io.raftkv.raft.GroupStatus;
import io.raftkv.raft.OpenSnapshot;
import io.raftkv.raft.RaftException;
import io.raftkv.raft.RaftGroup;
import io.raftkv.raft.ReplicaId;
import io.raftkv.raft.SmallStateMachine;
import io.raftkv.raft.core.SnapshotMeta;
import io.raftkv.raft.driver.ManualNodes.Node;
import io.raftkv.raft.driver.ManualNodes.Outcome;
import io.raftkv.raft.log.CompactedException;
import io.raftkv.raft.log.SmallLog;
import io.raftkv.raft.replica.RaftObserver;
import io.raftkv.raft.sim.world.SimDisk;
import io.raftkv.raft.transport.Lane;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Limits the number of log files, whatever group needs the oldest one. */
class LogTrimmerTest {
    private static final int MAX = 6;
    private static final long IDLE = 100;

    private final ManualNodes nodes = new ManualNodes();
    private final Map<Long, Integer> taken = new TreeMap<>();
    private final Map<Long, Digest> written = new TreeMap<>();
    private int segmentBytes = 4 << 10;
    private int most;
    private int installed;
    private long installedIndex;

    LogTrimmerTest() {
        // None of these groups would take a snapshot by itself.
        nodes.raft = SmallLog.options(segmentBytes).with(o -> {
            o.tailBytes = 1 << 20;
            o.snapshotThresholdBytes = 1 << 20;
            o.snapshotChunkBytes = 4 << 10;
        });
        nodes.raft = nodes.raft.with(o -> o.maxSegments = MAX);
    }

    /**
     * A state with a small snapshot, because the log may be as long as all snapshots. Depends on the order of all
     * texts.
     */
    private static final class Digest implements SmallStateMachine {
        long bytes;
        private long hash;
        Supplier<RuntimeException> onSave = () -> null;
        int savedBytes = 16;

        void add(String text) {
            bytes += text.length();
            hash = hash * 31 + text.hashCode();
        }

        @Override
        public Object apply(EntryInfo entry, Bytes command) {
            add(command.toUtf8());
            return bytes;
        }

        @Override
        public byte[] save() {
            RuntimeException failure = onSave.get();
            if (failure != null) {
                throw failure;
            }
            return ByteBuffer.allocate(savedBytes).putLong(bytes).putLong(hash).array();
        }

        @Override
        public void restore(byte[] state) {
            bytes = ByteBuffer.wrap(state).getLong();
            hash = ByteBuffer.wrap(state).getLong(8);
        }

        @Override
        public String toString() {
            return bytes + " bytes, " + hash;
        }
    }

    private Node start(long id, SimDisk disk) throws IOException {
        return nodes.new Node(id, disk, new RaftObserver() {
            @Override
            public void snapshotTaken(long groupId, ReplicaId self, SnapshotMeta meta) {
                taken.merge(groupId, 1, Integer::sum);
            }

            @Override
            public void snapshotInstalled(long groupId, ReplicaId self, SnapshotMeta meta) {
                installed++;
                installedIndex = meta.index();
            }
        });
    }

    private List<Node> startThree() throws IOException {
        return startThree(List.of(new SimDisk(1), new SimDisk(2), new SimDisk(3)));
    }

    private List<Node> startThree(List<SimDisk> disks) throws IOException {
        List<Node> servers = new ArrayList<>();
        for (long id = 1; id <= 3; id++) {
            servers.add(start(id, disks.get((int) id - 1)));
        }
        return servers;
    }

    /** Opens a group on all three servers. Its snapshots have {@code savedBytes}. */
    private static List<Digest> openAtAll(List<Node> servers, long group, int savedBytes) throws IOException {
        List<Digest> texts = new ArrayList<>();
        for (Node server : servers) {
            Digest text = new Digest();
            text.savedBytes = savedBytes;
            texts.add(text);
            server.open(group, text, 1, 2, 3);
        }
        return texts;
    }

    private void append(List<Node> servers, long group, int bytes) {
        Digest text = written.computeIfAbsent(group, id -> new Digest());
        String more = ("<" + group + ":" + text.bytes + ">").repeat(bytes).substring(0, bytes);
        nodes.append(servers, group, more);
        text.add(more);
        servers.forEach(
                server -> most = Math.max(most, server.node.log().stats().segments()));
    }

    /** Writes to {@code groups} in turn until the log was filled this many times. */
    private void fill(List<Node> servers, int groups, int files) {
        for (int i = 0; i < files * segmentBytes / 500; i++) {
            append(servers, 1 + i % groups, 500);
            // The pause between two checks of the log.
            nodes.advance(20);
        }
    }

    private Node openAll(SimDisk disk, int groups, Map<Long, Digest> texts) throws IOException {
        Node node = start(1, disk);
        for (long id = 1; id <= groups; id++) {
            texts.put(id, new Digest());
            node.open(id, texts.get(id), 1);
        }
        texts.put(IDLE, new Digest());
        node.open(IDLE, texts.get(IDLE), 1);
        return node;
    }

    private void assertAllIsThere(SimDisk disk, int groups) throws IOException {
        Map<Long, Digest> texts = new TreeMap<>();
        Node node = openAll(disk, groups, texts);
        written.forEach((id, text) -> {
            nodes.until("group " + id + " is back", () -> node.leads(id));
            assertThat(texts.get(id)).as("group " + id).hasToString(text.toString());
        });
    }

    private <T> T await(CompletionStage<T> stage) {
        nodes.until("the call ends", stage.toCompletableFuture()::isDone);
        return stage.toCompletableFuture().join();
    }

    @Test
    void aReplicaWithoutEntriesRefusesToOpenASnapshot() throws IOException {
        Node node = start(1, new SimDisk(1));
        RaftGroup joined = node.open(1, new Digest());
        RaftGroup founded = node.open(2, new Digest(), 1, 2, 3);

        for (RaftGroup group : List.of(joined, founded)) {
            assertThatThrownBy(() -> await(group.openSnapshot()))
                    .hasCauseInstanceOf(RaftException.Busy.class)
                    .hasMessageContaining("has no state yet");
        }
    }

    /** Applies the entries from an index on to a state, and lets the group keep the later ones. Returns the next index. */
    private long readInto(Digest copy, RaftGroup group, long from) {
        long next = from;
        for (List<CommittedEntry> entries; !(entries = await(group.readLog(next, 2_000))).isEmpty(); ) {
            entries.forEach(entry -> entry.commands().forEach(command -> copy.apply(entry.info(), command)));
            next += entries.size();
        }
        group.keepLog(next);
        return next;
    }

    @Test
    void aReaderRebuildsTheStateAndTheLogStaysShort() throws IOException {
        nodes.raft = nodes.raft.with(o -> o.snapshotThresholdBytes = 1_000).with(o -> o.tailBytes = 0);
        Node node = openAll(new SimDisk(1), 2, new TreeMap<>());
        append(List.of(node), IDLE, 2_000);
        fill(List.of(node), 2, 3);
        RaftGroup group = node.group(1);
        group.keepLog(0);
        Digest copy = new Digest();
        long next;
        try (OpenSnapshot snapshot = await(group.openSnapshot())) {
            fill(List.of(node), 2, 3); // Newer snapshots replace its file.
            copy.load(snapshot.state()).run();
            next = snapshot.last().index() + 1;
        }
        for (int round = 0; round < 20; round++) {
            next = readInto(copy, group, next);
            assertThat(copy).hasToString(written.get(1L).toString());
            fill(List.of(node), 2, 3);
        }
        assertThat(most).isLessThan(3 * MAX);
    }

    @Test
    void aStoppedReaderKeepsOnlyTheAllowedFiles() throws IOException {
        int kept = 20;
        nodes.raft = nodes.raft.with(o -> o.maxKeptBytes = (long) kept * segmentBytes);
        Node node = openAll(new SimDisk(1), 1, new TreeMap<>());
        node.group(1).keepLog(1);
        fill(List.of(node), 1, kept - MAX);
        assertThat(await(node.group(1).readLog(1, 1))).hasSize(1);
        assertThat(taken).as("snapshots that could delete nothing").isEmpty();
        fill(List.of(node), 1, 2 * kept);
        assertThat(most).isBetween(MAX + kept, MAX + kept + 3);
        assertThatThrownBy(() -> await(node.group(1).readLog(1, 1))).hasCauseInstanceOf(CompactedException.class);

        most = 0;
        node.group(1).keepLog(1);
        fill(List.of(node), 1, kept);
        assertThat(most).as("files after the reader was given up").isLessThanOrEqualTo(MAX + 3);
    }

    @Test
    void aStoppedReaderNeverFillsASmallDisk() throws IOException {
        nodes.raft = nodes.raft.with(o -> o.reserveBytes = segmentBytes);
        SimDisk disk = new SimDisk(1);
        disk.setCapacityBytes(60L * segmentBytes);
        Node node = openAll(disk, 1, new TreeMap<>());
        node.group(1).keepLog(1);
        fill(List.of(node), 1, 100);
        assertThat(most).isBetween(2 * MAX, 30);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aMoveWaitsSomeTimeForTheReader(boolean reads) throws IOException {
        Node old = start(1, new SimDisk(1));
        RaftGroup group = old.open(1, new Digest(), 1);
        fill(List.of(old), 1, 3 * MAX);
        group.keepLog(group.status().lastIndex());
        fill(List.of(old), 1, 1);
        await(group.takeSnapshot());
        RaftGroup next = start(2, new SimDisk(2)).open(1, new Digest());
        group.changeMembers(ManualNodes.members(2), 1, new ManualNodes.Outcome());
        nodes.advance(20_000);
        assertThat(next.status().lastApplied()).isEqualTo(group.status().lastIndex());
        assertThat(next.status().role()).isEqualTo(GroupStatus.Role.LEARNER);
        if (reads) {
            group.keepLog(next.status().firstIndex());
        }
        nodes.advance(reads ? 3_000 : 13_000);
        assertThat(next.isLeader()).isTrue();
    }

    @Test
    void anIdleGroupKeepsNoOldFiles() throws IOException {
        SimDisk disk = new SimDisk(1);
        Node node = openAll(disk, 5, new TreeMap<>());
        for (int i = 0; i < 20; i++) {
            append(List.of(node), IDLE, 500);
        }
        assertThat(taken).as("while the log is short").isEmpty();
        fill(List.of(node), 5, 100);
        assertThat(most).isBetween(MAX, MAX + 3);
        assertThat(taken.get(IDLE)).isEqualTo(1);
        assertThat(node.group(IDLE).status().firstIndex())
                .isEqualTo(node.group(IDLE).status().lastIndex() + 1);
        assertThat(nodes.failures).isEmpty();
        node.die();
        disk.crash(SimDisk.Survival.NOTHING);
        assertAllIsThere(disk, 5);
    }

    @Test
    void theEntriesOfAClosedGroupAreCopiedFromOldFiles() throws IOException {
        SimDisk disk = new SimDisk(1);
        Node node = openAll(disk, 5, new TreeMap<>());
        for (int i = 0; i < 20; i++) {
            append(List.of(node), IDLE, 500);
        }
        node.node.closeGroup(IDLE);
        fill(List.of(node), 5, 40);
        // The entries fill up to three files, and twice as many are kept for them.
        assertThat(most).isBetween(MAX, MAX + 5 + 2 * 3);
        assertThat(taken).doesNotContainKey(IDLE);
        node.die();
        disk.crash(SimDisk.Survival.NOTHING);
        assertAllIsThere(disk, 5);
    }

    @Test
    void withoutALimitAnIdleGroupKeepsOldFiles() throws IOException {
        nodes.raft = nodes.raft.with(o -> o.maxSegments = 1000);
        Node node = openAll(new SimDisk(1), 5, new TreeMap<>());
        for (int i = 0; i < 20; i++) {
            append(List.of(node), IDLE, 500);
        }
        fill(List.of(node), 5, 100);
        assertThat(most).isGreaterThan(100);
    }

    @Test
    void manyGroupsTakeFewSnapshots() throws IOException {
        SimDisk disk = new SimDisk(1);
        int groups = 60;
        // Each file begins with a summary of each group, and with its first configuration until its log is compacted.
        segmentBytes = 32 << 10;
        nodes.raft = nodes.raft.with(o -> o.segmentBytes = segmentBytes);
        Node node = openAll(disk, groups, new TreeMap<>());
        fill(List.of(node), groups, 40);
        long files = node.node.log().stats().bytesWritten() / segmentBytes;
        assertThat(most).isLessThanOrEqualTo(MAX + 3);
        // After the compaction, all entries of a group are in the newest file.
        assertThat(taken.values()).allMatch(count -> count <= 1 + files / (MAX - 1));
        node.die();
        disk.crash(SimDisk.Survival.NOTHING);
        assertAllIsThere(disk, groups);
    }

    /** After a snapshot the log is as long as the previous snapshot. That must not trigger another one. */
    @Test
    void anActiveGroupTakesASnapshotWhenTheLogHasGrownByItsSize() throws IOException {
        int savedBytes = 3 * MAX * segmentBytes;
        nodes.raft = nodes.raft.with(o -> {
            o.tailBytes = segmentBytes;
            o.snapshotThresholdBytes = segmentBytes;
        });
        nodes.backgroundMs = 500;
        Node node = start(1, new SimDisk(1));
        Digest text = new Digest();
        text.savedBytes = savedBytes;
        node.open(1, text, 1);
        fill(List.of(node), 1, 30 * MAX);
        assertThat(taken.get(1L)).isBetween(8, 30 * MAX * segmentBytes / savedBytes + 1);
        assertThat(most * segmentBytes).isLessThan(2 * savedBytes);
    }

    @Test
    void anUnreachableFollowerKeepsNoFilesAndLaterReceivesASnapshot() throws IOException {
        List<Node> servers = startThree();
        List<Digest> texts = openAtAll(servers, IDLE, 16);
        openAtAll(servers, 1, 16);
        append(servers, IDLE, 10);
        append(servers, 1, 10);
        nodes.until("all have it", () -> texts.stream().allMatch(text -> text.bytes == 10));
        nodes.link = (from, to, lane) -> from != 3 && to != 3;
        List<Node> alive = servers.subList(0, 2);
        for (int i = 0; i < 20; i++) {
            append(alive, IDLE, 500);
        }
        fill(alive, 1, 40);
        assertThat(most).isBetween(MAX, MAX + 3);

        nodes.link = (from, to, lane) -> true;
        nodes.until("the third holds all", () -> texts.get(2).bytes == texts.get(0).bytes);
        assertThat(texts.get(2)).hasToString(written.get(IDLE).toString());
        assertThat(servers.get(2).group(IDLE).status().snapshotIndex()).isPositive();
        append(servers, IDLE, 10);
    }

    /** Sends a snapshot of group 1 to the third server, and lets this many messages arrive. Returns the sender. */
    private Node beginTransfer(List<Node> servers, List<Digest> texts, int messages) {
        append(servers, 1, 10);
        nodes.until("all have it", () -> texts.stream().allMatch(text -> text.bytes == 10));
        nodes.link = (from, to, lane) -> from != 3 && to != 3;
        List<Node> alive = servers.subList(0, 2);
        fill(alive, 1, 3 * MAX);
        int[] left = {messages};
        nodes.link = (from, to, lane) -> to != 3 || lane != Lane.BULK || left[0]-- > 0;
        nodes.advance(1000);
        return alive.stream().filter(node -> node.leads(1)).findAny().orElseThrow();
    }

    /** Otherwise a log that grows faster than snapshots are sent would need one snapshot after the other. */
    @Test
    void theLogMayBeLongerDuringATransfer() throws IOException {
        List<Node> servers = startThree();
        List<Digest> texts = openAtAll(servers, 1, 2 * MAX * segmentBytes);
        List<Node> alive = servers.subList(0, 2);
        Node leader = beginTransfer(servers, texts, 4);
        long sent = leader.group(1).status().snapshotIndex();
        fill(alive, 1, 9 * MAX);
        nodes.link = (from, to, lane) -> true;
        nodes.until("the third holds all", () -> texts.get(2).bytes == texts.get(0).bytes);
        assertThat(installed).as("installed snapshots").isEqualTo(1);
        assertThat(installedIndex).isEqualTo(sent);
        fill(servers, 1, MAX);
        nodes.advance(1000);
        assertThat(servers.get(0).node.log().stats().segments()).isLessThanOrEqualTo(MAX + 2);
    }

    /** A full disk would block all writes, and the snapshot that allows deleting the log. */
    @Test
    void theLogOfATransferLeavesFreeDiskSpace() throws IOException {
        nodes.raft = nodes.raft.with(o -> o.reserveBytes = segmentBytes);
        List<SimDisk> disks = List.of(new SimDisk(1), new SimDisk(2), new SimDisk(3));
        List<Node> servers = startThree(disks);
        List<Digest> texts = openAtAll(servers, 1, 2 * MAX * segmentBytes);
        List<Node> alive = servers.subList(0, 2);
        Node leader = beginTransfer(servers, texts, 0);
        fill(alive, 1, 4 * MAX);
        assertThat(leader.node.log().stats().segments()).isGreaterThan(3 * MAX);

        SimDisk full = disks.get((int) leader.id - 1);
        full.setCapacityBytes(full.usedBytes() + 10 * MAX * segmentBytes);
        fill(alive, 1, MAX);
        nodes.until("its log is compacted", () -> leader.node.log().stats().segments() <= 2 * MAX + 2);
        append(alive, 1, 10);
        nodes.link = (from, to, lane) -> true;
        nodes.until("the third holds all", () -> texts.get(2).bytes == texts.get(0).bytes);
    }

    /** Without a pause between the attempts, {@link ManualNodes#run} would never return. */
    @Test
    void aGroupWithoutSnapshotsIsRetriedAndDoesNotBlockOthers() throws IOException {
        SimDisk disk = new SimDisk(1);
        Map<Long, Digest> texts = new TreeMap<>();
        Node node = openAll(disk, 2, texts);
        for (int i = 0; i < 20; i++) {
            append(List.of(node), IDLE, 500);
        }
        int[] asked = new int[1];
        texts.get(IDLE).onSave = () -> {
            asked[0]++;
            return new IllegalStateException("not now");
        };
        fill(List.of(node), 2, 20);
        long seconds = nodes.nowNanos() / 1_000_000_000L;
        assertThat(asked[0]).isBetween(1, (int) (seconds / 5 + 2));
        assertThat(most).isGreaterThan(MAX + 3);

        texts.get(IDLE).onSave = () -> null;
        nodes.advance(10_000);
        append(List.of(node), 1, 10);
        assertThat(node.node.log().stats().segments()).isLessThanOrEqualTo(MAX + 1);
    }

    @Test
    void smallSnapshotsDoNotAccumulate() throws IOException {
        SimDisk disk = new SimDisk(1);
        Node node = openAll(disk, 1, new TreeMap<>());
        RaftGroup group = node.group(1);
        for (int i = 0; i < 5; i++) {
            append(List.of(node), 1, 10);
            Outcome outcome = new Outcome();
            group.takeSnapshot(outcome);
            nodes.run();
            assertThat(outcome.value).isEqualTo(2L + i);
        }
        assertThat(group.status().firstIndex()).as("the tail").isEqualTo(1);
        assertThat(disk.list("snapshots/0000000000000001"))
                .as("the newest snapshot and the previous one")
                .containsExactlyInAnyOrder("0000000000000005.snap", "0000000000000006.snap");
    }
}
