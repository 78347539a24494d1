package io.raftkv.system.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.system.harness.Processes;
import io.raftkv.system.harness.Run;
import io.raftkv.system.harness.TestCluster;
import io.raftkv.testkit.Peer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Checks after each command at the target of a mirror that it has every key that it once had, and that the source has not deleted. A renamed key
 * must be there under one of its names.
 *
 * <p>{@code -Dstandby.rounds} and {@code -Dstandby.seed} choose the random life. {@code -Dstandby.stride=1} ends each side at each step of a copy.
 */
@Timeout(value = 60, unit = TimeUnit.MINUTES)
@Tag("full")
class StandbyTest {
    private static final int ROUNDS = Integer.getInteger("standby.rounds", 8);
    private static final int STRIDE = Integer.getInteger("standby.stride", 0);
    private static final int NEVER = -1;
    /** The commands of the mirror that count as steps. */
    private static final Set<String> WRITES = Set.of("RESTORE", "UNLINK", "RPUSH", "HSET", "RENAME", "EXEC", "SCAN");

    private enum Side {
        MIRROR,
        TARGET,
        SOURCE
    }

    @TempDir
    Path folder;

    private TestCluster cluster;
    private Keys source;
    private RedisServer target;
    private TargetTap tap;
    private Background mirror;

    // A key is its database, a space, and its name. No name is used twice in one round.
    private final List<String> living = new ArrayList<>();
    private final Set<String> deleted = ConcurrentHashMap.newKeySet();
    private final Map<String, String> renamed = new ConcurrentHashMap<>();
    private final List<String> violations = new CopyOnWriteArrayList<>();
    private int names;

    // Guarded by the tap.
    private final Set<String> had = new HashSet<>();
    private int stepsToFault = NEVER;
    private volatile boolean isFaultDue;

    @BeforeEach
    void start() throws IOException {
        cluster = new TestCluster(folder, 1).startCoordinator(2).startAll().joinInGroupsOf(1);
        cluster.run("ctl feed on --max-bytes 1mb").succeeded();
        source = new Keys(cluster.plain(0).port());
        // A killed target must keep all that it has acknowledged. With the default of appendfsync, it replies before it
        // writes if the disk is slow.
        Object[] options = {"--appendonly", "yes", "--appendfsync", "no", "--proto-max-bulk-len", "1mb"};
        target = new RedisServer(Peer.VALKEY_9, folder.resolve("target"), options);
        tap = new TargetTap(target.port, this::check);
        for (int i = 0; i < 8; i++) {
            create(i % 2, i == 0);
        }
        startMirror();
        awaitEqual(Side.MIRROR);
    }

    @AfterEach
    void stop() throws IOException {
        mirror.close();
        tap.close();
        target.close();
        source.close();
        cluster.close();
        assertThat(violations).as(mirror.output()).isEmpty();
    }

    private void startMirror() {
        String coordinator = cluster.coordinator().address().toString();
        mirror = new Background(Map.of(), "mirror", "--coordinators", coordinator, "--plain", "--to", tap.address());
    }

    private void check(String command) {
        if (!WRITES.contains(command)) {
            return;
        }
        Set<String> present = new HashSet<>();
        for (int database = 1; database >= 0; database--) {
            target.keys.call("SELECT", database);
            for (Object name : (List<?>) target.keys.call("KEYS", "k*")) {
                present.add(database + " " + name);
            }
        }
        for (String key : had) {
            String newName = renamed.get(key);
            boolean hasMoved = newName != null && (present.contains(newName) || deleted.contains(newName));
            if (!present.contains(key) && !deleted.contains(key) && !hasMoved) {
                violations.add(key + " is gone after " + command);
            }
        }
        had.clear();
        had.addAll(present);
        if (stepsToFault != NEVER && stepsToFault-- == 0) {
            tap.cut();
            isFaultDue = true;
        }
    }

    private Object call(String key, String command, Object... arguments) {
        String[] parts = key.split(" ");
        source.call("SELECT", parts[0]);
        return source.call(Stream.concat(Stream.of(command, parts[1]), Stream.of(arguments))
                .toArray());
    }

    /** A large key needs several parts. */
    private String create(int database, boolean isLarge) {
        String key = database + (isLarge ? " k-large" : " k") + names++;
        for (int i = 0; i < (isLarge ? 10 : 1); i++) {
            call(key, "RPUSH", i + "x".repeat(isLarge ? 60_000 : 10));
        }
        living.add(key);
        return key;
    }

    private void delete(String key) {
        deleted.add(key);
        living.remove(key);
        call(key, "DEL");
    }

    private void rename(String key) {
        String next = key + "r";
        renamed.put(key, next);
        living.set(living.indexOf(key), next);
        call(key, "RENAME", next.split(" ")[1]);
    }

    private void swap() {
        deleted.addAll(living);
        living.replaceAll(key -> (key.charAt(0) == '0' ? "1" : "0") + key.substring(1));
        source.call("SWAPDB", 0, 1);
    }

    /** Writes more than the feed holds, while the mirror waits for its target. */
    private void burst(Runnable meanwhile) {
        synchronized (tap) {
            meanwhile.run();
            source.call("SELECT", 0);
            source.call("HSET", "burst", "text", "x".repeat(3_000));
            for (int i = 0; i < 1_000; i++) {
                source.send("HINCRBY", "burst", "count", 1);
            }
            source.finish();
        }
    }

    private void atTarget(Object... command) {
        synchronized (tap) {
            target.keys.call(command);
        }
    }

    private void kill(Side victim) throws IOException {
        isFaultDue = false;
        switch (victim) {
            case MIRROR -> {
                mirror.close();
                tap.mend();
                startMirror();
            }
            case TARGET -> {
                synchronized (tap) {
                    target.restart();
                }
            }
            case SOURCE -> restartSource(() -> {});
        }
        tap.mend();
    }

