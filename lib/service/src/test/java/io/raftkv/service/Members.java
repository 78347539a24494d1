package io.raftkv.service;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.raft.RaftOptions;
import io.raftkv.raft.log.Disk;
import io.raftkv.raft.log.FileDisk;
import io.raftkv.raft.repair.UnsafeRecovery;
import io.raftkv.testkit.FreePorts;
import io.raftkv.testkit.Patience;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Members in this process, by number, and their clients. */
final class Members implements AutoCloseable {
    private static final RaftOptions QUICK = new RaftOptions().with(o -> {
        o.heartbeatMs = 50;
        o.electionMinMs = 400;
        o.electionMaxMs = 800;
        o.snapshotThresholdBytes = 16 << 10;
        o.tailBytes = 0;
    });

    private final Path folder;
    private final Map<Integer, String> addresses = new HashMap<>();
    private final Map<Integer, RaftService> running = new ConcurrentHashMap<>();
    private final Map<Integer, Notes> machines = new HashMap<>();
    private final List<RaftServiceClient<?, ?, ?>> clients = new ArrayList<>();

    Members(Path folder) {
        this.folder = folder;
    }

    String address(int member) {
        return addresses.computeIfAbsent(member, none -> "127.0.0.1:" + FreePorts.next());
    }

    String addresses(int... members) {
        return IntStream.of(members).mapToObj(this::address).collect(Collectors.joining(","));
    }

    Path folder(int member) {
        return folder.resolve("member-" + member);
    }

    Notes notes(int member) {
        return machines.get(member);
    }

    RaftService service(int member) {
        return running.get(member);
    }

    void start(int... members) throws IOException {
        for (int member : members) {
            start(member, Notes.CODECS, builder -> builder);
        }
    }

    void start(
            int member,
            Codecs<String, String, String> codecs,
            UnaryOperator<RaftService.Builder<String, String, String>> more)
            throws IOException {
        machines.put(member, new Notes());
        RaftService.Builder<String, String, String> builder = RaftService.builder(notes(member), codecs)
                .listen(address(member))
                .dataFolder(folder(member))
                .options(QUICK);
        running.put(member, more.apply(builder).start());
    }

    void stop(int... members) throws IOException {
        for (int member : members) {
            running.remove(member).close();
        }
    }

    /** Gives members new addresses, from their next start on. */
    void relocate(int... members) {
        IntStream.of(members).forEach(addresses::remove);
    }

    void swapAddresses(int one, int other) {
        addresses.put(one, addresses.put(other, address(one)));
    }

    void copyFolder(int stopped, int copy) throws IOException {
        try (Stream<Path> files = Files.walk(folder(stopped))) {
            for (Path file : files.toList()) {
                Files.copy(file, folder(copy).resolve(folder(stopped).relativize(file)));
            }
        }
    }

    /** Does what {@code raftkv log recover} does. Returns the survivor that continues the log. */
    int recover(int... survivors) throws IOException {
        List<Disk> disks = new ArrayList<>();
        for (int member : survivors) {
            disks.add(new FileDisk(folder(member)));
        }
        UnsafeRecovery recovery = new UnsafeRecovery(disks);
        UnsafeRecovery.Plan plan = recovery.plan(LocalMember.GROUP);
        recovery.execute(List.of(plan));
        return survivors[disks.indexOf(plan.source().folder())];
    }

    /** Sends one command without a client, and returns the first line of the reply. */
    String send(int member, String command) throws IOException {
        try (Socket socket = new Socket("127.0.0.1", service(member).port())) {
            socket.getOutputStream().write((command + "\r\n").getBytes(StandardCharsets.UTF_8));
            return new BufferedReader(new InputStreamReader(socket.getInputStream(), StandardCharsets.UTF_8))
                    .readLine();
        }
    }

    ServiceAdmin admin(int... members) throws IOException {
        return client(builder -> builder, members).admin().patience(Patience.LIMIT);
    }

    /** Starts members, founds a service, and returns a client of it. */
    RaftServiceClient<String, String, String> found(int... members) throws IOException {
        start(members);
        RaftServiceClient<String, String, String> client = client(builder -> builder, members);
        assertThat(client.admin().found()).isTrue();
        return client;
    }

    RaftServiceClient<String, String, String> client(
            UnaryOperator<RaftServiceClient.Builder<String, String, String>> more, int... members) throws IOException {
        return client(Notes.CODECS, more, members);
    }

    RaftServiceClient<String, String, String> client(
            Codecs<String, String, String> codecs,
            UnaryOperator<RaftServiceClient.Builder<String, String, String>> more,
            int... members)
            throws IOException {
        RaftServiceClient<String, String, String> client = more.apply(
                        RaftServiceClient.builder(addresses(members), codecs).timeout(Patience.LIMIT))
                .connect();
        clients.add(client);
        return client;
    }

    static RaftServiceClient.Builder<String, String, String> impatient(
            RaftServiceClient.Builder<String, String, String> builder) {
        return builder.timeout(Duration.ofMillis(300));
    }

    /** Returns the failure of a call. */
    static ServiceException failure(CompletableFuture<?> call) {
        Throwable thrown = call.handle((reply, failure) -> failure).join();
        assertThat(thrown).isInstanceOf(ServiceException.class);
        return (ServiceException) thrown;
    }

    void closeClients() {
        clients.forEach(RaftServiceClient::close);
        clients.clear();
    }

    @Override
    public void close() throws IOException {
        closeClients();
        for (RaftService member : running.values()) {
            member.close();
        }
    }
}
