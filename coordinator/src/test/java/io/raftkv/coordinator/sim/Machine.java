package io.raftkv.coordinator.sim;

import io.netty.channel.EventLoop;
import io.netty.util.concurrent.ScheduledFuture;
import io.raftkv.raft.sim.world.SimLoop;
import io.raftkv.raft.sim.world.SimProcess;
import io.raftkv.raft.sim.world.SimThread;
import io.raftkv.raft.sim.world.SimWorld;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.concurrent.AbstractExecutorService;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/** A simulated process, whose loop and threads have the types that the product expects. */
final class Machine {
    final SimWorld world;
    final SimProcess process;
    final SimLoop loop;
    final EventLoop nettyLoop = proxy(EventLoop.class, this::onLoop);
    /** Runs after each task of {@link #nettyLoop}. */
    Runnable afterTask = () -> {};

    private final double clockRate;
    private long awakeFromNanos;

    /** Implements the methods of an interface that the product calls. */
    interface Methods {
        Object OTHER = new Object();

        /** Returns {@link #OTHER} for the default method of the interface. */
        Object call(String name, Object[] args);
    }

    Machine(SimWorld world, String name) {
        this.world = world;
        clockRate = 0.95 + 0.05 * world.random.nextInt(3);
        process = new SimProcess(name, clockRate, 0);
        loop = new SimLoop(world, process, "loop");
    }

    static <T> T proxy(Class<T> type, Methods methods) {
        return type.cast(
                Proxy.newProxyInstance(Machine.class.getClassLoader(), new Class<?>[] {type}, (self, method, args) -> {
                    Object result =
                            switch (method.getName()) {
                                case "hashCode" -> System.identityHashCode(self);
                                case "equals" -> self == args[0];
                                default -> methods.call(method.getName(), args);
                            };
                    return result == Methods.OTHER ? InvocationHandler.invokeDefault(self, method, args) : result;
                }));
    }

    private Object onLoop(String name, Object[] args) {
        return switch (name) {
            case "inEventLoop" -> loop.inLoop();
            case "execute" -> {
                loop.execute(() -> run((Runnable) args[0]));
                yield null;
            }
            case "schedule" ->
                timer(
                        args[0] instanceof Callable<?> call ? new FutureTask<>(call) : (Runnable) args[0],
                        ((TimeUnit) args[2]).toNanos((long) args[1]),
                        false);
            case "scheduleWithFixedDelay" ->
                timer((Runnable) args[0], ((TimeUnit) args[3]).toNanos((long) args[2]), true);
            default -> Methods.OTHER;
        };
    }

    private void run(Runnable task) {
        task.run();
        afterTask.run();
    }

    private ScheduledFuture<?> timer(Runnable task, long nanos, boolean repeats) {
        AtomicBoolean isCancelled = new AtomicBoolean();
        schedule(task, nanos, repeats, isCancelled);
        return proxy(
                ScheduledFuture.class,
                (name, args) -> name.equals("cancel") ? !isCancelled.getAndSet(true) : Methods.OTHER);
    }

    private void schedule(Runnable task, long nanos, boolean repeats, AtomicBoolean isCancelled) {
        loop.schedule(nanos, () -> {
            if (!isCancelled.get()) {
                run(task);
                if (repeats) {
                    schedule(task, nanos, true, isCancelled);
                }
            }
        });
    }

    /** Returns the monotonic clock. It stands still during a task: a slow listener must not see a future without heartbeats. */
    long nowNanos() {
        return (long) (world.nowNanos() * clockRate);
    }

    /** Runs a task on the loop after a random time of at most {@code ms}. */
    void within(long ms, Runnable task) {
        nettyLoop.schedule(task, world.between(0, ms), TimeUnit.MILLISECONDS);
    }

    /** Lets the running thread take some time. */
    void spendMs(long ms) {
        world.current().spend(SimWorld.millis(ms));
    }

    boolean isPaused() {
        return process.isPaused(world.nowNanos());
    }

    void pause(long nanos) {
        if (!isPaused()) {
            process.pause(world.nowNanos(), nanos, nanos);
            awakeFromNanos = world.nowNanos() + nanos;
        }
    }

    /** Returns whether the process runs, and has had time to notice its last pause. */
    boolean isAwake() {
        return process.alive() && world.nowNanos() > awakeFromNanos + SimWorld.millis(500);
    }

    ExecutorService newThread(String name) {
        SimThread thread = new SimThread(world, process, name);
        return new AbstractExecutorService() {
            @Override
            public void execute(Runnable task) {
                thread.execute(task);
            }

            @Override
            public boolean isShutdown() {
                return false;
            }

            @Override
            public boolean isTerminated() {
                return false;
            }

            @Override
            public void shutdown() {
                throw new UnsupportedOperationException("the thread ends with its process");
            }

            @Override
            public List<Runnable> shutdownNow() {
                throw new UnsupportedOperationException("the thread ends with its process");
            }

            @Override
            public boolean awaitTermination(long timeout, TimeUnit unit) {
                throw new UnsupportedOperationException("a simulation cannot wait");
            }
        };
    }
}