    private interface FolderChange {
        void run() throws IOException;
    }

    private void restartSource(FolderChange change) throws IOException {
        source.close();
        cluster.stop(0);
        change.run();
        cluster.start(0);
        source = new Keys(cluster.plain(0).port());
        source.call("DBSIZE");
    }

    private Map<String, String> targetContents() {
        synchronized (tap) {
            Map<String, String> contents = new TreeMap<>(target.keys.contents(0, 1));
            contents.keySet().removeIf(key -> key.contains("raftkv-mirror:"));
            return contents;
        }
    }

    /** Waits until the mirror has nothing more to do. Returns whether the fault has happened before. */
    private boolean awaitEqual(Side victim) {
        boolean[] hasFailed = {false};
        String end = "end" + names++;
        source.call("SELECT", 0);
        source.call("SET", "end", end);
        Processes.patiently().pollInSameThread().untilAsserted(() -> {
            if (isFaultDue) {
                hasFailed[0] = true;
                kill(victim);
            }
            synchronized (tap) {
                target.keys.call("SELECT", 0);
                assertThat(isFaultDue).isFalse();
                assertThat(target.keys.call("GET", "end")).as(mirror.output()).isEqualTo(end);
                String marker = ((List<?>) target.keys.call("KEYS", "raftkv-mirror:*[^}]"))
                        .get(0)
                        .toString();
                assertThat(target.keys.call("HGET", marker, "copy"))
                        .as(mirror.output())
                        .isEqualTo("done");
                assertThat(target.keys.call("HSTRLEN", marker, "waiting"))
                        .as(mirror.output())
                        .isEqualTo(0L);
                Keys.assertEqual(targetContents(), source.contents(0, 1));
                stepsToFault = NEVER;
            }
        });
        deleted.removeAll(living);
        assertThat(violations).as(mirror.output()).isEmpty();
        return hasFailed[0];
    }

    private void arm(int steps) {
        synchronized (tap) {
            stepsToFault = steps;
        }
    }

    private String largeKey() {
        return living.stream().filter(key -> key.contains("large")).findFirst().orElseGet(() -> create(0, true));
    }

    @Test
    void theTargetKeepsItsKeysThroughARandomLife() {
        Random random = new Random(Long.getLong("standby.seed", 1));
        for (int round = 0; round < ROUNDS; round++) {
            String any = living.get(1 + random.nextInt(living.size() - 1));
            if (round % 5 != 2) {
                arm(random.nextInt(30));
            }
            switch (round % 5) {
                case 0 -> burst(() -> delete(any));
                case 1 -> rename(largeKey());
                case 2 -> fillTheTarget(any);
                case 3 -> swap();
                default -> List.copyOf(living).forEach(key -> call(key, "LSET", 0, "changed" + names));
            }
            if (living.size() < 10) {
                create(random.nextInt(2), false);
            }
            awaitEqual(Side.values()[random.nextInt(3)]);
        }
        assertThat(mirror.output()).doesNotContain("promote");
    }

    private void fillTheTarget(String doomed) {
        atTarget("CONFIG", "SET", "maxmemory", 1);
        rename(largeKey());
        create(1, false);
        delete(doomed);
        Processes.patiently().until(() -> !targetContents().containsKey(doomed));
        Run status = Run.with("", "mirror", "status", "--to", target.address());
        status.failed(1);
        assertThat(status.out()).contains("is full");
        atTarget("CONFIG", "SET", "maxmemory", 0);
    }

    @ParameterizedTest
    @EnumSource
    void aNewCopyCanBeInterruptedAtEachStep(Side victim) {
        int faults = 0;
        for (int step = STRIDE > 0 ? 0 : 8 + 6 * victim.ordinal(); STRIDE > 0 || faults == 0; step += STRIDE) {
            int steps = step;
            burst(() -> {
                delete(living.get(1));
                create(0, false);
                arm(steps);
            });
            if (!awaitEqual(victim)) {
                break;
            }
            faults++;
        }
        assertThat(faults).isGreaterThanOrEqualTo(STRIDE > 0 ? 25 / STRIDE : 1);
    }

    @Test
    void aSourceThatHasGoneBackInTimeEndsTheMirror() throws Exception {
        Path older = folder.resolve("older");
        restartSource(() -> copy(cluster.folder(0), older));
        create(0, false);
        source.call("FUNCTION", "LOAD", "#!lua name=newer\nredis.register_function('f', function() return 1 end)");
        mirror.close();
        startMirror();
        awaitEqual(Side.MIRROR);
        Processes.patiently().untilAsserted(() -> atTarget("FCALL", "f", 0));
        Map<String, String> before = targetContents();

        restartSource(() -> {
            Files.move(cluster.folder(0), folder.resolve("newer"));
            Files.move(older, cluster.folder(0));
        });
        assertThat(mirror.ended(1)).contains("has gone back in time", "mirror promote");
        burst(() -> {}); // The feed no longer has the place of the cursor.
        startMirror();
        assertThat(mirror.ended(1)).contains("has gone back in time");
        assertThat(targetContents()).isEqualTo(before);
        atTarget("FCALL", "f", 0);

        deleted.add(living.remove(living.size() - 1));
        atTarget("HDEL", mirror.output().replaceAll("(?s).*HDEL (\\S+) cursor.*", "$1"), "cursor");
        startMirror();
        awaitEqual(Side.MIRROR);
    }

    private static void copy(Path from, Path to) throws IOException {
        try (Stream<Path> files = Files.walk(from)) {
            for (Path file : files.toList()) {
                Files.copy(file, to.resolve(from.relativize(file)));
            }
        }
    }
}
