package shop;

import static org.assertj.core.api.Assertions.assertThat;
import static shop.Patience.done;
import static shop.Patience.patiently;
import static shop.Patience.reply;

import com.sun.net.httpserver.HttpServer;
import io.github.bucket4j.Bucket;
import io.github.bucket4j.BucketConfiguration;
import io.github.bucket4j.redis.lettuce.Bucket4jLettuce;
import io.lettuce.core.cluster.RedisClusterClient;
import java.net.CookieManager;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.LockProvider;
import net.javacrumbs.shedlock.core.SimpleLock;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.web.server.servlet.context.ServletWebServerApplicationContext;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;

/**
 * Runs each application on one cluster, and kills a leader while the application works. A user repeats a request that
 * fails. What was acknowledged must be there at the end.
 */
@ExtendWith(OneCluster.class)
class ApplicationsTest {
    private static final Duration LONG = Duration.ofMinutes(10);

    private static Cluster cluster;
    /** Two instances of the same web application, as behind a load balancer. */
    private static final List<ConfigurableApplicationContext> shops = new ArrayList<>();

    @BeforeAll
    static void start(Cluster started) {
        cluster = started;
        for (int i = 0; i < 2; i++) {
            shops.add(SpringApplication.run(
                    Shop.class,
                    "--server.port=0",
                    "--spring.main.banner-mode=off",
                    "--logging.level.root=OFF", // The users see the errors.
                    "--spring.data.redis.cluster.nodes=" + cluster.nodes()));
        }
    }

    @AfterAll
    static void stop() {
        shops.forEach(ConfigurableApplicationContext::close);
    }

    // ------------------------------------------------------------------------------------------------- Spring Session

    @Test
    void springSessionKeepsCarts() throws Exception {
        List<Browser> browsers =
                IntStream.range(0, 20).mapToObj(i -> new Browser()).toList();
        List<String> expected = new ArrayList<>();
        for (int round = 0; round < 6; round++) {
            if (round == 2) {
                cluster.killLeaderOf(
                        "spring:session:sessions:" + browsers.get(0).sessionId());
            }
            String item = "item-" + round;
            expected.add(item);
            for (int i = 0; i < browsers.size(); i++) {
                assertThat(browsers.get(i).post(i + round, "/cart/" + item)).isEqualTo(json(expected));
            }
        }
        for (Browser browser : browsers) {
            String before = browser.sessionId();
            browser.post(0, "/login");
            assertThat(browser.sessionId()).isNotEqualTo(before);
            assertThat(browser.get(1, "/cart")).isEqualTo(json(expected));
        }
        Browser idle = browsers.get(0);
        idle.post(0, "/idle/1");
        String key = "spring:session:sessions:" + idle.sessionId();
        patiently().until(() -> !cluster.exists(key)); // A request would keep the session alive.
        assertThat(idle.get(1, "/cart")).isEqualTo("[]");
        assertThat(browsers.get(1).get(1, "/cart")).isEqualTo(json(expected));
    }

    private static String json(List<String> items) {
        return "[\"" + String.join("\",\"", items) + "\"]";
    }

    // --------------------------------------------------------------------------------------------------- Spring Cache

    @Test
    void springCacheKeepsPrices() throws Exception {
        Browser browser = new Browser();
        for (int item = 0; item < 100; item++) {
            assertThat(browser.get(0, "/price/" + item)).isEqualTo(String.valueOf(item * 100 + 99));
        }
        int looked = lookups();
        cluster.killLeaderOf("prices::0");
        for (int item = 0; item < 100; item++) {
            assertThat(browser.get(item, "/price/" + item)).isEqualTo(String.valueOf(item * 100 + 99));
        }
        assertThat(lookups()).as("all prices are cached").isEqualTo(looked);
        // The client sends KEYS to each server that it believes to be up. It misses a shard that changes its leader meanwhile.
        cluster.repair();
        cluster.awaitLeaders();
        lettuce(shops.get(0)).refreshPartitions();
        browser.send(0, "DELETE", "/prices");
        for (int item = 0; item < 100; item++) {
            browser.get(1, "/price/" + item);
        }
        assertThat(lookups()).as("no price was cached").isEqualTo(looked + 100);
    }

    private static RedisClusterClient lettuce(ConfigurableApplicationContext shop) {
        return (RedisClusterClient) shop.getBean(LettuceConnectionFactory.class).getRequiredNativeClient();
    }

    private static int lookups() {
        return shops.stream()
                .mapToInt(shop -> shop.getBean(Shop.PriceList.class).lookups())
                .sum();
    }

    // ------------------------------------------------------------------------------------------------------- ShedLock

    @Test
    void shedLockHasOneHolder() throws Exception {
        LockProvider first = shops.get(0).getBean(LockProvider.class);
        LockProvider second = shops.get(1).getBean(LockProvider.class);
        SimpleLock held = lock(first, LONG).orElseThrow();
        assertThat(lock(second, LONG)).isEmpty();
        cluster.killLeaderOf("job-lock:default:report");
        for (int i = 0; i < 50; i++) {
            Optional<SimpleLock> other = reply(() -> lock(second, LONG));
            assertThat(other).isEmpty();
        }
        done(held::unlock);
        assertThat(lock(second, Duration.ofSeconds(5))).isPresent();
        assertThat(lock(first, LONG)).isEmpty();
        // The second instance never unlocks, as if it had crashed.
        patiently().until(() -> lock(first, LONG).isPresent());
    }

