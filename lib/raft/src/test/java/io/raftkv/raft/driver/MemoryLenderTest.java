package io.raftkv.raft.driver;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.raft.Bytes;
import io.raftkv.raft.MemoryLender;
import io.raftkv.raft.RaftException;
import io.raftkv.raft.RaftGroup;
import io.raftkv.raft.ReplicaId;
import io.raftkv.raft.replica.RaftObserver;
import io.raftkv.raft.sim.world.SimDisk;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Three servers with lenders. The first one leads. */
class MemoryLenderTest {
    private final ManualNodes nodes = new ManualNodes();
    private final List<Lender> lenders = List.of(new Lender(), new Lender(), new Lender());
    private final List<RaftGroup> groups = new ArrayList<>();

    private static final class Lender implements MemoryLender {
        long borrowed;
        long entries;
        boolean isEmpty;
        boolean isPaused;

        @Override
        public boolean tryBorrow(long bytes) {
            borrowed += isEmpty ? 0 : bytes;
            return !isEmpty;
        }

        @Override
        public void giveBack(long bytes) {
            borrowed -= bytes;
        }

        @Override
        public void countEntries(long bytes) {
            entries += bytes;
        }

        @Override
        public long excessEntryBytes() {
            return isEmpty ? entries : 0;
        }

        @Override
        public boolean hasRoomForEntries(long bytes) {
            return !isEmpty;
        }

        @Override
        public boolean isPaused() {
            return isPaused;
        }
    }

    @BeforeEach
    void start() throws IOException {
        for (int id = 1; id <= 3; id++) {
            nodes.lenders.put((long) id, lenders.get(id - 1));
            ManualNodes.Node node = nodes.new Node(id, new SimDisk(id), RaftObserver.NONE);
            groups.add(node.open(1, new ManualNodes.Text(), 1, 2, 3));
            groups.get(id - 1).preferLeader(new ReplicaId(1, 1));
        }
        nodes.until("server 1 leads", groups.get(0)::isLeader);
    }

    private CompletableFuture<?> write() {
        CompletableFuture<?> written =
                groups.get(0).propose(Bytes.utf8("x".repeat(100))).toCompletableFuture();
        nodes.advance(300);
        return written;
    }

    @Test
    void aLeaderWithoutMemoryRefusesProposalsAndDropsItsCache() {
        assertThat(write()).isCompleted();
        assertThat(lenders.get(0).entries).isGreaterThan(100);

        lenders.get(0).isEmpty = true;

        assertThat(write().handle((result, failure) -> failure).join()).isInstanceOf(RaftException.Busy.class);
        assertThat(lenders.get(0).entries).isZero();
        assertThat(lenders.get(0).borrowed).isZero();
    }

    /** The command that frees their memory may be the next one. */
    @Test
    void followersWithoutMemoryStillApplyOneMessageAfterTheOther() {
        lenders.get(1).isEmpty = true;
        lenders.get(2).isEmpty = true;
        List<CompletableFuture<?>> writes = new ArrayList<>();
        for (int i = 0; i < 200; i++) {
            writes.add(groups.get(0).propose(Bytes.utf8("x".repeat(20_000))).toCompletableFuture());
        }

        nodes.until("all writes have ended", () -> writes.stream().allMatch(CompletableFuture::isDone));

        assertThat(writes).allSatisfy(write -> assertThat(write).isCompleted());
    }

    @Test
    void pausedFollowersKeepTheirLeaderServeReadsAndCatchUp() {
        lenders.get(1).isPaused = true;
        lenders.get(2).isPaused = true;
        long term = groups.get(0).status().term();

        CompletableFuture<?> written = write();
        CompletableFuture<?> read = groups.get(0).read(() -> 1).toCompletableFuture();
        nodes.advance(20_000);
        assertThat(written).isNotDone();
        assertThat(read).isCompleted();

        lenders.get(1).isPaused = false;
        nodes.advance(300);
        assertThat(written).isCompleted();
        assertThat(groups.get(0).status().term()).isEqualTo(term);
    }
}
