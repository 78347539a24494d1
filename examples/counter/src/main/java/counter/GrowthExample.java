package counter;

import io.raftkv.raft.RaftException;
import io.raftkv.raft.RaftGroup;
import io.raftkv.raft.ReplicaId;
import io.raftkv.raft.server.RaftServer;
import io.raftkv.raft.server.RaftServerBuilder;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.function.Function;

/** A counter starts on one server, grows to three, and continues after a restart of all. Needs an empty folder. */
public final class GrowthExample {
    private final Path folder;
    private final List<String> addresses;
    private final List<RaftServer> servers = new ArrayList<>();

    /** @param addresses where the servers 1, 2 and 3 listen */
    GrowthExample(Path folder, List<String> addresses) {
        this.folder = folder;
        this.addresses = addresses;
    }

    public static void main(String[] args) throws Exception {
        Path folder = Files.createTempDirectory(Files.createDirectories(Path.of("target")), "growth");
        System.out.println(new GrowthExample(folder, List.of("127.0.0.1:7101", "127.0.0.1:7102", "127.0.0.1:7103")).run());
    }

    String run() throws Exception {
        try {
            grow();
            closeAll();
            List<RaftGroup> groups = restart();
            Object count = atLeader(groups, group -> group.propose(Counter.countTo(2)));
            return "counted " + count + " on " + atLeader(groups, group -> group.read(() -> voters(group)));
        } finally {
            closeAll();
        }
    }

    private void grow() throws Exception {
        // Server 1 is the only first voter. Its address makes it listen for later servers.
        RaftServer first = start(builder(1).peer(1, address(1)));
        RaftGroup group = first.openGroup(1, new Counter());
        atLeader(List.of(group), leader -> leader.propose(Counter.countTo(1)));

        // A server that joins leaves itself out of its peers.
        RaftServer second = start(builder(2).listen(address(2)).peer(1, address(1)).peer(3, address(3)));
        RaftServer third = start(builder(3).listen(address(3)).peer(1, address(1)).peer(2, address(2)));
        List<RaftGroup> groups = List.of(group, second.joinGroup(1, 1, new Counter()), third.joinGroup(1, 1, new Counter()));
        first.peer(2, address(2));
        first.peer(3, address(3));

        SortedSet<ReplicaId> voters = new TreeSet<>();
        groups.forEach(replica -> voters.add(replica.self()));
        atLeader(groups, leader -> leader.changeMembers(voters, 1));
    }

    private List<RaftGroup> restart() throws IOException {
        List<RaftGroup> groups = new ArrayList<>();
        for (int id = 1; id <= 3; id++) {
            // The folder has the members, but not their addresses.
            RaftServer server = start(builder(id).peer(1, address(1)).peer(2, address(2)).peer(3, address(3)));
            groups.add(server.openGroup(1, new Counter()));
        }
        return groups;
    }

    private RaftServerBuilder builder(int id) {
        return RaftServer.builder().clusterId("counter").serverId(id).dataFolder(folder.resolve("server-" + id));
    }

    private String address(int id) {
        return addresses.get(id - 1);
    }

    private RaftServer start(RaftServerBuilder builder) throws IOException {
        RaftServer server = builder.start();
        servers.add(server);
        return server;
    }

    private void closeAll() throws IOException {
        while (!servers.isEmpty()) {
            servers.remove(0).close();
        }
    }

    private static SortedSet<ReplicaId> voters(RaftGroup group) {
        return group.status().configuration().voters();
    }

    /** Asks one replica after the other until one succeeds. Only for requests that may be executed twice. */
    private static <T> T atLeader(List<RaftGroup> groups, Function<RaftGroup, CompletionStage<T>> request) throws Exception {
        for (int i = 0; ; i = (i + 1) % groups.size()) {
            try {
                return request.apply(groups.get(i)).toCompletableFuture().get();
            } catch (ExecutionException e) {
                if (!(e.getCause() instanceof RaftException.NotLeader
                        || e.getCause() instanceof RaftException.Busy
                        || e.getCause() instanceof RaftException.OutcomeUnknown)) {
                    throw e;
                }
            }
            Thread.sleep(20);
        }
    }
}
