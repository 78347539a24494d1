package io.raftkv.callback;

import io.raftkv.client.ClientRequest;
import io.raftkv.client.RequestEngine;
import io.raftkv.resp.RespClient;
import io.raftkv.resp.RespValue;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Keeps a session for a {@link ServiceClient}: opens a new one whenever the last one is lost, and lets the recipes restore what they had in
 * it.
 *
 * <p>Threads: the client's event loop, except where said otherwise.
 */
final class SessionKeeper implements EventSession.Listener {
    private static final Logger log = LoggerFactory.getLogger(SessionKeeper.class);

    /** A recipe, or another object that needs the session. Threads: the client's event loop. */
    interface Dependent {
        /** Sends what the session needs. Called when it is new, and again when it has missed events. */
        default void restore(EventSession session) {}

        /** See {@link EventSession.Listener#event}. */
        default void event(long seq, String kind, List<RespValue> args) {}

        /** The lease has lapsed or returned, or the session is lost. */
        default void leaseChanged() {}

        /** The client is being closed. The session stays until the future completes. */
        CompletableFuture<?> stop();

        /** Gives back what the session has for this dependent. Called after {@link #stop} and all work, if a job still keeps the session. */
        default void giveBack() {}
    }

    private final CoordinatorClient coordinator;
    private final RequestEngine engine;
    private final Set<Dependent> dependents = new LinkedHashSet<>();
    private final AtomicBoolean isClosing = new AtomicBoolean();
    private final CompletableFuture<Void> stopped = new CompletableFuture<>();
    private final CompletableFuture<Void> closed = new CompletableFuture<>();
    /** Each completes when a run of {@link Work} has ended. No session is given up before. */
    private final Queue<CompletableFuture<Void>> work = new ConcurrentLinkedQueue<>();
    /** The same for {@link ScheduledJobs}. Closing does not interrupt these, so they may last for hours. */
    private final Queue<CompletableFuture<Void>> jobs = new ConcurrentLinkedQueue<>();

    /** The newest session, which may not be open yet. */
    private @Nullable EventSession newest;
    /** The last session that was open. */
    private volatile @Nullable EventSession session;

    private long reportedPeriod;
    private boolean awaitsLapse;

    SessionKeeper(CoordinatorClient coordinator) {
        this.coordinator = coordinator;
        this.engine = coordinator.requests().engine();
    }

    /** Opens a session. If this fails, no other one is opened. */
    CompletableFuture<Void> open() {
        EventSession fresh = new EventSession(coordinator.requests(), coordinator.config(), true, this);
        newest = fresh;
        return fresh.open().thenRun(() -> {
            session = fresh;
            each(dependent -> dependent.restore(fresh));
        });
    }

    private void reopen(int failures) {
        EventSession old = newest;
        if (old != null && old == session) {
            // The coordinator may still have it, with its roles.
            workEnded().runAfterBoth(jobsEnded(), () -> old.close(patienceMs()));
        } else if (old != null) {
            old.close(patienceMs());
        }
        if (!isClosing.get()) {
            open().exceptionally(failure -> {
                retryLater("open a new session", failure, failures, () -> reopen(failures + 1));
                return null;
            });
        }
    }

    /** Notes a run of work. The caller completes the future at its end. Threads: any. */
    CompletableFuture<Void> workBegins() {
        return beginIn(work);
    }

    /** As {@link #workBegins}, for a job that outlasts the closing of the client. */
    CompletableFuture<Void> jobBegins() {
        return beginIn(jobs);
    }

    private static CompletableFuture<Void> beginIn(Queue<CompletableFuture<Void>> running) {
        CompletableFuture<Void> ended = new CompletableFuture<>();
        running.add(ended);
        ended.thenRun(() -> running.removeIf(CompletableFuture::isDone));
        return ended;
    }

    /** Returns a future that completes when the jobs that run now have ended. Threads: any. */
    CompletableFuture<Void> jobsEnded() {
        return CompletableFuture.allOf(jobs.toArray(CompletableFuture<?>[]::new));
    }

    private CompletableFuture<Void> workEnded() {
        return CompletableFuture.allOf(work.toArray(CompletableFuture<?>[]::new));
    }

    /** Logs a failure that no caller receives, and tries again. */
    void retryLater(String what, Throwable failure, int failures, Runnable again) {
        if (!isClosing.get()) {
            log.atLevel(failures == 0 ? Level.WARN : Level.DEBUG)
                    .log(
                            "service {}: cannot {} yet: {}",
                            service(),
                            what,
                            RespClient.causeOf(failure).getMessage());
            engine.retry(again, failures);
        }
    }

