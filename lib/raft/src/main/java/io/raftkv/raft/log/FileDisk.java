package io.raftkv.raft.log;

import java.io.Closeable;
import java.io.IOException;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Stream;

/**
 * A directory of the file system. Only the owner can read the files that are created in it: they contain the data of users.
 *
 * <p>Threads: any. An interrupt has no effect on an operation.
 */
public final class FileDisk implements Disk {
    private static final boolean WINDOWS =
            System.getProperty("os.name", "").toLowerCase(Locale.ROOT).contains("windows");

    private static final FileAttribute<?>[] OWNER_ONLY =
            FileSystems.getDefault().supportedFileAttributeViews().contains("posix")
                    ? new FileAttribute<?>[] {
                        PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------"))
                    }
                    : new FileAttribute<?>[0];

    private final Path root;

    /** @param root created if it does not exist */
    public FileDisk(Path root) throws IOException {
        this.root = root.toAbsolutePath().normalize();
        createDurably(this.root);
    }

    /** Returns the absolute path of the directory. */
    public Path root() {
        return root;
    }

    @Override
    public List<String> list(String directory) throws IOException {
        Path path = resolve(directory);
        if (!Files.isDirectory(path)) {
            return List.of();
        }
        try (Stream<Path> files = Files.list(path)) {
            return files.map(file -> file.getFileName().toString()).sorted().toList();
        }
    }

    @Override
    public boolean exists(String path) {
        return Files.exists(resolve(path));
    }

    @Override
    public void createDirectory(String directory) throws IOException {
        createDurably(resolve(directory));
    }

    @Override
    public void createDirectoryUnsynced(String directory) throws IOException {
        Path path = resolve(directory);
        if (!Files.isDirectory(path)) {
            Files.createDirectory(path);
        }
    }

    private static void createDurably(Path directory) throws IOException {
        if (Files.isDirectory(directory)) {
            return;
        }
        Path parent = directory.getParent();
        if (parent != null) {
            createDurably(parent);
        }
        Files.createDirectories(directory);
        if (parent != null) {
            force(parent);
        }
    }

    @Override
    public DiskFile create(String path) throws IOException {
        return new UninterruptibleFile(
                resolve(path),
                Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.READ, StandardOpenOption.WRITE),
                OWNER_ONLY);
    }

    @Override
    public DiskFile open(String path) throws IOException {
        return new UninterruptibleFile(resolve(path), Set.of(StandardOpenOption.READ, StandardOpenOption.WRITE));
    }

    @Override
    public void rename(String from, String to) throws IOException {
        Files.move(resolve(from), resolve(to), StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
    }

    @Override
    public void delete(String path) throws IOException {
        Files.deleteIfExists(resolve(path));
    }

    @Override
    public void forceDirectory(String directory) throws IOException {
        force(resolve(directory));
    }

    private static void force(Path directory) throws IOException {
        if (WINDOWS) {
            // Windows cannot open a directory; NTFS journals its names.
            return;
        }
        try (UninterruptibleFile file = new UninterruptibleFile(directory, Set.of(StandardOpenOption.READ))) {
            file.forceAll();
        }
    }

    @Override
    public long usableBytes() throws IOException {
        // Not Files.getFileStore, which fails in a chroot: it searches the table of mounts.
        return root.toFile().getUsableSpace();
    }

    @Override
    public Closeable lock(String path) throws IOException {
        return FolderLock.acquire(resolve(path));
    }

    private Path resolve(String path) {
        Path resolved = root.resolve(path).normalize();
        if (!resolved.startsWith(root)) {
            throw new IllegalArgumentException(path + " leads out of " + root);
        }
        return resolved;
    }

    @Override
    public String toString() {
        return root.toString();
    }
}
