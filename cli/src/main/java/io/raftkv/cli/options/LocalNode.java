package io.raftkv.cli.options;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * Finds a process of {@code raftkv node} on this machine, so that commands need no options for its cluster.
 *
 * <p>Threads: any; no state.
 */
public final class LocalNode {
    /** The default name of the data folder. */
    public static final String FOLDER = "raftkv-data";

    /** The file in it that the process locks, with the id of the process. */
    public static final String LOCK = "LOCK";

    /** The file in it with the configuration for clients. */
    public static final String CLIENT_CONFIG = "client.yaml";

    /** Where the packages keep data. */
    static final Path OF_PACKAGES = Path.of("/var/lib/raftkv");

    /** The default folder, and that of the packages. */
    static final List<Path> FOLDERS = List.of(Path.of(FOLDER), OF_PACKAGES.resolve(FOLDER));

    private LocalNode() {}

    /** Returns the configuration for clients of the first node that runs. The folder of a stopped node must not hide another cluster. */
    static Optional<Path> clientConfig(List<Path> folders) {
        return folders.stream()
                .filter(LocalNode::runs)
                .map(folder -> folder.resolve(CLIENT_CONFIG))
                .filter(Files::isReadable)
                .findFirst();
    }

    /**
     * Returns the configuration of the package's node, also while it is stopped or restarts, unless this machine has another cluster: in an
     * edited default file, or as a separate coordinator.
     */
    static Optional<Path> ofPackage(Path data, Path defaultFile) {
        return Optional.of(data.resolve(FOLDER).resolve(CLIENT_CONFIG))
                .filter(Files::isReadable)
                .filter(file -> !Files.exists(data.resolve("coordinator")) && isAsPackaged(defaultFile));
    }

    private static boolean isAsPackaged(Path defaultFile) {
        try {
            return Files.readString(defaultFile).replaceAll("#.*|\\s", "").equals("ip:-127.0.0.1:50000");
        } catch (IOException noPackage) {
            return false;
        }
    }

    /** Tests the lock itself, because a copy of the folder has the id of the process too. */
    private static boolean runs(Path folder) {
        try (FileChannel file = FileChannel.open(folder.resolve(LOCK))) {
            return file.tryLock(0, Long.MAX_VALUE, true) == null;
        } catch (OverlappingFileLockException inThisProcess) {
            return true;
        } catch (IOException noNodeOfThisUser) {
            return false;
        }
    }
}
