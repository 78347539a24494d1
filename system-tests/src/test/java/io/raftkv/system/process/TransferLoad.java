package io.raftkv.system.process;

import static io.raftkv.system.harness.Processes.patiently;
import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.EventLoopGroup;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.raftkv.net.SocketIo;
import io.raftkv.resp.RespClient;
import io.raftkv.resp.RespValue;
import io.raftkv.testkit.Patience;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Transfers amounts between 1,000 accounts at plain ports, and checks their sum with {@code MGET}. Each transfer also increments a key of its
 * own, its receipt. A client may lose its connection, but no reply may be an error.
 *
 * <p>Threads: one calls the methods. Each client has its own.
 */
final class TransferLoad implements AutoCloseable {
    private static final List<String> ACCOUNTS =
            IntStream.range(0, 1_000).mapToObj(i -> "account:" + i).toList();
    /** Half of the choices fall on so many accounts, so that transfers meet each other. */
    private static final int BUSY_ACCOUNTS = 10;

    private static final long BALANCE = 1_000;
    private static final int READERS = 2;
    /** Without pauses, the load would take the CPU time of processes that start. */
    private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(40);
    /** Longer than the 60 s for which the plain port waits for a leader. */
    private static final int PATIENCE_SECONDS = 70;

    private final EventLoopGroup loops = SocketIo.newLoops(1, new DefaultThreadFactory("transfers", true));
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final List<Future<?>> clients = new ArrayList<>();
    private final List<Integer> ports;
    private final Map<Transfer, Outcome> outcomes = new ConcurrentHashMap<>();
    private final AtomicInteger numbers = new AtomicInteger();
    private final AtomicInteger unwatched = new AtomicInteger();
    private final AtomicInteger watched = new AtomicInteger();
    private final AtomicInteger sums = new AtomicInteger();
    private volatile boolean isStopped;

    private enum Outcome {
        ACKNOWLEDGED,
        /** A watched account has changed. */
        DISCARDED,
        /** The connection broke. */
        UNKNOWN
    }

    private record Transfer(String receipt, int from, int to, long amount) {}

    @FunctionalInterface
    private interface Step {
        void run(RespClient connection, SplittableRandom random) throws Exception;
    }

    /** Opens the accounts, and starts a client that transfers at each port. */
    TransferLoad(List<Integer> ports) throws Exception {
        this.ports = ports;
        writeAllAccounts(ports.get(0));
        ports.forEach(port -> addClient(port, this::transfer));
        for (int i = 0; i < READERS; i++) {
            addClient(ports.get(i * ports.size() / READERS), this::checkSum);
        }
    }

    private void addClient(int port, Step step) {
        clients.add(threads.submit(() -> {
            SplittableRandom random = new SplittableRandom(port);
            while (!isStopped) {
                try (RespClient connection = connect(port)) {
                    while (!isStopped) {
                        step.run(connection, random);
                        LockSupport.parkNanos(PAUSE_NANOS);
                    }
                } catch (ExecutionException e) {
                    if (!(e.getCause() instanceof IOException)) {
                        throw e;
                    }
                    LockSupport.parkNanos(PAUSE_NANOS); // The server was killed.
                }
            }
            return null;
        }));
    }

    private void transfer(RespClient connection, SplittableRandom random) throws Exception {
        int from = account(random);
        int to = IntStream.generate(() -> account(random))
                .filter(other -> other != from)
                .findFirst()
                .orElseThrow();
        Transfer transfer = new Transfer("receipt:" + numbers.incrementAndGet(), from, to, random.nextInt(1, 100));
        String payer = ACCOUNTS.get(from);
        String payee = ACCOUNTS.get(to);
        if (random.nextBoolean()) {
            Outcome outcome = execute(
                    connection,
                    transfer,
                    "DECRBY " + payer + " " + transfer.amount(),
                    "INCRBY " + payee + " " + transfer.amount());
            assertThat(outcome).as("%s without WATCH", transfer).isEqualTo(Outcome.ACKNOWLEDGED);
            unwatched.incrementAndGet();
            return;
        }
        List<Long> balances = call(connection, "WATCH " + payer + " " + payee, "MGET " + payer + " " + payee)
                .asList(RespValue::asLong);
        String write = "MSET %s %d %s %d"
                .formatted(payer, balances.get(0) - transfer.amount(), payee, balances.get(1) + transfer.amount());
        if (execute(connection, transfer, write) == Outcome.ACKNOWLEDGED) {
            watched.incrementAndGet();
        }
    }

    private static int account(SplittableRandom random) {
        return random.nextInt(random.nextBoolean() ? BUSY_ACCOUNTS : ACCOUNTS.size());
    }

