package io.raftkv.cli.it.released;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.raftkv.resp.RespValue;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;

/** Reads all that {@link SampleData} has left in a cluster, as lines of a command and its reply. */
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

    private Contents() {}

    /** Returns what a backup contains: keys, deadlines, scripts and functions. */
    static List<String> data(SmallCluster cluster) throws Exception {
        Contents contents = new Contents();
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
    static List<String> state(SmallCluster cluster) throws Exception {
        Contents contents = new Contents();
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
        }
        add(place, connection, reads.toArray(String[]::new));
    }

    private void add(String place, Connection connection, String... commands) throws Exception {
        List<RespValue> replies = connection.pipeline(List.of(commands));
        for (int i = 0; i < commands.length; i++) {
            lines.add(place + ": " + commands[i] + " -> "
                    + text(RecordedForm.of(commands[i], replies.get(i)).toBytes()));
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
