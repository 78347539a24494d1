package io.raftkv.raft.driver;

import io.raftkv.raft.RaftException;
import io.raftkv.raft.log.RecoveredGroup;
import io.raftkv.raft.log.SharedLog;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Closes replicas, and recovers their votes and entries from the running log, so that they can be opened again.
 *
 * <pre>
 * close the replica | wait for its background tasks | sync the log | read the group from the log
 * to discard its state, before the sync: mark the loss durably | empty its log; after the sync: delete its snapshots
 * </pre>
 *
 * After a crash at any step, the replica has all its data or a mark.
 *
 * <p>Threads: any.
 */
final class ReleasedGroups {
    private final NodeResources node;
    private final SharedLog log;
    /** The groups that are released or being released, and were neither opened nor dropped since. */
    private final Map<Long, Release> releases = new ConcurrentHashMap<>();

    private interface Step {
        void run() throws IOException;
    }

    ReleasedGroups(NodeResources node) {
        this.node = node;
        this.log = node.log();
    }

    /**
     * Begins to release a replica that receives no more messages.
     *
     * @param discard why the replica gives up its state; null to keep it
     */
    CompletionStage<@Nullable Void> add(ReplicaDriver replica, LoopScheduler scheduler, @Nullable String discard) {
        Release release = new Release(replica.replica().groupId(), discard);
        releases.put(release.groupId, release);
        if (node.isStopped().getAsBoolean()) {
            failAll();
        }
        // In a later task: the caller may be a callback of the replica.
        replica.closeFromOutside("the group was closed");
        scheduler.loop().execute(() -> replica.replica()
                .whenIdle(() -> release.attempt(() -> {
                    scheduler.writes().flush();
                    release.begin();
                })));
        return release.done.minimalCompletionStage();
    }

    /** Returns the incarnation of a released replica; 0 for any other group. */
    long incarnation(long groupId) {
        Release release = releases.get(groupId);
        RecoveredGroup found = release == null ? null : release.found;
        return found == null ? 0 : found.incarnation();
    }

    /** Returns the state of a released group, once; null for any other group. */
    @Nullable
    RecoveredGroup take(long groupId) {
        Release release = releases.get(groupId);
        RecoveredGroup found = release == null ? null : release.found;
        return found != null && releases.remove(groupId, release) ? found : null;
    }

    /** Prevents that the group is opened. Returns a stage that succeeds when its release has ended in any way; null if there is none. */
    @Nullable
    CompletionStage<@Nullable Void> remove(long groupId) {
        Release release = releases.get(groupId);
        return release == null
                ? null
                : release.done.exceptionally(reported -> null).thenRun(() -> releases.remove(groupId, release));
    }

    /** Fails the releases that have not ended, because the node has stopped. */
    void failAll() {
        releases.values()
                .forEach(release -> release.done.completeExceptionally(
                        new RaftException.Stopped("the server has stopped; open the group after the next start")));
    }

    private final class Release {
        final long groupId;
        final CompletableFuture<@Nullable Void> done = new CompletableFuture<>();
        /** Null until the release has succeeded. */
        volatile @Nullable RecoveredGroup found;

        private final @Nullable String discard;

        Release(long groupId, @Nullable String discard) {
            this.groupId = groupId;
            this.discard = discard;
        }

        /** Called when the last write of the replica is in the queue of the log. */
        void begin() {
            log.closeGroup(groupId);
            String why = discard;
            if (why == null) {
                afterSync(this::read);
                return;
            }
            // The file executor also deletes marks, and closes a partially received snapshot.
            node.options()
                    .fileExecutor()
                    .execute(() -> attempt(() -> {
                        node.folder().markLost(groupId, why);
                        log.restartGroup(groupId);
                        afterSync(() -> {
                            node.folder().snapshots().dropGroup(groupId);
                            read();
                        });
                    }));
        }

        private void afterSync(Step step) {
            log.append(List.of(), () -> node.options().backgroundExecutor().execute(() -> attempt(step)));
        }

        private void read() throws IOException {
            found = log.recover(groupId);
            done.complete(null);
        }

        /** Runs a step, unless the node has stopped: another process may use the folder by now. */
        void attempt(Step step) {
            try {
                if (!node.isStopped().getAsBoolean()) {
                    step.run();
                }
            } catch (Throwable e) {
                done.completeExceptionally(e);
            }
        }
    }
}
