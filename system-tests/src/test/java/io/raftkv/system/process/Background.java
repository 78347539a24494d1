package io.raftkv.system.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.cli.Main;
import io.raftkv.system.harness.Processes;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.FutureTask;

/** A command that runs on a thread of the test. {@link #close} interrupts it. */
final class Background implements AutoCloseable {
    private final ByteArrayOutputStream output = new ByteArrayOutputStream();
    private final FutureTask<Integer> code;
    private final Thread thread;

    /** @param reactions each runs on the thread that prints a message with this text, so the command waits for it */
    Background(Map<String, Runnable> reactions, String... arguments) {
        PrintStream out = new PrintStream(output, true, StandardCharsets.UTF_8) {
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
        code = new FutureTask<>(() -> Main.run(arguments, InputStream.nullInputStream(), out, out));
        thread = new Thread(code, "raftkv " + arguments[0]);
        thread.start();
    }

    /** Returns both streams. */
    String output() {
        return output.toString(StandardCharsets.UTF_8);
    }

    /** Waits until the command has printed a text. */
    Background await(String text) {
        Processes.patiently().until(() -> output().contains(text) || code.isDone());
        assertThat(output()).contains(text);
        return this;
    }

    /** Waits for the end, which must have this exit code. Returns the output. */
    String ended(int expected) throws Exception {
        Processes.patiently().untilAsserted(() -> assertThat(code).as(output()).isDone());
        assertThat(code.get()).as(output()).isEqualTo(expected);
        return output();
    }

    @Override
    public void close() {
        thread.interrupt();
        Processes.patiently().pollDelay(Duration.ZERO).until(code::isDone);
    }
}
