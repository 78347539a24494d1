package coordinators.raftkv;

import coordinators.Bench;
import coordinators.Crowd;
import io.raftkv.callback.ClientConfig;
import io.raftkv.callback.CoordinatorClient;
import io.raftkv.callback.ServiceClient;
import java.nio.file.Path;
import java.util.List;

/**
 * Kills the leader node under many registered clients, and counts the sessions that are lost:
 * {@code Sessions <addresses> <pids of the nodes> <results file> [<session time-out ms>]}.
 *
 * <p>Threads: the main thread.
 */
public final class Sessions {
    private static final int CLIENTS = 5_000;
    private static final int STEADY_MS = 3_000;
    private static final int RECOVERY_MS = 10_000;

    private Sessions() {}

    private record Member(ServiceClient client, long firstSession) {
        boolean hasLostSession() {
            return client.sessionId() != firstSession;
        }
    }

    public static void main(String[] args) {
        try {
            ClientConfig config = ClientConfig.of(args[0]);
            if (args.length > 3) {
                config = config.withSessionTimeoutMs(Integer.parseInt(args[3]));
            }
            run(new RaftKv(List.of(args[0].split(","))), config, List.of(args[1].split(" ")), Path.of(args[2]));
        } catch (Throwable e) {
            Bench.exit(e);
        }
        System.exit(0);
    }

    private static void run(RaftKv cluster, ClientConfig config, List<String> pids, Path results) throws Exception {
        Bench.awaitLeader(cluster);
        System.out.println("registering " + CLIENTS + " clients ...");
        long start = System.nanoTime();
        List<Member> members = Crowd.run(CLIENTS, "registering", number -> {
            ServiceClient client = cluster.connect(config);
            Member member = new Member(client, client.sessionId());
            client.register("member-" + number);
            return member;
        });
        System.out.printf("registered in %.0f s%n", (System.nanoTime() - start) / 1e9);
        Thread.sleep(STEADY_MS);
        long lostBefore = lost(members);

        long leader = Long.parseLong(pids.get(Bench.awaitLeader(cluster)));
        if (!ProcessHandle.of(leader).map(ProcessHandle::destroyForcibly).orElse(false)) {
            throw new IllegalStateException("could not kill the leader node, pid " + leader);
        }
        Thread.sleep(RECOVERY_MS);

        long lost = lost(members);
        String details = lostBefore + " before the kill; time-out " + config.sessionTimeoutMs() + " ms";
        Bench.report(results, cluster, "sessions lost, of 5,000", Long.toString(lost), details);
        try (CoordinatorClient client = CoordinatorClient.open(config)) {
            int alive = client.alive(config.service()).size();
            Bench.report(results, cluster, "members alive, of 5,000", Integer.toString(alive), "10 s after the kill");
            if (lost > 0 || alive != CLIENTS) {
                throw new IllegalStateException(lost + " sessions were lost, and " + alive + " members are alive");
            }
        }
    }

    private static long lost(List<Member> members) {
        return members.stream().filter(Member::hasLostSession).count();
    }
}
