package io.raftkv.coordinator.bootstrap;

import io.raftkv.coordinator.wire.WireException;
import io.raftkv.coordinator.wire.WireReader;
import io.raftkv.coordinator.wire.WireWriter;
import io.raftkv.protocol.UserLines;
import io.raftkv.raft.Bytes;
import io.raftkv.raft.log.AtomicFile;
import io.raftkv.raft.log.Disk;
import io.raftkv.raft.log.LogException;
import java.io.IOException;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The files of a node beside its log: its promise to found a cluster, the cluster, the cluster's members and users, and whether the node was
 * removed.
 *
 * <pre>u8 version = 1 | body | checksum, see {@link AtomicFile}</pre>
 *
 * <p>Threads: one at a time.
 */
public final class NodeFiles {
    private static final int VERSION = 1;
    private static final String PROMISE = "promise";
    private static final String CLUSTER = "cluster";
    private static final String MEMBERS = "members";
    private static final String USERS = "users";
    private static final String GROUP = "group-opened";
    private static final String REMOVED = "removed";

    private static final String RESTORE =
            "restore it from a copy, or start the node with another, empty folder and let it take"
                    + " the place of this one: raftkv ctl coordinator replace";

    private final Disk disk;

    public NodeFiles(Disk disk) {
        this.disk = disk;
    }

    /** Returns whether this is the data folder of a coordinator node that belongs to a cluster. */
    public static boolean isMember(Disk disk) throws IOException {
        return disk.exists(GROUP);
    }

    /** Returns whether this is the data folder of a node that its cluster has removed. */
    public static boolean isRemoved(Disk disk) throws IOException {
        return disk.exists(REMOVED);
    }

    @Nullable
    Cluster promise() throws IOException {
        return read(PROMISE, Cluster::read);
    }

    /** Stores the promise durably. A node never promises itself to a second cluster. */
    void promise(Cluster cluster) throws IOException {
        write(PROMISE, cluster, Cluster::write);
    }

    public @Nullable Cluster cluster() throws IOException {
        return read(CLUSTER, Cluster::read);
    }

    void cluster(Cluster cluster) throws IOException {
        write(CLUSTER, cluster, Cluster::write);
    }

    /** Returns the last members that this node stored. */
    @Nullable
    MemberList members() throws IOException {
        return read(MEMBERS, MemberList::read);
    }

    /** Stores the members. After a restart, this node uses them to find the other nodes. */
    void members(MemberList members) throws IOException {
        write(MEMBERS, members, MemberList::write);
    }

    /** Returns the last users that this node stored; null if there are none yet. */
    public @Nullable UserLines users() throws IOException {
        return read(USERS, in -> UserLines.of(in.reply()));
    }

    /** Stores the users. */
    public void users(UserLines users) throws IOException {
        write(USERS, users, (out, lines) -> out.reply(lines.toReply()));
    }

    /**
     * Checks that this node was not removed from its cluster. A removed id is never used again.
     *
     * @throws IOException if the node was removed; the text says how to add its machine again
     */
    public void checkNotRemoved(long nodeId, String address) throws IOException {
        if (isRemoved(disk)) {
            throw new IOException("node " + Long.toHexString(nodeId)
                    + " was removed from its cluster, and its id cannot"
                    + " be used again; to add its machine again, start it with an empty folder in place of " + disk
                    + ", and run: raftkv ctl coordinator add " + address);
        }
    }

    /** Stores that this node was removed from its cluster. */
    public void removed() throws IOException {
        if (!disk.exists(REMOVED)) {
            file(REMOVED).write(Bytes.EMPTY);
        }
    }

    /**
     * Checks that the Raft group is still on disk, if it ever was. A node that lost its log has lost its votes too, and must not
     * start again with the same id.
     */
    public void checkGroup(boolean onDisk) throws IOException {
        if (!onDisk && disk.exists(GROUP)) {
            throw new IOException("the Raft log is missing from " + disk + "; " + RESTORE);
        }
    }

    /** Stores that the Raft group is on disk. */
    public void groupOpened() throws IOException {
        if (!disk.exists(GROUP)) {
            file(GROUP).write(Bytes.EMPTY);
        }
    }

    private AtomicFile file(String name) {
        return new AtomicFile(disk, name);
    }

    private <T> void write(String name, T value, BiConsumer<WireWriter, T> writer) throws IOException {
        WireWriter out = new WireWriter().u8(VERSION);
        writer.accept(out, value);
        file(name).write(out.toBytes());
    }

    private <T> @Nullable T read(String name, Function<WireReader, T> reader) throws IOException {
        try {
            Bytes content = file(name).read().orElse(null);
            if (content == null) {
                return null;
            }
            WireReader in = new WireReader(content);
            if (in.u8() != VERSION) {
                throw new WireException("a newer release wrote it");
            }
            T value = reader.apply(in);
            in.end();
            return value;
        } catch (LogException | WireException e) {
            throw new IOException(
                    "the file '" + name + "' of " + disk + " is damaged or of a newer release; " + RESTORE, e);
        }
    }
}