    String service() {
        return coordinator.config().service();
    }

    /** Returns the open session, or null. Threads: any. */
    @Nullable
    EventSession session() {
        EventSession last = session;
        return last == null || last.hasEnded() ? null : last;
    }

    /** Adds a dependent, which begins at once if there is a session. */
    void add(Dependent dependent) {
        if (isClosing.get()) {
            dependent.stop();
            return;
        }
        dependents.add(dependent);
        EventSession open = session();
        if (open != null) {
            dependent.restore(open);
        }
    }

    void remove(Dependent dependent) {
        dependents.remove(dependent);
    }

    private void each(Consumer<Dependent> action) {
        List.copyOf(dependents).forEach(action);
    }

    /**
     * Repeats a request until it has a reply, or its session has ended. A deadline would leave its outcome unknown.
     *
     * @return fails with SESSIONEXPIRED if the session has ended, also if the reply has arrived
     */
    CompletableFuture<RespValue> send(EventSession in, String... args) {
        CompletableFuture<RespValue> result = new CompletableFuture<>();
        send(in, args, 0, result);
        return result;
    }

    private void send(EventSession in, String[] args, int failures, CompletableFuture<RespValue> result) {
        if (in.hasEnded()) {
            result.completeExceptionally(sessionLost());
            return;
        }
        coordinator.requests().submit(ClientRequest.NO_DEADLINE, args).whenComplete((reply, failure) -> {
            if (CoordinatorException.has(failure, CoordinatorException.SESSION_EXPIRED)) {
                in.lose(failure.getMessage());
            }
            if (in.hasEnded()) {
                result.completeExceptionally(sessionLost());
            } else if (CoordinatorException.has(failure, CoordinatorException.BUSY)) {
                engine.retry(() -> send(in, args, failures + 1, result), failures);
            } else if (failure != null) {
                result.completeExceptionally(failure);
            } else {
                result.complete(reply);
            }
        });
    }

    /**
     * Handles a failed request of a recipe. The end of the session is none: the next session restores the recipe.
     *
     * @param started fails, unless the recipe has started already; then {@code again} follows
     */
    void failed(String what, Throwable failure, CompletableFuture<?> started, int failures, Runnable again) {
        if (!CoordinatorException.has(failure, CoordinatorException.SESSION_EXPIRED)
                && !started.completeExceptionally(RespClient.causeOf(failure))) {
            retryLater(what, failure, failures, again);
        }
    }

    /** Follows a request that gives something back. If it is refused, the session ends, so that nothing stays for ever. The future never fails. */
    CompletableFuture<Void> release(EventSession in, CompletableFuture<?> request) {
        return request.handle((reply, failure) -> {
            if (failure != null) {
                in.lose(RespClient.causeOf(failure).getMessage());
            }
            return null;
        });
    }

    static CoordinatorException sessionLost() {
        return new CoordinatorException(
                CoordinatorException.SESSION_EXPIRED, "the session has ended; the client opens a new one", false);
    }

    static CoordinatorException clientClosed() {
        return new CoordinatorException(CoordinatorException.CLOSED, "the client was closed", false);
    }

    @Override
    public void event(long seq, String kind, List<RespValue> args) {
        EventSession open = session();
        if (open != null) {
            each(kind.equals("gap") ? late -> late.restore(open) : dependent -> dependent.event(seq, kind, args));
        }
    }

    @Override
    public void connectionChanged(boolean isConnected) {
        checkLease();
    }

    private void checkLease() {
        EventSession open = session();
        long period = open == null ? 0 : open.lease().period();
        if (period != reportedPeriod) {
            reportedPeriod = period;
            each(Dependent::leaseChanged);
        }
        if (open != null && period != 0 && !awaitsLapse) {
            awaitsLapse = true;
            engine.after((int) TimeUnit.NANOSECONDS.toMillis(open.lease().remainingNanos()) + 1, () -> {
                awaitsLapse = false;
                checkLease();
            });
        }
    }

    @Override
    public void ended(@Nullable String whyLost) {
        reportedPeriod = 0;
        each(Dependent::leaseChanged);
        if (whyLost != null && session == newest) {
            engine.after(0, () -> reopen(0));
        }
    }

    /** Runs a task on the loop, or at once if the loop has ended. Threads: any. */
    void execute(Runnable task) {
        if (!engine.run(task)) {
            task.run();
        }
    }

