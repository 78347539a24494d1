package io.raftkv.system.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.callback.ClientConfig;
import io.raftkv.kvclient.KvClient;
import io.raftkv.resp.RespValue;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.awaitility.Awaitility;

/**
 * Runs a script that stores a hash of what it has read, and of its previous hash. Each replica computes this chain itself. If two
 * replicas execute a command differently, the chain breaks when the leader changes.
 */
final class ScriptLoad implements AutoCloseable {
    private static final String SCRIPT = """
            local count = redis.call('hincrby', KEYS[1], 'count', 1)
            local before = redis.call('hget', KEYS[1], 'chain') or ''
            redis.call('zincrby', KEYS[2], count / 7, 'm' .. math.random(9))
            redis.call('hset', KEYS[1], 'f' .. count % 20, redis.call('time')[2])
            local read = {
                redis.call('zrange', KEYS[2], 0, -1, 'withscores'), redis.call('zrandmember', KEYS[2]),
                redis.call('hkeys', KEYS[1]), redis.call('hvals', KEYS[1]), string.format('%.17g', count / 3)}
            local chain = redis.sha1hex(before .. cjson.encode(read))
            redis.call('hset', KEYS[1], 'chain', chain)
            return {count, before, chain}
            """;

    /** Enough keys for some in each shard. */
    private static final int CHAINS = 12;
    /** Without pauses, the load would take the CPU time of processes that start. */
    private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

    private final KvClient client;
    private final AtomicLong rounds = new AtomicLong();
    private final CompletableFuture<Void> worker;
    private volatile boolean isStopped;

    ScriptLoad(String coordinators) {
        client = KvClient.connect(ClientConfig.of(coordinators).withRequestTimeoutMs(60_000));
        worker = CompletableFuture.runAsync(this::work, task -> new Thread(task, "script-load").start());
    }

    private void work() {
        String[] chains = new String[CHAINS];
        Arrays.fill(chains, "");
        while (!isStopped) {
            for (int i = 0; i < CHAINS; i++) {
                List<RespValue> reply = client.command("EVAL", SCRIPT, "2", "{" + i + "}chain", "{" + i + "}scores")
                        .asList();
                assertThat(reply.get(0).asLong())
                        .as("executions on chain %d", i)
                        .isEqualTo(rounds.get() + 1);
                assertThat(reply.get(1).asText()).as("chain %d", i).isEqualTo(chains[i]);
                chains[i] = reply.get(2).asText();
                LockSupport.parkNanos(PAUSE_NANOS);
            }
            rounds.incrementAndGet();
        }
    }

    /** Waits until each chain has grown. Fails if one is broken. */
    void await() {
        long goal = rounds.get() + 2;
        Awaitility.await().until(() -> worker.isDone() || rounds.get() >= goal);
        worker.getNow(null);
    }

    @Override
    public void close() {
        isStopped = true;
        try (client) {
            worker.join();
        }
    }
}
