package io.raftkv.cli;

import io.raftkv.protocol.FeatureLevels;
import io.raftkv.resp.ConnectionCommands;
import io.raftkv.resp.Reply;
import io.raftkv.resp.RespConnection;
import io.raftkv.resp.RespServer;
import io.raftkv.resp.RespValue;
import java.net.BindException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * Simulates a coordinator and the only server of its two shards, behind one port. Records the requested changes.
 *
 * <p>Threads: event loops of its own. Tests may use all members on any thread.
 */
public final class FakeStore implements AutoCloseable {
    private static final String METRICS = """
            process_start_time_seconds 0.0
            raftkv_server_version{server_version="1.2"} 1.0
            raftkv_build_commit{commit="0a1b2c3d"} 1.0
            raftkv_replicas{state="leader"} 1.0
            raftkv_replicas{state="leaderless"} 1.0
            raftkv_memory_used_bytes 3.0E8
            raftkv_memory_max_bytes 1.0E9
            jvm_memory_used_bytes{area="heap"} 1.0E8
            jvm_memory_max_bytes{area="heap"} 4.0E8
            raftkv_disk_free_bytes 8.0E10
            raftkv_disk_shards 2.0
            raftkv_disk_data_bytes 5.0E9
            raftkv_disk_pending_compaction_bytes 1.0E6
            raftkv_disk_cache_bytes 2.0E8
            raftkv_disk_cache_hits_total 90.0
            raftkv_disk_cache_misses_total 10.0
            raftkv_disk_write_wait_seconds_total 3.0
            """;
    /** The reads that a coordinator without a leader refuses. */
    private static final Set<String> NEED_LEADER =
            Set.of("ALIVE", "GENESIS", "PLACEMENT", "QUERY", "SERVER.LIST", "SLOTS", "UPGRADE");

    /** Whether the coordinator has a leader. */
    public volatile boolean hasLeader = true;
    /** A second node has the address of a member of the coordinator, until the next request cancels its addition. */
    public volatile boolean hasJoiningNode;

    /** The requested changes, in order. */
    public final List<String> changes = new CopyOnWriteArrayList<>();

    /** The reply to {@code UPGRADE}. */
    public volatile FeatureLevels levels = new FeatureLevels(1, new TreeMap<>(), new TreeMap<>(), 0);

    private final Map<String, byte[]> data = new ConcurrentSkipListMap<>();
    private final ConnectionCommands basics = new ConnectionCommands(Map.of());
    private final RespServer server;

    public FakeStore() throws BindException {
        server = RespServer.builder().handler(this::serve).start();
    }

    /** Returns the address for {@code --coordinators}. */
    public String address() {
        return "127.0.0.1:" + server.port();
    }

    private void serve(RespConnection connection, byte[][] args, Reply reply) {
        // Executes a numbered request without a check of its number.
        byte[][] plain = text(args[0]).equals("REQ") ? Arrays.copyOfRange(args, 4, args.length) : args;
        if (basics.handle(connection, plain, reply)) {
            return;
        }
        RespValue answer = coordinate(plain);
        reply.send(answer != null ? answer : store(plain));
    }

