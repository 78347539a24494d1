package io.raftkv.coordinator.state;

import io.raftkv.coordinator.wire.WireReader;
import io.raftkv.coordinator.wire.WireWriter;
import io.raftkv.protocol.Feature;
import io.raftkv.resp.RespValue;
import java.util.Comparator;
import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.LongPredicate;
import java.util.function.ToLongFunction;

/**
 * The periods in which jobs have run, for all services. A period outlives the session that has begun it, and is forgotten after its end.
 *
 * <p>Threads: the group's event loop.
 */
final class Periods {
    /** In the place of a token. A period that no holder has begun is done at once. */
    private static final long DONE = 0;

    private final TreeMap<Job, Period> byJob = new TreeMap<>(Job.ORDER);
    private final TreeSet<Period> byEnd =
            new TreeSet<>(Comparator.comparingLong(Period::endMs).thenComparing(Period::job, Job.ORDER));

    private record Job(String service, String name) {
        static final Comparator<Job> ORDER = Comparator.comparing(Job::service).thenComparing(Job::name);
    }

    /** @param token of the holder that has begun it, until it is done */
    private record Period(Job job, long beginMs, long endMs, long token) {
        boolean isDone() {
            return token == DONE;
        }
    }

    /** The length of the periods that a command asks for. */
    private record Length(long ms, boolean isAligned) {
        long endOf(long beginMs) {
            return beginMs + ms - (isAligned ? Math.floorMod(beginMs, ms) : 0);
        }

        /** A job whose length was lowered does not wait for the end of the longer period. */
        long shortenedEndOf(Period period) {
            return Math.min(period.endMs, endOf(period.beginMs));
        }
    }

    int count() {
        return byJob.size();
    }

    /** Returns whether a period has begun now, and the ms until the present one ends. */
    RespValue begin(Command.BeginPeriod command, long nowMs) {
        Length length = new Length(command.lengthMs(), command.isAligned());
        Period wanted = new Period(new Job(command.service(), command.name()), nowMs, length.endOf(nowMs), DONE);
        return RespValue.array(beginAfter(wanted, length::shortenedEndOf).subList(0, 2));
    }

    /** @param isHeld whether a token holds its role */
    RespValue take(Command.TakePeriod command, LongPredicate isHeld, long nowMs) {
        Length length = new Length(command.lengthMs(), command.isAligned());
        Period wanted =
                new Period(new Job(command.service(), command.name()), nowMs, length.endOf(nowMs), command.token());
        return RespValue.array(beginAfter(wanted, last -> switch (command.rule()) {
            case WHOLE -> last.endMs;
            case ONCE -> length.shortenedEndOf(last);
            case REPEAT -> {
                boolean isAbandoned = !last.isDone() && (last.token == wanted.token || !isHeld.test(last.token));
                yield isAbandoned ? nowMs : length.shortenedEndOf(last);
            }
        }));
    }

    /** Begins a period if the last one of its job has reached the given end. */
    private List<RespValue> beginAfter(Period wanted, ToLongFunction<Period> endOfLast) {
        long nowMs = wanted.beginMs;
        while (!byEnd.isEmpty() && byEnd.first().endMs <= nowMs) {
            remove(byEnd.first());
        }
        Period last = byJob.get(wanted.job);
        if (last != null) {
            long restMs = endOfLast.applyAsLong(last) - nowMs;
            if (restMs > 0) {
                return row(false, restMs, last);
            }
            remove(last);
        }
        if (wanted.endMs > nowMs) {
            if (count() >= Limits.MAX_PERIODS) {
                throw Refusal.refused("there can be " + Limits.MAX_PERIODS + " periods at one time");
            }
            add(wanted);
        }
        return row(true, wanted.endMs - nowMs, wanted);
    }

    private static List<RespValue> row(boolean isNew, long restMs, Period period) {
        return List.of(
                RespValue.integer(isNew ? 1 : 0),
                RespValue.integer(restMs),
                RespValue.integer(period.beginMs),
                RespValue.integer(period.isDone() ? 1 : 0));
    }

    /** Returns false, and changes nothing, if the period is done or replaced. */
    boolean end(Command.EndPeriod command) {
        Period period = byJob.get(new Job(command.service(), command.name()));
        if (period == null
                || period.isDone()
                || period.beginMs != command.beginMs()
                || period.token != command.token()) {
            return false;
        }
        remove(period);
        if (command.isDone()) {
            add(new Period(period.job, period.beginMs, period.endMs, DONE));
        }
        return true;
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

    void write(WireWriter out, int level) {
        out.list(byJob.values(), (o, period) -> {
            o.text(period.job.service).text(period.job.name).i64(period.beginMs).i64(period.endMs);
            if (Feature.PERIOD_MARKS.isIn(level)) {
                o.i64(period.token);
            }
        });
    }

    static Periods read(WireReader in, int level) {
        boolean hasTokens = Feature.PERIOD_MARKS.isIn(level);
        Periods periods = new Periods();
        in.list(i -> new Period(new Job(i.text(), i.text()), i.i64(), i.i64(), hasTokens ? i.i64() : DONE))
                .forEach(periods::add);
        return periods;
    }
}