    /** Locks a job, for at most the given time. */
    private static Optional<SimpleLock> lock(LockProvider provider, Duration atMost) {
        return provider.lock(new LockConfiguration(Instant.now(), "report", atMost, Duration.ZERO));
    }

    // ------------------------------------------------------------------------------------------------------- bucket4j

    @Test
    void bucket4jGivesNoTokenTwice() throws Exception {
        List<Bucket> buckets = shops.stream().map(ApplicationsTest::bucket).toList();
        int tokens = 0;
        for (int i = 0; i < 300; i++) {
            if (i == 100) {
                cluster.killLeaderOf("orders");
            }
            Bucket bucket = buckets.get(i % buckets.size());
            tokens += reply(() -> bucket.tryConsume(1)) ? 1 : 0;
        }
        assertThat(tokens).as("a token is lost with its reply").isBetween(195, 200);
    }

    /** Returns a bucket of 200 tokens for a day, which all instances share. */
    private static Bucket bucket(ConfigurableApplicationContext shop) {
        BucketConfiguration limit = BucketConfiguration.builder()
                .addLimit(bandwidth -> bandwidth.capacity(200).refillIntervally(200, Duration.ofDays(1)))
                .build();
        return Bucket4jLettuce.casBasedBuilder(lettuce(shop))
                .build()
                .builder()
                .build("orders".getBytes(StandardCharsets.UTF_8), () -> limit);
    }

    // ------------------------------------------------------------------------------------- programs in other languages

    @Test
    void connectRedisKeepsCarts() throws Exception {
        runProgram(Path.of("node"), "node_modules", "node", "cart.js");
    }

    @Test
    void redisPyLosesNothing() throws Exception {
        runProgram(Path.of("python"), "../target/redis-py", "python3", "work.py");
    }

    @Test
    void redisPyWorkersLoseNoJob() throws Exception {
        runProgram(Path.of("python"), "../target/redis-py", "python3", "workers.py");
    }

    @Test
    void bullMqLosesNoJob() throws Exception {
        runProgram(Path.of("node"), "node_modules", "node", "queue.js");
    }

    @Test
    void socketIoConnectsServers() throws Exception {
        runProgram(Path.of("node"), "node_modules", "node", "chat.js");
    }

    /**
     * Runs a program, which finds the servers in {@code NODES}. It requests {@code KILL_LEADER_OF} with a key to have the
     * leader of its shard killed.
     */
    private static void runProgram(Path project, String packages, String... command) throws Exception {
        assertThat(project.resolve(packages)).as("installed by ./run").isDirectory();
        HttpServer control = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        control.createContext("/", exchange -> {
            cluster.killLeaderOf(exchange.getRequestURI().getPath().substring(1));
            exchange.sendResponseHeaders(204, -1);
            exchange.close();
        });
        control.start();
        ProcessBuilder builder = new ProcessBuilder(command).directory(project.toFile());
        builder.environment().put("PYTHONPATH", packages);
        builder.environment().put("NODES", cluster.nodes());
        builder.environment()
                .put(
                        "KILL_LEADER_OF",
                        "http://127.0.0.1:" + control.getAddress().getPort() + "/");
        Path output = Path.of("target", command[command.length - 1] + ".log");
        Process program =
                builder.redirectErrorStream(true).redirectOutput(output.toFile()).start();
        try {
            boolean hasEnded = program.waitFor(3, TimeUnit.MINUTES);
            String text = Files.readString(output);
            assertThat(hasEnded).as("the program ends; its output:%n%s", text).isTrue();
            assertThat(program.exitValue()).as("the exit code; the output:%n%s", text).isZero();
            System.out.print(text);
        } finally {
            program.destroyForcibly();
            control.stop(0);
        }
    }

    /** A user with cookies, whose requests go to any instance. */
    private static final class Browser {
        private final CookieManager cookies = new CookieManager();
        private final HttpClient http =
                HttpClient.newBuilder().cookieHandler(cookies).build();

        String get(int instance, String path) throws Exception {
            return send(instance, "GET", path);
        }

        String post(int instance, String path) throws Exception {
            return send(instance, "POST", path);
        }

        /** Repeats the request until it succeeds. */
        String send(int instance, String method, String path) throws Exception {
            int port = ((ServletWebServerApplicationContext) shops.get(instance % shops.size()))
                    .getWebServer()
                    .getPort();
            HttpRequest request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path))
                    .method(method, HttpRequest.BodyPublishers.noBody())
                    .build();
            return patiently()
                    .until(
                            () -> http.send(request, HttpResponse.BodyHandlers.ofString()),
                            response -> response.statusCode() == 200)
                    .body();
        }

        String sessionId() {
            String cookie = cookies.getCookieStore().getCookies().get(0).getValue();
            return new String(Base64.getDecoder().decode(cookie), StandardCharsets.UTF_8);
        }
    }
}
