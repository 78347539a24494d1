package io.raftkv.system.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.system.harness.Build;
import io.raftkv.system.harness.JavaOptions;
import io.raftkv.system.harness.NodeProcess;
import io.raftkv.system.harness.Processes;
import io.raftkv.system.harness.Run;
import io.raftkv.transfer.file.Folders;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/**
 * Kills the commands that overwrite or delete, and checks that a whole copy remains and that a repetition completes. The seed chooses each
 * moment as a part of the command's CPU time, which depends little on the load of the machine.
 */
@Tag("full")
@Tag("soak")
class KilledToolsIT {
    private static final long SEED = Long.getLong("kills.seed", 1);
    private static final int ROUNDS = Integer.getInteger("kills.rounds", 4);
    private static final int STRINGS = 5_000;
    /** Each is written in several parts. */
    private static final int LISTS = 6;

    private final SplittableRandom random = new SplittableRandom(SEED);
    private final List<NodeProcess> nodes = new ArrayList<>();

    @TempDir
    Path folder;

    private NodeProcess node;
    private Keys keys;

    private NodeProcess newNode() throws IOException {
        nodes.add(new NodeProcess(Files.createTempDirectory(folder, "node").resolve("data")));
        return nodes.get(nodes.size() - 1);
    }

    private void startNode() throws IOException {
        node = newNode();
        node.launch(Build.PRESENT);
        node.awaitStart();
        keys = new Keys(node.plainPort);
    }

    @AfterEach
    void stop() {
        Stream.ofNullable(keys).forEach(Keys::close);
        nodes.forEach(NodeProcess::close);
    }

    /** Writes the keys whose number is a multiple of {@code step}. */
    private static void fill(Keys target, String version, int step) {
        for (int i = 0; i < STRINGS; i += step) {
            target.send("SET", "string:" + i, version + i);
        }
        for (int i = 0; i < LISTS; i += step) {
            target.send("DEL", "list:" + i);
            for (int element = 0; element < 12; element++) {
                target.send("RPUSH", "list:" + i, (version + element).repeat(20_000));
            }
        }
        target.finish();
    }

    /** Reads the keys of {@link #fill} by name, because the last writes of a killed command may still rename others. */
    private static Map<String, Object> read(Keys source) {
        Map<String, Object> found = new HashMap<>();
        List<String> names =
                IntStream.range(0, STRINGS).mapToObj(i -> "string:" + i).toList();
        List<?> values = (List<?>)
                source.call(Stream.concat(Stream.of("MGET"), names.stream()).toArray());
        IntStream.range(0, STRINGS).forEach(i -> found.compute(names.get(i), (name, absent) -> values.get(i)));
        for (int i = 0; i < LISTS; i++) {
            List<?> list = (List<?>) source.call("LRANGE", "list:" + i, 0, -1);
            found.compute("list:" + i, (name, absent) -> list.isEmpty() ? null : list.size() + " " + list.hashCode());
        }
        return found;
    }

    private void assertHas(Map<String, Object> expected) {
        assertThat(read(keys).equals(expected)).as("the values").isTrue();
        assertThat(keys.call("DBSIZE")).isEqualTo((long) expected.size());
    }

    /** Asserts that each key is as before or as afterwards, and returns whether both kinds exist. */
    private boolean isBetween(Map<String, Object> before, Map<String, Object> after) {
        Map<String, Object> found = read(keys);
        assertThat(found.keySet().containsAll(before.keySet()))
                .as("no key is missing")
                .isTrue();
        found.forEach((name, value) -> assertThat(value).as(name).isIn(before.get(name), after.get(name)));
        return !found.equals(before) && !found.equals(after);
    }

    private String[] line(String command, Object... arguments) {
        return Stream.concat(
                        Stream.of(command, "--coordinators=" + node.coordinator(), "--timeout=60s"),
                        Stream.of(arguments))
                .map(String::valueOf)
                .toArray(String[]::new);
    }

    private static void run(String... line) {
        Run.with("", line).succeeded();
    }

    /** Runs a command until it has succeeded, or has used this CPU time. Returns the time that it has used. */
    private long runUntil(long cpuMs, String... line) throws Exception {
        Path log = folder.resolve(UUID.randomUUID() + ".log");
        Process process = Build.PRESENT.start(log, JavaOptions.ofThisTest(), line);
        long usedMs = 0;
        try {
            while (usedMs < cpuMs && !process.waitFor(2, TimeUnit.MILLISECONDS)) {
                usedMs = process.info()
                        .totalCpuDuration()
                        .map(Duration::toMillis)
                        .orElse(usedMs);
            }
            if (!process.isAlive()) {
                assertThat(process.exitValue()).as(Files.readString(log)).isZero();
            }
            return usedMs;
        } finally {
            process.destroyForcibly().waitFor();
        }
    }