    /** Runs a step on the loop. The future fails with CLOSED if the loop has ended. Threads: any. */
    <T> CompletableFuture<T> onLoop(Supplier<CompletableFuture<T>> step) {
        CompletableFuture<Void> running = new CompletableFuture<>();
        CompletableFuture<T> result = running.thenCompose(nothing -> step.get());
        if (!engine.run(() -> running.complete(null))) {
            running.completeExceptionally(clientClosed());
        }
        return result;
    }

    /** Returns a future that completes when {@code awaited} does, or after the time for a request. It never fails. */
    CompletableFuture<Void> atMost(CompletableFuture<?> awaited) {
        return atMost(awaited, coordinator.config().requestTimeoutMs());
    }

    CompletableFuture<Void> atMost(CompletableFuture<?> awaited, long ms) {
        CompletableFuture<Void> done = new CompletableFuture<>();
        awaited.whenComplete((result, failure) -> execute(() -> done.complete(null)));
        if (!done.isDone()) {
            Future<?> limit = engine.loop().schedule(() -> done.complete(null), ms, TimeUnit.MILLISECONDS);
            done.thenRun(() -> limit.cancel(false));
        }
        return done;
    }

    /**
     * Waits until the coordinator has confirmed something, for the time of a request at most. Threads: any but the loop.
     *
     * @param undo runs before an exception is thrown
     */
    void confirm(String command, Supplier<CompletableFuture<Void>> start, Runnable undo) {
        try {
            coordinator.checkMayBlock(command);
            CompletableFuture<Void> started = start.get();
            coordinator.await(
                    onLoop(() -> atMost(started))
                            .thenCompose(nothing ->
                                    started.isDone() ? started : CompletableFuture.failedFuture(noReply(command))),
                    command);
        } catch (RuntimeException e) {
            undo.run();
            throw e;
        }
    }

    static CoordinatorException noReply(String command) {
        return new CoordinatorException(
                CoordinatorException.TIMEOUT,
                "no reply to " + command + " in time; a majority of the coordinator's nodes may be out of reach",
                false);
    }

    /** Returns how long to wait for the release of something. After the session's time-out it is released anyway. */
    private int patienceMs() {
        return Math.min(
                coordinator.config().sessionTimeoutMs(), coordinator.config().requestTimeoutMs());
    }

    /**
     * Waits for a while until something is released. The release continues if the wait ends first. Threads: any; listeners and the loop do not
     * wait.
     *
     * @param listeners completes when the listeners have returned whose work must end first
     */
    void awaitRelease(CompletableFuture<?> listeners, CompletableFuture<?> released) {
        if (engine.loop().inEventLoop() || (ListenerCalls.isCaller() && !listeners.isDone())) {
            return;
        }
        awaitQuietly(listeners, coordinator.config().requestTimeoutMs());
        awaitQuietly(CompletableFuture.anyOf(released, closed), patienceMs());
    }

    private static void awaitQuietly(CompletableFuture<?> future, int ms) {
        future.handle((result, failure) -> true)
                .completeOnTimeout(false, ms, TimeUnit.MILLISECONDS)
                .join();
    }

    /** Returns a future that completes when the client is closed. Threads: any. */
    CompletableFuture<Void> closed() {
        return closed;
    }

    /**
     * Stops all dependents, awaits their work, ends the session, and closes the connection. Threads: any.
     *
     * @return completes when the dependents have stopped
     */
    CompletableFuture<Void> close() {
        if (isClosing.getAndSet(true)) {
            return stopped;
        }
        onLoop(() -> {
                    List<Dependent> all = List.copyOf(dependents);
                    return atMost(CompletableFuture.allOf(
                            all.stream().map(Dependent::stop).toArray(CompletableFuture<?>[]::new)));
                })
                .whenComplete((nothing, failure) -> stopped.complete(null))
                .thenCompose(nothing -> workEnded())
                .thenCompose(nothing -> jobs.isEmpty() ? jobsEnded() : onLoop(this::keepOnlyJobs))
                .thenCompose(nothing -> onLoop(this::closeSession))
                .whenComplete((nothing, failure) -> {
                    if (failure != null) { // The loop has ended before, and callers may still wait.
                        each(Dependent::stop);
                    }
                    coordinator.close();
                    closed.complete(null);
                });
        return stopped;
    }

    private CompletableFuture<Void> keepOnlyJobs() {
        each(Dependent::giveBack);
        return jobsEnded();
    }

    private CompletableFuture<Void> closeSession() {
        return newest == null
                ? CompletableFuture.completedFuture(null)
                : newest.close(patienceMs()).thenRun(() -> {});
    }
}
