package io.raftkv.system.procedures;

import static io.raftkv.system.procedures.Manual.blocks;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.system.harness.Processes;
import io.raftkv.system.harness.Run;
import io.raftkv.testkit.Tools;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.awaitility.core.ConditionTimeoutException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Takes a cluster of nodes through its life, while clients write. The commands are those of the manual, word for word. */
@Tag("full")
@Tag("alone")
@Timeout(600)
class NodeProceduresIT {
    private static final List<String> NODES =
            IntStream.rangeClosed(1, 6).mapToObj(n -> "10.0.0." + n).toList();
    private static final String FIRST = NODES.get(0);
    private static final String LAST = NODES.get(5);
    private static final String CLIENT = "10.0.0.100";
    /** The plain port, and that of cluster clients. */
    private static final List<Integer> PORTS = List.of(6379, 7379);

    private static final String LOG_IN = "export REDISCLI_AUTH=$(cat /etc/raftkv/password)\n";
    private static final int KEYS_OF_REDIS = 10_000;

    /** The blocks of the installation, in their order. */
    private enum Step {
        INSTALL,
        MAKE_KEYS,
        FETCH_KEYS,
        START,
        CHECK;

        String commands() throws Exception {
            return blocks("start/install.md", "Three machines").get(ordinal());
        }
    }

    private final long begunMs = System.currentTimeMillis();
    private Machines machines;

    @BeforeEach
    @Timeout(600)
    void switchOn(@TempDir Path folder) throws Exception {
        Tools.requireRedis();
        machines = new Machines(
                folder, Stream.concat(NODES.stream(), Stream.of(CLIENT)).toList());
    }

    @AfterEach
    void switchOff() throws Exception {
        machines.close();
    }

    @Test
    void aRedisBecomesANodeAndLosesNoWrite() throws Exception {
        replaceRedis();
        assertNothingIsLost(FIRST);
    }

    @Test
    @Tag("soak")
    void aRedisBecomesSixNodesAndLosesNoWrite() throws Exception {
        replaceRedis();
        growToThreeNodes();
        replaceTheFirstNode();
        growToSixNodesAndRetireTheFirst();
        assertNothingIsLost(LAST);
        // The commands of a machine also find the cluster while its node is stopped.
        run(LAST, "systemctl stop raftkv-node; systemctl start raftkv-backup");
    }

    private void replaceRedis() throws Exception {
        startRedis();
        run(FIRST, Step.INSTALL.commands() + Step.MAKE_KEYS.commands());
        run(FIRST, blocks("start/install.md", "Begin with the data of a Redis").get(0) + Step.START.commands());
        awaitLog(FIRST, "listening on");
        startClients();
        assertThat(run(FIRST, Step.CHECK.commands())).endsWith("OK\n");
        awaitWrites("one node");
        await(FIRST, LOG_IN + "redis-cli save | grep -qx OK"); // Fails only while a save of the node itself runs.
    }

    private void growToThreeNodes() throws Exception {
        add(NODES.subList(1, 3));
        awaitWrites("three nodes");
        assertThat(machines.logs()).doesNotContain(" ERROR ");
    }

    private void replaceTheFirstNode() throws Exception {
        // The clients use this node, and it has founded the cluster. It must not found another one.
        run(
                FIRST,
                "kill -9 $(cat /run/raftkv-node.pid); systemctl stop raftkv-node; rm -r /var/lib/raftkv /var/log/raftkv-node.log");
        awaitWrites("one node is lost");
        run(FIRST, Step.START.commands());
        awaitSafe(FIRST);
        awaitWrites("it is back");
    }

    private void growToSixNodesAndRetireTheFirst() throws Exception {
        add(NODES.subList(3, 6));
        awaitLog(LAST, "in group 2");
        awaitWrites("six nodes");

        List<String> retire = Manual.row("start/install.md", "take a machine out");
        run(LAST, retire.get(0));
        run(FIRST, retire.get(1));
        awaitWrites("the first node has retired");
    }

    private void assertNothingIsLost(String node) throws Exception {
        run(CLIENT, "touch /run/stop");
        for (int port : PORTS) {
            assertHasWrites(node, port);
        }
        assertHasDataOfRedis(node);
        assertThat(run(node, Step.CHECK.commands())).contains("all serving").endsWith("OK\n");
    }

