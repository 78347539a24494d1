package io.raftkv.system.partition;

import io.netty.channel.EventLoopGroup;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.raftkv.callback.ClientConfig;
import io.raftkv.callback.CoordinatorClient;
import io.raftkv.kvclient.KvClient;
import io.raftkv.kvclient.KvException;
import io.raftkv.net.SocketIo;
import io.raftkv.resp.RespClient;
import io.raftkv.resp.RespValue;
import io.raftkv.system.harness.JavaOptions;
import io.raftkv.system.partition.VirtualHosts.Cut;
import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The program that {@link PartitionIT} starts in a network namespace: three KV servers, a spare one and three coordinators on hosts of
 * their own, in three zones; clients; and one fault after the other. Ends with exit code 1 if a history is not linearizable or a cut stops the
 * clients for too long.
 */
final class PartitionRun implements AutoCloseable {
    /** A host lies in the zone that its number modulo 3 names. */
    private static final int ZONES = 3;

    private static final List<Integer> FIRST_SERVERS = List.of(0, 1, 2);
    private static final List<Integer> COORDINATORS = List.of(3, 4, 5);
    private static final int SPARE = 6;
    private static final int SERVER_PORT = 7001;
    private static final int COORDINATOR_PORT = 50000;
    /**
     * The longest permitted outage when one host is cut off: an election, the clients' time-out of two seconds, and
     * slow machines.
     */
    private static final long LONGEST_GAP_MS = 10_000;

    private static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(60);

    private final String launcher;
    private final Path folder;
    private final EventLoopGroup loops = SocketIo.newLoops(1, new DefaultThreadFactory("test-loop", true));
    private final List<String> complaints = new ArrayList<>();
    private final Map<Integer, Process> processes = new TreeMap<>();

    /** The hosts of the servers that have the shards. */
    private List<Integer> members = FIRST_SERVERS;

    private PartitionRun(String launcher, Path folder) {
        this.launcher = Path.of(launcher).toAbsolutePath().toString();
        this.folder = folder;
    }

    public static void main(String[] args) throws Exception {
        new VirtualHosts(SPARE + 1);
        List<String> complaints;
        try (PartitionRun run = new PartitionRun(args[0], Path.of(args[1]))) {
            complaints = run.everything();
        }
        complaints.forEach(System.out::println);
        System.exit(complaints.isEmpty() ? 0 : 1); // The kernel ends the servers with this process.
    }

    private List<String> everything() throws Exception {
        startAll();
        try (RegisterLoad load = new RegisterLoad(
                coordinators(),
                Stream.concat(servers().stream(), Stream.of(server(SPARE))).toList())) {
            awaitWrites(load);
            for (Cut cut : Cut.values()) {
                during(load, "leader " + cut + " to its peers", () -> {
                    int leader = leader();
                    VirtualHosts.cut(leader, cut, without(members, leader));
                    return List.of(leader);
                });
            }
            during(load, "leader OFF to all", () -> {
                int leader = leader();
                VirtualHosts.cutFromAll(leader, Cut.OFF);
                return List.of(leader);
            });
            during(load, "leading coordinator OFF to all", () -> {
                int leader = leadingCoordinator();
                VirtualHosts.cutFromAll(leader, Cut.OFF);
                return List.of(leader);
            });
            withoutCoordinators();
            withoutMajority(load);
            replaceLostServer(load);
            during(load, "zone of the leading coordinator OFF to the other zones and to clients", () -> {
                int zone = leadingCoordinator() % ZONES;
                List<Integer> hosts = IntStream.rangeClosed(0, SPARE)
                        .filter(host -> host % ZONES == zone)
                        .boxed()
                        .toList();
                hosts.forEach(host -> VirtualHosts.cutExcept(host, hosts));
                return hosts;
            });
            load.stopAndCheck().ifPresent(complaints::add);
            System.out.println("partitions: " + load.writes() + " acknowledged writes");
        }
        return complaints;
    }

    /** Cuts hosts off, waits until clients write all keys again, heals, and waits for the same. */
    private void during(RegisterLoad load, String name, Callable<List<Integer>> cut) throws Exception {
        load.nextRound();
        List<Integer> hosts = cut.call();
        awaitWrites(load);
        long gap = load.longestGapMs();
        hosts.forEach(VirtualHosts::heal);
        awaitWrites(load);
        awaitReplicas();
        System.out.println("partitions: " + name + ": longest time without a write of one key " + gap + " ms");
        if (gap > LONGEST_GAP_MS) {
            complaints.add(name + ": a key was not written for " + gap + " ms");
        }
    }

