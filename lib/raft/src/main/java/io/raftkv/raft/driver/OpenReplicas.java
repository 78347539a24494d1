package io.raftkv.raft.driver;

import io.raftkv.raft.EventLoop;
import io.raftkv.raft.rollback.RollbackGuard;
import java.util.Collection;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The open replicas of a node, by group id. Threads: any. */
final class OpenReplicas implements RollbackGuard.Replicas {
    private final Map<Long, ReplicaDriver> open = new ConcurrentHashMap<>();
    private final Set<Long> opened = ConcurrentHashMap.newKeySet();

    @Nullable
    ReplicaDriver get(long groupId) {
        return open.get(groupId);
    }

    Collection<ReplicaDriver> all() {
        return open.values();
    }

    /** Returns the group ids in ascending order, in a new set. */
    SortedSet<Long> groupIds() {
        return new TreeSet<>(open.keySet());
    }

    void put(long groupId, ReplicaDriver replica) {
        open.put(groupId, replica);
    }

    @Nullable
    ReplicaDriver remove(long groupId) {
        return open.remove(groupId);
    }

    /** Runs {@code task} for each replica on its event loop. */
    void forEachInLoop(Consumer<ReplicaDriver> task) {
        open.values().forEach(replica -> replica.replica().loop().runInLoop(() -> task.accept(replica)));
    }

    @Override
    public void recoverAll(EventLoop loop) {
        open.values().stream()
                .filter(replica -> replica.replica().loop() == loop)
                .forEach(ReplicaDriver::recover);
    }

    /** Returns the groups that were opened since the start of the node and not dropped. Can be modified. */
    @Override
    public Set<Long> opened() {
        return opened;
    }
}
