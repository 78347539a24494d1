package coordinators.raftkv;

import coordinators.Cluster;
import coordinators.Replies;
import io.netty.channel.EventLoopGroup;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.raftkv.callback.ClientConfig;
import io.raftkv.callback.CoordinatorClient;
import io.raftkv.callback.ServiceClient;
import io.raftkv.net.SocketIo;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.function.Consumer;

/**
 * RaftKV's coordinator through {@link ServiceClient}. All clients share event loops and threads for listeners.
 *
 * <p>Threads: any.
 */
public final class RaftKv implements Cluster {
    private static final int CORES = Runtime.getRuntime().availableProcessors();
    private static final int MAX_ATTEMPTS = 100;

    private final List<String> addresses;
    private final EventLoopGroup loops = SocketIo.newLoops(CORES, new DefaultThreadFactory("loop"));
    private final Executor listeners = Executors.newFixedThreadPool(CORES);

    public RaftKv(List<String> addresses) {
        this.addresses = addresses;
    }

    @Override
    public boolean isLeader(int node) {
        try (CoordinatorClient client = CoordinatorClient.open(ClientConfig.of(addresses.get(node)), loops)) {
            String leader = client.info().leader();
            if (leader == null) {
                throw new IllegalStateException(addresses.get(node) + " has no leader");
            }
            return leader.equals(addresses.get(node));
        }
    }

    /** A client picks its node at random, so this method connects until it has the right one. */
    @Override
    public Client connect(int node) throws InterruptedException {
        for (int attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
            ServiceClient service = connect(ClientConfig.of(String.join(",", addresses)));
            String info =
                    Replies.await(service.coordinator().call("INFO"), "INFO").asText();
            if (info.lines().anyMatch(("address:" + addresses.get(node))::equals)) {
                return new Session(service);
            }
            service.close();
        }
        throw new IllegalStateException("none of " + MAX_ATTEMPTS + " clients connected to " + addresses.get(node));
    }

    ServiceClient connect(ClientConfig config) {
        return ServiceClient.connect(config, loops, listeners);
    }

    private record Session(ServiceClient service) implements Client {
        @Override
        public CompletableFuture<?> write(int key, String value) {
            return service.slots().setAsync(key, value);
        }

        @Override
        public CompletableFuture<String> read(int key) {
            return service.slots().getAsync(key).thenApply(slot -> slot.orElseThrow()
                    .text());
        }

        @Override
        public Candidacy elect(String name) {
            CompletableFuture<Long> elected = new CompletableFuture<>();
            return new Candidacy(
                    elected, service.elect(name, "candidate", (election, token) -> elected.complete(token)));
        }

        @Override
        public void watch(int key, Consumer<Optional<String>> listener) {
            service.watchSlots(slot -> {
                if (slot.index() == key) {
                    listener.accept(Optional.of(slot.text()));
                }
            });
        }

        @Override
        public void close() {
            service.close();
        }
    }
}