    /** New clients find the shards while the coordinators have no majority, by the coordinator that is left and by any server. */
    private void withoutCoordinators() throws Exception {
        List<Integer> lost = COORDINATORS.subList(0, 2);
        lost.forEach(host -> VirtualHosts.cutFromAll(host, Cut.OFF));
        await("a coordinator without a leader", () -> ask(coordinator(COORDINATORS.get(2)), "COORD.INFO")
                .asMap()
                .get("leader")
                .isNull());
        for (String seeds : List.of(coordinators(), server(members.get(1)))) {
            long start = System.nanoTime();
            try (KvClient client = KvClient.connect(ClientConfig.of(seeds))) {
                client.put("found", seeds);
                if (!seeds.equals(client.get("found"))) {
                    complaints.add("a new client of " + seeds + " does not read what it wrote");
                }
            } catch (KvException failed) {
                complaints.add("a new client of " + seeds + " finds no shard: " + failed);
            }
            System.out.println("partitions: coordinators without a majority: a new client of " + seeds + " wrote after "
                    + (System.nanoTime() - start) / 1_000_000 + " ms");
        }
        lost.forEach(VirtualHosts::heal);
    }

    /** Without a majority, nothing is acknowledged. With a majority again, all clients continue. */
    private void withoutMajority(RegisterLoad load) throws Exception {
        load.nextRound();
        List<Integer> followers = without(members, leader());
        followers.forEach(host -> VirtualHosts.cutFromAll(host, Cut.OFF));
        await("no leader", () -> status(without(members, followers).get(0)).stream()
                .allMatch(shard -> shard.get("leader").isNull()));
        int before = load.writes();
        followers.forEach(VirtualHosts::heal);
        long healed = System.nanoTime();
        awaitWrites(load);
        System.out.println("partitions: majority lost: all keys written again "
                + (System.nanoTime() - healed) / 1_000_000 + " ms after healing, " + before + " writes before");
        awaitReplicas();
    }

    /** A server is killed and its folder is deleted. The spare server takes its place without a command. */
    private void replaceLostServer(RegisterLoad load) throws Exception {
        try (CoordinatorClient client = CoordinatorClient.open(ClientConfig.of(coordinators()))) {
            client.setReplaceAfterMs(2_000);
            load.nextRound();
            long killed = System.nanoTime();
            processes.get(0).destroyForcibly().waitFor();
            VirtualHosts.run("rm", "-r", folder.resolve("server-0").toString());
            members = List.of(SPARE, 1, 2);
            long spare = client.servers().get(server(SPARE));
            await(
                    "the spare server as a voter of all shards",
                    () -> client.placements().stream()
                                    .filter(shard -> shard.voters().size() == 3
                                            && shard.voters().containsKey(spare))
                                    .count()
                            == 4);
            System.out.println("partitions: lost server: replaced after " + (System.nanoTime() - killed) / 1_000_000
                    + " ms: " + client.plan().done());
            await("a leadership for each server", () -> {
                for (int host : members) {
                    if (status(host).stream()
                            .noneMatch(shard -> shard.get("role").asText().equals("leader"))) {
                        return false;
                    }
                }
                return true;
            });
            client.setReplaceAfterMs(0);
        }
        awaitWrites(load);
        awaitReplicas();
    }

    private void startAll() throws Exception {
        for (int host : COORDINATORS) {
            start(
                    host,
                    "coordinator",
                    "--listen",
                    coordinator(host),
                    "--insecure",
                    "--members",
                    coordinators(),
                    "--shards",
                    "4",
                    "--data",
                    folder.resolve("coordinator-" + host).toString());
        }
        for (int host : List.of(0, 1, 2, SPARE)) {
            start(
                    host,
                    "server",
                    "--listen",
                    server(host),
                    "--insecure",
                    "--coordinators",
                    coordinators(),
                    "--data",
                    folder.resolve("server-" + host).toString(),
                    "--zone",
                    "zone-" + host % ZONES,
                    "--spare=" + (host == SPARE));
        }
        await("shard map", () -> {
            try (CoordinatorClient client = CoordinatorClient.open(ClientConfig.of(coordinators()))) {
                client.setReplaceAfterMs(0); // The cuts may last long on a slow machine.
                client.join(new TreeMap<>(Map.of(1, servers())));
                return true;
            }
        });
        awaitReplicas();
    }