    private RespValue coordinate(byte[][] args) {
        if (!hasLeader && NEED_LEADER.contains(text(args[0]))) {
            return RespValue.error("NOLEADER the coordinator has no leader");
        }
        String command =
                String.join(" ", Arrays.stream(args).map(FakeStore::text).toList());
        return switch (text(args[0])) {
            case "COORD.INFO" ->
                map(
                        "cluster-id", RespValue.bulk("c1"),
                        "cluster-name", RespValue.bulk("test"),
                        "shards", RespValue.integer(2),
                        "reads", RespValue.bulk("strict"),
                        "databases", RespValue.bulk("spread"),
                        "leader", hasLeader ? RespValue.bulk(address()) : RespValue.nil(),
                        "term", RespValue.integer(7),
                        "commit", RespValue.integer(9),
                        "nodes", texts(List.of(List.of("1f", address(), "leader"))));
            case "COORD.NODES" -> coordinatorNodes();
            case "COORD.ADD", "COORD.REMOVE", "COORD.REPLACE" -> {
                changes.add(command);
                hasJoiningNode = false;
                yield command.contains(":9")
                        ? RespValue.error("NOTREADY no new coordinator node was found at 127.0.0.1:9")
                        : RespValue.integer(command.contains(":8") ? 4 : 3);
            }
            case "SLOTS" -> slots();
            case "ROUTING" ->
                map(
                        "stale", RespValue.integer(hasLeader ? 0 : 1),
                        "version", RespValue.integer(1),
                        "shards", RespValue.array(RespValue.integer(1), RespValue.integer(1)),
                        "groups", groups(),
                        "slots", slots());
            case "ALIVE" -> RespValue.array(RespValue.bulk(address()));
            case "MEMBERS" ->
                RespValue.array(RespValue.array(
                        RespValue.integer(255),
                        RespValue.integer(3),
                        RespValue.bulk("10.0.0.1:1"),
                        RespValue.integer(1),
                        RespValue.integer(4)));
            case "QUERY" ->
                args.length > 1 && text(args[1]).equals("99")
                        ? RespValue.error("ERR there is no version 99")
                        : shardMap(args.length > 1 && text(args[1]).equals("2"));
            case "ACL" ->
                RespValue.array(
                        RespValue.bulk("user ada on #5e88 #0a1b ~app:* resetchannels -@all +@read"),
                        RespValue.bulk("user default off ~* &* +@all"));
            case "LEVEL" -> RespValue.integer(levels.cluster());
            case "NODE.LIST" -> RespValue.array();
            case "UPGRADE" -> levels.toReply();
            case "UPGRADE.FINISH" -> {
                if (!levels.older().isEmpty()) {
                    yield RespValue.error("REFUSED " + levels.older() + " run an older release");
                }
                levels = new FeatureLevels(levels.newest(), levels.coordinators(), levels.servers(), 0);
                yield RespValue.integer(levels.cluster());
            }
            case "SERVER.LIST" -> map(address(), RespValue.bulk("1f"));
            case "GENESIS", "PLACEMENT" -> RespValue.array();
            case "JOIN", "LEAVE", "SHARD.MOVE", "SERVER.REPLACE" -> {
                changes.add(command);
                yield command.contains(" 9")
                        ? RespValue.error("NOSUCHGROUP there is no group 9")
                        : RespValue.integer(2);
            }
            case "SETSLOT" -> {
                changes.add(command);
                yield RespValue.ok();
            }
            default -> null;
        };
    }

    /** Change 3 is complete. Change 4 never completes. */
    private RespValue coordinatorNodes() {
        boolean stuck = changes.stream().anyMatch(change -> change.contains(":8"));
        return map(
                "version", RespValue.integer(stuck ? 4 : 3),
                "change", stuck ? RespValue.bulk("127.0.0.1:8 (node 8) is being added") : RespValue.nil(),
                "term", RespValue.integer(7),
                "commit", RespValue.integer(9),
                "last", RespValue.integer(10),
                "nodes",
                        RespValue.array(
                                coordinatorNode("1f", address(), "leader", 10),
                                coordinatorNode("2a", "127.0.0.1:2", "follower", 8),
                                coordinatorNode("3", "127.0.0.1:3", "unreachable", 1),
                                coordinatorNode("4", "127.0.0.1:4", "follower", 10),
                                hasJoiningNode
                                        ? coordinatorNode("5", "127.0.0.1:3", "unreachable", -1)
                                        : coordinatorNode("5", "127.0.0.1:5", "waiting", -1)));
    }

    private static RespValue coordinatorNode(String id, String address, String state, int match) {
        return RespValue.array(
                RespValue.bulk(id),
                RespValue.bulk(address),
                RespValue.bulk(state),
                match < 0 ? RespValue.nil() : RespValue.integer(match));
    }

    /** The second map gives a shard to a group whose server does not run. */
    private RespValue shardMap(boolean second) {
        return map(
                "version",
                RespValue.integer(second ? 2 : 1),
                "shards",
                RespValue.array(RespValue.integer(1), RespValue.integer(second ? 2 : 1)),
                "groups",
                second
                        ? map(
                                "1",
                                RespValue.array(RespValue.bulk(address())),
                                "2",
                                RespValue.array(RespValue.bulk(":8")))
                        : groups());
    }

