package io.raftkv.raft.server;

import io.raftkv.raft.Bytes;
import io.raftkv.raft.firstformat.OldFolder;
import io.raftkv.raft.log.AtomicFile;
import io.raftkv.raft.log.Disk;
import io.raftkv.raft.log.FileDisk;
import io.raftkv.raft.log.LogException;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The data folder of one server, locked for this process. The file {@code identity} in it names the program, the server and
 * the cluster that the folder belongs to. A process that is started with the folder of another server is refused: it would
 * vote in the name of that server.
 *
 * <p>{@link RaftServerBuilder#dataFolder(Path)} opens and closes the folder by itself. A program that needs the id of its
 * server before it knows its cluster opens the folder first:
 *
 * <pre>{@code
 * try (ServerFolder folder = ServerFolder.open(path, "inventory server");
 *         RaftServer server = RaftServer.builder().dataFolder(folder).clusterId(register(folder.serverId())).start()) {
 *     serve(server);
 * }
 * }</pre>
 *
 * <p>Threads: one at a time; {@link #serverId} and {@link #disk} any.
 */
public final class ServerFolder implements AutoCloseable {
    private static final String LOCK = "LOCK";
    private static final String FILE = "identity";

    /** Files that a folder may hold before its first use. The last one is in the root of each ext4 file system. */
    private static final Set<String> HARMLESS = Set.of(LOCK, FILE + AtomicFile.TEMPORARY, "lost+found");

    private static final Pattern TEXT =
            Pattern.compile("raft 1\nprogram (.+)\nserver ([0-9a-f]{16})\n(?:cluster (.+)\n)?");

    private final Disk disk;
    private final Closeable lock;
    private volatile Identity identity;

    /** @param clusterId null until the first start in a cluster */
    private record Identity(
            String program, long serverId, @Nullable String clusterId) {}

    private ServerFolder(Disk disk, Closeable lock, Identity identity) {
        this.disk = disk;
        this.lock = lock;
        this.identity = identity;
    }

    /**
     * Opens a folder, or creates it. A new folder gets a random server id, which is durable when this
     * method returns.
     *
     * @param program one line, such as {@code "inventory server"}; a folder of another program is refused
     * @throws LogException if the folder is in use, belongs to another program, or holds files but no identity
     */
    public static ServerFolder open(Path folder, String program) throws IOException {
        return open(new FileDisk(folder), program, 0);
    }

    /** @param serverId 0 for the id in the folder, or a random one if the folder is new */
    static ServerFolder open(Disk disk, String program, long serverId) throws IOException {
        Closeable lock = disk.lock(LOCK);
        try {
            Optional<OldFolder> old = OldFolder.of(disk);
            if (old.isPresent()) {
                throw old.get().refusal(disk);
            }
            Identity found = read(disk).orElse(null);
            if (found == null) {
                checkNew(disk);
                found = new Identity(program, serverId == 0 ? randomId() : serverId, null);
                write(disk, found);
            }
            if (!found.program().equals(program)) {
                throw foreign(disk, "program \"" + found.program() + "\"", "\"" + program + "\"");
            }
            if (serverId != 0 && serverId != found.serverId()) {
                throw foreign(disk, "server " + found.serverId(), "server " + serverId);
            }
            return new ServerFolder(disk, lock, found);
        } catch (Throwable e) {
            lock.close();
            throw e;
        }
    }

    private static void checkNew(Disk disk) throws IOException {
        Optional<String> foreign =
                disk.list("").stream().filter(name -> !HARMLESS.contains(name)).findFirst();
        if (foreign.isPresent()) {
            throw new LogException(
                    disk.toString(),
                    -1,
                    "the folder holds " + foreign.get() + " and no file " + FILE
                            + ", so it is not the data folder of a server",
                    "give the server an empty folder or one of its own, or restore that file from a copy");
        }
    }

    private static LogException foreign(Disk disk, String owner, String wanted) {
        return new LogException(
                disk.toString(),
                -1,
                "the folder belongs to " + owner + ", not to " + wanted,
                "give each server a folder of its own");
    }

    /** Returns the id of the server, never 0. */
    public long serverId() {
        return identity.serverId();
    }

    /** Returns the files in the folder, for a program that stores its own files there. */
    public Disk disk() {
        return disk;
    }

    /**
     * Binds the folder to a cluster, durably and for good.
     *
     * @throws LogException if the folder belongs to another cluster
     */
    void joinCluster(String clusterId) throws IOException {
        String known = identity.clusterId();
        if (known == null) {
            Identity bound = new Identity(identity.program(), identity.serverId(), clusterId);
            write(disk, bound);
            identity = bound;
        } else if (!known.equals(clusterId)) {
            throw foreign(disk, "cluster \"" + known + "\"", "\"" + clusterId + "\"");
        }
    }

    private static Optional<Identity> read(Disk disk) throws IOException {
        Optional<Bytes> content = new AtomicFile(disk, FILE).read();
        if (content.isEmpty()) {
            return Optional.empty();
        }
        Matcher fields = TEXT.matcher(content.get().toUtf8());
        if (!fields.matches()) {
            throw new LogException(
                    disk + "/" + FILE, -1, "the file has an unknown format", "start the release that wrote it");
        }
        return Optional.of(new Identity(fields.group(1), Long.parseUnsignedLong(fields.group(2), 16), fields.group(3)));
    }

    private static void write(Disk disk, Identity identity) throws IOException {
        String cluster = identity.clusterId() == null ? "" : "cluster " + identity.clusterId() + "\n";
        new AtomicFile(disk, FILE)
                .write(Bytes.utf8("raft 1\nprogram " + identity.program() + "\nserver "
                        + HexFormat.of().toHexDigits(identity.serverId()) + "\n" + cluster));
    }

    private static long randomId() {
        SecureRandom random = new SecureRandom();
        long id;
        do {
            id = random.nextLong();
        } while (id == 0);
        return id;
    }

    /** Unlocks the folder. Close the {@link RaftServer} first. */
    @Override
    public void close() throws IOException {
        lock.close();
    }
}
