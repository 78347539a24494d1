package io.raftkv.coordinator.state;

import io.raftkv.coordinator.wire.WireReader;
import io.raftkv.coordinator.wire.WireWriter;
import io.raftkv.resp.RespValue;
import java.util.Comparator;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The periods in which jobs have run, for all services. A period outlives the session that has begun it, and is forgotten after its end.
 *
 * <p>Threads: the group's event loop.
 */
final class Periods {
    private final TreeMap<Job, Period> byJob = new TreeMap<>(Job.ORDER);
    private final TreeSet<Period> byEnd =
            new TreeSet<>(Comparator.comparingLong(Period::endMs).thenComparing(Period::job, Job.ORDER));

    private record Job(String service, String name) {
        static final Comparator<Job> ORDER = Comparator.comparing(Job::service).thenComparing(Job::name);
    }

    private record Period(Job job, long beginMs, long endMs) {}

    int count() {
        return byJob.size();
    }

    /** Returns whether a period has begun now, and the ms until the present one ends. */
    RespValue begin(Command.BeginPeriod command, long nowMs) {
        while (!byEnd.isEmpty() && byEnd.first().endMs <= nowMs) {
            remove(byEnd.first());
        }
        Job job = new Job(command.service(), command.name());
        Period last = byJob.get(job);
        if (last != null) {
            // A job whose length was lowered does not wait for the end of the longer period.
            long restMs = Math.min(last.endMs, endOf(command, last.beginMs)) - nowMs;
            if (restMs > 0) {
                return RespValue.array(RespValue.integer(0), RespValue.integer(restMs));
            }
            remove(last);
        } else if (count() >= Limits.MAX_PERIODS) {
            throw Refusal.refused("there can be " + Limits.MAX_PERIODS + " periods at one time");
        }
        Period period = new Period(job, nowMs, endOf(command, nowMs));
        add(period);
        return RespValue.array(RespValue.integer(1), RespValue.integer(period.endMs - nowMs));
    }

    private static long endOf(Command.BeginPeriod command, long beginMs) {
        long lengthMs = command.lengthMs();
        return beginMs + lengthMs - (command.isAligned() ? Math.floorMod(beginMs, lengthMs) : 0);
    }

    /** Forgets the periods of a service. */
    void removeAll(String service) {
        byJob.tailMap(new Job(service, "")).values().stream()
                .takeWhile(period -> period.job.service.equals(service))
                .toList()
                .forEach(this::remove);
    }

    private void add(Period period) {
        byJob.put(period.job, period);
        byEnd.add(period);
    }

    private void remove(Period period) {
        byJob.remove(period.job);
        byEnd.remove(period);
    }

    Periods copy() {
        Periods copy = new Periods();
        byJob.values().forEach(copy::add);
        return copy;
    }

    void write(WireWriter out) {
        out.list(byJob.values(), (o, period) -> o.text(period.job.service)
                .text(period.job.name)
                .i64(period.beginMs)
                .i64(period.endMs));
    }

    static Periods read(WireReader in) {
        Periods periods = new Periods();
        in.list(i -> new Period(new Job(i.text(), i.text()), i.i64(), i.i64())).forEach(periods::add);
        return periods;
    }
}
