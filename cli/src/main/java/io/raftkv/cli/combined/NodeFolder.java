package io.raftkv.cli.combined;

import io.raftkv.cli.options.LocalNode;
import io.raftkv.config.HostPort;
import io.raftkv.config.NodeAddress;
import io.raftkv.transfer.Poll;
import io.raftkv.transfer.file.Folders;
import io.raftkv.transfer.file.WholeFile;
import io.raftkv.transfer.text.FailureText;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The data folder of a node, locked for this process.
 *
 * <pre>
 * server, coordinator   the data folders of both parts
 * keys                  see {@link NodeKeys}
 * node                  the stage, the address, and the last known coordinators
 * users, settings       see {@link Lines}
 * client.yaml           the configuration for raftkv ctl and the other commands
 * </pre>
 *
 * <p>Threads: any.
 */
final class NodeFolder implements AutoCloseable {
    static final String DEFAULT_NAME = LocalNode.FOLDER;

    private static final Logger LOG = LoggerFactory.getLogger(NodeFolder.class);
    private static final Duration LOCK_PAUSE = Duration.ofMillis(20);
    private static final String STATE = "node";
    private static final Pattern FORM = Pattern.compile("node 1\nstage (\\w+)\naddress (\\S*)\ncoordinators (\\S*)\n");
    private static final Set<String> HARMLESS = Set.of(LocalNode.LOCK, "keys", "lost+found", STATE + ".tmp");

    /** How far a node has come. */
    enum Stage {
        NEW,
        /** It founds a cluster alone, at any address, and has served no client. */
        FOUNDER,
        /** It founds a cluster, and has a part of the data of Redis. It has served no client. */
        IMPORTING,
        /** It belongs to a cluster, and never founds another one. */
        MEMBER
    }

    /**
     * @param address null until the node is a member
     * @param coordinators where the node searches for its cluster
     */
    record State(Stage stage, @Nullable NodeAddress address, List<HostPort> coordinators) {
        static final State NEW = new State(Stage.NEW, null, List.of());

        static State of(Stage stage) {
            return new State(stage, null, List.of());
        }
    }

    private final Path path;
    private final FileChannel lock;
    private State state;

    private NodeFolder(Path path, FileChannel lock) throws IOException {
        this.path = path;
        this.lock = lock;
        this.state = read();
    }

