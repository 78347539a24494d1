package tickets;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.raftkv.service.MemberStatus;
import io.raftkv.service.RaftServiceClient;
import io.raftkv.service.ServiceAdmin;
import java.io.IOException;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The members are processes. They are killed and replaced while four clients buy tickets. */
@Timeout(300)
class TicketsTest {
    private static final int BUYERS = 4;
    private static final int TICKETS = 10_000;
    /** The failures and changes, each of which happens while a share of the tickets is sold. */
    private static final int STEPS = 5;

    @TempDir
    Path folder;

    private final Map<String, Process> members = new HashMap<>();
    private final List<RaftServiceClient<String, String, Long>> buyers = new ArrayList<>();
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final Queue<Long> tickets = new ConcurrentLinkedQueue<>();

    @AfterEach
    void stop() throws InterruptedException {
        threads.shutdownNow();
        buyers.forEach(RaftServiceClient::close);
        for (Process member : members.values()) {
            member.destroyForcibly().waitFor();
        }
    }

    @Test
    void eachTicketIsSoldOnceWhileAllMembersAreKilledAndReplaced() throws Exception {
        List<String> addresses = freeAddresses(6);
        for (String address : addresses) {
            start(address);
        }
        String founders = String.join(",", addresses.subList(0, 3));
        for (int i = 0; i < BUYERS; i++) {
            buyers.add(RaftServiceClient.builder(founders, Tickets.CODECS).timeout(Duration.ofMinutes(2)).connect());
        }
        ServiceAdmin admin = buyers.get(0).admin();
        assertTrue(admin.found());

        for (int step = 0; step < STEPS; step++) {
            CountDownLatch begun = new CountDownLatch(TICKETS / STEPS / 10);
            List<Future<?>> sales = new ArrayList<>();
            buyers.forEach(buyer -> sales.add(threads.submit(() -> buy(buyer, begun))));
            begun.await();
            start(killTheLeader(admin));
            if (step < 3) {
                admin.add(addresses.get(3 + step));
                admin.remove(addresses.get(step));
                assertEquals(0, members.get(addresses.get(step)).waitFor(), "a removed member ends");
            }
            for (Future<?> sale : sales) {
                sale.get();
            }
        }

        assertEquals(LongStream.rangeClosed(1, TICKETS).boxed().toList(), tickets.stream().sorted().toList());
        Process buyer = java(Buyer.class, addresses.get(5)).start();
        assertEquals("ticket 10001 of 10001", new String(buyer.getInputStream().readAllBytes(), StandardCharsets.UTF_8).strip());
        assertEquals(0, buyer.waitFor());
    }

    private void buy(RaftServiceClient<String, String, Long> buyer, CountDownLatch begun) {
        for (int i = 0; i < TICKETS / STEPS / BUYERS; i++) {
            tickets.add(buyer.submit("buyer " + i).join());
            begun.countDown();
        }
    }

    private String killTheLeader(ServiceAdmin admin) throws InterruptedException {
        while (true) {
            for (MemberStatus member : admin.status()) {
                if (member.state() == MemberStatus.State.LEADER) {
                    members.get(member.address()).destroyForcibly().waitFor();
                    return member.address();
                }
            }
        }
    }

    private void start(String address) throws IOException {
        String own = folder.resolve(address.replace(':', '-')).toString();
        members.put(address, java(Member.class, address, own).start());
    }

    private static ProcessBuilder java(Class<?> main, String... args) {
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1", // No process lives long enough to gain from optimized code.
                "-Dorg.slf4j.simpleLogger.defaultLogLevel=error",
                "-cp",
                System.getProperty("java.class.path"),
                main.getName()));
        command.addAll(List.of(args));
        return new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.INHERIT);
    }

    /** Returns addresses that are free now, and that the system gives to no other program. */
    private static List<String> freeAddresses(int count) {
        return ThreadLocalRandom.current()
                .ints(10_000, 30_000)
                .distinct()
                .filter(TicketsTest::isFree)
                .limit(count)
                .mapToObj(port -> "127.0.0.1:" + port)
                .toList();
    }

    private static boolean isFree(int port) {
        try (ServerSocket socket = new ServerSocket(port)) {
            return socket.isBound();
        } catch (IOException taken) {
            return false;
        }
    }
}
