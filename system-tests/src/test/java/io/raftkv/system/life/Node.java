package io.raftkv.system.life;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import io.raftkv.cli.Main;
import io.raftkv.system.harness.Processes;
import io.raftkv.system.harness.Run;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.slf4j.LoggerFactory;

/** Runs {@code raftkv node} on a thread of this process. The transcript gets what an operator sees at the default log level. */
final class Node {
    /** The node that has started the present thread, directly or not. */
    private static final InheritableThreadLocal<Node> OF_THREAD = new InheritableThreadLocal<>();

    private static final List<String> SMALL_AND_QUICK = List.of(
            "--shards=2",
            "--io-threads=1",
            "--admin=off",
            "--heartbeatMs=150",
            "--electionMinMs=450",
            "--electionMaxMs=900",
            "--sessionTimeoutMs=6000");

    static {
        AppenderBase<ILoggingEvent> appender = new AppenderBase<>() {
            @Override
            protected void append(ILoggingEvent event) {
                Node node = OF_THREAD.get();
                if (node != null && event.getLevel().isGreaterOrEqual(Level.WARN)) {
                    node.print(event.getLevel() + " " + event.getFormattedMessage());
                }
            }
        };
        appender.start();
        ((Logger) LoggerFactory.getLogger("io.raftkv")).addAppender(appender);
    }

    final Path dir;
    final Ports.OfNode ports;
    private final Transcript transcript;
    private Thread thread;
    private volatile boolean isListening;
    private volatile String lastMessage = "";

    Node(Path dir, Ports.OfNode ports, Transcript transcript) throws IOException {
        this.dir = Files.createDirectories(dir);
        this.ports = ports;
        this.transcript = transcript;
    }

    String address() {
        return "127.0.0.1:" + ports.cluster();
    }

    Path data() {
        return dir.resolve("raftkv-data");
    }

    /** Starts the node, and does not wait. */
    void launch(RedisConf conf, List<String> options) throws IOException {
        List<String> line = new ArrayList<>(
                List.of("node", conf.writeTo(dir).toString(), "--port=" + ports.plain(), "--address=" + address()));
        line.addAll(SMALL_AND_QUICK);
        line.addAll(options);
        isListening = false;
        thread = new Thread(() -> run(line), "node-" + ports.cluster());
        thread.start();
    }

    private void run(List<String> line) {
        OF_THREAD.set(this);
        ByteArrayOutputStream lines = new ByteArrayOutputStream() {
            @Override
            public synchronized void flush() {
                String text = toString(UTF_8);
                if (text.endsWith("\n")) {
                    reset();
                    print(text.strip());
                }
            }
        };
        try (PrintStream output = new PrintStream(lines, true, UTF_8)) {
            Main.run(line.toArray(String[]::new), InputStream.nullInputStream(), output, output);
        }
    }

    private void print(String message) {
        transcript.message(dir.getFileName().toString(), message);
        lastMessage = message;
        if (message.startsWith("listening on")) {
            isListening = true;
        }
    }

    /** Returns whether the port is open. Fails if the node has ended. */
    boolean isListening() {
        assertThat(thread.isAlive())
                .withFailMessage("the node has ended: %s", lastMessage)
                .isTrue();
        return isListening;
    }

    Run ctl(String line) {
        return Run.with(line + "\n", "ctl", "--config=" + data().resolve("client.yaml"));
    }

    /** Stops nodes side by side, as SIGTERM does. */
    static void stop(List<Node> nodes) {
        List<Thread> threads = nodes.stream()
                .filter(node -> node.thread != null)
                .map(node -> node.thread)
                .toList();
        threads.forEach(Thread::interrupt);
        Processes.patiently().until(() -> threads.stream().noneMatch(Thread::isAlive));
    }
}
