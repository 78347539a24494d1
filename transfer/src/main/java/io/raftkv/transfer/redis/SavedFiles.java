package io.raftkv.transfer.redis;

import io.raftkv.rdb.RdbException;
import io.raftkv.rdb.RdbReader;
import io.raftkv.transfer.RdbFiles;
import io.raftkv.transfer.ServerLink;
import io.raftkv.transfer.Source;
import io.raftkv.transfer.text.ArgumentSplitter;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What Redis has saved: an RDB file, an append-only file, or the folder with such files that Redis writes since 7.0. The first file may begin
 * with a snapshot. The rest are commands.
 *
 * <p>Threads: one.
 */
public final class SavedFiles {
    private static final String MANIFEST = ".manifest";
    private static final int SAMPLE_BYTES = 64 << 10;

    private final Path path;
    private final List<Path> files;
    /** The bytes of the first file before its commands. Known when the snapshot was read. */
    private long snapshotBytes;

    private SavedFiles(Path path, List<Path> files) {
        this.path = path;
        this.files = files;
    }

    public static SavedFiles of(Path path) throws IOException {
        String name = String.valueOf(path.getFileName());
        if (!Files.exists(path)) {
            throw new IllegalArgumentException(path + " does not exist");
        } else if (Files.isDirectory(path)) {
            return new SavedFiles(path, filesOf(manifestIn(path)));
        } else if (!Files.isRegularFile(path)) {
            throw new IllegalArgumentException(path + " is no file");
        } else if (name.matches(".*\\.\\d+\\.incr\\.aof")) {
            throw new IllegalArgumentException(
                    path + " has only the latest writes; name its folder, which has all data");
        }
        return new SavedFiles(path, name.endsWith(MANIFEST) ? filesOf(path) : List.of(path));
    }

    private static Path manifestIn(Path folder) throws IOException {
        try (Stream<Path> all = Files.list(folder)) {
            List<Path> manifests = all.filter(file -> file.toString().endsWith(MANIFEST))
                    .filter(file -> !file.getFileName().toString().startsWith("temp-"))
                    .toList();
            if (manifests.size() != 1) {
                throw new IllegalArgumentException(
                        folder + " has " + manifests.size() + " files *" + MANIFEST
                                + "; name an RDB file, an append-only file, or the folder appendonlydir. For a backup of RaftKV, use raftkv restore");
            }
            return manifests.get(0);
        }
    }

    /** Each line has pairs of words. The type is b for the base, i for the files that follow it, and h for outdated ones. */
    private static List<Path> filesOf(Path manifest) throws IOException {
        List<Path> files = new ArrayList<>();
        for (String line :
                Files.readString(manifest, StandardCharsets.ISO_8859_1).split("\r?\n")) {
            if (line.isBlank() || line.startsWith("#")) {
                continue;
            }
            List<byte[]> words = ArgumentSplitter.split(line.getBytes(StandardCharsets.ISO_8859_1));
            Map<String, String> fields = new HashMap<>();
            for (int i = 0; i + 1 < words.size(); i += 2) {
                fields.put(
                        new String(words.get(i), StandardCharsets.UTF_8),
                        new String(words.get(i + 1), StandardCharsets.UTF_8));
            }
            String name = fields.getOrDefault("file", "/");
            String type = fields.getOrDefault("type", "");
            if (name.contains("/") || !type.matches("[bih]")) {
                throw new IOException(manifest + " is damaged at the line " + ServerLink.shown(ServerLink.word(line)));
            } else if (!type.equals("h")) {
                files.add(type.equals("b") ? 0 : files.size(), manifest.resolveSibling(name));
                if (!Files.isRegularFile(manifest.resolveSibling(name))) {
                    throw new IOException(manifest + " names the file " + name + ", which is missing");
                }
            }
        }
        if (files.isEmpty()) {
            throw new IOException(manifest + " names no file");
        }
        return files;
    }

    /** Returns a text that changes when Redis writes to the files, and stays when they are copied. */
    public String fingerprint() throws IOException {
        ByteArrayOutputStream samples = new ByteArrayOutputStream();
        for (Path file : files) {
            // A snapshot begins with its time, and ends with its checksum. Commands are only appended.
            try (FileChannel channel = FileChannel.open(file)) {
                InputStream in = Channels.newInputStream(channel);
                samples.writeBytes(ServerLink.word(channel.size()));
                samples.writeBytes(in.readNBytes(SAMPLE_BYTES));
                channel.position(Math.max(0, channel.size() - SAMPLE_BYTES));
                samples.writeBytes(in.readNBytes(SAMPLE_BYTES));
            }
        }
        return UUID.nameUUIDFromBytes(samples.toByteArray()).toString();
    }

    /** Returns a field from the head of the snapshot; null if there is no such field, or no readable head. */
    public @Nullable String fact(String name) throws IOException {
        try (InputStream in = Files.newInputStream(files.get(0))) {
            return RdbReader.setting(in, name);
        } catch (RdbException damaged) {
            return null; // An import reports the damage.
        }
    }

    String name() {
        return path.toString();
    }

    /** Returns the snapshot, which is empty if the first file has none. */
    Source snapshot() throws IOException {
        Path first = files.get(0);
        long bytes = Files.size(first);
        try (InputStream in = Files.newInputStream(first)) {
            int head = in.read();
            boolean hasOnlyCommands =
                    head == '*' || head == '#' || head < 0 && first.toString().endsWith(".aof");
            return new RdbFiles(
                    name(),
                    hasOnlyCommands
                            ? List.of()
                            : List.of(new RdbFiles.File(
                                    first.toString(),
                                    bytes,
                                    () -> Files.newInputStream(first),
                                    rest -> snapshotBytes = bytes - rest)));
        }
    }

    /** The commands in the bytes {@code [from, to)} of a file. */
    record Commands(Path file, long from, long to) {}

    /** Returns the commands behind the snapshot, which must have been read. */
    List<Commands> commands() throws IOException {
        List<Commands> all = new ArrayList<>();
        for (int i = 0; i < files.size(); i++) {
            Commands some = new Commands(files.get(i), i == 0 ? snapshotBytes : 0, Files.size(files.get(i)));
            if (some.from < some.to) {
                all.add(some);
            }
        }
        return all;
    }
}
