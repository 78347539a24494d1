package io.raftkv.cli.ctl;

import io.raftkv.callback.CoordinatorClient;
import io.raftkv.callback.CoordinatorException;
import io.raftkv.cli.options.ClusterOptions;
import io.raftkv.overview.ClusterView;
import io.raftkv.overview.ShardList;
import io.raftkv.protocol.ClusterInfo;
import io.raftkv.transfer.Poll;
import io.raftkv.transfer.text.FailureText;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Polls the cluster until a condition holds or a deadline passes.
 *
 * <p>Threads: one.
 */
final class ClusterWaiter {
    private static final Duration PAUSE = Duration.ofMillis(50);

    /** The shortest time limit of a request. A busy machine needs some 100 ms for the first one. */
    private static final int MIN_REQUEST_MS = 1_000;

    private final CtlSession session;
    private final Duration longest;
    private final Poll poll;
    private final WaitProgress progress;

    /** @param progress shows the shards that are not ready yet */
    ClusterWaiter(CtlSession session, Duration longest, WaitProgress progress) {
        this.session = session;
        this.longest = longest;
        this.poll = new Poll(PAUSE, longest);
        this.progress = progress;
    }

    /** Returns a waiter that shows no progress. {@code longest} is the value of the option {@code --for}. */
    static ClusterWaiter silent(CtlSession session, String longest) {
        return new ClusterWaiter(session, ClusterOptions.duration("--for", longest), WaitProgress.none());
    }

    /** Decides whether a shard is ready. */
    interface Condition {
        /** Returns a description of what the shard lacks, or an empty text if the shard is ready. */
        String missing(ClusterView view, ClusterView.Shard shard);
    }

    /** Reports that the deadline passed before the condition held. */
    static final class NotReady extends IllegalStateException {
        private static final long serialVersionUID = 1L;

        private final String missing;

        NotReady(Duration longest, String missing) {
            super("not ready after " + longest.toMillis() + " ms: " + missing);
            this.missing = missing;
        }

        String missing() {
            return missing;
        }
    }

    /** The outcome of one attempt: a result, or a description of what is missing. */
    record Attempt<T>(@Nullable T result, String missing) {
        static <T> Attempt<T> ready(T result) {
            return new Attempt<>(result, "");
        }

        static <T> Attempt<T> notYet(String missing) {
            return new Attempt<>(null, missing);
        }
    }

    /** Waits until the coordinator has a leader. Returns the state of the coordinator. */
    ClusterInfo forLeader() {
        return until(() -> {
            ClusterInfo info = coordinator().info();
            if (info.clusterId().isEmpty()) {
                turnToMember();
            }
            return info.leader() == null ? Attempt.notYet("the coordinator has no leader") : Attempt.ready(info);
        });
    }

    /** A coordinator node that is no member never has a leader. It refuses a read, so the client connects to another one. */
    private void turnToMember() {
        try {
            session.coordinator().withRequestTimeoutMs(MIN_REQUEST_MS).level();
        } catch (CoordinatorException e) {
            if (e.is(CoordinatorException.INTERRUPTED)) {
                throw e;
            }
            // There may be no cluster yet. The next attempt shows that.
        }
    }

    /** Returns a client whose requests end by the deadline. */
    private CoordinatorClient coordinator() {
        long restMs = poll.rest().toMillis();
        int configured = session.config().requestTimeoutMs();
        return session.coordinator().withRequestTimeoutMs((int) Math.min(configured, Math.max(MIN_REQUEST_MS, restMs)));
    }

    /** Waits until each shard that has a group meets the condition. */
    ClusterView forShards(Condition condition) {
        return until(() -> {
            ClusterView view = session.view(coordinator());
            Map<ClusterView.Shard, String> unready = new LinkedHashMap<>();
            for (ClusterView.Shard shard : view.shards()) {
                String missing = shard.gid() == 0 ? "" : condition.missing(view, shard);
                if (!missing.isEmpty()) {
                    unready.put(shard, missing);
                }
            }
            progress.show(view, unready);
            return unready.isEmpty() ? Attempt.ready(view) : Attempt.notYet(ShardList.grouped(unready));
        });
    }

    /**
     * Repeats an attempt until it returns a result.
     *
     * @throws NotReady if there is no result at the deadline
     * @throws CoordinatorException if the coordinator does not reply at the deadline
     */
    <T> T until(Supplier<Attempt<T>> attempt) {
        RuntimeException failure = null;
        while (true) {
            try {
                Attempt<T> outcome = attempt.get();
                if (outcome.result() != null) {
                    return outcome.result();
                }
                failure = new NotReady(longest, outcome.missing());
            } catch (CoordinatorException e) {
                if (e.is(CoordinatorException.INTERRUPTED)) {
                    throw e;
                }
                progress.show(FailureText.of(e));
                // The deadline may have cut this attempt short. The failure of the attempt before is then more useful.
                failure = failure == null || !poll.isOver() ? e : failure;
            }
            if (!next()) {
                throw failure;
            }
        }
    }

    private boolean next() {
        try {
            return poll.next();
        } catch (InterruptedIOException e) {
            throw new IllegalStateException("interrupted while waiting", e);
        }
    }
}
