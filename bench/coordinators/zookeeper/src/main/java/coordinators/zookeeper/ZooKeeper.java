package coordinators.zookeeper;

import static java.nio.charset.StandardCharsets.UTF_8;

import coordinators.Cluster;
import coordinators.Replies;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.api.BackgroundCallback;
import org.apache.curator.framework.api.CuratorEvent;
import org.apache.curator.framework.recipes.leader.LeaderLatch;
import org.apache.curator.framework.recipes.leader.LeaderLatchListener;
import org.apache.curator.retry.ExponentialBackoffRetry;
import org.apache.zookeeper.AddWatchMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.Watcher;
import org.apache.zookeeper.client.ConnectStringParser;
import org.apache.zookeeper.client.FourLetterWordMain;
import org.apache.zookeeper.client.HostProvider;
import org.apache.zookeeper.client.StaticHostProvider;

/**
 * ZooKeeper through Curator. Each client has threads of its own; the library cannot share them.
 *
 * <p>Threads: any.
 */
public final class ZooKeeper implements Cluster {
    private final String connectString;
    private final List<InetSocketAddress> addresses;

    public ZooKeeper(List<String> addresses) {
        this.connectString = String.join(",", addresses);
        this.addresses = new ConnectStringParser(connectString).getServerAddresses();
    }

    @Override
    public boolean isLeader(int node) throws Exception {
        InetSocketAddress address = addresses.get(node);
        String status = FourLetterWordMain.send4LetterWord(address.getHostString(), address.getPort(), "srvr");
        if (!status.contains("Mode: ")) {
            throw new IllegalStateException(address + ": " + status.strip());
        }
        return status.contains("Mode: leader");
    }

    @Override
    public void createKeys() throws Exception {
        try (CuratorFramework curator = open(0)) {
            for (int key = 0; key < KEYS; key++) {
                curator.create().forPath(path(key));
            }
        }
    }

    @Override
    public Client connect(int node) throws Exception {
        return new Session(open(node));
    }

    private CuratorFramework open(int node) throws InterruptedException {
        CuratorFramework curator = CuratorFrameworkFactory.builder()
                .connectString(connectString)
                .retryPolicy(new ExponentialBackoffRetry(1000, 3))
                .ensembleTracker(false) // A new list of servers could move the client to another node.
                .zookeeperFactory((servers, timeoutMs, watcher, readOnly) ->
                        new org.apache.zookeeper.ZooKeeper(servers, timeoutMs, watcher, readOnly, startingAt(node)))
                .build();
        curator.start();
        if (!curator.blockUntilConnected(Replies.PATIENCE_SECONDS, TimeUnit.SECONDS)) {
            throw new IllegalStateException("could not connect to " + addresses.get(node));
        }
        return curator;
    }

    /** Returns the default provider, which shuffles the addresses, advanced so that this node comes next. */
    private HostProvider startingAt(int node) {
        HostProvider hosts = new StaticHostProvider(addresses);
        while (hosts.next(0).getPort() != addresses.get(node).getPort()) {
            // Finds the node.
        }
        for (int others = 1; others < NODES; others++) {
            hosts.next(0);
        }
        hosts.onConnected(); // Otherwise the client pauses for a second, as after a round of failures.
        return hosts;
    }

    private static String path(int key) {
        return "/key-" + key;
    }

    private record Session(CuratorFramework curator) implements Client {
        @Override
        public CompletableFuture<?> write(int key, String value) throws Exception {
            Reply reply = new Reply();
            curator.setData().inBackground(reply).forPath(path(key), value.getBytes(UTF_8));
            return reply;
        }

        /** A session executes requests in order, so the read does not wait for the reply to the sync. */
        @Override
        public CompletableFuture<String> read(int key) throws Exception {
            Reply synced = new Reply();
            Reply read = new Reply();
            curator.sync().inBackground(synced).forPath(path(key));
            curator.getData().inBackground(read).forPath(path(key));
            return synced.thenCombine(read, (sync, data) -> new String(data.getData(), UTF_8));
        }

        @Override
        public Candidacy elect(String name) throws Exception {
            CompletableFuture<Void> elected = new CompletableFuture<>();
            LeaderLatch latch = new LeaderLatch(curator, "/" + name);
            latch.addListener(new LeaderLatchListener() {
                @Override
                public void isLeader() {
                    elected.complete(null);
                }

                @Override
                public void notLeader() {}
            });
            latch.start();
            return new Candidacy(elected, latch);
        }

        /** A notification has no value. The read that an application would need for it is not measured. */
        @Override
        public void watch(int key, Consumer<Optional<String>> listener) throws Exception {
            Watcher watcher = event -> {
                if (event.getType() == Watcher.Event.EventType.NodeDataChanged) {
                    listener.accept(Optional.empty());
                }
            };
            curator.watchers()
                    .add()
                    .withMode(AddWatchMode.PERSISTENT)
                    .usingWatcher(watcher)
                    .forPath(path(key));
        }

        @Override
        public void close() {
            curator.close();
        }
    }

    private static final class Reply extends CompletableFuture<CuratorEvent> implements BackgroundCallback {
        @Override
        public void processResult(CuratorFramework curator, CuratorEvent event) {
            KeeperException.Code code = KeeperException.Code.get(event.getResultCode());
            if (code == KeeperException.Code.OK) {
                complete(event);
            } else {
                completeExceptionally(KeeperException.create(code, event.getPath()));
            }
        }
    }
}
