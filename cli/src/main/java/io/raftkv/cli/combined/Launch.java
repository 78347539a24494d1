package io.raftkv.cli.combined;

import io.raftkv.cli.conf.ConfArguments;
import io.raftkv.cli.conf.Directive;
import io.raftkv.cli.console.Console;
import io.raftkv.config.StorageEngine;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import java.util.zip.DeflaterOutputStream;
import java.util.zip.InflaterInputStream;

/**
 * The other end of bin/node.sh. The script needs some settings before the JVM of a node starts, and a pipe can be read only once. So a first
 * JVM reads all directives, and prints variables for the script. The node takes its directives from these.
 *
 * <p>Threads: any.
 */
record Launch(Console console) {
    /** The first argument of the first JVM. */
    static final String OPTION = "--for-launcher";

    private static final String DIRECTIVES = "raftkv_directives_";

    /** Linux allows 128 KiB for one variable. */
    private static final int PART_CHARS = 100_000;

    /** It usually allows 2 MiB for all variables and arguments. */
    private static final int MAX_CHARS = 18 * PART_CHARS;

    /** Returns whether the program was called as {@code redis-server} or {@code valkey-server}. */
    boolean isRedisServer() {
        return console.environment().apply("raftkv_as_redis") != null;
    }

    /** Reads all sources, and prints a line {@code name=value} for each variable. */
    void printVariables(List<String> arguments) throws IOException {
        List<Directive> directives = ConfArguments.read(arguments);
        NodeSettings settings = new NodeSettings(directives);
        memoryVariables(settings).forEach(console.out()::println);
        ProcessSettings process = ProcessSettings.of(settings, console);
        if (process.isDaemon()) {
            console.out().println("raftkv_daemon_output=" + Objects.toString(process.logFile(), "/dev/null"));
        }
        passOn(directives);
    }

    /** The same for {@link StartCheck}, which gets the heap of a start, and reports the wrong directives itself. */
    void printVariablesOfCheck(List<String> arguments) throws IOException {
        List<Directive> directives = ConfArguments.read(arguments);
        StartCheck.withoutRefused(directives, Launch::memoryVariables, refused -> {})
                .forEach(console.out()::println);
        passOn(directives);
    }

    private static List<String> memoryVariables(NodeSettings settings) {
        return List.of(
                "raftkv_needed_mib=" + (MachineLimits.neededHeapBytes(settings) >> 20),
                "raftkv_has_rocksdb="
                        + (settings.server().get("engine", StorageEngine.class) == StorageEngine.ROCKSDB));
    }

    private void passOn(List<Directive> directives) throws IOException {
        String text = encode(directives);
        if (text.length() > MAX_CHARS) {
            throw new IllegalArgumentException("the configuration is too large; move its users to an aclfile");
        }
        for (int at = 0; at < text.length(); at += PART_CHARS) {
            console.out()
                    .println(DIRECTIVES + at / PART_CHARS + "="
                            + text.substring(at, Math.min(text.length(), at + PART_CHARS)));
        }
    }

    /** Returns the directives that the first JVM has read. If there was none, reads them. */
    List<Directive> directives(List<String> arguments) throws IOException {
        String text = Stream.iterate(0, part -> part + 1)
                .map(part -> Objects.requireNonNullElse(console.environment().apply(DIRECTIVES + part), ""))
                .takeWhile(part -> !part.isEmpty())
                .collect(Collectors.joining());
        return text.isEmpty() ? ConfArguments.read(arguments) : decode(text);
    }

    /** Lets the script of a daemon return with success. Closing a standard stream points it to /dev/null. */
    static void detach() throws IOException {
        System.in.close();
        try (OutputStream script = new FileOutputStream(FileDescriptor.err)) {
            script.write("raftkv_detached\n".getBytes(StandardCharsets.US_ASCII));
        }
    }

    private static String encode(List<Directive> directives) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (DataOutputStream out = new DataOutputStream(new DeflaterOutputStream(bytes))) {
            out.writeInt(directives.size());
            for (Directive directive : directives) {
                out.writeUTF(directive.name());
                out.writeUTF(Objects.toString(directive.file(), ""));
                out.writeInt(directive.line());
                out.writeInt(directive.values().size());
                for (String value : directive.values()) {
                    byte[] utf8 = value.getBytes(StandardCharsets.UTF_8);
                    out.writeInt(utf8.length);
                    out.write(utf8);
                }
            }
        }
        return Base64.getEncoder().encodeToString(bytes.toByteArray());
    }

    private static List<Directive> decode(String text) throws IOException {
        List<Directive> directives = new ArrayList<>();
        byte[] bytes = Base64.getDecoder().decode(text);
        try (DataInputStream in = new DataInputStream(new InflaterInputStream(new ByteArrayInputStream(bytes)))) {
            for (int left = in.readInt(); left > 0; left--) {
                String name = in.readUTF();
                String file = in.readUTF();
                int line = in.readInt();
                String[] values = new String[in.readInt()];
                for (int i = 0; i < values.length; i++) {
                    values[i] = new String(in.readNBytes(in.readInt()), StandardCharsets.UTF_8);
                }
                directives.add(new Directive(name, List.of(values), file.isEmpty() ? null : Path.of(file), line));
            }
        }
        return directives;
    }
}
