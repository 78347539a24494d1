package io.raftkv.transfer.backup;

import io.netty.util.concurrent.DefaultThreadFactory;
import io.raftkv.protocol.Bookmark;
import io.raftkv.protocol.Feature;
import io.raftkv.transfer.ClusterServers;
import io.raftkv.transfer.Destination;
import io.raftkv.transfer.Poll;
import io.raftkv.transfer.ShardLogs;
import io.raftkv.transfer.TransferListener;
import io.raftkv.transfer.Uploader;
import io.raftkv.transfer.archive.ArchiveCheck;
import io.raftkv.transfer.archive.Archiver;
import io.raftkv.transfer.archive.BaseRun;
import io.raftkv.transfer.text.FailureText;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Runs an {@link Archiver} until its thread is interrupted. A failure ends the command only before the first round. Later it is repeated.
 *
 * <p>Threads: the caller makes the rounds. A second thread saves snapshots, and a third one checks objects and deletes old ones.
 */
public final class FollowRun {
    private static final Duration LONGEST_RETRY = Duration.ofSeconds(2);
    /** Doubles with each failure, because each attempt lets servers write a snapshot. */
    private static final Duration SNAPSHOT_RETRY = Duration.ofSeconds(10);

    private static final Duration LONGEST_SNAPSHOT_RETRY = Duration.ofMinutes(10);
    private static final int ROUNDS_PER_CHECK = 60;
    private static final Duration LONGEST_CHECK_PAUSE = Duration.ofMinutes(10);
    /** A failure that lasts is reported so often. */
    private static final long REMINDER_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final TransferListener listener;
    private final ClusterServers cluster;
    private final Schedule schedule;
    private final boolean hasOnlyKeys;
    private final Moments moments = Moments.now();
    /** Gets a permit when snapshots are complete, which a round should follow at once. */
    private final Semaphore wake = new Semaphore(0);
    /** Gets a permit when snapshots are complete, after which old objects may expire. */
    private final Semaphore expires = new Semaphore(0);

    private final Trouble rounds = new Trouble("the archive falls behind");
    private final Trouble snapshots = new Trouble("no new snapshots are saved");
    private final Trouble expiry = new Trouble("old objects stay until the next snapshots");
    private final Trouble checks = new Trouble("the objects are not checked");
    private final Trouble alert = new Trouble("the servers may lack the alert for damage");
    private final Trouble roundUploads = new Trouble("failed uploads of writes stay open");
    private final Trouble snapshotUploads = new Trouble("failed uploads of snapshots stay open");
    private final Trouble coordinator = new Trouble("the archive lacks the present users, settings and services");

    /** Whether the coordinator has refused its state since the alert was last raised. */
    private final AtomicBoolean wasRefused = new AtomicBoolean();

    private @Nullable BaseRun bases;
    /** Completes with the snapshots of {@link #bases}. */
    private CompletableFuture<Boolean> saved = CompletableFuture.completedFuture(false);

    private Future<?> background = saved;
    /** Completes only by an unexpected failure, which ends the command. */
    private CompletableFuture<Void> checking = new CompletableFuture<>();

    /** How often the new writes and all data are stored, and how long they are kept. */
    public record Schedule(Duration interval, Duration snapshotEvery, Duration retain) {}

    public FollowRun(TransferListener listener, ClusterServers cluster, Schedule schedule, boolean hasOnlyKeys) {
        this.listener = listener;
        this.cluster = cluster;
        this.schedule = schedule;
        this.hasOnlyKeys = hasOnlyKeys;
    }