    /** Returns the output of commands, each of which must succeed. */
    private String run(String address, String commands) throws Exception {
        // The option -e ignores a failure before &&.
        Run result = machines.run(address, "set -e\n" + commands.replace(" && ", "\n"));
        if (result.code() != 0) {
            throw new AssertionError(commands + result + "\n" + machines.logs());
        }
        return result.out();
    }

    private void await(String address, String condition) throws Exception {
        try {
            Processes.patiently()
                    .pollDelay(Duration.ZERO)
                    .pollInterval(Duration.ofMillis(300))
                    .until(() -> machines.run(address, condition).code() == 0);
        } catch (ConditionTimeoutException e) {
            throw new AssertionError(address + " waits in vain for: " + condition + "\n" + machines.logs(), e);
        }
    }

    private void awaitLog(String address, String text) throws Exception {
        await(address, "grep -qF '%s' /var/log/raftkv-node.log".formatted(text));
    }

    private void awaitSafe(String address) throws Exception {
        awaitLog(address, "the cluster survives the loss of one node");
        run(address, Step.CHECK.commands());
    }

    /** Redis has these data only in memory, until it stops. */
    private void startRedis() throws Exception {
        run(FIRST, """
                mkdir /var/lib/redis
                redis-server --dir /var/lib/redis --bind 127.0.0.1 --daemonize yes --pidfile /run/redis-server.pid
                """);
        await(FIRST, "redis-cli ping");
        run(FIRST, """
                redis-cli eval "for n = 1, %d do redis.call('set', 'old:' .. n, n) end" 0
                redis-cli -n 3 rpush queue a b c
                """.formatted(KEYS_OF_REDIS));
    }

    private void assertHasDataOfRedis(String node) throws Exception {
        assertThat(run(node, LOG_IN + "redis-cli mget $(seq -f old:%g " + KEYS_OF_REDIS + ")")
                        .lines())
                .isEqualTo(IntStream.rangeClosed(1, KEYS_OF_REDIS)
                        .mapToObj(String::valueOf)
                        .toList());
        assertThat(run(node, LOG_IN + "redis-cli -n 3 lrange queue 0 -1")).isEqualTo("a\nb\nc\n");
    }

    private void add(List<String> addresses) throws Exception {
        for (String address : addresses) {
            run(address, Step.INSTALL.commands() + Step.FETCH_KEYS.commands() + Step.START.commands());
        }
        awaitSafe(addresses.get(addresses.size() - 1));
    }

    private void startClients() throws Exception {
        run(CLIENT, "mkdir /etc/raftkv\n" + Step.FETCH_KEYS.commands());
        for (int port : PORTS) {
            run(CLIENT, LOG_IN + "write %d %s > /run/written-%d &".formatted(port, String.join(" ", NODES), port));
        }
    }

    /** Waits until the cluster has acknowledged further writes at each port. */
    private void awaitWrites(String state) throws Exception {
        for (int port : PORTS) {
            String count = "$(wc -l < /run/written-%d)".formatted(port);
            await(
                    CLIENT,
                    "[ %s -ge %s ]"
                            .formatted(
                                    count,
                                    run(CLIENT, "echo $((%s + 20))".formatted(count))
                                            .strip()));
        }
        System.out.printf("%3d s: %s%n", (System.currentTimeMillis() - begunMs) / 1_000, state);
    }

    private void assertHasWrites(String node, int port) throws Exception {
        List<String[]> writes = run(CLIENT, "cp /run/written-%d /run/checked; cat /run/checked".formatted(port))
                .lines()
                .map(line -> line.split(" "))
                .toList();
        String read = "sed 's/ .*//; s/^/get %d:/' /run/checked | redis-cli -c -h %s -p %d".formatted(port, node, port);
        assertThat(run(CLIENT, LOG_IN + read).lines().filter(line -> !line.startsWith("-> Redirected")))
                .isEqualTo(writes.stream().map(write -> write[0]).toList());
        long pauseMs = IntStream.range(1, writes.size())
                .mapToLong(i -> Long.parseLong(writes.get(i)[1]) - Long.parseLong(writes.get(i - 1)[1]))
                .max()
                .orElseThrow();
        System.out.printf(
                "port %d: %d of %s writes acknowledged, longest pause %d ms%n",
                port, writes.size(), writes.get(writes.size() - 1)[0], pauseMs);
    }
}
