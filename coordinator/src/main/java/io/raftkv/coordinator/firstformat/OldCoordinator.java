package io.raftkv.coordinator.firstformat;

import io.raftkv.coordinator.state.CoordinatorState;
import io.raftkv.coordinator.state.Node;
import io.raftkv.coordinator.wire.WireReader;
import io.raftkv.coordinator.wire.WireWriter;
import io.raftkv.raft.Bytes;
import io.raftkv.raft.firstformat.FolderConversion;
import io.raftkv.raft.firstformat.OldFolder;
import io.raftkv.raft.firstformat.OldProgram;
import io.raftkv.raft.log.Disk;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.UUID;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * The small files of a coordinator node. Each has the form {@code u32 "RKCF" | u8 version | i32 length | body | u32 CRC of all before}.
 *
 * <p>Threads: the one that starts the node.
 */
public final class OldCoordinator implements OldProgram {
    private static final int BODY_AT = 9;
    private static final int NEW_VERSION = 1;

    private final String name;
    private final long serverId;
    private final Map<String, Bytes> files = new TreeMap<>();

    /** Null if the node belongs to none. */
    private final @Nullable Founding cluster;

    /** The body of the files {@code promise} and {@code cluster}. */
    private record Founding(UUID id, String name, int shards, List<Node> nodes) {
        static Founding read(WireReader in) {
            return new Founding(new UUID(in.i64(), in.i64()), in.text(), in.i32(), in.list(OldState::node));
        }

        Bytes converted() {
            WireWriter out = new WireWriter().u8(NEW_VERSION);
            out.i64(id.getMostSignificantBits())
                    .i64(id.getLeastSignificantBits())
                    .text(name)
                    .i32(shards);
            return out.i32(OldState.NO_LEASE).list(nodes, Node::write).toBytes();
        }
    }

    private OldCoordinator(Disk disk, String name) throws IOException {
        this.name = name;
        serverId = body(disk, "node").i64();
        cluster = disk.exists("cluster") ? Founding.read(body(disk, "cluster")) : null;
        for (String file : disk.list("")) {
            switch (file) {
                case "promise", "cluster" ->
                    files.put(file, Founding.read(body(disk, file)).converted());
                case "members" -> files.put(file, members(body(disk, file)));
                case "group-opened", "removed" -> files.put(file, Bytes.EMPTY);
                default -> {} // Not a file of this kind.
            }
        }
    }

    /**
     * Converts the folder if a coordinator has written it in the first format.
     *
     * @param name see {@link OldProgram#name}
     */
    public static void convert(Disk disk, String name) throws IOException {
        FolderConversion.run(disk, OldFolder.COORDINATOR, folder -> new OldCoordinator(folder, name));
    }

    private static WireReader body(Disk disk, String file) throws IOException {
        Bytes whole = OldFolder.read(disk, file);
        int end = whole.length() - Integer.BYTES;
        CRC32C crc = new CRC32C();
        whole.slice(0, Math.max(0, end)).updateCrc(crc);
        if (end < BODY_AT || new WireReader(whole.slice(end, whole.length())).i32() != (int) crc.getValue()) {
            throw new IOException("the file '" + file + "' is damaged");
        }
        return new WireReader(whole.slice(BODY_AT, end));
    }

    private static Bytes members(WireReader in) {
        return new WireWriter()
                .u8(NEW_VERSION)
                .i64(in.i64())
                .list(in.list(OldState::node), Node::write)
                .toBytes();
    }

    @Override
    public String name() {
        return name;
    }

    @Override
    public long serverId() {
        return serverId;
    }

    @Override
    public @Nullable String clusterId() {
        return cluster == null ? null : cluster.id.toString();
    }

    @Override
    public Map<String, Bytes> files() {
        return files;
    }

    @Override
    public Group group() {
        Founding founded = Objects.requireNonNull(cluster, "a node without a cluster has no group");
        return new OldCommands(
                new CoordinatorState(founded.shards, OldState.NO_LEASE, founded.nodes, CoordinatorState.Observer.NONE));
    }
}