    /** Takes three ways to the same folder, one for each thread. */
    public void run(BackupStore ofRounds, BackupStore ofSnapshots, BackupStore ofChecks)
            throws IOException, InterruptedException {
        int level = cluster.level();
        if (!Feature.ARCHIVES.isIn(level)) {
            throw new IOException("--follow " + Feature.ARCHIVES.missingAt(level));
        } else if (ArchiveFolder.isArchive(ofRounds) || Manifest.read(ofRounds) != null) {
            throw new IllegalArgumentException(
                    ofRounds.location("") + " is one archive or backup; name the folder around it, or another one");
        }
        if (!hasOnlyKeys) {
            requireNoRefusal();
        }
        String id = cluster.id();
        ArchiveFolder folder = ArchiveFolder.of(ofRounds, id);
        ArchiveFolder second = ArchiveFolder.of(ofSnapshots, id);
        folder.deleteDrafts();
        second.deleteDrafts();
        String bookmark = Bookmark.ARCHIVE + ofRounds.location("");
        DamageAlarm alarm = new DamageAlarm(cluster, bookmark);
        ArchiveCheck check = new ArchiveCheck(ArchiveFolder.of(ofChecks, id), fault -> reportDamage(fault, alarm));
        ExecutorService thread = Executors.newSingleThreadExecutor(new DefaultThreadFactory("raftkv-archive", true));
        ExecutorService checker = Executors.newSingleThreadExecutor(new DefaultThreadFactory("raftkv-check", true));
        try (ShardLogs logs = new ShardLogs(cluster, id, bookmark, this::readCoordinator)) {
            Archiver archiver = new Archiver(logs, folder, System.currentTimeMillis(), this::reportGap);
            logs.checkRights();
            roundUploads.attempt(folder::abortAllUploads);
            snapshotUploads.attempt(second::abortFailedUploads);
            String end = "when you stop for good: raftkv ctl feed forget " + bookmark;
            try {
                archiver.round();
            } catch (IOException e) {
                roundUploads.attempt(folder::abortFailedUploads);
                say("the servers may keep their logs for this archive; " + end);
                throw e;
            }
            say("archiving to " + folder.location("") + "; " + end);
            checking = CompletableFuture.runAsync(() -> checkObjects(check, alarm), checker);
            follow(
                    archiver,
                    folder,
                    check,
                    (run, done) -> thread.submit(() -> saveSnapshots(run, done, id, bookmark, second)));
        } finally {
            checker.shutdownNow();
            thread.shutdownNow();
            boolean wasInterrupted = Thread.interrupted();
            thread.awaitTermination(LONGEST_RETRY.toMillis(), TimeUnit.MILLISECONDS); // It deletes its draft.
            if (wasInterrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    private void follow(Archiver archiver, ArchiveFolder folder, ArchiveCheck check, Starter starter)
            throws InterruptedException {
        boolean hasCovered = false;
        for (long beganNanos = System.nanoTime(); ; ) {
            if (archiver.covers() && !hasCovered) {
                say("restore --at works up to " + moments.text(archiver.coveredMs()) + ", and follows the cluster");
            }
            hasCovered = archiver.covers();
            startSnapshots(archiver, starter);
            Duration pause = rounds.isPresent()
                    ? shorter(schedule.interval(), LONGEST_RETRY)
                    : Duration.ofMillis(archiver.pauseMs(schedule.interval().toMillis()));
            boolean isWoken = wake.tryAcquire(beganNanos + pause.toNanos() - System.nanoTime(), TimeUnit.NANOSECONDS);
            if (isWoken && bases != null && saved.isDone()) {
                saved.join();
                archiver.finish(bases);
                bases = null;
            }
            if (checking.isDone()) {
                checking.join();
            }
            beganNanos = System.nanoTime();
            archiver.distrust(check.damaged());
            rounds.attempt(archiver::round);
            roundUploads.attempt(folder::abortFailedUploads);
        }
    }

    private static Duration shorter(Duration one, Duration other) {
        return one.compareTo(other) < 0 ? one : other;
    }

    private void startSnapshots(Archiver archiver, Starter starter) {
        if (bases != null && !archiver.canUse(bases)) {
            background.cancel(true);
            bases = null;
        }
        if (bases == null) {
            bases = archiver.dueBases(schedule.snapshotEvery().toMillis());
            if (bases != null) {
                saved = new CompletableFuture<>();
                background = starter.start(bases, saved);
            }
        }
    }

    /** Runs on the second thread. */
    private void saveSnapshots(
            BaseRun run, CompletableFuture<Boolean> done, String id, String bookmark, ArchiveFolder folder) {
        try {
            for (Duration pause = SNAPSHOT_RETRY; !run.isDone(); ) {
                snapshots.attempt(() -> {
                    try (ShardLogs logs = new ShardLogs(cluster, id, bookmark, () -> new byte[0])) {
                        run.step(logs, folder);
                    }
                });
                snapshotUploads.attempt(folder::abortFailedUploads);
                if (snapshots.isPresent()) {
                    Poll.pause(pause);
                    pause = shorter(pause.multipliedBy(2), LONGEST_SNAPSHOT_RETRY);
                } else {
                    pause = SNAPSHOT_RETRY;
                }
            }
            say("saved a snapshot of each shard");
            done.complete(true);
            wake.release();
            expires.release();
        } catch (InterruptedException cancelled) {
            Thread.currentThread().interrupt();
        } catch (RuntimeException | Error e) {
            done.completeExceptionally(e);
            wake.release();
            throw e;
        }
    }

    /** Runs on the third thread. */
    private void checkObjects(ArchiveCheck check, DamageAlarm alarm) {
        Duration pause = shorter(schedule.interval().multipliedBy(ROUNDS_PER_CHECK), LONGEST_CHECK_PAUSE);
        try {
            for (boolean hasNewSnapshots = false; ; ) {
                checks.attempt(check::step);
                if (hasNewSnapshots) {
                    expires.drainPermits();
                    expiry.attempt(() -> {
                        if (check.expire(schedule.retain().toMillis())) {
                            say("deleted what is older than --retain");
                        }
                    });
                }
                if (wasRefused.getAndSet(false)) {
                    alarm.raise();
                }
                alert.attempt(alarm::publish);
                hasNewSnapshots = expires.tryAcquire(pause.toNanos(), TimeUnit.NANOSECONDS);
            }
        } catch (InterruptedException ended) {
            Thread.currentThread().interrupt();
        }
    }

    private void reportDamage(String fault, DamageAlarm alarm) {
        alarm.raise();
        say("WARNING: " + fault
                + ". raftkv backup verify shows the times that remain. To end the alert: raftkv ctl feed forget "
                + alarm.name());
    }

    /** Throws where {@link BackupRun#wasRefused} is true. The keys are worth an archive while the coordinator is only down. */
    private void requireNoRefusal() throws IOException {
        Destination reached;
        try {
            reached = cluster.coordinator();
        } catch (IOException e) {
            if (!cluster.isCoordinatorDown()) {
                throw refusal(e);
            }
            coordinator.report(e);
            return;
        }
        try (Uploader nodes = new Uploader(reached)) {
            CoordinatorBackup.of(nodes);
        } catch (Uploader.Refused e) {
            throw refusal(e);
        } catch (InterruptedIOException e) {
            throw e;
        } catch (IOException e) {
            coordinator.report(e);
        }
    }

    private static IOException refusal(IOException why) {
        return new IOException("users, settings and services cannot be archived, so the archiver has not started: "
                + why.getMessage() + CoordinatorBackup.REMEDY);
    }

    /** A refusal at this time raises the alert. To end the command would lose the writes too. */
    private byte[] readCoordinator() {
        if (hasOnlyKeys) {
            return new byte[0];
        }
        try (Uploader nodes = new Uploader(cluster.coordinator())) {
            byte[] state = CoordinatorBackup.of(nodes).toJson().getBytes(StandardCharsets.UTF_8);
            coordinator.ended();
            return state;
        } catch (Uploader.Refused e) {
            wasRefused.set(true);
            coordinator.report(new IOException(e.getMessage() + CoordinatorBackup.REMEDY));
            return new byte[0];
        } catch (IOException e) {
            if (!Thread.currentThread().isInterrupted()) {
                coordinator.report(e);
            }
            return new byte[0];
        }
    }

    private void reportGap(String why) {
        say("WARNING: the archive has a gap, because " + why + ". It continues with new snapshots");
    }

    private void say(String text) {
        listener.message(moments.text(System.currentTimeMillis()) + " " + text);
    }

    @FunctionalInterface
    private interface Starter {
        Future<?> start(BaseRun run, CompletableFuture<Boolean> done);
    }

    @FunctionalInterface
    private interface Work {
        void run() throws IOException;
    }

    /** A kind of failure, which is reported when it begins, while it lasts, and when it ends. */
    private final class Trouble {
        private final String consequence;
        private OptionalLong reportedNanos = OptionalLong.empty();

        Trouble(String consequence) {
            this.consequence = consequence;
        }

        boolean isPresent() {
            return reportedNanos.isPresent();
        }

        void attempt(Work work) throws InterruptedException {
            try {
                work.run();
                ended();
            } catch (IOException e) {
                if (Thread.interrupted()) {
                    throw new InterruptedException();
                }
                report(e);
            }
        }

        void report(IOException why) {
            if (!isPresent() || System.nanoTime() - reportedNanos.getAsLong() > REMINDER_NANOS) {
                reportedNanos = OptionalLong.of(System.nanoTime());
                say("WARNING: " + consequence + ": " + FailureText.of(why));
            }
        }

        void ended() {
            if (isPresent()) {
                reportedNanos = OptionalLong.empty();
                say("resolved: " + consequence);
            }
        }
    }
}