    /** Executes the writes of a transfer and its receipt as one transaction, and records the outcome. */
    private Outcome execute(RespClient connection, Transfer transfer, String... writes) throws Exception {
        List<String> lines = new ArrayList<>(List.of("MULTI", "INCR " + transfer.receipt(), "EXEC"));
        lines.addAll(1, List.of(writes));
        outcomes.put(transfer, Outcome.UNKNOWN);
        RespValue reply = call(connection, lines.toArray(String[]::new));
        if (!reply.isNull()) {
            assertThat(reply.asList())
                    .as("the replies to %s", transfer)
                    .hasSize(writes.length + 1)
                    .noneMatch(RespValue::isError)
                    .endsWith(RespValue.integer(1));
        }
        Outcome outcome = reply.isNull() ? Outcome.DISCARDED : Outcome.ACKNOWLEDGED;
        outcomes.put(transfer, outcome);
        return outcome;
    }

    private void checkSum(RespClient connection, SplittableRandom unused) throws Exception {
        assertThat(Arrays.stream(read(connection, ACCOUNTS.stream())).sum())
                .as("the sum of all accounts")
                .isEqualTo(BALANCE * ACCOUNTS.size());
        sums.incrementAndGet();
    }

    /** Waits for this many more sums, transfers with {@code WATCH}, and transfers without. */
    void await(int steps) throws Exception {
        for (Map.Entry<AtomicInteger, Integer> goal : Stream.of(sums, watched, unwatched)
                .map(counter -> Map.entry(counter, counter.get() + steps))
                .toList()) {
            patiently()
                    .until(() -> goal.getKey().get() >= goal.getValue()
                            || clients.stream().anyMatch(Future::isDone));
        }
        for (Future<?> client : clients) {
            if (client.isDone()) {
                client.get(); // It found something wrong.
            }
        }
    }

    /** Ends the load. Checks that each balance follows from the receipts, and that no account is locked. All servers must run. */
    void stopAndCheck() throws Exception {
        isStopped = true;
        for (Future<?> client : clients) {
            client.get();
        }
        List<Transfer> transfers = List.copyOf(outcomes.keySet());
        long[] values;
        try (RespClient connection = connect(ports.get(0))) {
            values = read(
                    connection,
                    Stream.concat(ACCOUNTS.stream(), transfers.stream().map(Transfer::receipt)));
        }
        long[] expected = new long[ACCOUNTS.size()];
        Arrays.fill(expected, BALANCE);
        for (int i = 0; i < transfers.size(); i++) {
            Transfer transfer = transfers.get(i);
            Outcome outcome = outcomes.get(transfer);
            long executions = values[ACCOUNTS.size() + i];
            assertThat(executions)
                    .as("the executions of %s, which is %s", transfer, outcome)
                    .isBetween(outcome == Outcome.ACKNOWLEDGED ? 1L : 0L, outcome == Outcome.DISCARDED ? 0L : 1L);
            expected[transfer.from()] -= executions * transfer.amount();
            expected[transfer.to()] += executions * transfer.amount();
        }
        assertThat(Arrays.copyOf(values, ACCOUNTS.size())).as("the balances").isEqualTo(expected);
        writeAllAccounts(ports.get(ports.size() - 1));
    }

    private void writeAllAccounts(int port) throws Exception {
        try (RespClient connection = connect(port)) {
            call(
                    connection,
                    ACCOUNTS.stream().map(key -> key + " " + BALANCE).collect(Collectors.joining(" ", "MSET ", "")));
        }
    }

    /** Returns the values of one {@code MGET}; 0 for an absent key. */
    private static long[] read(RespClient connection, Stream<String> keys) throws Exception {
        return call(connection, keys.collect(Collectors.joining(" ", "MGET ", ""))).asList().stream()
                .mapToLong(value -> value.isNull() ? 0 : value.asLong())
                .toArray();
    }

    private RespClient connect(int port) throws Exception {
        return Patience.get(RespClient.connect(loops, "127.0.0.1", port, RespClient.Options.DEFAULT));
    }

    /** Sends the lines as a pipeline, and returns the last reply. */
    private static RespValue call(RespClient connection, String... lines) throws Exception {
        List<CompletableFuture<RespValue>> replies =
                Stream.of(lines).map(line -> connection.send(line.split(" "))).toList();
        RespValue reply = RespValue.nil();
        for (int i = 0; i < lines.length; i++) {
            reply = replies.get(i).get(PATIENCE_SECONDS, TimeUnit.SECONDS);
            assertThat(reply.isError()).as("%.60s: %s", lines[i], reply).isFalse();
        }
        return reply;
    }

    @Override
    public String toString() {
        return "%s sums; transfers: %s"
                .formatted(
                        sums,
                        outcomes.values().stream()
                                .collect(Collectors.groupingBy(Outcome::name, Collectors.counting())));
    }

    @Override
    public void close() {
        isStopped = true;
        threads.shutdownNow();
        loops.shutdownGracefully(0, 1, TimeUnit.SECONDS).syncUninterruptibly();
    }
}