    /**
     * Kills a command and repeats it, in several rounds. There are more rounds until a kill has come in the middle of the work.
     *
     * @param afterKill checks the state, and returns whether the work has begun and not ended
     */
    private void killAndRepeat(Callable<String[]> prepare, Callable<Boolean> afterKill, Executable atEnd)
            throws Throwable {
        long wholeMs = runUntil(Long.MAX_VALUE, prepare.call());
        atEnd.execute();
        int hits = 0;
        for (int round = 0; round < ROUNDS || hits == 0; round++) {
            assertThat(round).as("rounds without a kill in the middle").isLessThan(ROUNDS + 40);
            String[] line = prepare.call();
            long moment = random.nextLong(wholeMs / 2, wholeMs);
            long usedMs = runUntil(moment, line);
            boolean isHit = afterKill.call();
            System.out.printf(
                    "seed %d, %s: %s at %d of %d ms, midway: %b%n",
                    SEED, line[0], usedMs < moment ? "ended" : "killed", usedMs, wholeMs, isHit);
            if (usedMs < moment) {
                wholeMs = usedMs; // The first run may have needed far more than the later ones.
            }
            if (isHit) {
                hits++;
                run(line);
                atEnd.execute();
            }
        }
    }

    @Test
    void restore() throws Throwable {
        startNode();
        fill(keys, "saved", 1);
        Map<String, Object> saved = read(keys);
        keys.call("SELECT", 1);
        fill(keys, "saved", 1);
        run(line("backup", folder.resolve("backup")));
        keys.call("FLUSHALL");
        fill(keys, "newer", 3);
        Map<String, Object> other = read(keys);
        keys.call("SELECT", 0);
        fill(keys, "newer", 2);
        Map<String, Object> before = read(keys);
        Map<String, Object> after = new HashMap<>(saved);
        after.keySet().removeIf(name -> name.endsWith("3") || name.endsWith("4"));
        before.forEach(after::putIfAbsent);

        Runnable assertOtherDatabase = () -> {
            keys.call("SELECT", 1);
            assertHas(other);
            keys.call("SELECT", 0);
        };
        killAndRepeat(
                () -> {
                    keys.call("FLUSHDB");
                    fill(keys, "newer", 2);
                    return line("restore", "--database=0", "--match=*[^34]", "--replace", folder.resolve("backup"));
                },
                () -> {
                    assertOtherDatabase.run();
                    return isBetween(before, after);
                },
                () -> {
                    assertOtherDatabase.run();
                    assertHas(after);
                });
    }

    @Test
    void restoreIntoANewCluster() throws Throwable {
        startNode();
        fill(keys, "saved", 1);
        keys.call("ACL", "SETUSER", "ada", "on", ">x", "+@all");
        Map<String, Object> saved = read(keys);
        run(line("backup", folder.resolve("backup")));

        killAndRepeat(
                () -> {
                    stop();
                    startNode();
                    return line("restore", folder.resolve("backup"));
                },
                () -> isBetween(Map.of(), saved),
                () -> {
                    assertHas(saved);
                    Processes.patiently()
                            .until(() -> keys.call("ACL", "USERS").toString().contains("ada"));
                });
    }

    @Test
    void restoreIntoAFolder() throws Throwable {
        startNode();
        fill(keys, "saved", 1);
        String archive = folder.resolve("archive").toString();
        try (Background archiver = new Background(Map.of(), line("backup", "--follow", "--interval=100ms", archive))) {
            archiver.await("archiving to");
            Processes.patiently()
                    .until(() -> Run.with("", "backup", "list", archive).code() == 0);
        }
        Path saved = folder.resolve("saved");
        Path spool = folder.resolve("spool");

        killAndRepeat(
                () -> {
                    Folders.delete(Files.createDirectories(saved));
                    return line("restore", "--at=latest", "--save", saved, "--spool", spool, archive);
                },
                () -> Files.exists(saved)
                        && Run.with("", "backup", "verify", saved.toString()).code() != 0,
                () -> {
                    assertThat(Run.with("", "backup", "verify", saved.toString())
                                    .succeeded())
                            .contains("5,006 keys");
                    assertThat(spool).isEmptyDirectory();
                });
    }

