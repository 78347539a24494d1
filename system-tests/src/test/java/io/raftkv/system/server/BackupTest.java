package io.raftkv.system.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.netty.channel.EventLoopGroup;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.raftkv.config.HostPort;
import io.raftkv.net.SocketIo;
import io.raftkv.rdb.RdbReader;
import io.raftkv.rdb.RdbRecord;
import io.raftkv.rdb.RdbValue;
import io.raftkv.rdb.RdbWriter;
import io.raftkv.resp.RespClient;
import io.raftkv.resp.RespValue;
import io.raftkv.system.harness.FixedShards;
import io.raftkv.system.harness.TestCluster;
import io.raftkv.testkit.Patience;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Clients copy a shard from any of its servers by {@code RKV.BACKUP}, while others write. */
@Timeout(180)
@Tag("full")
class BackupTest {
    private static final int KEYS = 3_000;

    @TempDir
    Path folder;

    private final EventLoopGroup loops = SocketIo.newLoops(1, new DefaultThreadFactory("test-client"));
    private TestCluster cluster;

    @BeforeEach
    void start() throws Exception {
        cluster = FixedShards.cluster(folder, 3, 1);
        for (int i = 0; i < 3; i++) {
            cluster.start(i);
        }
    }

    @AfterEach
    void stop() {
        cluster.close();
        loops.shutdownGracefully(0, 1, TimeUnit.SECONDS).syncUninterruptibly();
    }

    private RespClient connect(HostPort server) throws Exception {
        return Patience.get(RespClient.connect(loops, server.host(), server.port(), RespClient.Options.DEFAULT));
    }

    private static RespValue call(RespClient client, String... words) throws Exception {
        return Patience.get(client.send(words));
    }

    /** Writes 3 MB, so that the backup has several parts. */
    private static void write(RespClient client, String value) throws Exception {
        for (int i = 0; i < KEYS; i += 100) {
            String[] words = new String[201];
            words[0] = "MSET";
            for (int j = 0; j < 100; j++) {
                words[1 + 2 * j] = "key" + (i + j);
                words[2 + 2 * j] = value.repeat(1_000);
            }
            assertThat(call(client, words)).isEqualTo(RespValue.ok());
        }
    }

    @Test
    void everyServerReturnsTheAcknowledgedWritesOfOneMoment() throws Exception {
        RespClient client = connect(cluster.plain(0));
        await().until(() -> call(client, "SET", "early", "1").equals(RespValue.ok()));
        for (int server = 0; server < 3; server++) {
            String value = Integer.toString(server);
            write(client, value);
            RespClient source = connect(cluster.address(server));
            Map<String, RespValue> facts =
                    call(source, "RKV.BACKUP", "OPEN", "0", "DATABASES").asMap();
            write(client, "x");
            call(client, "DEL", "early");

            assertThat(facts.get("keys").asLong()).isEqualTo(KEYS + 1);
            Map<String, String> copied = read(source, facts.get("backup").asLong());
            assertThat(copied).hasSize(KEYS + 1).containsEntry("early", "1");
            copied.remove("early");
            assertThat(copied.values()).containsOnly(value.repeat(1_000));
            call(client, "SET", "early", "1");
        }
    }

    @Test
    void returnsOnlyTheNamedKeysThatExist() throws Exception {
        RespClient client = connect(cluster.plain(0));
        await().until(() -> call(client, "SET", "", "no name").equals(RespValue.ok()));
        write(client, "1");
        List<String> wanted = Stream.concat(
                        Stream.of(""), IntStream.range(10, KEYS).mapToObj(i -> "key" + i))
                .toList();
        String names = Stream.concat(wanted.stream(), Stream.of("missing", "key10"))
                .map(key -> Base64.getEncoder().encodeToString(key.getBytes(StandardCharsets.UTF_8)))
                .collect(Collectors.joining(","));
        RespClient source = connect(cluster.address(1));
        RespValue opened = call(source, "RKV.BACKUP", "OPEN", "0", "0", "ONLY", names);
        assertThat(read(source, opened.asMap().get("backup").asLong())).containsOnlyKeys(wanted);
        assertThat(call(source, "RKV.BACKUP", "OPEN", "0", "0", "ONLY", "no Base64")
                        .errorMessage())
                .startsWith("ERR");
    }

    private Map<String, String> read(RespClient source, long backup) throws Exception {
        ByteArrayOutputStream file = new ByteArrayOutputStream();
        RdbWriter writer = new RdbWriter(file, Map.of());
        int part = 0;
        for (RespValue next = part(source, backup, part); !next.isNull(); next = part(source, backup, ++part)) {
            assertThat(part(source, backup, part)).as("the same part again").isEqualTo(next);
            writer.write(((RespValue.Bulk) next.asList().get(0)).bytes());
        }
        assertThat(part).isGreaterThan(2);
        writer.finish();
        Map<String, String> values = new TreeMap<>();
        List<RdbRecord> read = new ArrayList<>();
        RdbReader.read(new ByteArrayInputStream(file.toByteArray()), 16 << 20, read::add);
        for (RdbRecord next : read) {
            if (next instanceof RdbRecord.Value value) {
                byte[] text = ((RdbValue.Text) RdbValue.read(value.payload())).bytes();
                values.put(new String(value.key(), StandardCharsets.UTF_8), new String(text, StandardCharsets.UTF_8));
            }
        }
        return values;
    }

    private static RespValue part(RespClient source, long backup, int part) throws Exception {
        return call(source, "RKV.BACKUP", "READ", Long.toString(backup), Integer.toString(part));
    }

    @Test
    void aServerHasFewOpenBackups() throws Exception {
        RespClient client = connect(cluster.plain(0));
        await().until(() -> call(client, "SET", "early", "1").equals(RespValue.ok()));
        write(client, "1");
        RespClient source = connect(cluster.address(1));
        for (int i = 1; i <= 4; i++) {
            assertThat(call(source, "RKV.BACKUP", "OPEN", "0", "0").isError()).isFalse();
        }
        assertThat(call(source, "RKV.BACKUP", "OPEN", "0", "0").errorMessage())
                .isEqualTo("TRYAGAIN this server has 4 open backups");

        assertThat(part(source, 2, 1).errorMessage()).isEqualTo("ERR part 0 is the next one, not 1");
        assertThat(call(source, "RKV.BACKUP", "CLOSE", "2")).isEqualTo(RespValue.ok());
        assertThat(part(source, 2, 0).errorMessage()).startsWith("ERR there is no such backup any more");
        await().until(() -> !call(source, "RKV.BACKUP", "OPEN", "0", "0").isError());
        for (List<String> wrong : List.of(
                List.of("OPEN", "1", "KEYS"),
                List.of("OPEN", "0", "16"),
                List.of("OPEN", "x", "KEYS"),
                List.of("READ", "1"))) {
            String[] words = new String[wrong.size() + 1];
            words[0] = "RKV.BACKUP";
            for (int i = 0; i < wrong.size(); i++) {
                words[i + 1] = wrong.get(i);
            }
            assertThat(call(source, words).isError()).isTrue();
        }
    }
}
