package io.raftkv.raft.log;

import java.io.Closeable;
import java.io.IOException;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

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

    private static final Set<OpenOption> READ_WRITE = Set.of(StandardOpenOption.READ, StandardOpenOption.WRITE);

    private final Path root;
    /** The present names of the files that are open, and of some closed ones. Its monitor also guards each change of a name. */
    private final Map<UninterruptibleFile, Path> opened = new HashMap<>();

    private volatile @Nullable DeletedFiles deleted;

    /** @param root created if it does not exist */
    public FileDisk(Path root) throws IOException {
        this.root = root.toAbsolutePath().normalize();
        createDurably(this.root);
    }

    /** Returns the absolute path of the directory. */
    public Path root() {
        return root;
    }

    /**
     * Lets the space of large deleted files return in steps, until the result is closed.
     *
     * @param paces returns for each file a function that receives the bytes of each step, and may sleep
     * @param marginBytes with less free space, files are freed at once
     */
    public Closeable freeInSteps(Executor thread, Supplier<LongConsumer> paces, long marginBytes) {
        DeletedFiles files = new DeletedFiles(thread, paces, root.toFile()::getUsableSpace, marginBytes);
        deleted = files;
        return files;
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
        return open(
                resolve(path),
                Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.READ, StandardOpenOption.WRITE),
                OWNER_ONLY);
    }

    @Override
    public DiskFile open(String path) throws IOException {
        return open(resolve(path), READ_WRITE);
    }

    private DiskFile open(Path path, Set<? extends OpenOption> options, FileAttribute<?>... attributes)
            throws IOException {
        synchronized (opened) {
            UninterruptibleFile file = new UninterruptibleFile(path, options, attributes);
            opened.keySet().removeIf(other -> !other.isOpen());
            opened.put(file, path);
            return file;
        }
    }

    @Override
    public void rename(String from, String to) throws IOException {
        Path source = resolve(from);
        Path target = resolve(to);
        if (source.equals(target)) {
            return; // The file keeps its name, and must not be shortened.
        }
        unlink(target, () -> {
            Files.move(source, target, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
            opened.replaceAll((file, path) -> path.equals(source) ? target : path);
        });
    }

    @Override
    public void delete(String path) throws IOException {
        Path file = resolve(path);
        unlink(file, () -> Files.deleteIfExists(file));
    }

    /** Takes its name from a file. */
    private interface Unlinking {
        void run() throws IOException;
    }

    /** Runs {@code unlinking}, and passes the file that had this path to {@link #deleted} if it is large and has no reader. */
    private void unlink(Path path, Unlinking unlinking) throws IOException {
        DeletedFiles steps = deleted;
        UninterruptibleFile file = null;
        try {
            synchronized (opened) {
                // The last close frees the blocks. That takes long, and must not happen under this monitor.
                if (steps != null && DeletedFiles.isLarge(path.toFile().length()) && !isOpen(path)) {
                    file = openIfOnlyName(path);
                }
                unlinking.run();
            }
            if (steps != null && file != null && steps.accepts(file.size())) {
                // Otherwise a crash could leave a shortened file under its name.
                force(Objects.requireNonNull(path.getParent()));
                steps.add(file, file.size());
                file = null;
            }
        } finally {
            if (file != null) {
                file.close();
            }
        }
    }

    /** Returns null if the file may have another name, as in a copy of the folder by links, or cannot be written. */
    private static @Nullable UninterruptibleFile openIfOnlyName(Path path) {
        try {
            return Files.isRegularFile(path, LinkOption.NOFOLLOW_LINKS)
                            && Files.getAttribute(path, "unix:nlink").equals(1)
                    ? new UninterruptibleFile(path, READ_WRITE)
                    : null;
        } catch (IOException | UnsupportedOperationException unknown) {
            return null;
        }
    }

    private boolean isOpen(Path path) {
        return opened.entrySet().stream()
                .anyMatch(file -> file.getValue().equals(path) && file.getKey().isOpen());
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
        DeletedFiles steps = deleted;
        return steps == null ? root.toFile().getUsableSpace() : steps.usableBytes();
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