    @Test
    void importAFile() throws Throwable {
        startNode();
        fill(keys, "saved", 1);
        Map<String, Object> saved = read(keys);
        run(line("export", "--plain", folder.resolve("dump.rdb")));
        Map<String, Object> before = new HashMap<>();

        killAndRepeat(
                () -> {
                    keys.call("FLUSHDB");
                    fill(keys, "newer", 2);
                    before.putAll(read(keys));
                    return line("import", "--plain", "--replace", folder.resolve("dump.rdb"));
                },
                () -> isBetween(before, saved),
                () -> assertHas(saved));
    }

    @Test
    void importAnAppendOnlyFile() throws Throwable {
        startNode();
        String increments = IntStream.range(0, 2 * STRINGS)
                .mapToObj(i -> "string:" + i % STRINGS)
                .map(name -> "*2\r\n$4\r\nINCR\r\n$" + name.length() + "\r\n" + name + "\r\n")
                .collect(Collectors.joining());
        Path file = Files.writeString(folder.resolve("appendonly.aof"), increments);
        Map<String, Object> after =
                IntStream.range(0, STRINGS).boxed().collect(Collectors.toMap(i -> "string:" + i, i -> "2"));

        killAndRepeat(
                () -> {
                    keys.call("FLUSHDB");
                    return line("import", "--plain", file);
                },
                () -> keys.call("EXISTS", "raftkv-import").equals(1L),
                () -> assertHas(after));
    }

    @Test
    void export() throws Throwable {
        startNode();
        Path file = Files.createDirectory(folder.resolve("exports")).resolve("dump.rdb");
        fill(keys, "older", 2);
        run(line("export", "--plain", file));
        byte[] old = Files.readAllBytes(file);
        fill(keys, "newer", 1);

        killAndRepeat(
                () -> line("export", "--plain", "--replace", Files.write(file, old)),
                () -> {
                    if (Files.size(file) == old.length) {
                        assertThat(file).hasBinaryContent(old);
                    } else {
                        run(line("compare", "--plain", file));
                    }
                    return file.getParent().toFile().list().length > 1;
                },
                () -> {
                    run(line("compare", "--plain", file));
                    assertThat(file.getParent().toFile().list()).containsExactly("dump.rdb");
                });
    }

    @Test
    void share() throws Throwable {
        Map<String, Object> all = new HashMap<>();
        killAndRepeat(
                () -> {
                    stop();
                    startNode();
                    fill(keys, "kept", 1);
                    all.putAll(read(keys));
                    return line("ctl", "database", "share", 0);
                },
                () -> {
                    assertThat(read(keys).equals(all)).as("the values").isTrue();
                    String phase = Processes.ask(node.clusterPort, "RKV.SHARE", "0", "STATE")
                            .asList()
                            .get(1)
                            .asText();
                    return phase.equals("frozen") || phase.equals("copying");
                },
                () -> {
                    assertHas(all);
                    assertThat(Processes.ask(node.clusterPort, "DBSIZE").asLong())
                            .isEqualTo(all.size());
                    assertThat(keys.call("DEL", "string:0")).isEqualTo(1L);
                });
    }

    @Test
    void retire() throws Exception {
        Path key = folder.resolve("cluster.key");
        run("node", "key", key.toString(), "--dir", folder.toString());
        List<NodeProcess> founders = List.of(newNode(), newNode(), newNode());
        String peers = founders.stream().map(NodeProcess::address).collect(Collectors.joining(","));
        for (NodeProcess founder : founders) {
            founder.launch(Build.PRESENT, "--key-file", key, "--peers", peers);
        }
        founders.forEach(NodeProcess::awaitStart);
        NodeProcess spare = newNode();
        spare.launch(Build.PRESENT, "--key-file", key, "--join", founders.get(1).address());
        spare.awaitStart();
        node = founders.get(2);
        keys = new Keys(node.plainPort);
        fill(keys, "kept", 1);
        Map<String, Object> all = read(keys);

        long shortMs = runUntil(Long.MAX_VALUE, line("ctl", "status"));
        String[] retire = line("ctl", "retire", founders.get(0).address());
        for (int round = 0; round < ROUNDS; round++) {
            runUntil(random.nextLong(shortMs / 2, shortMs * 3 / 2), retire);
            assertHas(all);
        }
        run(retire);
        run(retire);

        // The former spare node is needed for a majority now.
        founders.get(0).close();
        founders.get(1).close();
        Processes.patiently().untilAsserted(() -> assertHas(all));
    }
}
