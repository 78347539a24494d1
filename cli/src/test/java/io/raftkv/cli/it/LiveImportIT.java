package io.raftkv.cli.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.netty.channel.EventLoopGroup;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.raftkv.net.SocketIo;
import io.raftkv.resp.RespClient;
import io.raftkv.testkit.FreePorts;
import io.raftkv.testkit.Patience;
import io.raftkv.testkit.Tools;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Imports a running Redis, while applications write to it and the import is killed. */
@Timeout(value = 5, unit = TimeUnit.MINUTES)
@Tag("full")
class LiveImportIT {
    /** Changes keys of all types in two databases. Some keys live for a short time, which is prolonged again and again. */
    private static final String WRITES = """
            math.randomseed(tonumber(ARGV[1]))
            for i = 1, 20 do
              local k = math.random(1, 100)
              redis.call('SELECT', k % 2)
              redis.call('INCR', 'number:' .. k)
              redis.call('RPUSH', 'list:' .. k, i, ARGV[1])
              redis.call('LPOP', 'list:' .. k)
              redis.call('HINCRBYFLOAT', 'hash:' .. k, 'field' .. i % 5, 0.1)
              redis.call('ZINCRBY', 'zset:' .. k, 1.5, 'member' .. i % 5)
              redis.call('SADD', 'set:' .. k, i)
              redis.call('SPOP', 'set:' .. k)
              redis.call('XADD', 'stream:' .. k, 'MAXLEN', 20, '*', 'field', i)
              redis.call('SETNX', 'session:' .. k, ARGV[1])
              redis.call('PEXPIRE', 'session:' .. k, 3000)
              redis.call('SET', 'short:' .. k, i, 'PX', 30)
            end
            for k = 1, 100 do
              redis.call('SELECT', k % 2)
              redis.call('PEXPIRE', 'session:' .. k, 3000)
            end""";

    private static final String KEEP_SESSIONS =
            "for k = 1, 100 do redis.call('SELECT', k % 2) redis.call('PERSIST', 'session:' .. k) end";

    @TempDir
    Path folder;

    private final EventLoopGroup loops = SocketIo.newLoops(1, new DefaultThreadFactory("test-loop", true));

    @AfterEach
    void close() {
        loops.shutdownGracefully(0, 1, TimeUnit.SECONDS).syncUninterruptibly();
    }

    /** A redis-server that loads the file {@code dump.rdb} of its folder. */
    private final class Redis implements AutoCloseable {
        final int port = FreePorts.next();
        private final Process process;

        Redis(Path data) throws IOException {
            process = new ProcessBuilder(List.of(
                            "redis-server",
                            "--port",
                            String.valueOf(port),
                            "--bind",
                            "127.0.0.1",
                            "--dir",
                            data.toString(),
                            "--save",
                            "",
                            "--repl-diskless-sync-delay",
                            "0",
                            "--repl-backlog-size",
                            "100mb",
                            "--enable-debug-command",
                            "yes"))
                    .redirectOutput(data.resolve("redis.log").toFile())
                    .start();
            await().ignoreExceptions().until(() -> {
                String reply = call("DEBUG", "DIGEST");
                return reply.matches("[0-9a-f]{40}");
            });
        }

        String call(String... command) throws Exception {
            try (RespClient client =
                    Patience.get(RespClient.connect(loops, "127.0.0.1", port, RespClient.Options.DEFAULT))) {
                return Patience.get(client.send(command)).toString().replaceAll("Simple\\[text=(.*)]", "$1");
            }
        }

        @Override
        public void close() {
            process.destroy();
            process.onExit().join();
        }
    }

    @Test
    void importsEveryWriteOnceAlthoughItIsKilled() throws Exception {
        Tools.requireRedis();
        Path spool = folder.resolve("spool");
        try (Redis redis = new Redis(Files.createDirectory(folder.resolve("redis")));
                Processes cluster = new Processes(folder, 1, 1, 2)) {
            cluster.startCoordinators();
            cluster.awaitCoordinator();
            cluster.ctl("join 1 " + Processes.addresses(cluster.serverPorts()));
            cluster.startServers();
            cluster.awaitShards();
            AtomicBoolean stops = new AtomicBoolean();
            Thread application = new Thread(() -> write(redis, stops), "application");
            application.start();
            String[] arguments = {
                "import",
                "--from",
                "127.0.0.1:" + redis.port,
                "--spool",
                spool.toString(),
                "--coordinators",
                cluster.coordinators()
            };
            for (int i = 0; i < 3; i++) {
                Path log = folder.resolve("import" + i + ".log");
                Process running = Build.PRESENT.start(log, "-XX:TieredStopAtLevel=1", with(arguments, "--follow"));
                await().atMost(90, TimeUnit.SECONDS)
                        .untilAsserted(() -> assertThat(log).content().contains(" writes imported"));
                running.destroyForcibly().waitFor();
                TimeUnit.SECONDS.sleep(4); // Longer than a session lives without its prolongations.
            }
            stops.set(true);
            application.join();
            redis.call("EVAL", KEEP_SESSIONS, "0");

            Processes.Result end = Processes.run("", arguments);
            assertThat(end.code()).as(end.err()).isZero();
            assertThat(end.out()).startsWith("imported everything from 127.0.0.1:" + redis.port);
            assertThat(spool).doesNotExist();
            assertThat(digestOf(cluster, "followed")).isEqualTo(redis.call("DEBUG", "DIGEST"));

            redis.call("FLUSHALL"); // The next import has to delete these keys in the cluster too.
            redis.call("SET", "only", "one");
            Processes.Result scan = Processes.run("", with(arguments, "--scan", "--replace"));
            assertThat(scan.code()).as(scan.err()).isZero();
            assertThat(digestOf(cluster, "scanned")).isEqualTo(redis.call("DEBUG", "DIGEST"));
        }
    }

    private static String[] with(String[] arguments, String... more) {
        return Stream.of(arguments, more).flatMap(Arrays::stream).toArray(String[]::new);
    }

    private static void write(Redis redis, AtomicBoolean stops) {
        try {
            for (int i = 0; !stops.get(); i++) {
                redis.call("EVAL", WRITES, "0", String.valueOf(i));
                TimeUnit.MILLISECONDS.sleep(200);
            }
        } catch (Exception e) {
            throw new IllegalStateException(e);
        }
    }

    /** Returns the digest that Redis computes for the exported databases. */
    private String digestOf(Processes cluster, String name) throws Exception {
        Path exported = Files.createDirectory(folder.resolve(name));
        Processes.Result result = Processes.run(
                "",
                "export",
                "--plain",
                exported.resolve("dump.rdb").toString(),
                "--coordinators",
                cluster.coordinators());
        assertThat(result.code()).as(result.err()).isZero();
        try (Redis redis = new Redis(exported)) {
            return redis.call("DEBUG", "DIGEST");
        }
    }
}
