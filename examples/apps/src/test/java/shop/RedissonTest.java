package shop;

import static org.assertj.core.api.Assertions.assertThat;
import static shop.Patience.done;
import static shop.Patience.patiently;
import static shop.Patience.reply;

import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.redisson.Redisson;
import org.redisson.api.RLock;
import org.redisson.api.RMap;
import org.redisson.api.RMapCache;
import org.redisson.api.RMapCacheNative;
import org.redisson.api.RRateLimiter;
import org.redisson.api.RTopic;
import org.redisson.api.RateType;
import org.redisson.api.RedissonClient;
import org.redisson.client.codec.StringCodec;
import org.redisson.config.Config;
import org.redisson.config.ShardedSubscriptionMode;

/**
 * Two programs share objects through Redisson, while a leader is killed. The names have one hash tag, so all objects of a test lose
 * their leader at once.
 */
@ExtendWith(OneCluster.class)
class RedissonTest {
    private static final int SECONDS_OF_LOCK = 12;

    private static RedissonClient first;
    private static RedissonClient second;

    @BeforeAll
    static void connect(Cluster cluster) {
        first = client(cluster);
        second = client(cluster);
    }

    private static RedissonClient client(Cluster cluster) {
        Config config = new Config()
                .setLockWatchdogTimeout(TimeUnit.SECONDS.toMillis(SECONDS_OF_LOCK))
                .setCodec(StringCodec.INSTANCE);
        config.useClusterServers()
                .setScanInterval(1_000) // finds new leaders
                .setShardedSubscriptionMode(ShardedSubscriptionMode.OFF) // does not survive a change of leader
                .setMasterConnectionMinimumIdleSize(4)
                .setNodeAddresses(Stream.of(cluster.nodes().split(","))
                        .map(node -> "redis://" + node)
                        .toList());
        return Redisson.create(config);
    }

    @AfterAll
    static void disconnect() {
        first.shutdown();
        second.shutdown();
    }

    @Test
    void lockHasOneHolder(Cluster cluster) throws Exception {
        RLock report = first.getLock("{locks}:report");
        assertThat(report.tryLock()).isTrue();

        // Threads of both programs wait for another lock. A holder sends a message when it releases the lock.
        AtomicInteger holders = new AtomicInteger();
        AtomicInteger turns = new AtomicInteger();
        ExecutorService workers = Executors.newFixedThreadPool(4);
        List<Future<?>> done = IntStream.range(0, 4)
                .<Future<?>>mapToObj(worker -> workers.submit(() -> {
                    RLock till = (worker % 2 == 0 ? first : second).getLock("{locks}:till");
                    for (int i = 0; i < 25; i++) {
                        done(till::lock);
                        assertThat(holders.incrementAndGet()).isOne();
                        if (turns.incrementAndGet() == 50) {
                            cluster.killLeaderOf("{locks}");
                        }
                        holders.decrementAndGet();
                        release(till);
                    }
                }))
                .toList();
        for (Future<?> worker : done) {
            worker.get(120, TimeUnit.SECONDS);
        }
        workers.shutdown();

        // Redisson extends a lock every 4 seconds, as long as its holder lives.
        long left = reply(report::remainTimeToLive);
        patiently().until(() -> report.remainTimeToLive() > left);
        assertThat(reply(() -> second.getLock("{locks}:report").tryLock())).isFalse();
        release(report);
        assertThat(reply(() -> second.getLock("{locks}:report").tryLock())).isTrue();
    }

    /** Releases a lock. After a lost reply, {@code lock} was repeated, and the thread holds the lock twice. */
    private static void release(RLock lock) {
        patiently().until(() -> {
            if (lock.isHeldByCurrentThread()) {
                lock.unlock();
            }
            return !lock.isHeldByCurrentThread();
        });
    }

    @Test
    void objectsKeepTheirState(Cluster cluster) throws Exception {
        RMap<String, String> stock = first.getMap("{objects}:stock");
        RMapCache<String, String> offers = first.getMapCache("{objects}:offers");
        RMapCacheNative<String, String> codes = first.getMapCacheNative("{objects}:codes");
        RRateLimiter limiter = first.getRateLimiter("{objects}:orders");
        limiter.trySetRate(RateType.OVERALL, 50, Duration.ofHours(1));
        RTopic news = second.getTopic("news");
        Collection<String> received = new ConcurrentLinkedQueue<>();
        news.addListener(String.class, (channel, message) -> received.add(message));

        int permits = 0;
        for (int i = 0; i < 100; i++) {
            if (i == 25) {
                cluster.killLeaderOf("{objects}");
            }
            String item = "item-" + i;
            done(() -> stock.fastPut(item, "in stock"));
            done(() -> offers.fastPut(item, "cheap", item.endsWith("7") ? 3 : 600, TimeUnit.SECONDS));
            done(() -> codes.fastPut(item, "valid", Duration.ofSeconds(item.endsWith("7") ? 3 : 600)));
            permits += reply(limiter::tryAcquire) ? 1 : 0;
        }
        patiently().until(() -> {
            first.getTopic("news").publish("open");
            return received.contains("open");
        });
        assertThat(permits).as("a permit is lost with its reply").isBetween(45, 50);
        assertThat(reply(() -> second.getRateLimiter("{objects}:orders").tryAcquire())).isFalse();
        assertThat(reply(() -> second.getMap("{objects}:stock").readAllKeySet())).hasSize(100);
        RMapCache<String, String> sameOffers = second.getMapCache("{objects}:offers");
        patiently().until(() -> sameOffers.get("item-97") == null);
        assertThat(reply(sameOffers::readAllKeySet)).hasSize(90);
        RMapCacheNative<String, String> sameCodes = second.getMapCacheNative("{objects}:codes");
        patiently().until(() -> sameCodes.get("item-97") == null);
        assertThat(reply(sameCodes::readAllKeySet)).hasSize(90);
        assertThat(reply(() -> sameCodes.remainTimeToLive("item-0"))).isBetween(1L, 600_000L);
    }
}
