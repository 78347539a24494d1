package io.raftkv.system.released;

import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.stream.Stream;

/** Packs folders. Git would lose empty folders, and logs consist mostly of zeros. */
public final class Zip {
    private Zip() {}

    static void pack(Path folder, Path file) throws IOException {
        try (FileSystem zip = FileSystems.newFileSystem(file, Map.of("create", "true"))) {
            copy(folder, zip.getPath("/"));
        }
    }

    /** Returns {@code folder}. */
    public static Path unpack(Path file, Path folder) throws IOException {
        try (FileSystem zip = FileSystems.newFileSystem(file)) {
            copy(zip.getPath("/"), folder);
        }
        return folder;
    }

    /** Copies a folder, also between file systems. */
    static void copy(Path from, Path to) throws IOException {
        try (Stream<Path> files = Files.walk(from)) {
            for (Path file : files.toList()) {
                Path target = to.resolve(from.relativize(file).toString());
                if (Files.isDirectory(file)) {
                    Files.createDirectories(target);
                } else {
                    Files.copy(file, target);
                }
            }
        }
    }
}
