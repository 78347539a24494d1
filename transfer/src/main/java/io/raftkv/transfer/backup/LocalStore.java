package io.raftkv.transfer.backup;

import io.raftkv.transfer.file.WholeFile;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A folder on this machine. A complete draft is the file itself.
 *
 * <p>Threads: one.
 */
public record LocalStore(Path folder) implements BackupStore {
    @Override
    public String location(String name) {
        return folder.resolve(name).toString();
    }

    @Override
    public BackupStore child(String name) {
        return new LocalStore(folder.resolve(name));
    }

    private List<Path> entries() throws IOException {
        if (!Files.exists(folder)) {
            return List.of();
        } else if (!Files.isDirectory(folder)) {
            throw new IllegalArgumentException(folder + " is a file, and a backup is a folder");
        }
        try (Stream<Path> entries = Files.list(folder)) {
            return entries.toList();
        }
    }

    @Override
    public SortedSet<String> children() throws IOException {
        return entries().stream()
                .filter(Files::isDirectory)
                .map(child -> child.getFileName().toString())
                .collect(Collectors.toCollection(TreeSet::new));
    }

    @Override
    public SortedMap<String, Long> files() throws IOException {
        SortedMap<String, Long> files = new TreeMap<>();
        for (Path file : entries()) {
            if (!Files.isDirectory(file) && !file.toString().endsWith(".tmp")) {
                try {
                    files.put(file.getFileName().toString(), Files.size(file));
                } catch (NoSuchFileException deleted) {
                    // It has expired meanwhile.
                }
            }
        }
        return files;
    }

    @Override
    public InputStream open(String name) throws IOException {
        return Files.newInputStream(folder.resolve(name));
    }

    @Override
    public Path draft(String name) throws IOException {
        WholeFile.createFolder(folder);
        return folder.resolve(name);
    }

    @Override
    public void put(String name) {
        // It was synced when it got its name.
    }

    @Override
    public void delete(Predicate<String> names) throws IOException {
        for (Path file : entries()) {
            if (names.test(file.getFileName().toString().replaceFirst("\\.tmp$", ""))) {
                Files.deleteIfExists(file);
            }
        }
        WholeFile.deleteIfEmpty(folder);
    }

    @Override
    public void close() {}
}
