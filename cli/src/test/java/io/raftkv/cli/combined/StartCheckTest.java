package io.raftkv.cli.combined;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.cli.Run;
import io.raftkv.rdb.DumpOutput;
import io.raftkv.rdb.RdbWriter;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Map;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class StartCheckTest {
    private static final int STRING = 0;
    private static final int MODULE = 7;
    private static final int FOOTER_BYTES = 10;

    @TempDir
    Path dir;

    private Run check(Map<String, String> environment, String... lines) throws IOException {
        Path file = Files.writeString(dir.resolve("redis.conf"), String.join("\n", lines));
        return Run.with(environment, "", "node", "check", file.toString(), "--dir", dir.toString());
    }

    private Run check(String... lines) throws IOException {
        return check(Map.of(), lines);
    }

    private void save(Consumer<DumpOutput> records) throws IOException {
        try (OutputStream out = Files.newOutputStream(dir.resolve("dump.rdb"))) {
            RdbWriter file = new RdbWriter(out, Map.of());
            DumpOutput bytes = new DumpOutput(null, 0);
            records.accept(bytes);
            byte[] payload = bytes.finish();
            file.write(Arrays.copyOf(payload, payload.length - FOOTER_BYTES));
            file.finish();
        }
    }

    private static void key(DumpOutput out, int type, String name) {
        out.type(type);
        out.string(name.getBytes(StandardCharsets.UTF_8));
    }

    /** Each takes 1 MiB. */
    private void saveStrings(int count) throws IOException {
        save(out -> {
            for (int i = 0; i < count; i++) {
                key(out, STRING, "key" + i);
                out.string("x".repeat(1 << 20).getBytes(StandardCharsets.UTF_8));
            }
        });
    }

    @Test
    void allRefusedLinesAreNamed() throws IOException {
        Run run = check("loadmodule json.so", "appendonly yes", "maxmemory lots", "replicaof a 1", "loglevel loud");

        assertThat(run.code()).isEqualTo(1);
        assertThat(run.out())
                .contains("redis.conf:1: ", "redis.conf:3: ", "redis.conf:4: ", "redis.conf:5: ", "4 problems found")
                .containsPattern("note: .*appendonly");
    }

    @Test
    void aMissingDirEndsTheCheck() {
        Run run = Run.with("", "node", "check", "--dir", dir.resolve("missing").toString());

        assertThat(run.code()).isEqualTo(1);
        assertThat(run.out()).contains("there is no folder", "ended early").doesNotContain("data:");
    }

    @Test
    void theMemoryOfAllKeysIsSummedAndNothingIsWritten() throws IOException {
        saveStrings(20);

        Run run = check(Map.of("raftkv_memory_rule", "176 11 13"), "maxmemory 30mb");

        assertThat(run.out())
                .contains(
                        "data: 20 keys",
                        "a heap of 144 MiB, and a machine or container with 347 MiB",
                        "no problems found")
                .containsPattern("maxmemory 2[678]mb");
        assertThat(run.code()).isZero();
        assertThat(dir.toFile().list()).containsExactlyInAnyOrder("dump.rdb", "redis.conf");
    }

    @Test
    void dataAboveMaxmemoryAreAProblem() throws IOException {
        saveStrings(3);

        assertThat(check("maxmemory 2mb").out()).contains("problem: maxmemory would be 2mb");
        assertThat(check("maxmemory 2mb", "engine rocksdb").code()).isZero();
    }

    @Test
    void aKeyOfAModuleIsAProblem() throws IOException {
        save(out -> {
            key(out, MODULE, "document");
            out.length(1);
            out.length(0);
        });

        Run run = check();

        assertThat(run.code()).isEqualTo(1);
        assertThat(run.out()).containsPattern("key .document. of database 0 has the type \\S+ of a module");
    }

    @Test
    void aCommandOfAModuleIsAProblem() throws IOException {
        Files.writeString(
                dir.resolve("appendonly.aof"),
                "*3\r\n$3\r\nSET\r\n$1\r\na\r\n$1\r\n1\r\n" + "*2\r\n$8\r\nJSON.DEL\r\n$1\r\nb\r\n".repeat(2));

        assertThat(check().out())
                .contains("JSON.DEL", "0 keys and 3 commands", "not the 3 commands", "1 problem found");
    }

    @Test
    void manyCommandsBehindTheSnapshotGetNoEstimate() throws IOException {
        Files.writeString(
                dir.resolve("appendonly.aof"),
                ("*3\r\n$6\r\nAPPEND\r\n$1\r\na\r\n$1000\r\n" + "x".repeat(1000) + "\r\n").repeat(2000));

        Run run = check("maxmemory 1mb");

        assertThat(run.out())
                .contains("problem: the memory is unknown", "BGREWRITEAOF")
                .doesNotContain("They need");
        assertThat(run.code()).isEqualTo(1);
        assertThat(check("engine rocksdb").code()).isZero();
    }

    @Test
    void theImageNamesTheVariableThatOpensThePort() throws IOException {
        String variable = PlainPorts.PROTECTED_VARIABLE;
        Map<String, String> opened = Map.of("raftkv_other_volume", "/none", variable, "no");

        assertThat(check(Map.of("raftkv_other_volume", "/none")).out()).contains(variable + "=no");
        assertThat(check(opened).out()).doesNotContain(variable);
        assertThat(check(opened, "protected-mode yes").out()).contains("other containers are refused");
        assertThat(check(Map.of(variable, "off")).out()).contains("problem: " + variable);
    }
}
