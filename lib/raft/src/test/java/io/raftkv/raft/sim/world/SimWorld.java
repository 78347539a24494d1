package io.raftkv.raft.sim.world;

import io.raftkv.raft.sim.SimFailure;
import java.io.PrintStream;
import java.util.PriorityQueue;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Executes the events of a run in the order of their virtual time; events at equal times in the order in which they
 * were scheduled. All random numbers of a run come from {@link #random}, so a seed identifies a run. {@link #hash}
 * depends on all events, so it distinguishes two runs.
 *
 * <p>Threads: one. Worlds share no state.
 */
public final class SimWorld {
    /** The virtual clock does not start at 0, because code may use 0 for "never". */
    private static final long START_NANOS = TimeUnit.HOURS.toNanos(1);

    private static final long WALL_START_MS = 1_700_000_000_000L;

    public final SplittableRandom random;
    private final PriorityQueue<Event> events = new PriorityQueue<>();
    private final PrintStream trace;
    private long nowNanos = START_NANOS;
    private long sequence;
    private long executed;
    private long hash;
    private long faultsLastUntil;
    private SimThread current;
    private SimFailure failure;
    private Runnable check = () -> {};

    /** @param trace receives a description of all events, or null */
    public SimWorld(long seed, PrintStream trace) {
        this.random = new SplittableRandom(seed);
        this.trace = trace;
        this.hash = seed;
    }

    public static long millis(double ms) {
        return (long) (ms * 1e6);
    }

    public static long seconds(double s) {
        return (long) (s * 1e9);
    }

    /** Returns the time of the present event. The task of a thread begins at this time. */
    public long nowNanos() {
        return nowNanos;
    }

    /** Returns the present time, which advances while a thread runs a task. */
    public long presentNanos() {
        return current == null ? nowNanos : nowNanos + current.cost();
    }

    /** Returns what a right wall clock shows, in milliseconds since 1970. Simulated wall clocks do not advance during a task. */
    public long rightTimeMs() {
        return WALL_START_MS + TimeUnit.NANOSECONDS.toMillis(nowNanos);
    }

    /** Returns the right time in milliseconds since 1970, which advances during a task. */
    public long presentTimeMs() {
        return WALL_START_MS + TimeUnit.NANOSECONDS.toMillis(presentNanos());
    }

    /** Returns the virtual time from the start of the run to the present event. */
    public long elapsedNanos() {
        return nowNanos - START_NANOS;
    }

    /** Returns the simulated thread whose task is running, or null. */
    public SimThread current() {
        return current;
    }

    void enter(SimThread thread) {
        current = thread;
    }

    /** Runs {@code task} after {@code delayNanos}, independently of any process. */
    public void after(long delayNanos, Runnable task) {
        at(nowNanos + delayNanos, null, task);
    }

    /**
     * Runs {@code task} at {@code timeNanos}, after the pause if {@code process} is paused then, and never if the
     * process has died.
     */
    public void at(long timeNanos, SimProcess process, Runnable task) {
        events.add(new Event(Math.max(timeNanos, nowNanos), sequence++, process, task));
    }

    /** Sets a check that runs after each event, while no thread runs. */
    public void afterEachEvent(Runnable newCheck) {
        check = newCheck;
    }

    /** Advances the time by {@code durationNanos}, and executes all events of that time. */
    public void run(long durationNanos) {
        long end = nowNanos + durationNanos;
        while (!events.isEmpty() && events.peek().time <= end) {
            step();
        }
        nowNanos = end;
    }

    /** Notes that a fault has delayed events until {@code timeNanos}. To cancel the fault does not bring them forward. */
    public void faultLastsUntil(long timeNanos) {
        faultsLastUntil = Math.max(faultsLastUntil, timeNanos);
    }

    /** Runs until no fault delays an event any more. */
    public void outlastFaults() {
        if (faultsLastUntil > nowNanos) {
            trace(() -> "a fault delays events for further " + (faultsLastUntil - nowNanos) / 1_000_000 + " ms");
            run(faultsLastUntil - nowNanos);
        }
    }

    private void step() {
        Event event = events.poll();
        nowNanos = event.time;
        SimProcess process = event.process;
        if (process != null && !process.alive()) {
            return;
        }
        if (process != null && process.pausedUntil() > nowNanos) {
            // The sequence number is unchanged, so delayed events keep their order.
            event.time = process.pausedUntil();
            events.add(event);
            return;
        }
        executed++;
        mix(nowNanos);
        event.task.run();
        check.run();
        if (failure != null) {
            throw failure;
        }
    }

    /**
     * Returns a failure for the caller to throw. The run ends after this event even if the exception is caught on its
     * way.
     */
    public SimFailure failure(String what) {
        SimFailure found = new SimFailure(what);
        if (failure == null) {
            failure = found;
        }
        return found;
    }

    public void mix(long value) {
        hash = (hash ^ value) * 0x9E3779B97F4A7C15L;
        hash ^= hash >>> 29;
    }

    public long hash() {
        return hash;
    }

    public long executed() {
        return executed;
    }

    public void trace(Supplier<String> what) {
        if (trace != null) {
            trace.printf("%10.3f ms  %s%n", elapsedNanos() / 1e6, what.get());
        }
    }

    public boolean chance(double probability) {
        return random.nextDouble() < probability;
    }

    public long between(long low, long high) {
        return low >= high ? low : random.nextLong(low, high);
    }

    /** Returns an exponentially distributed time, at most ten times its mean. */
    public long exponential(double meanNanos) {
        return (long) Math.min(meanNanos * 10, -meanNanos * Math.log(1 - random.nextDouble()));
    }

    private static final class Event implements Comparable<Event> {
        private long time;
        private final long sequence;
        private final SimProcess process;
        private final Runnable task;

        Event(long time, long sequence, SimProcess process, Runnable task) {
            this.time = time;
            this.sequence = sequence;
            this.process = process;
            this.task = task;
        }

        @Override
        public int compareTo(Event other) {
            int byTime = Long.compare(time, other.time);
            return byTime != 0 ? byTime : Long.compare(sequence, other.sequence);
        }
    }
}