    private RespValue groups() {
        return RespValue.map(RespValue.bulk("1"), RespValue.array(RespValue.bulk(address())));
    }

    private RespValue slots() {
        return RespValue.array(RespValue.bulk(address()), RespValue.bulk(address()), RespValue.nil());
    }

    private RespValue store(byte[][] args) {
        String key = args.length > 1 ? text(args[1]) : "";
        return switch (text(args[0]).toUpperCase(java.util.Locale.ROOT)) {
            case "GET" -> data.containsKey(key) ? RespValue.bulk(data.get(key)) : RespValue.nil();
            case "SET" -> {
                data.put(key, args[2]);
                yield RespValue.ok();
            }
            case "APPEND" -> {
                byte[] all =
                        (text(data.getOrDefault(key, new byte[0])) + text(args[2])).getBytes(StandardCharsets.UTF_8);
                data.put(key, all);
                yield RespValue.integer(all.length);
            }
            case "DEL" -> RespValue.integer(data.remove(key) == null ? 0 : 1);
            case "STRLEN" -> RespValue.integer(data.getOrDefault(key, new byte[0]).length);
            case "RKV.SESSION" -> key.equals("OPEN") ? RespValue.bulk("1-1") : RespValue.ok();
            case "RKV.ONCE" -> store(Arrays.copyOfRange(args, 5, args.length));
            case "RKV.SCAN" ->
                RespValue.array(
                        RespValue.bulk("0"),
                        RespValue.array(
                                data.keySet().stream().map(RespValue::bulk).toList()));
            case "RKV.METRICS", "COORD.METRICS" -> RespValue.bulk(METRICS);
            case "RKV.BIGKEYS" ->
                text(args[2]).equals("0") // The first of several requests.
                        ? RespValue.array(bigKey("a\n", "hash", 2_000_000, 6_000), bigKey("b", "string", 90, 1))
                        : RespValue.array(bigKey("c", "list", 3_000, 12));
            case "RKV.PLAIN" ->
                text(args[2]).equals("INFO")
                        ? RespValue.bulk("# Keyspace\r\ndb3:keys=1,expires=0,avg_ttl=0\r\n")
                        : text(args[4]).equals("0")
                                ? RespValue.array(bigKey("d", "set", 50_000, 700))
                                : RespValue.array();
            case "RKV.STATUS" ->
                RespValue.array(shard(0, "leader", "serving"), shard(1, "follower", "waiting for a vote"));
            default -> RespValue.error("ERR unknown command '" + text(args[0]) + "'");
        };
    }

    private static RespValue bigKey(String key, String type, long bytes, long elements) {
        return RespValue.array(
                RespValue.bulk(key), RespValue.bulk(type), RespValue.integer(bytes), RespValue.integer(elements));
    }

    private RespValue shard(int number, String role, String state) {
        return map(
                "shard", RespValue.integer(number),
                "role", RespValue.bulk(role),
                "term", RespValue.integer(5),
                "leader", RespValue.nil(),
                "commit", RespValue.integer(100),
                "last", RespValue.integer(120),
                "members",
                        RespValue.array(RespValue.array(
                                RespValue.bulk(address()), RespValue.integer(117), RespValue.bulk("voter"))),
                "keys", RespValue.integer(42),
                "state", RespValue.bulk(state));
    }

    private static RespValue map(Object... pairs) {
        RespValue[] values = new RespValue[pairs.length];
        for (int i = 0; i < pairs.length; i++) {
            values[i] = pairs[i] instanceof RespValue value ? value : RespValue.bulk((String) pairs[i]);
        }
        return RespValue.map(values);
    }

    private static RespValue texts(List<List<String>> rows) {
        List<RespValue> values = new ArrayList<>();
        rows.forEach(row ->
                values.add(RespValue.array(row.stream().map(RespValue::bulk).toList())));
        return RespValue.array(values);
    }

    private static String text(byte[] word) {
        return new String(word, StandardCharsets.UTF_8);
    }

    @Override
    public void close() {
        server.close();
    }
}
