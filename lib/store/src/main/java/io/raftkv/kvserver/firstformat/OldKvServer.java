package io.raftkv.kvserver.firstformat;

import io.raftkv.protocol.ClusterKey;
import io.raftkv.protocol.FeatureLevel;
import io.raftkv.protocol.Genesis;
import io.raftkv.protocol.Placement;
import io.raftkv.protocol.ServerId;
import io.raftkv.protocol.ShardMap;
import io.raftkv.raft.Bytes;
import io.raftkv.raft.firstformat.FolderConversion;
import io.raftkv.raft.firstformat.OldFolder;
import io.raftkv.raft.firstformat.OldProgram;
import io.raftkv.raft.log.Disk;
import io.raftkv.resp.Fields;
import io.raftkv.resp.RespValue;
import java.io.IOException;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * The files {@code server-id} and {@code cluster} of a KV server. Both are text, and end with the line {@code end CRC}. Each line of {@code
 * cluster} has a record of the coordinator, and its first word says which kind.
 *
 * <p>Threads: the one that starts the server.
 */
public final class OldKvServer implements OldProgram {
    private static final String CLUSTER = "cluster";
    private static final String END = "end ";

    private final String name;
    private final long serverId;

    /** The words of each line of {@link #CLUSTER}. */
    private final List<List<String>> lines;

    private OldKvServer(Disk disk, String name) throws IOException {
        this.name = name;
        this.serverId = id(read(disk, "server-id").strip());
        this.lines = disk.exists(CLUSTER)
                ? read(disk, CLUSTER)
                        .lines()
                        .map(line -> List.of(line.split(" ")))
                        .toList()
                : List.of();
    }

    /**
     * Converts the folder if a KV server has written it in the first format.
     *
     * @param name see {@link OldProgram#name}
     */
    public static void convert(Disk disk, String name) throws IOException {
        FolderConversion.run(disk, OldFolder.KV_SERVER, folder -> new OldKvServer(folder, name));
    }

    private static String read(Disk disk, String file) throws IOException {
        String whole = OldFolder.read(disk, file).toUtf8();
        String text = whole.substring(0, Math.max(0, whole.lastIndexOf(END)));
        CRC32C crc = new CRC32C();
        Bytes.utf8(text).updateCrc(crc);
        if (!whole.strip().equals(text + END + HexFormat.of().toHexDigits((int) crc.getValue()))) {
            throw new IOException("the file '" + file + "' is damaged");
        }
        return text;
    }

    @Override
    public String name() {
        return name;
    }

    @Override
    public long serverId() {
        return serverId;
    }

    /** The old id of the cluster is its key now. */
    private String clusterKey() {
        return records(CLUSTER).flatMap(List::stream).findFirst().orElse("");
    }

    @Override
    public @Nullable String clusterId() {
        return clusterKey().isEmpty() ? null : ClusterKey.idOf(clusterKey());
    }

    @Override
    public Group group() {
        return new OldShard();
    }

    /** Leaves out the registered leaders, which change with the next elections. */
    @Override
    public Map<String, Bytes> files() {
        if (lines.isEmpty()) {
            return Map.of();
        }
        SortedMap<String, Long> servers = new TreeMap<>();
        records("server").forEach(words -> servers.put(words.get(0), id(words.get(1))));
        Fields fields = new Fields()
                .add("key", clusterKey())
                .add("map", map().toReply())
                .add("slots", RespValue.array())
                .add("servers", ServerId.toReply(servers))
                .add("genesis", records("genesis").toList(), words -> genesis(words)
                        .toReply())
                .add("placements", records("placement").toList(), words -> placement(words)
                        .toReply())
                .add("level", FeatureLevel.FIRST);
        return Map.of(CLUSTER, Bytes.wrap(fields.toReply().toBytes()));
    }

    /** Returns the other words of the lines that begin with {@code kind}. */
    private Stream<List<String>> records(String kind) {
        return lines.stream().filter(words -> words.get(0).equals(kind)).map(words -> from(1, words));
    }

    /** Reads {@code map version gid...}, and each {@code group gid address...}. */
    private ShardMap map() {
        List<String> map = records("map").findFirst().orElseThrow();
        SortedMap<Integer, List<String>> groups = new TreeMap<>();
        records("group").forEach(words -> groups.put(Integer.valueOf(words.get(0)), from(1, words)));
        return new ShardMap(
                Long.parseLong(map.get(0)),
                from(1, map).stream().map(Integer::valueOf).toList(),
                groups);
    }

    /** Reads {@code shard generation server/incarnation/address...}. */
    private static Genesis genesis(List<String> words) {
        List<Genesis.Voter> voters = from(2, words).stream()
                .map(voter -> voter.split("/", 3))
                .map(parts -> new Genesis.Voter(id(parts[0]), Long.parseLong(parts[1]), parts[2]))
                .toList();
        return new Genesis(Integer.parseInt(words.get(0)), Long.parseLong(words.get(1)), voters, 0);
    }

    /** Reads {@code shard generation index mapVersion voter... - retired...}. */
    private static Placement placement(List<String> words) {
        int dash = words.indexOf("-");
        return new Placement(
                Integer.parseInt(words.get(0)),
                Long.parseLong(words.get(1)),
                Long.parseLong(words.get(2)),
                Long.parseLong(words.get(3)),
                replicas(words.subList(4, dash)),
                replicas(from(dash + 1, words)));
    }

    private static SortedMap<Long, Long> replicas(List<String> words) {
        SortedMap<Long, Long> replicas = new TreeMap<>();
        words.stream()
                .map(word -> word.split("/", 2))
                .forEach(parts -> replicas.put(id(parts[0]), Long.valueOf(parts[1])));
        return replicas;
    }

    private static List<String> from(int first, List<String> words) {
        return words.subList(first, words.size());
    }

    private static long id(String hex) {
        return HexFormat.fromHexDigitsToLong(hex);
    }
}
