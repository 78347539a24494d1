package io.raftkv.raft.sim.world;

/** A process of a server, from its start to its end. Events that are scheduled for a dead process are dropped. */
public final class SimProcess {
    private final String name;
    /** The speed of the monotonic clock; 1 is correct. */
    private final double clockRate;

    /** By how much the wall clock is ahead. */
    private long clockErrorMs;

    private long pausedUntil;
    /** The total time of pauses that the monotonic clock has not counted. */
    private long uncountedNanos;
    /** The part of {@link #uncountedNanos} that belongs to the present pause. */
    private long uncountedOfPause;

    private boolean alive = true;

    public SimProcess(String name, double clockRate, long clockErrorMs) {
        this.name = name;
        this.clockRate = clockRate;
        this.clockErrorMs = clockErrorMs;
    }

    public boolean alive() {
        return alive;
    }

    public void kill() {
        alive = false;
    }

    long pausedUntil() {
        return pausedUntil;
    }

    public boolean isPaused(long worldNanos) {
        return pausedUntil > worldNanos;
    }

    /**
     * Pauses the process for {@code nanos}. Its clock counts only the first {@code countedNanos}. No pause ends early, because the events
     * that it has delayed would stay late: the process would run without its timers.
     */
    public void pause(long worldNanos, long nanos, long countedNanos) {
        if (isPaused(worldNanos + nanos)) {
            return;
        }
        // The rest of the present pause is not subtracted from the clock twice.
        uncountedNanos -= Math.min(uncountedOfPause, Math.max(0, pausedUntil - worldNanos));
        pausedUntil = worldNanos + nanos;
        uncountedOfPause = Math.max(0, nanos - countedNanos);
        uncountedNanos += uncountedOfPause;
    }

    /** Returns the monotonic clock of this process. */
    long monotonicNanos(long worldNanos) {
        return (long) ((worldNanos - uncountedNanos) * clockRate);
    }

    double clockRate() {
        return clockRate;
    }

    long clockErrorMs() {
        return clockErrorMs;
    }

    public void setClockError(long ms) {
        clockErrorMs = ms;
    }

    @Override
    public String toString() {
        return name;
    }
}
