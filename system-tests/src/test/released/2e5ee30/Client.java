import io.raftkv.callback.ClientConfig;
import io.raftkv.callback.CoordinatorClient;
import io.raftkv.callback.RaftCallBack;
import io.raftkv.callback.RaftClient;
import io.raftkv.callback.RaftClientImp;
import io.raftkv.kvclient.KvClient;
import java.util.List;
import java.util.Objects;
import java.util.TreeSet;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/** Uses a cluster through the jars in the folder lib. It is compiled with them when it runs. */
final class Client {
    private Client() {}

    public static void main(String[] args) throws Exception {
        ClientConfig config = ClientConfig.of(args[0]);
        useKeys(config);
        useService(config.withService("orders").withSessionTimeoutMs(60_000));
        try (CoordinatorClient coordinator = CoordinatorClient.open(config)) {
            coordinator.setSlot("orders", 0, "first", false);
            print("slots", coordinator.slots("orders"));
            print("version after a move", coordinator.move(0, 1));
            print("genesis records", coordinator.genesis().size());
            print("coordinator nodes", coordinator.nodes().nodes().size());
            print("has a leader", coordinator.info().leader() != null);
        }
    }

    private static void useKeys(ClientConfig config) throws Exception {
        try (KvClient client = KvClient.connect(config)) {
            client.put("{a}text", "hello");
            print("append", client.append("{a}text", "!"));
            print("get", client.async().get("{a}text").get(30, TimeUnit.SECONDS));
            print("increment", client.increment("{b}number", 5));
            TreeSet<String> keys = new TreeSet<>();
            client.scan("*").forEachRemaining(keys::add);
            print("scan", keys);
            print("delete", client.delete("{a}text"));
        }
    }

    private static void useService(ClientConfig config) throws InterruptedException {
        Events first = new Events();
        Events second = new Events();
        try (RaftClient follower = new RaftClient(second)) {
            follower.connect(config);
            try (RaftClient leader = new RaftClient(first)) {
                leader.connect(config);
                leader.join(0, "10.0.0.1:9000");
                print("second", second.next());
                leader.electLeader(1);
                print("first", first.next());
                follower.electLeader(1);
                print("second", second.next());
                leader.setSlot(1, "second", 1);
            }
            print("second", new TreeSet<>(List.of(second.next(), second.next())));
            follower.electLeader(2);
            print("second", second.next());
        }
    }

    private static void print(String what, Object value) {
        System.out.println("> " + what + ": " + value);
    }

    private static final class Events implements RaftCallBack {
        private final BlockingQueue<String> received = new LinkedBlockingQueue<>();

        String next() throws InterruptedException {
            return Objects.requireNonNull(received.poll(30, TimeUnit.SECONDS), "no callback");
        }

        @Override
        public void onBecomeLeader(RaftClientImp client) {
            received.add("leads");
        }

        @Override
        public void onSelectLeaderFailed(RaftClientImp client) {
            received.add("is not elected");
        }

        @Override
        public void onLeaderFailed(int epoch) {
            received.add("leader of epoch " + epoch + " failed");
        }

        @Override
        public void onMemberJoin(int idx, String address) {
            received.add(address + " joined at " + idx);
        }

        @Override
        public void onMemberLeave(String address) {
            received.add(address + " left");
        }
    }
}
