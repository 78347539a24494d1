package io.raftkv.system.pressure;

import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/**
 * The clients and operators that work on a cluster at the same time, each on its own thread. They are added first, and then {@linkplain #start
 * start} together. After {@link #stop}, only the connections of {@link #hold} stay open, until {@link #close}.
 *
 * <p>Threads: one adds, starts, stops and closes. The other methods are for any.
 */
final class Load implements AutoCloseable {
    private static final Duration PAUSE = Duration.ofMillis(50);
    private static final Duration OPERATOR_PATIENCE = Duration.ofMinutes(3);

    private final Cluster cluster;
    private final SplittableRandom random;
    /** The server of most clients, so that their memory adds up. */
    private final int focus;
    /** The server that may be stopped or killed; never {@link #focus}. */
    private final int victim;

    private final List<Thread> clients = new ArrayList<>();
    private final List<Thread> operators = new ArrayList<>();
    private final Queue<Step> epilogue = new ConcurrentLinkedQueue<>();
    private final Connections working = new Connections();
    private final Connections held = new Connections();
    private final Queue<Throwable> failures = new ConcurrentLinkedQueue<>();
    private final CountDownLatch stopped = new CountDownLatch(1);

    @FunctionalInterface
    interface Step {
        void run(SplittableRandom random) throws IOException, InterruptedException;
    }

    /** Connections that are closed together. That also ends the calls that block in them. */
    private static final class Connections {
        private final List<Connection> all = new ArrayList<>();
        private boolean isClosed;

        Connection open(int port) throws IOException {
            Connection connection = new Connection(port);
            synchronized (this) {
                all.removeIf(Connection::isClosed);
                all.add(connection);
                if (isClosed) {
                    close();
                }
            }
            return connection;
        }

        synchronized boolean closeSome() {
            all.removeIf(Connection::isClosed);
            all.stream().limit(100).forEach(Connection::close);
            return !all.isEmpty();
        }

        synchronized void close() {
            isClosed = true;
            all.forEach(Connection::close);
        }
    }

    Load(Cluster cluster, SplittableRandom random) {
        this.cluster = cluster;
        this.random = random;
        int first = random.nextInt(3);
        this.focus = cluster.group().get(first);
        this.victim = cluster.group().get((first + 1 + random.nextInt(2)) % 3);
    }

    Cluster cluster() {
        return cluster;
    }

    int focus() {
        return focus;
    }

    int victim() {
        return victim;
    }

    /** Returns a place at either port, for keys that no check reads. */
    Place place(SplittableRandom chance) {
        return new Place(focus, chance.nextBoolean() ? Place.CLUSTER : Place.SCRATCH, "u" + chance.nextInt(1_000_000));
    }

    /** Like {@link #place(SplittableRandom)}, for the thread that adds the clients. */
    Place place() {
        return place(random);
    }

    /** Returns a connection that {@link #stop} closes. */
    Connection open(Place place) throws IOException {
        return place.connect(working::open);
    }

    /** Like {@link #open}, for the cluster port of {@link #focus}, whichever shards that server leads. */
    Connection openAtFocus() throws IOException {
        return working.open(focus);
    }

    /** Returns a connection that stays open after {@link #stop}, with all that the server keeps for it. */
    Connection hold(Place place) throws IOException {
        return place.connect(held::open);
    }

    /** Runs a step now, and again if it loses its connection. */
    void prepare(Step step) {
        cluster.eventually("the data of a user are written", () -> {
            step.run(random);
            return true;
        });
    }

    /** Adds clients that repeat a step until the load stops. */
    void repeat(int threads, Step step) {
        for (int i = 0; i < threads; i++) {
            times(Integer.MAX_VALUE, step);
        }
    }

    /** Adds a client that completes a step so many times, unless the load stops before. */
    void times(int count, Step step) {
        clients.add(thread(chance -> {
            int done = 0;
            while (done < count && isOn()) {
                try {
                    step.run(chance);
                    done++;
                } catch (IOException disconnected) {
                    // A server may refuse or disconnect a client, and may have been killed.
                    lasts(PAUSE);
                }
            }
        }));
    }

    /** Adds a step that runs once. {@link #stop} waits for its end, and any exception fails the test. */
    void operate(Step step) {
        operators.add(thread(step));
    }

    /** Adds a step for {@link #runEpilogue}. */
    void afterwards(Step step) {
        epilogue.add(step);
    }

    private Thread thread(Step step) {
        SplittableRandom chance = random.split();
        Thread thread = new Thread(() -> {
            try {
                step.run(chance);
            } catch (IOException | InterruptedException | RuntimeException | AssertionError e) {
                failures.add(e);
            }
        });
        thread.setDaemon(true);
        return thread;
    }

    void start() {
        clients.forEach(Thread::start);
        operators.forEach(Thread::start);
    }

    boolean isOn() {
        return stopped.getCount() > 0;
    }

    /** Waits for this time, or until the load stops. Returns whether the load is still on. */
    boolean lasts(Duration time) throws InterruptedException {
        return !stopped.await(time.toNanos(), TimeUnit.NANOSECONDS);
    }

    /** Ends the work of the clients, and waits for the operators. */
    void stop() {
        stopped.countDown();
        working.close();
        await("the end of the operators").atMost(OPERATOR_PATIENCE).until(() -> haveEnded(operators));
        assertNoFailure();
    }

    /** Waits until both ports of a server reply. Closes held connections while they leave it no memory for a further client. */
    void awaitPing(int server) {
        cluster.awaitPing(server, this::makeRoomAfter);
    }

    /** Runs a check that connects to a server. Repeats it only if held connections have left no memory for its client. */
    <T> T withRoom(Callable<T> check) {
        return cluster.eventually("a server accepts the client of a check", () -> {
            try {
                return check.call();
            } catch (Exception e) {
                if (makeRoomAfter(e)) {
                    throw e;
                }
                throw new AssertionError(e);
            }
        });
    }

    /** Returns whether a client was refused for lack of memory, and held connections were closed for it. */
    private boolean makeRoomAfter(Exception failure) {
        return isAboutRoom(failure) && held.closeSome();
    }

    static boolean isAboutRoom(Throwable failure) {
        return failure.toString().contains("no memory for a further client");
    }

    /** Closes the held connections, and waits for the clients. */
    void release() {
        close();
        await("the end of the clients").atMost(OPERATOR_PATIENCE).until(() -> haveEnded(clients));
        assertNoFailure();
    }

    private static boolean haveEnded(List<Thread> threads) {
        return threads.stream().noneMatch(Thread::isAlive);
    }

    void runEpilogue() throws IOException, InterruptedException {
        for (Step step : epilogue) {
            step.run(random);
        }
    }

    void assertNoFailure() {
        cluster.assertAlive();
        Throwable first = failures.peek();
        if (first != null) {
            throw new AssertionError(first.toString(), first);
        }
    }

    @Override
    public void close() {
        stopped.countDown();
        working.close();
        held.close();
    }
}
