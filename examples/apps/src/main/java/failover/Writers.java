package failover;

import io.lettuce.core.masterreplica.MasterReplica;
import io.lettuce.core.codec.StringCodec;
import io.lettuce.core.RedisURI;
import io.lettuce.core.RedisClient;
import io.lettuce.core.api.sync.RedisCommands;
import java.time.Duration;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.redisson.Redisson;
import org.redisson.api.RAtomicLong;
import org.redisson.config.Config;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.JedisSentinelPool;
import redis.clients.jedis.RedisSentinelClient;

/**
 * Writes through Sentinel with Jedis, Lettuce and Redisson, with their default settings, and with the connection of Lettuce that listens to Sentinels. The arguments are the addresses of the
 * Sentinels. After each write it prints the client, and when the write began and ended. {@code run-sentinel} reads that.
 */
public final class Writers {
    private static final String MASTER = "mymaster";
    private static final Duration PAUSE = Duration.ofMillis(100);
    private static final int MAX_FAILED_STARTS = 5;

    private Writers() {}

    @SuppressWarnings("deprecation") // Many applications, and Spring, still use the pool.
    public static void main(String[] sentinels) {
        Set<String> addresses = new LinkedHashSet<>(Arrays.asList(sentinels));

        RedisSentinelClient jedis = connect(() -> RedisSentinelClient.builder()
                .masterName(MASTER)
                .sentinels(addresses.stream().map(HostAndPort::from).collect(Collectors.toSet()))
                .build());
        repeat("jedis", () -> jedis.incr("jedis"));

        JedisSentinelPool pool = connect(() -> new JedisSentinelPool(MASTER, addresses));
        repeat("jedis-pool", () -> {
            try (Jedis connection = pool.getResource()) {
                return connection.incr("jedis-pool");
            }
        });

        String uri = "redis-sentinel://" + String.join(",", addresses) + "#" + MASTER;
        RedisCommands<String, String> lettuce = connect(() -> RedisClient.create(uri).connect().sync());
        repeat("lettuce", () -> lettuce.incr("lettuce"));

        RedisURI impatient = RedisURI.create(uri.replace("#", "?timeout=3s#"));
        RedisCommands<String, String> listening =
                connect(() -> MasterReplica.connect(RedisClient.create(), StringCodec.UTF8, impatient).sync());
        repeat("lettuce-listening", () -> listening.incr("lettuce-listening"));

        Config config = new Config();
        config.useSentinelServers()
                .setMasterName(MASTER)
                .setSentinelAddresses(
                        addresses.stream().map(address -> "redis://" + address).toList());
        RAtomicLong redisson = connect(() -> Redisson.create(config)).getAtomicLong("redisson");
        repeat("redisson", redisson::incrementAndGet);
    }

    /** On a busy machine, the first connection can take longer than the default time-outs. */
    private static <T> T connect(Supplier<T> attempt) {
        for (int failures = 0; ; failures++) {
            try {
                return attempt.get();
            } catch (RuntimeException e) {
                if (failures == MAX_FAILED_STARTS) {
                    throw e;
                }
                System.out.println("failed to connect: " + e);
            }
        }
    }

    private static void repeat(String client, Supplier<Long> write) {
        Runnable once = () -> {
            long began = System.currentTimeMillis();
            try {
                long count = write.get();
                System.out.println("wrote " + client + " " + began + " " + System.currentTimeMillis() + " " + count);
            } catch (RuntimeException e) {
                System.out.println("failed " + client + " " + e);
            }
        };
        Executors.newSingleThreadScheduledExecutor()
                .scheduleWithFixedDelay(once, 0, PAUSE.toMillis(), TimeUnit.MILLISECONDS);
    }
}
