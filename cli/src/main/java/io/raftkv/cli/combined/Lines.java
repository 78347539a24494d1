package io.raftkv.cli.combined;

import io.raftkv.transfer.file.WholeFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Lines of a node's configuration that concern the whole cluster: its users, or its settings. The data folder records the lines of the last
 * start. Only an edit since then goes to the cluster, so an unchanged line undoes neither a command nor the edit of another node.
 *
 * <p>Threads: immutable.
 *
 * @param byName in a normal form, so that another spelling is no edit
 */
record Lines(SortedMap<String, String> byName) {
    static final Lines NONE = new Lines(new TreeMap<>());

    /** Reads a record; null if there is none. */
    static @Nullable Lines load(Path file) throws IOException {
        if (!Files.exists(file)) {
            return null;
        }
        SortedMap<String, String> lines = new TreeMap<>();
        for (String line : Files.readAllLines(file)) {
            String[] nameAndText = line.split(" ", 2);
            lines.put(nameAndText[0], nameAndText.length < 2 ? "" : nameAndText[1]);
        }
        return new Lines(lines);
    }

    /** Makes these lines the record. Must follow the change in the cluster, which is repeated after a crash. */
    void store(Path file) throws IOException {
        if (!equals(load(file))) {
            WholeFile.write(
                    file,
                    byName.entrySet().stream()
                            .map(line -> line.getKey() + " " + line.getValue() + "\n")
                            .collect(Collectors.joining()));
        }
    }

    @Nullable
    String get(String name) {
        return byName.get(name);
    }

    /** Returns the names of the lines that were added, changed or removed. Without a record, no line counts as edited. */
    SortedSet<String> editedSince(@Nullable Lines recorded) {
        SortedSet<String> names = new TreeSet<>();
        if (recorded != null) {
            names.addAll(byName.keySet());
            names.addAll(recorded.byName.keySet());
            names.removeIf(name -> Objects.equals(get(name), recorded.get(name)));
        }
        return names;
    }

    /** Shows no hashes of passwords. */
    @Override
    public String toString() {
        return byName.keySet().toString();
    }
}
