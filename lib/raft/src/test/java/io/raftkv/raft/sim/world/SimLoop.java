package io.raftkv.raft.sim.world;

import io.raftkv.raft.EventLoop;

/** An event loop on virtual time, with the clocks of its process. */
public final class SimLoop extends SimThread implements EventLoop {
    /** Null if this loop never writes to the log. */
    private SimThread logThread;

    public SimLoop(SimWorld world, SimProcess process, String name) {
        super(world, process, name);
    }

    @Override
    public boolean inLoop() {
        return world.current() == this;
    }

    /** Lets the loop write to the log itself while the thread of the log has nothing to do. */
    public void writesLogBeside(SimThread log) {
        logThread = log;
    }

    @Override
    public boolean isIdle() {
        return !hasTasks() && logThread != null && !logThread.isBusy();
    }

    @Override
    public long nowNanos() {
        return process.monotonicNanos(world.presentNanos());
    }

    @Override
    public long wallClockMs() {
        return world.rightTimeMs() + process.clockErrorMs();
    }

    @Override
    public Scheduled schedule(long delayNanos, Runnable task) {
        Timer timer = new Timer(task);
        long late = world.exponential(20_000);
        world.at(world.nowNanos() + (long) (delayNanos / process.clockRate()) + late, process, timer::due);
        return timer;
    }

    private final class Timer implements Scheduled {
        private Runnable task;

        Timer(Runnable task) {
            this.task = task;
        }

        void due() {
            if (task != null) {
                arrived(this::run);
            }
        }

        private void run() {
            if (task != null) {
                task.run();
            }
        }

        @Override
        public void cancel() {
            task = null;
        }
    }
}
