package io.raftkv.system.released;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.raftkv.resp.RespValue;
import io.raftkv.testkit.Releases;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;

/** Reads all that {@link SampleData} has left in a cluster, as lines of a command and its reply. The lines are those that a release has recorded. */
final class Contents {
    private static final List<String> PHASES = List.of("early", "late");
    /** Longer replies are compared by their hash. */
    private static final int MAX_REPLY = 1_000;

    private static final Map<String, String> READS = Map.of(
            "string", "GET %s",
            "hash", "HGETALL %s",
            "set", "SMEMBERS %s",
            "zset", "ZRANGE %s 0 -1 WITHSCORES",
            "list", "LRANGE %s 0 -1",
            "stream", "XINFO STREAM %s FULL COUNT 0");

    private final List<String> lines = new ArrayList<>();

    /** Whether the lines are those of a release with the commands of Redis 7.0. */
    private final boolean isEarly;

    private Contents(String commit) {
        isEarly = Releases.level(commit) < 4;
    }

    /** Returns what a backup contains: keys, deadlines, scripts and functions. */
    static List<String> data(SmallCluster cluster, String commit) throws Exception {
        Contents contents = new Contents(commit);
        try (Connection server = cluster.connect(cluster.serverPort);
                Connection plain = cluster.connect(cluster.plainPort)) {
            contents.addKeys("cluster", server);
            contents.add("cluster", server, "FUNCTION LIST WITHCODE");
            contents.add("cluster", server, "SCRIPT EXISTS 2bab3b661081db58bd2341920e0ba7cf5dc77b25");
            for (int database = 0; database < 16; database++) {
                plain.call("SELECT " + database);
                contents.addKeys("database " + database, plain);
            }
        }
        return contents.lines;
    }

    /** Returns what only data folders contain: sessions, users, and the state of the coordinator. */
    static List<String> state(SmallCluster cluster, String commit) throws Exception {
        Contents contents = new Contents(commit);
        try (Connection server = cluster.connect(cluster.serverPort);
                Connection coordinator = cluster.connect(cluster.coordinatorPort)) {
            for (String phase : PHASES) {
                for (String tag : SampleData.TAGS) {
                    String key = tag + phase + ":once";
                    String session = server.call("GET " + key + "-session").asText();
                    contents.add("server", server, "RKV.ONCE " + key + " " + session + " 1 1 INCR " + key);
                }
                contents.add("coordinator", coordinator, "SLOTS " + phase, "MEMBERS " + phase);
                RespValue late = coordinator.ask("SETSLOT " + phase + " 3 late FENCE 2 4");
                contents.lines.add("coordinator: an older token gets "
                        + late.errorMessage().split(" ")[0]);
            }
            contents.add("server", server, "ACL LIST");
            contents.add("coordinator", coordinator, "ACL LIST", "QUERY", "QUERY 1", "SERVER.LIST", "GENESIS", "LEVEL");
            if (!contents.isEarly) {
                contents.addLaterState(coordinator, server);
            }
        }
        return contents.lines;
    }

    private void addLaterState(Connection coordinator, Connection server) throws Exception {
        for (String phase : PHASES) {
            add("coordinator", coordinator, "LOCK.LIST " + phase, "SLOT.GET " + phase + " 4");
            RespValue leaders =
                    coordinator.call("LEADER.LIST " + phase).asList().get(1);
            lines.add("coordinator: leaders of " + phase + " -> " + text(leaders.toBytes()));
        }
        add("coordinator", coordinator, "SETTINGS");
        add("server", server, "CONFIG GET maxmemory-policy-overrides", "CONFIG GET timeout");
        Map<String, RespValue> plan = coordinator.call("PLAN").asMap();
        for (String field : List.of("replace-after-ms", "shard-bytes", "pinned")) {
            lines.add("coordinator: " + field + " -> " + text(plan.get(field).toBytes()));
        }
        for (RespValue row : plan.get("servers").asList()) {
            if (row.asList().get(1).asLong() != 0) { // Others are listed only until their session ends.
                lines.add("coordinator: address, group, zone and spare -> "
                        + text(RespValue.array(row.asList().subList(0, 4)).toBytes()));
            }
        }
    }

    /** Returns what a restore brings back besides the {@link #data}. */
    static List<String> restored(SmallCluster cluster, String commit) throws Exception {
        Contents contents = new Contents(commit);
        try (Connection coordinator = cluster.connect(cluster.coordinatorPort)) {
            contents.add("coordinator", coordinator, "ACL LIST", "SLOTS early", "SLOTS late");
            contents.lines.add("coordinator: settings -> "
                    + text(coordinator.call("SETTINGS").asMap().get("values").toBytes()));
        }
        return contents.lines;
    }

    private void addKeys(String place, Connection connection) throws Exception {
        List<String> keys = connection.call("KEYS *").asList(RespValue::asText).stream()
                .sorted()
                .toList();
        List<RespValue> types =
                connection.pipeline(keys.stream().map(key -> "TYPE " + key).toList());
        List<String> reads = new ArrayList<>();
        for (int i = 0; i < keys.size(); i++) {
            reads.add(READS.get(types.get(i).asText()).formatted(keys.get(i)));
            reads.add("PEXPIRETIME " + keys.get(i));
            if (!isEarly && keys.get(i).matches(".*:(fields|hsetex)")) {
                List<String> fields = connection.call("HKEYS " + keys.get(i)).asList(RespValue::asText);
                reads.add("HPEXPIRETIME " + keys.get(i) + " FIELDS " + fields.size() + " " + String.join(" ", fields));
            }
        }
        add(place, connection, reads.toArray(String[]::new));
    }

    private void add(String place, Connection connection, String... commands) throws Exception {
        List<RespValue> replies = connection.pipeline(List.of(commands));
        for (int i = 0; i < commands.length; i++) {
            RespValue reply = isEarly ? RecordedForm.of(commands[i], replies.get(i)) : replies.get(i);
            lines.add(place + ": " + commands[i] + " -> " + text(reply.toBytes()));
        }
    }

    /** Returns the bytes of the protocol in one line. */
    private static String text(byte[] reply) throws NoSuchAlgorithmException {
        if (reply.length > MAX_REPLY) {
            byte[] hash = MessageDigest.getInstance("SHA-256").digest(reply);
            return reply.length + " bytes with the SHA-256 " + HexFormat.of().formatHex(hash);
        }
        StringBuilder text = new StringBuilder();
        for (char next : new String(reply, ISO_8859_1).replace("\r\n", " ").toCharArray()) {
            text.append(next >= ' ' && next <= '~' ? String.valueOf(next) : "\\x%02x".formatted((int) next));
        }
        return text.toString().strip();
    }
}
