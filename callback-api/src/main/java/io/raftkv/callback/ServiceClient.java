package io.raftkv.callback;

import io.netty.channel.EventLoopGroup;
import io.raftkv.config.Internal;
import io.raftkv.protocol.Feature;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Gives the instances of a service elections, locks, a list of their members, and slots.
 *
 * <pre>{@code
 * try (ServiceClient service = ServiceClient.connect("billing")) {
 *     service.register("10.0.0.7:9000");
 *     LiveList<String> members = service.watchMembers();
 *     service.lead("scheduler", "10.0.0.7:9000", token -> assign(nextJob(), members.get()));
 *     serveRequests();
 * }
 * }</pre>
 *
 * <p>All of these share one connection and one session. If the session is lost, the client opens a new one. Its registration, elections and
 * lists return by themselves; its locks and owned slots do not. It shares members and slots with the {@link RaftClient}s of the service. The
 * cluster needs feature level 4; for semaphores, read locks, periods and the data of members, level 5.
 *
 * <p>A method that starts something returns when the coordinator has confirmed it. After 10 seconds ({@link
 * ClientConfig#requestTimeoutMs()}), or after a refusal, it takes it back and throws a {@link CoordinatorException}.
 *
 * <p>Threads: any. Each listener gets one call at a time, and different listeners run independently. What a listener throws is logged.
 */
public final class ServiceClient implements AutoCloseable {
    /** How long a try waits for the coordinator after its time. About the length of an election, because an exception follows. */
    private static final Duration GRACE = Duration.ofSeconds(1);

    private final CoordinatorClient coordinator;
    private final Executor executor;
    private final SessionKeeper keeper;
    private final Claims claims;
    private final Elections elections;
    private final PeriodRequests periods;
    private final ScheduledJobs jobs;
    private final ReentrantFencedLock.Holds holds = new ReentrantFencedLock.Holds((name, limit, timeout) ->
            take(new Claim.Role(false, name, label(), limit), timeout, ReentrantFencedLock.GRACE));
    private @Nullable Registration registration;

    ServiceClient(CoordinatorClient coordinator, Executor executor) {
        this.coordinator = coordinator;
        this.executor = executor;
        keeper = new SessionKeeper(coordinator);
        claims = new Claims(keeper);
        elections = new Elections(claims);
        periods = new PeriodRequests(coordinator, keeper);
        jobs = new ScheduledJobs(keeper, periods, this::tryAcquire);
    }

    /** Connects to a service with the settings of {@link ClientConfig#fromEnvironment}. See {@link #connect(ClientConfig)}. */
    public static ServiceClient connect(String service) {
        return connect(ClientConfig.fromEnvironment().withService(service));
    }

    /**
     * Connects to the service that the settings name. The client has a daemon thread for its connection. Listeners run on daemon threads
     * that all clients share.
     *
     * @throws CoordinatorException if there is no session in time. The code is UNREACHABLE after one second if no node accepts a connection
     */
    public static ServiceClient connect(ClientConfig config) {
        return new ServiceClient(CoordinatorClient.open(config), ListenerCalls.THREADS).connected();
    }

    /**
     * Connects with the threads of the caller, which must outlive the client. See {@link #connect(ClientConfig)}.
     *
     * @param shared event loops, of which the client uses one
     * @param listeners calls the listeners. If all its threads are busy, {@link Election.Listener#onRevoked}, the notices of a loss
     *     and the futures of {@link Slots} are late
     */
    public static ServiceClient connect(ClientConfig config, EventLoopGroup shared, Executor listeners) {
        Objects.requireNonNull(listeners, "listeners");
        return new ServiceClient(CoordinatorClient.open(config, shared), listeners).connected();
    }

    private ServiceClient connected() {
        try {
            coordinator.checkMayBlock("SESSION.OPEN");
            coordinator.await(open(), "SESSION.OPEN");
            return this;
        } catch (RuntimeException e) {
            close();
            throw e;
        }
    }

    CompletableFuture<Void> open() {
        return keeper.onLoop(() -> {
            keeper.add(claims);
            keeper.add(periods);
            return keeper.open();
        });
    }

    /** Makes this client a member of the service, with the index 0. See {@link #register(int, String)}. */
    public Registration register(String address) {
        return register(0, address);
    }

    /**
     * Makes this client a member of the service. Several sessions may have one address, as after a quick restart. It leaves with the last one.
     *
     * @param index not negative; for {@link RaftCallBack#onMemberJoin}
     * @param address where others reach this member, 1 to 256 bytes of UTF-8
     * @throws IllegalStateException if this client has a registration that is not closed
     */
    public Registration register(int index, String address) {
        return register(new Registration(keeper, index, address, ""));
    }

    /**
     * Like {@link #register(String)}, with data for {@link #watchInstances}. Of several sessions with one address, the newest counts.
     *
     * @param data any text, such as JSON with a version and a zone; up to 4 KiB of UTF-8
     */
    public Registration register(String address, String data) {
        return register(new Registration(keeper, 0, address, data));
    }

    private Registration register(Registration made) {
        coordinator.checkMayBlock("register");
        CompletableFuture<Void> joined;
        synchronized (this) {
            joined = made.startAfter(registration);
            registration = made;
        }
        keeper.confirm("MEMBER.JOIN", () -> joined, made::close);
        return made;
    }

    /** Returns a live list of the addresses of all members, this one included. */
    public LiveList<String> watchMembers() {
        return watchMembers(address -> {});
    }

    /** Returns a live list of the addresses of all members, which reports to a listener. */
    public LiveList<String> watchMembers(LiveList.Listener<String> listener) {
        return watch(ListKind.MEMBERS, listener);
    }

    /**
     * Returns a live list of the members of any service with their data, which reports to a listener. The list of another service has a
     * connection and a session of its own, until the list or this client is closed.
     */
    public LiveList<Instance> watchInstances(String service, LiveList.Listener<Instance> listener) {
        if (service.equals(keeper.service())) {
            return watch(ListKind.INSTANCES, listener);
        }
        coordinator.checkMayBlock("watchInstances");
        Surroundings sameLoop =
                Surroundings.real(coordinator.requests().engine().loop());
        ServiceClient other = new ServiceClient(
                CoordinatorClient.open(coordinator.config().withService(service), sameLoop), executor);
        try {
            ForeignList<Instance> list =
                    new ForeignList<>(keeper, other, other.connected().watch(ListKind.INSTANCES, listener));
            keeper.execute(() -> keeper.add(list));
            return list;
        } catch (RuntimeException e) {
            other.close();
            throw e;
        }
    }

    /** Returns a live list of the slots that have a text, which reports to a listener. */
    public LiveList<Slot> watchSlots(LiveList.Listener<Slot> listener) {
        return watch(ListKind.SLOTS, listener);
    }

    /** Returns a live list of the leaders of all elections of the service, which reports to a listener. This client need not stand in them. */
    public LiveList<Holder> watchLeaders(LiveList.Listener<Holder> listener) {
        return watch(ListKind.LEADERS, listener);
    }

    private <K extends Comparable<K>, T> LiveList<T> watch(ListKind<K, T> kind, LiveList.Listener<T> listener) {
        ListFollower<K, T> list =
                new ListFollower<>(keeper, kind, Objects.requireNonNull(listener, "listener"), executor);
        keeper.confirm(kind.command(), list::start, list::close);
        return list;
    }

    /** Stands in an election without a listener. See {@link #elect(String, String, Election.Listener)}. */
    public Election elect(String name, String label) {
        return elect(name, label, (election, token) -> {});
    }

    /**
     * Stands in an election until it is closed. Returns without waiting for the leadership. Elections with different names are independent of
     * each other, of locks, and of {@link RaftClientImp#electLeader}.
     *
     * @param name 1 to 256 bytes of UTF-8
     * @param label what others see while this client leads, for example its address; up to 256 bytes
     */
    public Election elect(String name, String label, Election.Listener listener) {
        return stand(name, label, Objects.requireNonNull(listener, "listener"), null);
    }

    /**
     * Stands in an election as {@link #elect(String, String)} does, and runs work again and again while this client leads. Each run has a
     * thread of its own, and the next one follows at once, so the work should wait for its next job. If it throws, that is logged, and after a second this client resigns and stands again.
     */
    public Election lead(String name, String label, Work<?> work) {
        Objects.requireNonNull(work, "work");
        return stand(name, label, (election, token) -> {}, LeaderWork.onThreads(name, work));
    }

    private Election stand(String name, String label, Election.Listener listener, LeaderWork.@Nullable Runner runner) {
        Election election = newElection(name, label, listener, executor, runner);
        keeper.confirm("QUEUE.JOIN", election::start, election::close);
        return election;
    }

    Election newElection(
            String name, String label, Election.Listener listener, Executor calls, LeaderWork.@Nullable Runner runner) {
        return new Election(keeper, claims, elections, new Claim.Role(true, name, label, 1), listener, calls, runner);
    }

    /**
     * Runs a job once in each period, on one of all clients that call this method with its name, until the result is closed. The job is the
     * {@linkplain #lead work} of an election, so two runs never overlap.
     *
     * <p>Periods follow the clock of the coordinator, and end at multiples of their length since 1970: those of a day at midnight UTC. A run
     * counts when the job is called, so no other client repeats it. If the job throws after an interrupt, and this client keeps its role, it starts
     * again within its period. Periods without a client are not made up for.
     *
     * @param period from 1 ms up
     * @throws CoordinatorException also if the cluster is below feature level 5
     */
    public Election every(String name, Duration period, Work<?> job) {
        return every(name, period, Unfinished.SKIP, job);
    }

    /**
     * Like {@link #every(String, Duration, Work)}. With {@link Unfinished#REPEAT}, a crash or a deployment during the job costs no run.
     *
     * @throws CoordinatorException also if the cluster is below the feature level that {@code unfinished} needs
     */
    public Election every(String name, Duration period, Unfinished unfinished, Work<?> job) {
        Objects.requireNonNull(job, "job");
        PeriodicJob periodic = periodic(name, period, unfinished, LeaderWork.onThreads(name, job));
        Feature needed =
                switch (unfinished) {
                    case SKIP -> Feature.RECIPES;
                    case REPEAT -> Feature.PERIOD_MARKS;
                };
        int level = coordinator.level();
        if (!needed.isIn(level)) {
            throw new CoordinatorException(
                    CoordinatorException.REFUSED, "this periodic job " + needed.missingAt(level), false);
        }
        return stand(name, label(), (election, token) -> {}, periodic);
    }

    PeriodicJob periodic(String name, Duration period, Unfinished unfinished, LeaderWork.Runner job) {
        return new PeriodicJob(
                periods,
                coordinator.requests().engine()::nowNanos,
                name,
                PeriodRequests.checkedMs(period),
                unfinished,
                job);
    }

    /**
     * Begins a period now, unless the last one with this name still lasts. It outlives the session. With a lock, this lets schedulers such
     * as cron start a job on all machines, of which one runs it.
     *
     * @param length from 1 ms up. A longer period that has lasted for this time ends
     * @return whether this call has begun a period
     */
    public boolean beginPeriod(String name, Duration length) {
        String ms = Long.toString(PeriodRequests.checkedMs(length));
        return coordinator.ask(
                reply -> reply.asRow(2).get(0).asLong() != 0, "PERIOD.BEGIN", keeper.service(), name, ms);
    }

    /** Returns the candidates of an election in their order. The first one leads. The read is linearizable. */
    public List<Holder> candidates(String election) {
        return coordinator.ask(reply -> reply.asList(Holder::of), "QUEUE.LIST", keeper.service(), "ELECTION", election);
    }

    /** Returns the leader of an election, if it has one. The read is linearizable. */
    public Optional<Holder> leader(String election) {
        return coordinator
                .ask(reply -> reply.asRow(2).get(1).asList(Holder::of), ListKind.LEADERS.command(), keeper.service())
                .stream()
                .filter(leader -> leader.name().equals(election))
                .findFirst();
    }

    /**
     * Waits for a lock without a time limit, also while the coordinator is out of reach. Callers get it in the order of their arrival.
     *
     * @param name 1 to 256 bytes of UTF-8
     * @throws CoordinatorException if the coordinator refuses the claim, or this client is closed
     */
    public FencedLock lock(String name) throws InterruptedException {
        return tryLock(name, ChronoUnit.FOREVER.getDuration()).orElseThrow();
    }

    /**
     * Waits for a lock as {@link #lock} does, for a limited time.
     *
     * @param timeout with zero, the lock is taken only if it is free
     * @return nothing if the coordinator has confirmed that another caller still has the lock
     * @throws CoordinatorException also if the coordinator has not replied a second after {@code timeout}. With zero: within the
     *     time for a request, or a second after the session has become uncertain
     */
    public Optional<FencedLock> tryLock(String name, Duration timeout) throws InterruptedException {
        return tryLock(name, label(), timeout);
    }

    /**
     * Like {@link #tryLock(String, Duration)}.
     *
     * @param label what operators see while this client holds the lock; up to 256 bytes. Default: the registered address
     */
    public Optional<FencedLock> tryLock(String name, String label, Duration timeout) throws InterruptedException {
        return take(new Claim.Role(false, name, label, 1), timeout, GRACE);
    }

    /**
     * Waits for a permit of a semaphore as {@link #lock} does. A semaphore is a lock that several callers hold at one time.
     *
     * @param permits the most holders. If callers name different numbers, the lowest one among the holders and the next caller counts
     */
    public FencedLock acquire(String name, int permits) throws InterruptedException {
        return tryAcquire(name, permits, ChronoUnit.FOREVER.getDuration()).orElseThrow();
    }

    /** Like {@link #acquire}, for a limited time. See {@link #tryLock(String, Duration)}. */
    public Optional<FencedLock> tryAcquire(String name, int permits, Duration timeout) throws InterruptedException {
        return take(new Claim.Role(false, name, label(), permits), timeout, GRACE);
    }

    private Optional<FencedLock> take(Claim.Role role, Duration timeout, Duration grace) throws InterruptedException {
        coordinator.checkMayBlock("lock");
        FencedLock lock = new FencedLock(keeper, claims, role, executor);
        long requestNanos = TimeUnit.MILLISECONDS.toNanos(coordinator.config().requestTimeoutMs());
        return lock.take(TimeUnit.NANOSECONDS.convert(timeout), requestNanos, Math.min(requestNanos, grace.toNanos()))
                ? Optional.of(lock)
                : Optional.empty();
    }

    /** Returns the lock of {@link #lock} as one that belongs to a thread. It is not taken yet. */
    public ReentrantFencedLock reentrantLock(String name) {
        return new ReentrantFencedLock(holds, name, false);
    }

    /** Returns a lock for readers, and {@link #reentrantLock} for writers. Neither is taken yet. */
    public FencedReadWriteLock readWriteLock(String name) {
        return new FencedReadWriteLock(new ReentrantFencedLock(holds, name, true), reentrantLock(name));
    }

    private synchronized String label() {
        return registration == null ? "" : registration.address();
    }

    /** Returns the slots of the service. */
    public Slots slots() {
        return new Slots(coordinator, keeper.service(), executor, keeper);
    }

    /** Returns the id of the present session, without blocking; 0 while there is none. */
    public long sessionId() {
        EventSession session = keeper.session();
        return session == null ? 0 : session.id();
    }

    /** Returns the state of the session, without blocking. */
    public SessionState state() {
        return SessionWatch.stateOf(keeper.session());
    }

    /** Reports the state of the session to a listener, now and after each change, until this client is closed. */
    public void watchState(Consumer<SessionState> listener) {
        SessionWatch watch = new SessionWatch(keeper, Objects.requireNonNull(listener, "listener"), executor);
        coordinator.requests().engine().run(() -> keeper.add(watch));
    }

    /** Returns a client for other requests, over the same connection. It is closed with this client. */
    public CoordinatorClient coordinator() {
        return coordinator;
    }

    /** Returns all elections of this client. A pause resigns from them. */
    @Internal
    public Pausable elections() {
        return elections;
    }

    /** Returns the jobs of the program's own schedulers. */
    @Internal
    public ScheduledJobs jobs() {
        return jobs;
    }

    SessionKeeper keeper() {
        return keeper;
    }

    Claims claims() {
        return claims;
    }

    /**
     * Ends the session with all that it has. Elections end as by {@link Election#close}. Callers that wait for a lock fail with the code
     * CLOSED. This method waits for running listeners and work, and for the coordinator, unless they call it. The session stays until all
     * {@link Work} has returned, also if this method returns before.
     */
    @Override
    public void close() {
        keeper.awaitRelease(keeper.close(), keeper.closed());
        if (keeper.closed().isDone()) {
            coordinator.close(); // Waits for its thread.
        }
    }
}
