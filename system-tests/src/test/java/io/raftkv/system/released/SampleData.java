package io.raftkv.system.released;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftkv.kvserver.apply.DataCommands;
import io.raftkv.kvserver.command.Command;
import io.raftkv.protocol.Plan;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/**
 * Fills a cluster for the record of a release. All writes are sent twice. In between, the coordinator and shard 2 take a snapshot, so their
 * folders have a snapshot and a log behind it. The other shards have only their log. One split comes before the snapshots, and one after them.
 */
final class SampleData {
    /** Hash tags of keys in the shards 0 and 1. The splits move them to the shards 3 and 2. */
    static final List<String> TAGS = List.of("{b}", "{a}");

    /** Of the spare server, which runs only until the record is made. */
    static final String ZONE = "rack-2";

    private static final String PLAIN = "> plain";
    /** As many of these make a log that is long enough for a snapshot, and small in a ZIP file. */
    private static final int FILLERS = 540;

    private static final String FILLER = "x".repeat(64_000);

    private final SmallCluster cluster;
    private final SmallCluster.Kind kind;
    private final List<String> everywhere;
    private final List<String> onlyPlain;

    SampleData(SmallCluster cluster, SmallCluster.Kind kind) throws IOException {
        this.cluster = cluster;
        this.kind = kind;
        List<String> lines = Files.readAllLines(Path.of("src/test/resources/writes.txt")).stream()
                .filter(line -> !line.isBlank() && !line.startsWith("#"))
                .toList();
        everywhere = lines.subList(0, lines.indexOf(PLAIN));
        onlyPlain = lines.subList(lines.indexOf(PLAIN) + 1, lines.size());
        assertThat(Stream.concat(DataCommands.all().stream(), DataCommands.onDatabases().stream())
                        .filter(Command::isWrite)
                        .map(command -> command.spec().name().toUpperCase(Locale.ROOT))
                        .filter(name -> lines.stream().noneMatch(line -> (line + " ").startsWith(name + " "))))
                .as("commands that writes.txt lacks")
                .containsExactly("FLUSHALL");
    }

    void write() throws Exception {
        try (Connection coordinator = cluster.connect(cluster.coordinatorPort);
                Connection server = cluster.connect(cluster.serverPort);
                Connection plain = cluster.connect(cluster.plainPort)) {
            server.pipeline(List.of("SET {b}flushall a", "SET {a}flushall a"));
            server.call("FLUSHALL");
            plain.pipeline(List.of("SET flushall a", "FLUSHALL"));
            server.call("ACL SETUSER app on >secret ~* &* +@all -del");

            writeAll("early", coordinator, server, plain);
            split(coordinator, "1 15000");
            coordinator.pipeline(Collections.nCopies(FILLERS, "SETSLOT filler 0 " + FILLER));
            server.pipeline(Collections.nCopies(FILLERS, "SET {a}filler " + FILLER));
            await().until(() -> cluster.shards().get(2).get("snapshot").asLong() > 0);
            writeAll("late", coordinator, server, plain);
            split(coordinator, "0 3000");
            evict(plain);
            server.call("CONFIG SET notify-keyspace-events Ex timeout 86400");
            coordinator.pipeline(List.of("PLAN.SET replace-after-ms 7200000", "PLAN.SET shard-bytes 5000000000"));
            cluster.startSpare(ZONE);
            await().until(() -> Plan.of(coordinator.call("PLAN")).servers().stream()
                    .anyMatch(spare -> spare.zone().equals(ZONE)));
        }
    }

    private void split(Connection coordinator, String shardAndSlot) throws Exception {
        await().until(() -> !coordinator.ask("SHARD.SPLIT " + shardAndSlot).isError());
        cluster.awaitShards();
    }

    /** Fills a cache until its first keys are evicted. */
    private void evict(Connection plain) throws Exception {
        String limit = kind.engine().equals("memory") ? "maxmemory " : "maxdisk-mb ";
        plain.call("CONFIG SET maxmemory-policy-overrides 9=allkeys-lru " + limit
                + (kind.engine().equals("memory") ? "16mb" : "4"));
        plain.call("SELECT 9");
        for (int keys = 0; plain.call("DBSIZE").asLong() == keys; keys++) {
            plain.call("SET cached:" + keys + " " + FILLER);
        }
        plain.call("CONFIG SET " + limit + 0);
        assertThat(plain.call("DBSIZE").asLong()).isPositive();
    }

    private void writeAll(String phase, Connection coordinator, Connection server, Connection plain) throws Exception {
        writeToCoordinator(phase, coordinator);
        for (String tag : TAGS) {
            String key = tag + phase + ":once";
            String session = server.call("RKV.SESSION OPEN " + key).asText();
            server.call("SET " + key + "-session " + session);
            server.call("RKV.ONCE " + key + " " + session + " 1 1 INCR " + key);
            server.call("INCR " + key);
            sendEach(server, everywhere, tag + phase);
        }
        plain.call("SELECT 0");
        sendEach(plain, everywhere, phase);
        plain.call("SELECT 1");
        plain.pipeline(withPrefix(everywhere, phase));
        if (kind.databases().equals("together")) {
            sendEach(plain, onlyPlain, phase);
        }
    }

    private static void writeToCoordinator(String service, Connection coordinator) throws Exception {
        long member = coordinator
                .call("SESSION.OPEN " + service + " 600000")
                .asList()
                .get(0)
                .asLong();
        long gone = coordinator
                .call("SESSION.OPEN " + service + " 600000")
                .asList()
                .get(0)
                .asLong();
        coordinator.call("SESSION.OPEN " + service + " 200");
        for (String line : List.of(
                "MEMBER.JOIN " + member + " 0 10.0.0.1:9000",
                "MEMBER.JOIN " + gone + " 1 10.0.0.2:9000",
                "ELECT " + gone + " 3",
                "QUEUE.JOIN " + gone + " 1 LOCK report gone",
                "QUEUE.JOIN " + member + " 1 LOCK report second",
                "QUEUE.JOIN " + member + " 2 LOCK report waiting",
                "QUEUE.JOIN " + member + " 3 ELECTION scheduler leader",
                "SLOT.PUT " + service + " 4 owned OWNER " + member,
                "SLOT.PUT " + service + " 5 emptied OWNER " + gone,
                "SESSION.CLOSE " + gone,
                "ELECT " + member + " 7",
                "SETSLOT " + service + " 0 plain",
                "SETSLOT " + service + " 2 by-the-leader EPOCH " + member + " 7",
                "SETSLOT " + service + " 3 fenced FENCE 2 5",
                "ACL SETUSER " + service + " on >secret ~" + service + ":* +@read",
                "ACL SETUSER deleted on",
                "ACL DELUSER deleted",
                "SHARD.MOVE 0 1")) {
            coordinator.call(line);
        }
    }

    private static void sendEach(Connection connection, List<String> lines, String prefix) throws Exception {
        for (String line : withPrefix(lines, prefix)) {
            connection.call(line);
        }
    }

    private static List<String> withPrefix(List<String> lines, String prefix) {
        return lines.stream().map(line -> line.replace("$", prefix + ":")).toList();
    }
}
