package io.raftkv.system.tools;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.callback.ClientConfig;
import io.raftkv.cli.Main;
import io.raftkv.cli.console.Console;
import io.raftkv.config.HostPort;
import io.raftkv.resp.RespValue;
import io.raftkv.system.harness.Run;
import io.raftkv.system.harness.TestCluster;
import io.raftkv.transfer.ClusterServers;
import io.raftkv.transfer.ServerLink;
import io.raftkv.transfer.text.ArgumentSplitter;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Map;
import java.util.stream.Stream;

/** A coordinator, and two groups of one server each with four shards, in the process of the test. */
final class LocalServers implements AutoCloseable {
    final ClusterServers cluster;
    private final TestCluster servers;

    /** @param layout the setting {@code databases} of the coordinator */
    LocalServers(Path data, String layout, Map<String, Object> settings) throws Exception {
        servers = new TestCluster(data, 2)
                .startCoordinator(4, Map.of("databases", layout))
                .set("engine", "memory");
        settings.forEach(servers::set);
        servers.startAll().joinInGroupsOf(1);
        ok("wait");
        cluster = new ClusterServers(config());
    }

    ClientConfig config() {
        return servers.clientConfig();
    }

    /** A connection that takes commands as redis-cli does. */
    record Client(ServerLink link) implements AutoCloseable {
        RespValue ask(String line) {
            byte[][] words = ArgumentSplitter.split(line.getBytes(StandardCharsets.UTF_8))
                    .toArray(byte[][]::new);
            try {
                return link.replyTo(link.send(words));
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        /** Returns the last reply. None may be an error. */
        RespValue call(String... lines) {
            RespValue reply = RespValue.nil();
            for (String line : lines) {
                reply = ask(line);
                assertThat(reply.isError()).as("%.100s: %s", line, reply).isFalse();
            }
            return reply;
        }

        @Override
        public void close() {
            link.close();
        }
    }

    Client plain(int server, int database) throws IOException {
        Client client = connect(servers.plain(server));
        client.call("SELECT " + database);
        return client;
    }

    /** Returns a client of the cluster port that reaches all keys. */
    Client clusterPort() throws IOException {
        Client client = connect(servers.address(0));
        client.call("RKV.ACROSS");
        return client;
    }

    private Client connect(HostPort address) throws IOException {
        return new Client(ServerLink.connect(cluster.loops(), address, ServerLink.OPTIONS));
    }

    String ok(String line) {
        return ctl(line).succeeded().strip();
    }

    Run ctl(String line) {
        return ctl(line, Map.of());
    }

    /** @param reactions each runs on the thread that prints a message with this text, so the command waits for it */
    Run ctl(String line, Map<String, Runnable> reactions) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        ByteArrayOutputStream err = new ByteArrayOutputStream();
        PrintStream messages = new PrintStream(err, true, StandardCharsets.UTF_8) {
            @Override
            public void println(String message) {
                super.println(message);
                reactions.forEach((text, reaction) -> {
                    if (message.contains(text)) {
                        reaction.run();
                    }
                });
            }
        };
        String[] args = Stream.concat(
                        Stream.of(
                                "ctl",
                                "--coordinators",
                                servers.coordinator().address().toString(),
                                "--timeout",
                                "60s"),
                        Stream.of(line.split(" ")))
                .toArray(String[]::new);
        int code = Main.run(
                args,
                Console.of(
                        InputStream.nullInputStream(), new PrintStream(out, true, StandardCharsets.UTF_8), messages));
        return new Run(code, out.toString(StandardCharsets.UTF_8), err.toString(StandardCharsets.UTF_8));
    }

    @Override
    public void close() throws IOException {
        cluster.close();
        servers.close();
    }
}
