package io.raftkv.system.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftkv.callback.ClientConfig;
import io.raftkv.kvclient.KvClient;
import io.raftkv.kvclient.KvException;
import io.raftkv.system.harness.Processes;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.function.IntFunction;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Fills three servers until they refuse writes. {@code -Draftkv.it.heap=96m} names another heap. */
@Tag("full")
@Tag("soak")
class FullMemoryIT {
    private static final String HEAP = System.getProperty("raftkv.it.heap", "192m");
    private static final int SHARDS = 4;
    private static final int UNDER_WAY = 200;
    private static final String VALUE = "v".repeat(1000);

    private static final List<String> GREEDY_SCRIPTS = List.of(
            "local s = string.rep('x', 1e6) for i = 1, 400 do redis.call('setrange', KEYS[1], i * 1e6, s) end",
            "local t = {} for i = 1, 1e6 do t[i] = string.rep('x', 1e4) .. i end");

    @TempDir
    Path folder;

    @Test
    void serversThatAreFullAreKilledRestartInTheSameHeapAndServe() {
        try (Processes cluster = new Processes(folder, 1, 3, SHARDS, "-Xms" + HEAP + " -Xmx" + HEAP)) {
            cluster.setEngine("memory"); // A disk takes too long to fill.
            cluster.startCoordinators();
            cluster.awaitCoordinator();
            cluster.ctl("join 1 " + Processes.addresses(cluster.serverPorts()));
            cluster.startServers();
            cluster.awaitShards();
            int keys;
            try (KvClient client =
                    KvClient.connect(ClientConfig.of(cluster.coordinators()).withRequestTimeoutMs(60_000))) {
                for (String script : GREEDY_SCRIPTS) {
                    assertThat(client.command("EVAL", script, "1", "greedy").errorMessage())
                            .contains("maxWriteBytes");
                }
                keys = untilRefused(key -> client.async().put("key" + key, VALUE));
            }
            assertThat(keys).isGreaterThan(20_000);
            cluster.killAll();
            cluster.startCoordinators();
            cluster.startServers();
            cluster.awaitCoordinator();
            cluster.awaitShards();
            try (KvClient client =
                    KvClient.connect(ClientConfig.of(cluster.coordinators()).withRequestTimeoutMs(60_000))) {
                for (int key = 0; key < keys; key += 500) {
                    assertThat(client.get("key" + key)).isEqualTo(VALUE);
                }
                int half = keys / 2;
                assertThat(untilRefused(key -> key < half ? client.async().delete("key" + key) : null))
                        .isEqualTo(half);
                await().ignoreExceptions().until(() -> {
                    client.put("again", VALUE);
                    return true;
                });
                assertThat(untilRefused(key -> key < half / 2 ? client.async().put("new" + key, VALUE) : null))
                        .isEqualTo(half / 2);
            }
            cluster.serverPorts()
                    .forEach(port -> assertThat(cluster.output(port)).doesNotContain("OutOfMemoryError", "must stop"));
        }
    }

    /**
     * Runs many requests concurrently, until one is refused for lack of memory or none is left. Returns how many
     * succeeded before the first refusal.
     */
    private static int untilRefused(IntFunction<CompletionStage<?>> requests) {
        ArrayDeque<CompletionStage<?>> underWay = new ArrayDeque<>();
        int done = 0;
        int next = 0;
        while (true) {
            CompletionStage<?> request = underWay.size() < UNDER_WAY ? requests.apply(next) : null;
            if (request != null) {
                next++;
                underWay.add(request);
                continue;
            }
            if (underWay.isEmpty()) {
                return done;
            }
            try {
                underWay.remove().toCompletableFuture().join();
                done++;
            } catch (CompletionException e) {
                assertThat(e.getCause()).isInstanceOfSatisfying(KvException.class, refusal -> assertThat(refusal.code())
                        .isEqualTo("OOM"));
                underWay.forEach(other -> other.toCompletableFuture()
                        .handle((value, failure) -> value)
                        .join());
                return done;
            }
        }
    }
}
