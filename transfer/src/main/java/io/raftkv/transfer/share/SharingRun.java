package io.raftkv.transfer.share;

import io.raftkv.overview.ReplicaReader;
import io.raftkv.resp.RespValue;
import io.raftkv.transfer.ClusterServers;
import io.raftkv.transfer.CommonKeys;
import io.raftkv.transfer.Comparison;
import io.raftkv.transfer.DatabaseCopy;
import io.raftkv.transfer.PlainDatabase;
import io.raftkv.transfer.ServerLink;
import io.raftkv.transfer.TransferListener;
import io.raftkv.transfer.share.SharingState.Phase;
import io.raftkv.transfer.share.SharingState.Step;
import io.raftkv.transfer.text.FailureText;
import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Shares a database, or takes back an interrupted run. The phase in the log of the shard is the only state between two runs.
 *
 * <pre>
 * whole     check the keys and the room
 * frozen    check the keys again
 * copying   copy without replacing, and compare
 * shared    the shard has deleted the keys of the database
 * </pre>
 *
 * <p>After a failure, the run removes its copies and makes the database whole again. It does not after it has sent SWITCH, which may still
 * take effect, or after it has lost the lock.
 *
 * <p>Threads: one, which must not be interrupted, because that would close the files of the comparison; {@link #stop} any.
 */
public final class SharingRun {
    /** A key counts as expired by the clock of this machine. */
    private static final long MAX_CLOCK_LEAD_MS = 1_000;

    private static final int SHOWN = 10;

    private final TransferListener listener;
    private final ClusterServers cluster;
    private final ReplicaReader servers;
    private final SharingLock lock;
    private final int number;
    private final PlainDatabase database;
    private volatile boolean isStopped;
    /** When this run has stopped the writes, or found them stopped. */
    private long frozenNanos = System.nanoTime();

    /**
     * The result of a run.
     *
     * @param wasShared whether the database was shared before
     * @param evicted the keys of a cache that the cluster has evicted during the copy
     * @param pauseMs how long this run has held the writes
     */
    public record Summary(boolean wasShared, long copied, long evicted, long pauseMs) {}

    public SharingRun(
            TransferListener listener, ClusterServers cluster, ReplicaReader servers, SharingLock lock, int number) {
        this.listener = listener;
        this.cluster = cluster;
        this.servers = servers;
        this.lock = lock;
        this.number = number;
        this.database = new PlainDatabase(cluster, number, this::requireGoingOn);
    }

    /** Lets {@link #share} go back soon, unless it has sent its last step. */
    public void stop() {
        isStopped = true;
    }

    private void requireGoingOn() throws IOException {
        lock.require();
        if (isStopped) {
            throw new IOException("interrupted");
        }
    }

    /** Shares the database. The message of a failure says in which state the database is. */
    public Summary share() throws IOException {
        Phase begun = phaseIn(SharingState.of(cluster));
        if (begun == Phase.SHARED) {
            return new Summary(true, 0, 0, 0);
        } else if (begun != Phase.WHOLE) {
            listener.message("continuing an interrupted run");
        }
        try (DatabaseCopy copy = new DatabaseCopy(listener, database, begun == Phase.COPYING)) {
            Comparison.Result result;
            try {
                result = copy(begun, copy);
            } catch (IOException | RuntimeException e) {
                throw wentBack(e, copy);
            }
            if (result == null) {
                return new Summary(false, 0, 0, 0);
            }
            try {
                expect(Phase.SHARED, take(Step.SWITCH));
            } catch (IOException e) {
                throw unfinished(FailureText.of(e) + "\nThe copy is complete", e);
            }
            long pauseMs = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - frozenNanos);
            return new Summary(false, result.equal(), result.evicted(), pauseMs);
        }
    }

    /** Takes all steps before SWITCH. Returns null if the database was empty, and is shared. */
    private Comparison.@Nullable Result copy(Phase begun, DatabaseCopy copy) throws IOException {
        database.spreadScripts(listener);
        requireGoingOn();
        if (begun == Phase.WHOLE && take(Step.SHARE) == Phase.SHARED) {
            return null;
        }
        requireClock();
        database.requireProtectedCopies();
        if (begun != Phase.COPYING) {
            requireNoCommonKeys();
            CopyRoom.require(
                    database.inspect(listener, CopyRoom.KEY_BYTES),
                    cluster.routing().map(),
                    servers);
            requireGoingOn();
            frozenNanos = System.nanoTime();
            expect(Phase.FROZEN, take(Step.FREEZE));
            listener.message("writes to database " + number + " wait from now on, each for up to 60 s; reads work");
            requireNoCommonKeys();
            expect(Phase.COPYING, take(Step.COPY));
        }
        copy.write();
        Comparison.Result result = copy.compare();
        if (result.different() > 0) {
            List<String> some = result.first().stream()
                    .limit(SHOWN)
                    .map(key -> ServerLink.shown(key.key()) + " " + key.what())
                    .toList();
            throw new IOException("the cluster has changed keys of database " + number + " during the copy:"
                    + listed(some, result.different()) + "\nStop the cluster clients that use these keys, and rename or"
                    + " delete the keys on one side");
        }
        database.requireProtectedCopies(); // The settings may have changed.
        requireGoingOn();
        return result;
    }

    private void requireClock() throws IOException {
        long leadMs = cluster.ask(link -> {
            long ownMs = System.currentTimeMillis();
            List<RespValue> time = link.call("TIME").asRow(2);
            return ownMs
                    - Long.parseLong(time.get(0).asText()) * 1_000
                    - Long.parseLong(time.get(1).asText()) / 1_000;
        });
        if (leadMs > MAX_CLOCK_LEAD_MS) {
            throw new IOException("the clock of this machine is " + leadMs
                    + " ms ahead of the servers, so keys would expire too early; set it");
        }
    }

    private void requireNoCommonKeys() throws IOException {
        CommonKeys common = CommonKeys.of(database, listener);
        if (common.count() > 0) {
            throw new IOException("database " + number + " and the cluster port both have these keys:"
                    + listed(common.some(), common.count()) + "\nRename or delete them on one side");
        }
    }

    private static String listed(List<String> some, long all) {
        return "\n  " + String.join("\n  ", some)
                + (all > some.size() ? String.format(Locale.ROOT, "\n  and %,d more", all - some.size()) : "");
    }

    /** Goes back after a failure, and returns the failure with the state of the database. */
    private IOException wentBack(Exception failure, DatabaseCopy copy) {
        String why = FailureText.of(failure);
        try {
            OptionalLong removed = goBack(copy);
            return new IOException(
                    why + "\n"
                            + (removed.isEmpty()
                                    ? "Nothing was changed"
                                    : "The run went back: " + opened(removed.getAsLong())),
                    failure);
        } catch (IOException | RuntimeException e) {
            failure.addSuppressed(e);
            String second = FailureText.of(e);
            return unfinished(why + "\nThe run could not go back" + (second.equals(why) ? "" : ": " + second), failure);
        }
    }

    private IOException unfinished(String why, Exception cause) {
        return new IOException(
                why + "\nWrites to database " + number + " may still wait; " + SharingState.remedy(number), cause);
    }

    /** Describes the database after {@link #cancel}. */
    public String opened(long removed) {
        return String.format(
                Locale.ROOT, "database %d is whole and accepts writes; removed %,d copies", number, removed);
    }

    /** Takes back an interrupted run. Returns the number of removed copies, or nothing if there was no such run. */
    public OptionalLong cancel() throws IOException {
        if (phaseIn(SharingState.of(cluster)) == Phase.SHARED) {
            throw new IOException("database " + number + " is shared, and that cannot be taken back");
        }
        try (DatabaseCopy copy = new DatabaseCopy(listener, database, true)) {
            return goBack(copy);
        } catch (IOException | RuntimeException e) {
            throw unfinished(FailureText.of(e), e);
        }
    }

    private OptionalLong goBack(DatabaseCopy copy) throws IOException {
        SharingState state = SharingState.of(cluster);
        if (state.database() != number) {
            return OptionalLong.empty();
        }
        // This step disarms a late SWITCH of a killed run. Each deletion checks that no later run has sent its own.
        long removed =
                take(Step.STATE) == Phase.COPYING ? copy.remove(() -> expect(Phase.COPYING, take(Step.STATE))) : 0;
        expect(Phase.WHOLE, take(Step.OPEN));
        return OptionalLong.of(removed);
    }

    private Phase take(Step step) throws IOException {
        lock.require();
        return phaseIn(SharingState.after(cluster, number, step, lock.token()));
    }

    private Phase phaseIn(SharingState state) throws IOException {
        if (state.phase() == Phase.WHOLE || state.database() == number) {
            return state.phase();
        }
        throw new IOException("database " + state.database()
                + (state.phase() == Phase.SHARED
                        ? " is shared, and a cluster has only one shared database"
                        : " is being shared; " + SharingState.remedy(state.database())));
    }

    private void expect(Phase wanted, Phase found) throws IOException {
        if (found != wanted) {
            throw new IOException("database " + number + " is in phase " + found.word() + " instead of " + wanted.word()
                    + ", because another program has sent RKV.SHARE");
        }
    }
}
