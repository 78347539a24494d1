package io.raftkv.service;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.raft.RaftOptions;
import io.raftkv.testkit.FreePorts;
import io.raftkv.testkit.Patience;
import java.io.IOException;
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

    @Override
    public void close() throws IOException {
        clients.forEach(RaftServiceClient::close);
        for (RaftService member : running.values()) {
            member.close();
        }
    }
}