    private void start(int host, String... arguments) throws IOException {
        List<String> line = new ArrayList<>(List.of(VirtualHosts.on(host, launcher)));
        line.addAll(List.of(arguments));
        File log = folder.resolve("host-" + host + ".log").toFile();
        ProcessBuilder process =
                new ProcessBuilder(line).redirectErrorStream(true).redirectOutput(log);
        process.environment().put("RAFTKV_JAVA_OPTS", JavaOptions.ofThisTest() + " -Xmx160m");
        processes.put(host, process.start());
    }

    private static String server(int host) {
        return VirtualHosts.address(host) + ":" + SERVER_PORT;
    }

    private List<String> servers() {
        return members.stream().map(PartitionRun::server).toList();
    }

    private static String coordinator(int host) {
        return VirtualHosts.address(host) + ":" + COORDINATOR_PORT;
    }

    private static String coordinators() {
        return COORDINATORS.stream().map(PartitionRun::coordinator).collect(Collectors.joining(","));
    }

    private static List<Integer> without(List<Integer> hosts, Integer... left) {
        return without(hosts, List.of(left));
    }

    private static List<Integer> without(List<Integer> hosts, List<Integer> left) {
        return hosts.stream().filter(host -> !left.contains(host)).toList();
    }

    /** Returns the server that leads shard 0. */
    private int leader() throws Exception {
        return hostWhere(
                "leads shard 0",
                members,
                host -> status(host).get(0).get("role").asText().equals("leader"));
    }

    private int leadingCoordinator() throws Exception {
        return hostWhere("leads the coordinators", COORDINATORS, host -> {
            RespValue leader = ask(coordinator(host), "COORD.INFO").asMap().get("leader");
            return !leader.isNull() && leader.asText().equals(coordinator(host));
        });
    }

    private interface HostTest {
        boolean test(int host) throws Exception;
    }

    private static int hostWhere(String what, List<Integer> hosts, HostTest test) throws Exception {
        int[] found = {-1};
        await("a host that " + what, () -> {
            for (int host : hosts) {
                if (test.test(host)) {
                    found[0] = host;
                    return true;
                }
            }
            return false;
        });
        return found[0];
    }

    /** Returns one map for each shard, in their order. */
    private List<Map<String, RespValue>> status(int host) throws Exception {
        return ask(server(host), "RKV.STATUS").asList().stream()
                .map(RespValue::asMap)
                .toList();
    }

    private RespValue ask(String address, String command) throws Exception {
        int colon = address.lastIndexOf(':');
        try (RespClient client = RespClient.connect(
                        loops,
                        address.substring(0, colon),
                        Integer.parseInt(address.substring(colon + 1)),
                        RespClient.Options.DEFAULT)
                .get(30, TimeUnit.SECONDS)) {
            return client.send(command).get(30, TimeUnit.SECONDS);
        }
    }

    /** Waits until all servers have the leader and the committed entries of each shard. */
    private void awaitReplicas() throws Exception {
        await("all replicas", () -> {
            for (int host : members) {
                List<Map<String, RespValue>> shards = status(host);
                if (shards.size() < 4
                        || shards.stream().anyMatch(shard -> shard.get("leader").isNull())) {
                    return false;
                }
            }
            return true;
        });
    }

    private static void awaitWrites(RegisterLoad load) throws Exception {
        long from = System.nanoTime();
        await("writes of all keys", () -> load.wroteAllSince(from));
    }

    /** Tries again until the condition holds. The last failure explains a time-out. */
    private static void await(String what, Callable<Boolean> condition) throws Exception {
        long deadline = System.nanoTime() + PATIENCE_NANOS;
        Optional<Exception> last = Optional.empty();
        while (System.nanoTime() - deadline < 0) {
            try {
                if (condition.call()) {
                    return;
                }
            } catch (IllegalStateException wrong) {
                throw wrong;
            } catch (Exception notYet) {
                last = Optional.of(notYet);
            }
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(50));
        }
        throw new IllegalStateException("waited for " + what + " for a minute", last.orElse(null));
    }

    @Override
    public void close() {
        loops.shutdownGracefully(0, 1, TimeUnit.SECONDS).syncUninterruptibly();
    }
}
