package io.raftkv.raft.sim;

import java.util.List;
import java.util.Locale;
import java.util.function.ToLongFunction;

/** The statistics of a set of runs. */
public final class Report {
    private final List<RunCounters> runs;

    Report(List<RunCounters> runs) {
        this.runs = List.copyOf(runs);
    }

    public int runs() {
        return runs.size();
    }

    public double simulatedSeconds() {
        return sum(run -> run.simulatedNanos) / 1e9;
    }

    /** Returns the number of requests, whatever their outcome. */
    public long operations() {
        return sum(run -> run.operations);
    }

    public long unknownOutcomes() {
        return sum(run -> run.unknownOutcomes);
    }

    /** Returns the number of reads that a leader served by its lease. */
    public long leaseReads() {
        return sum(run -> run.leaseReads);
    }

    public long faults() {
        return sum(run -> run.faults);
    }

    public long crashes() {
        return sum(run -> run.crashes);
    }

    public long leaderChanges() {
        return sum(run -> run.leaderChanges);
    }

    public long snapshotsTaken() {
        return sum(run -> run.snapshotsTaken);
    }

    public long snapshotInstalls() {
        return sum(run -> run.snapshotInstalls);
    }

    long sum(ToLongFunction<RunCounters> field) {
        return runs.stream().mapToLong(field).sum();
    }

    long runsWith(ToLongFunction<RunCounters> field) {
        return runs.stream().filter(run -> field.applyAsLong(run) > 0).count();
    }

    @Override
    public String toString() {
        return String.format(
                Locale.ROOT,
                "%d runs, %.0f simulated s, %d events, %d operations (%d reads, %d of unknown outcome), %d faults, %d crashes,"
                        + " %d leader changes, %d snapshots taken, %d installed",
                runs.size(),
                simulatedSeconds(),
                sum(run -> run.events),
                operations(),
                sum(run -> run.reads),
                unknownOutcomes(),
                faults(),
                crashes(),
                leaderChanges(),
                snapshotsTaken(),
                snapshotInstalls());
    }
}
