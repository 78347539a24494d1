package coordinators.etcd;

import static java.nio.charset.StandardCharsets.UTF_8;

import coordinators.Cluster;
import coordinators.Replies;
import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Election;
import io.etcd.jetcd.election.CampaignResponse;
import io.etcd.jetcd.maintenance.StatusResponse;
import io.etcd.jetcd.options.WatchOption;
import io.etcd.jetcd.watch.WatchResponse;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Consumer;

/**
 * etcd through jetcd. All clients share the event loops of gRPC and one pool of threads.
 *
 * <p>Threads: any.
 */
public final class Etcd implements Cluster {
    /** A day: longer than any run, so a lease needs no renewal. */
    private static final int LEASE_SECONDS = 86_400;

    private final List<String> endpoints;
    /** The kind of pool that each client would create by default. */
    private final ExecutorService threads = Executors.newCachedThreadPool();

    public Etcd(List<String> addresses) {
        this.endpoints = addresses.stream().map(address -> "http://" + address).toList();
    }

    @Override
    public boolean isLeader(int node) throws InterruptedException {
        try (io.etcd.jetcd.Client jetcd = open(node)) {
            StatusResponse status =
                    Replies.await(jetcd.getMaintenanceClient().statusMember(endpoints.get(node)), "a status request");
            return status.getLeader() == status.getHeader().getMemberId();
        }
    }

    @Override
    public Client connect(int node) throws InterruptedException {
        io.etcd.jetcd.Client jetcd = open(node);
        // The first request opens the connection. A lease is etcd's form of a session.
        long lease = Replies.await(jetcd.getLeaseClient().grant(LEASE_SECONDS), "a lease request")
                .getID();
        return new Session(jetcd, lease);
    }

    /** The default policy, round robin, would connect to all nodes and change the node with each request. */
    private io.etcd.jetcd.Client open(int node) {
        List<String> order = new ArrayList<>(endpoints);
        Collections.rotate(order, -node);
        return io.etcd.jetcd.Client.builder()
                .endpoints(order.toArray(String[]::new))
                .loadBalancerPolicy("pick_first")
                .executorService(threads)
                .build();
    }

    private static ByteSequence bytes(String text) {
        return ByteSequence.from(text, UTF_8);
    }

    private static ByteSequence name(int key) {
        return bytes("key-" + key);
    }

    private record Session(io.etcd.jetcd.Client jetcd, long lease) implements Client {
        @Override
        public CompletableFuture<?> write(int key, String value) {
            return jetcd.getKVClient().put(name(key), bytes(value));
        }

        @Override
        public CompletableFuture<String> read(int key) {
            return jetcd.getKVClient()
                    .get(name(key))
                    .thenApply(reply -> reply.getKvs().get(0).getValue().toString(UTF_8));
        }

        @Override
        public Candidacy elect(String name) {
            Election election = jetcd.getElectionClient();
            CompletableFuture<CampaignResponse> elected = election.campaign(bytes(name), lease, bytes("candidate"));
            return new Candidacy(
                    elected, () -> Replies.await(election.resign(elected.join().getLeader()), "resigning"));
        }

        @Override
        public void watch(int key, Consumer<Optional<String>> listener) throws InterruptedException {
            CompletableFuture<Void> created = new CompletableFuture<>();
            Consumer<WatchResponse> onReply = reply -> {
                created.complete(null);
                reply.getEvents()
                        .forEach(event -> listener.accept(
                                Optional.of(event.getKeyValue().getValue().toString(UTF_8))));
            };
            WatchOption option = WatchOption.builder().withCreateNotify(true).build();
            jetcd.getWatchClient().watch(name(key), option, onReply, created::completeExceptionally);
            Replies.await(created, "a watch request");
        }

        @Override
        public void close() throws InterruptedException {
            try (jetcd) {
                Replies.await(jetcd.getLeaseClient().revoke(lease), "revoking a lease");
            }
        }
    }
}
