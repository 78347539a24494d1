package io.raftkv.raft.rollback;

import io.raftkv.raft.EventLoop;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;

/**
 * Protects the groups of a node whose data folder turned out to be an older copy. First all replicas stop to vote and
 * to count. Then the data folder gets a durable mark for each group, so that this outlives a restart.
 *
 * <p>Threads: any.
 */
public final class RollbackGuard implements BootHandshake.DataLossHandler {
    /** The data folder of the node. */
    public interface Folder {
        /** Returns the groups that have any data in the folder, in a new set. */
        Set<Long> groups() throws IOException;

        /** Stores that the folder lacks votes and entries, for these groups and for all groups without data in the folder. */
        void markLost(Set<Long> groups, String why) throws IOException;

        boolean isDataLossKnown();
    }

    /** The replicas of the node. */
    public interface Replicas {
        /** Makes the open replicas of {@code loop} recover from their peers. Threads: {@code loop}. */
        void recoverAll(EventLoop loop);

        /** Returns the groups that were opened since the start of the node. */
        Set<Long> opened();
    }

    private final List<EventLoop> loops;
    private final Executor executor;
    private final Folder folder;
    private final Replicas replicas;
    private final Consumer<Throwable> onFailure;
    /** How often a data loss was found, and how often it was stored. */
    private final AtomicInteger found = new AtomicInteger();

    private final AtomicInteger stored = new AtomicInteger();

    /** @param executor may wait for the disk */
    public RollbackGuard(
            List<EventLoop> loops, Executor executor, Folder folder, Replicas replicas, Consumer<Throwable> onFailure) {
        this.loops = loops;
        this.executor = executor;
        this.folder = folder;
        this.replicas = replicas;
        this.onFailure = onFailure;
    }

    @Override
    public void dataLost(String why, Runnable done) {
        found.incrementAndGet();
        AtomicInteger left = new AtomicInteger(loops.size());
        for (EventLoop loop : loops) {
            loop.runInLoop(() -> {
                replicas.recoverAll(loop);
                if (left.decrementAndGet() == 0) {
                    executor.execute(() -> store(why, done));
                }
            });
        }
    }

    private void store(String why, Runnable done) {
        try {
            Set<Long> all = folder.groups();
            all.addAll(replicas.opened());
            folder.markLost(all, why);
            stored.incrementAndGet();
        } catch (IOException e) {
            onFailure.accept(e);
            return;
        }
        loops.get(0).runInLoop(done);
    }

    @Override
    public boolean isDataLossKnown() {
        return folder.isDataLossKnown();
    }

    /** Returns how many data losses are stored. Called before a group is read from the disk, for {@link #opened}. */
    public int storedLosses() {
        return stored.get();
    }

    /**
     * Protects a replica that was opened while a data loss was found, as {@link #dataLost} may have missed it.
     *
     * @param storedBefore the stored losses before the group was read from the disk
     * @param recover makes the replica recover from its peers
     */
    public void opened(long groupId, int storedBefore, Runnable recover) throws IOException {
        if (found.get() == storedBefore) {
            return;
        }
        recover.run();
        try {
            folder.markLost(
                    Set.of(groupId), "group " + groupId + " was opened when this folder was found to be an older copy");
        } catch (IOException e) {
            onFailure.accept(e);
            throw e;
        }
    }
}
