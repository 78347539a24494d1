package io.raftkv.transfer.backup;

import static io.raftkv.transfer.backup.JsonFields.map;
import static io.raftkv.transfer.backup.JsonFields.number;
import static io.raftkv.transfer.backup.JsonFields.text;

import com.fasterxml.jackson.core.JsonProcessingException;
import io.raftkv.config.DatabaseLayout;
import io.raftkv.config.DatabasePolicies;
import io.raftkv.config.DatabaseSet;
import io.raftkv.overview.Json;
import io.raftkv.protocol.SlotOwners;
import io.raftkv.protocol.SlotSets;
import io.raftkv.transfer.ClusterServers;
import io.raftkv.transfer.ShardCopy;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The file {@value #NAME} of a backup: which files belong to it, and their checksums. It is written after each file, so that an interrupted
 * backup can continue.
 *
 * @param cluster the id of the cluster
 * @param created when the backup began. Every write that was acknowledged before is contained
 * @param shards the number of shards with which the cluster was created. Only these have databases
 * @param leftOut the databases whose keys the backup lacks
 * @param shared the database that shows the keys of cluster clients, or {@link ClusterServers#NONE_SHARED}
 * @param isComplete whether all files are there
 * @param coordinator the SHA-256 of the file {@value CoordinatorBackup#NAME}, or null if the backup has none
 */
public record Manifest(
        String cluster,
        Instant created,
        int shards,
        DatabaseSet leftOut,
        int shared,
        boolean isComplete,
        List<Part> files,
        @Nullable String coordinator) {
    static final String NAME = "backup.json";
    /** A copy of the complete manifest. It counts first, because an earlier content of {@link #NAME} may still arrive. */
    static final String FINAL_NAME = "complete.json";

    /** Format 1 has no file of the coordinator, and no type after Redis 7.0. Before format 3, a shard has its founding slots. */
    private static final long FORMAT = 3;
    /** Only for a backup that leaves out databases. Earlier releases must refuse it, because they would take it for a whole one. */
    private static final long PARTIAL_FORMAT = 4;

    /** Only for a cluster with a shared database. Earlier releases must refuse it, because they would leave this database empty. */
    private static final long SHARED_FORMAT = 5;

    private static final String PART_NAME = "[a-z]+-\\d+(-\\d+)?\\.rdb";

    /**
     * A file.
     *
     * @param databases {@code KEYS} for those of cluster clients, {@code DATABASES} for the databases of other clients
     * @param slots the hash slots whose keys the file has, each in one file of the backup; empty for {@code DATABASES}
     * @param index that of the last log entry whose effects are contained
     * @param time of this entry
     */
    record Part(
            String name,
            int shard,
            String databases,
            BitSet slots,
            long index,
            Instant time,
            long keys,
            long bytes,
            String sha256) {}

    public Manifest {
        files = List.copyOf(files);
    }

    /** Returns a copy with one more file. */
    Manifest with(Part file) {
        List<Part> all = new ArrayList<>(files);
        all.add(file);
        return withFiles(all);
    }

    Manifest withFiles(List<Part> others) {
        return new Manifest(cluster, created, shards, leftOut, shared, false, others, null);
    }

    /** Returns a manifest without files, for a cluster that has shared a database. */
    Manifest sharing(int database) {
        return new Manifest(cluster, created, shards, leftOutWith(leftOut, database), database, false, List.of(), null);
    }

    /** A shared database and {@code cluster} are two names for the same keys. These are saved unless both names are left out. */
    public static DatabaseSet leftOutWith(DatabaseSet leftOut, int shared) {
        if (shared == ClusterServers.NONE_SHARED
                || leftOut.contains(shared) == leftOut.contains(DatabasePolicies.CLUSTER)) {
            return leftOut;
        }
        return leftOut.complement().with(shared).with(DatabasePolicies.CLUSTER).complement();
    }

    boolean hasSharedDatabase() {
        return shared != ClusterServers.NONE_SHARED;
    }

    /** Returns whether a file with this name may belong to a backup, besides the manifest. */
    public static boolean isData(String name) {
        return name.matches(PART_NAME) || name.equals(CoordinatorBackup.NAME);
    }

    Manifest completed(@Nullable String ofCoordinator) {
        return new Manifest(cluster, created, shards, leftOut, shared, true, files, ofCoordinator);
    }

    boolean contains(int shard, String databases) {
        return files.stream().anyMatch(file -> file.shard == shard && file.databases.equals(databases));
    }

    /** Returns the hash slots of all files, in a new set. */
    BitSet slots() {
        BitSet slots = new BitSet();
        files.forEach(file -> slots.or(file.slots));
        return slots;
    }

    /** Returns a name that no file has. A shard is read again if slots have reached it meanwhile. */
    String newName(int shard, String databases) {
        String stem = databases.toLowerCase(Locale.ROOT) + "-" + shard;
        Set<String> taken = files.stream().map(Part::name).collect(Collectors.toSet());
        String name = stem + ".rdb";
        for (int number = 2; taken.contains(name); number++) {
            name = stem + "-" + number + ".rdb";
        }
        return name;
    }

    /** Returns the end of a message about the keys: empty, or the databases that are left out. */
    public String omission() {
        return leftOut.isEmpty() ? "" : ", WITHOUT the databases " + leftOut;
    }

    public long keys() {
        return files.stream().mapToLong(Part::keys).sum();
    }

    public long bytes() {
        return files.stream().mapToLong(Part::bytes).sum();
    }

    /** Reads the manifest of a folder, or returns null if there is none. */
    static @Nullable Manifest read(BackupStore folder) throws IOException {
        Set<String> names = folder.files().keySet();
        if (!names.contains(NAME)) {
            return null;
        }
        String newest = names.contains(FINAL_NAME) ? FINAL_NAME : NAME;
        String path = folder.location(newest);
        try (InputStream in = folder.open(newest)) {
            Map<?, ?> map = map(Json.parse(new String(in.readAllBytes(), StandardCharsets.UTF_8)));
            if (number(map, "format") < 1 || number(map, "format") > SHARED_FORMAT) {
                throw new IOException(
                        path + " has the format " + map.get("format") + "; this release reads 1 to " + SHARED_FORMAT);
            }
            List<Part> files = new ArrayList<>();
            if (map.get("files") instanceof List<?> list) {
                for (Object item : list) {
                    files.add(part(map(item), map));
                }
            }
            return new Manifest(
                    text(map, "cluster"),
                    Instant.parse(text(map, "created")),
                    (int) number(map, "shards"),
                    number(map, "format") == PARTIAL_FORMAT || map.containsKey("without")
                            ? DatabaseSet.parse(text(map, "without"))
                            : DatabaseSet.NONE,
                    number(map, "format") < SHARED_FORMAT ? ClusterServers.NONE_SHARED : shared(map),
                    Boolean.TRUE.equals(map.get("complete")),
                    files,
                    map.get("coordinator") == null ? null : text(map, "coordinator"));
        } catch (JsonProcessingException | RuntimeException e) {
            throw new IOException(path + " is damaged: " + e.getMessage(), e);
        }
    }

    private static int shared(Map<?, ?> manifest) {
        long database = number(manifest, "shared");
        if (database < 0 || database >= DatabaseLayout.COUNT) {
            throw new IllegalArgumentException("the shared database " + database + " does not exist");
        }
        return (int) database;
    }

    private static Part part(Map<?, ?> map, Map<?, ?> manifest) {
        String name = text(map, "name");
        if (!name.matches(PART_NAME)) {
            throw new IllegalArgumentException("'" + name + "' is no file of a backup");
        }
        return new Part(
                name,
                (int) number(map, "shard"),
                text(map, "databases"),
                slots(map, manifest),
                number(map, "index"),
                Instant.parse(text(map, "time")),
                number(map, "keys"),
                number(map, "bytes"),
                text(map, "sha256"));
    }

    private static BitSet slots(Map<?, ?> part, Map<?, ?> manifest) {
        if (!text(part, "databases").equals(ShardCopy.KEYS)) {
            return new BitSet();
        }
        return number(manifest, "format") >= 3
                ? SlotSets.parse(text(part, "slots"))
                : SlotOwners.founding((int) number(manifest, "shards")).slotsOf((int) number(part, "shard"));
    }

    /** Replaces the manifest of a folder. */
    void write(BackupStore folder) throws IOException {
        Map<String, Object> map = new LinkedHashMap<>();
        map.put("format", hasSharedDatabase() ? SHARED_FORMAT : leftOut.isEmpty() ? FORMAT : PARTIAL_FORMAT);
        map.put("cluster", cluster);
        map.put("created", created);
        map.put("shards", shards);
        if (!leftOut.isEmpty()) {
            map.put("without", leftOut.toString());
        }
        if (hasSharedDatabase()) {
            map.put("shared", shared);
        }
        map.put("complete", isComplete);
        map.put("coordinator", coordinator);
        map.put("files", files.stream().map(Manifest::fields).toList());
        String text = Json.of(map).replace("{\"name\"", "\n  {\"name\"") + "\n";
        folder.write(NAME, text);
        if (isComplete && folder.mayWriteLate()) {
            folder.write(FINAL_NAME, text);
        }
    }

    private static Map<String, Object> fields(Part file) {
        Map<String, Object> map = new LinkedHashMap<>();
        map.put("name", file.name);
        map.put("shard", file.shard);
        map.put("databases", file.databases);
        map.put("slots", SlotSets.text(file.slots));
        map.put("index", file.index);
        map.put("time", file.time);
        map.put("keys", file.keys);
        map.put("bytes", file.bytes);
        map.put("sha256", file.sha256);
        return map;
    }
}
