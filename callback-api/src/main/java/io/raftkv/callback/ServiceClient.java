package io.raftkv.callback;

import io.netty.channel.EventLoopGroup;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Gives the instances of a service elections, locks, a list of their members, and slots.
 *
 * <pre>{@code
 * try (ServiceClient service = ServiceClient.connect("billing")) {
 *     service.register("10.0.0.7:9000");
 *     LiveList<String> members = service.watchMembers();
 *     Election election = service.elect("scheduler", "10.0.0.7:9000");
 *     while (election.awaitLeadership()) {
 *         assignJobs(members.get());
 *     }
 * }
 * }</pre>
 *
 * <p>All of these share one connection and one session. If the session is lost, the client opens a new one. Its registration, elections and
 * lists return by themselves; its locks and owned slots do not. It shares members and slots with the {@link RaftClient}s of the service. The
 * cluster needs feature level 4.
 *
 * <p>A method that starts something returns when the coordinator has confirmed it. After 10 seconds ({@link
 * ClientConfig#requestTimeoutMs()}), or after a refusal, it takes it back and throws a {@link CoordinatorException}.
 *
 * <p>Threads: any. Each listener gets one call at a time, and different listeners run independently. What a listener throws is logged.
 */
public final class ServiceClient implements AutoCloseable {
    private final CoordinatorClient coordinator;
    private final Executor executor;
    private final SessionKeeper keeper;
    private final Claims claims;
    private @Nullable Registration registration;

    ServiceClient(CoordinatorClient coordinator, Executor executor) {
        this.coordinator = coordinator;
        this.executor = executor;
        keeper = new SessionKeeper(coordinator);
        claims = new Claims(keeper);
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
     * @param listeners calls the listeners. If all its threads are busy, {@link Election.Listener#onRevoked} is late
     */
    public static ServiceClient connect(ClientConfig config, EventLoopGroup shared, Executor listeners) {
        Objects.requireNonNull(listeners, "listeners");
        return new ServiceClient(CoordinatorClient.open(config, shared), listeners).connected();
    }

    private ServiceClient connected() {
        await("SESSION.OPEN", this::open, this::close);
        return this;
    }

    CompletableFuture<Void> open() {
        return keeper.onLoop(() -> {
            keeper.add(claims);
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
        Registration made = new Registration(keeper, index, address);
        coordinator.checkMayBlock("register");
        CompletableFuture<Void> joined;
        synchronized (this) {
            joined = made.startAfter(registration);
            registration = made;
        }
        await("MEMBER.JOIN", () -> inTime(joined, "MEMBER.JOIN"), made::close);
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
        await(kind.command(), () -> inTime(list.start(), kind.command()), list::close);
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
        Claim.Role role = new Claim.Role(true, name, label);
        Election election = new Election(keeper, claims, role, Objects.requireNonNull(listener, "listener"), executor);
        await("QUEUE.JOIN", () -> inTime(election.start(), "QUEUE.JOIN"), election::close);
        return election;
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
     * @return nothing if another caller had the lock all the time
     * @throws CoordinatorException also if the coordinator has not replied, after the time for a request or after {@code timeout} if that is
     *     longer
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
        coordinator.checkMayBlock("lock");
        long limitNanos = TimeUnit.NANOSECONDS.convert(timeout);
        long startNanos = System.nanoTime();
        Claim claim = claims.create(new Claim.Role(false, name, label), () -> {});
        FencedLock lock = null;
        try {
            long requestNanos =
                    TimeUnit.MILLISECONDS.toNanos(coordinator.config().requestTimeoutMs());
            if (!completes(claims.start(claim), Math.max(limitNanos, requestNanos))) {
                throw noReply("QUEUE.JOIN");
            }
            if (completes(claim.held, Math.max(0, limitNanos) - (System.nanoTime() - startNanos))) {
                lock = new FencedLock(keeper, claims, claim, claim.held.join());
            }
            return Optional.ofNullable(lock);
        } finally {
            if (lock == null) {
                claims.withdraw(claim);
            }
        }
    }

    private synchronized String label() {
        return registration == null ? "" : registration.address();
    }

    private static boolean completes(CompletableFuture<?> future, long nanos) throws InterruptedException {
        try {
            future.get(nanos, TimeUnit.NANOSECONDS);
            return true;
        } catch (TimeoutException e) {
            return false;
        } catch (ExecutionException e) {
            throw e.getCause() instanceof CoordinatorException known
                    ? known.here()
                    : new IllegalStateException("the wait for a lock failed", e.getCause());
        }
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

    SessionKeeper keeper() {
        return keeper;
    }

    Claims claims() {
        return claims;
    }

    private CompletableFuture<Void> inTime(CompletableFuture<Void> started, String command) {
        return keeper.onLoop(() -> keeper.atMost(started))
                .thenCompose(nothing -> started.isDone() ? started : CompletableFuture.failedFuture(noReply(command)));
    }

    private CoordinatorException noReply(String command) {
        return new CoordinatorException(
                CoordinatorException.TIMEOUT,
                "no reply to " + command + " in time; a majority of the coordinator's nodes may be out of reach",
                false);
    }

    private void await(String command, Supplier<CompletableFuture<Void>> start, Runnable undo) {
        try {
            coordinator.checkMayBlock(command);
            coordinator.await(start.get(), command);
        } catch (RuntimeException e) {
            undo.run();
            throw e;
        }
    }

    /**
     * Ends the session with all that it has. Elections end as by {@link Election#close}. Callers that wait for a lock fail with the code
     * CLOSED. This method waits for running listeners and for the coordinator, unless a listener calls it.
     */
    @Override
    public void close() {
        keeper.awaitRelease(keeper.close(), keeper.closed());
        if (keeper.closed().isDone()) {
            coordinator.close(); // Waits for its thread.
        }
    }
}