    /** Opens a folder, or creates it. */
    static NodeFolder open(Path path) throws IOException {
        WholeFile.createFolder(path);
        requireOwn(path);
        FileChannel lock =
                FileChannel.open(path.resolve(LocalNode.LOCK), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
        try {
            if (!acquire(lock)) {
                throw new IOException("another node uses " + path + "; stop it, or name another folder by --data");
            }
            lock.truncate(0)
                    .write(StandardCharsets.US_ASCII.encode(
                            ProcessHandle.current().pid() + "\n"));
            return new NodeFolder(path, lock);
        } catch (IOException | RuntimeException e) {
            lock.close();
            throw e;
        }
    }

    /** Opens the empty folder {@code scratch} with the state and the keys of another one, which is only read and may be missing. */
    static NodeFolder openLike(Path original, Path scratch) throws IOException {
        if (Files.exists(original)) {
            requireOwn(original);
        }
        for (Path part : List.of(original.resolve(STATE), original.resolve("keys"))) {
            try (Stream<Path> files = Files.exists(part) ? Files.walk(part) : Stream.empty()) {
                for (Path file : files.toList()) {
                    Files.copy(file, scratch.resolve(original.relativize(file)));
                }
            }
        }
        return open(scratch);
    }

    /** A command holds the lock for a moment when it searches for a node. A node that closes has emptied the file. */
    private static boolean acquire(FileChannel lock) throws IOException {
        Poll forCommand = new Poll(LOCK_PAUSE, Duration.ofMillis(500));
        Poll forClosingNode = new Poll(LOCK_PAUSE, Duration.ofMinutes(1));
        while (lock.tryLock() == null) {
            if (!(lock.size() == 0 ? forClosingNode : forCommand).next()) {
                return false;
            }
        }
        return true;
    }

    /** Lets the next start wait for this process. A client of SHUTDOWN loses its connection before the process has ended. */
    void markClosing() {
        try {
            lock.truncate(0);
        } catch (IOException e) {
            LOG.warn(
                    "could not empty {}, so a start fails until this process has ended: {}",
                    path.resolve(LocalNode.LOCK),
                    e.toString());
        }
    }

    /** Adds the folder and the remedy to the error of a full disk, for which Java has only the words of the system. */
    static Throwable explained(Throwable failure, Path path) {
        String text = FailureText.of(failure);
        boolean isFull = text.endsWith("No space left on device") || text.endsWith("Disk quota exceeded");
        boolean namesOtherFile = text.contains("/") && !text.contains(path.toString());
        return isFull && !namesOtherFile
                ? new IOException(
                        "cannot write to " + path + ": " + text
                                + "; free some space on its disk, but delete nothing in that folder",
                        failure)
                : failure;
    }

    private static void requireOwn(Path path) throws IOException {
        if (Files.exists(path.resolve(STATE))) {
            return;
        }
        try (Stream<Path> files = Files.list(path)) {
            Optional<Path> foreign = files.map(Path::getFileName)
                    .filter(name -> !HARMLESS.contains(name.toString()))
                    .findFirst();
            if (foreign.isPresent()) {
                throw new IllegalArgumentException(
                        path + " holds " + foreign.get() + " and no file " + STATE
                                + ", so it is not the data folder of a node; name an empty folder by --data, or the folder of Redis by --dir");
            }
        }
    }

    private State read() throws IOException {
        Path file = path.resolve(STATE);
        if (!Files.exists(file)) {
            WholeFile.write(file, format(State.NEW));
        }
        Matcher fields = FORM.matcher(Files.readString(file, StandardCharsets.ISO_8859_1));
        try {
            if (!fields.matches()) {
                throw new IllegalArgumentException("it has an unknown form");
            }
            Stage stage = Stage.valueOf(fields.group(1));
            // The server stores its cluster before it serves. This file follows.
            boolean hasJoined = stage != Stage.IMPORTING && Files.exists(server().resolve("cluster"));
            return new State(
                    hasJoined ? Stage.MEMBER : stage,
                    fields.group(2).isEmpty() ? null : NodeAddress.parse(fields.group(2)),
                    fields.group(3).isEmpty() ? List.of() : HostPort.parseList(fields.group(3)));
        } catch (IllegalArgumentException e) {
            throw new IOException(file + " is damaged, or of a newer release: " + e.getMessage(), e);
        }
    }

    private static String format(State state) {
        return "node 1\nstage " + state.stage() + "\naddress " + Objects.toString(state.address(), "")
                + "\ncoordinators "
                + state.coordinators().stream().map(HostPort::toString).collect(Collectors.joining(",")) + "\n";
    }

    synchronized State state() {
        return state;
    }

    /** Stores a state durably. */
    synchronized void store(State next) throws IOException {
        if (!next.equals(state)) {
            WholeFile.write(path.resolve(STATE), format(next));
            state = next;
        }
    }

    /** Notes that the node belongs to a cluster, unless that is known. Must precede its first client. */
    synchronized void markMember(Founding founding) throws IOException {
        if (state.stage() != Stage.MEMBER) {
            store(new State(Stage.MEMBER, founding.address(), founding.coordinators()));
        }
    }

    /** Deletes what a founding has left that served no client. */
    synchronized void beginAgain(Stage stage) throws IOException {
        delete(server());
        delete(coordinator());
        store(State.of(stage));
    }

    /** Lets the commands of this machine find the cluster. */
    void storeClientConfig(List<HostPort> coordinators, @Nullable Path peerKey) throws IOException {
        String addresses =
                coordinators.stream().map(address -> "  - '" + address + "'\n").collect(Collectors.joining());
        String key = peerKey == null ? "" : "peerKey: '" + peerKey.toString().replace("'", "''") + "'\n";
        WholeFile.write(path.resolve(LocalNode.CLIENT_CONFIG), "# The node writes this file.\nip:\n" + addresses + key);
    }

    Path path() {
        return path;
    }

    Path server() {
        return path.resolve("server");
    }

    Path coordinator() {
        return path.resolve("coordinator");
    }

    Path settings() {
        return path.resolve("settings");
    }

    Path users() {
        return path.resolve("users");
    }

    /** Deletes a folder within this one. After a crash it is whole or gone. */
    void delete(Path folder) throws IOException {
        Path trash = path.resolve("deleted");
        deleteTree(trash);
        if (Files.exists(folder)) {
            Files.move(folder, trash, StandardCopyOption.ATOMIC_MOVE);
            WholeFile.syncFolderOf(trash);
            deleteTree(trash);
        }
    }

    private static void deleteTree(Path folder) throws IOException {
        if (Files.exists(folder)) {
            Folders.delete(folder);
        }
    }

    @Override
    public void close() throws IOException {
        lock.close();
    }
}
