package io.raftkv.cli.backup;

import static io.raftkv.cli.backup.JsonFields.map;
import static io.raftkv.cli.backup.JsonFields.number;
import static io.raftkv.cli.backup.JsonFields.text;

import com.fasterxml.jackson.core.JsonProcessingException;
import io.raftkv.overview.Json;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The file {@value #NAME} of a backup: which files belong to it, and their checksums. It is written after each file, so that an interrupted
 * backup can continue.
 *
 * @param cluster the id of the cluster
 * @param created when the backup began. Every write that was acknowledged before is contained
 * @param shards the number of shards of the cluster
 * @param isComplete whether all files are there
 * @param coordinator the SHA-256 of the file {@value CoordinatorBackup#NAME}, or null if the backup has none
 */
record Manifest(
        String cluster,
        Instant created,
        int shards,
        boolean isComplete,
        List<Part> files,
        @Nullable String coordinator) {
    static final String NAME = "backup.json";
    /** Format 1 has no file of the coordinator, and no type after Redis 7.0. */
    private static final long FORMAT = 2;

    private static final String PART_NAME = "[a-z]+-\\d+\\.rdb";

    /**
     * A file.
     *
     * @param databases {@code KEYS} for those of cluster clients, {@code DATABASES} for the databases of other clients
     * @param index that of the last log entry whose effects are contained
     * @param time of this entry
     */
    record Part(
            String name, int shard, String databases, long index, Instant time, long keys, long bytes, String sha256) {}

    Manifest {
        files = List.copyOf(files);
    }

    /** Returns a copy with one more file. */
    Manifest with(Part file) {
        List<Part> all = new ArrayList<>(files);
        all.add(file);
        return withFiles(all);
    }

    Manifest withFiles(List<Part> others) {
        return new Manifest(cluster, created, shards, false, others, null);
    }

    /** Returns whether a file with this name may belong to a backup, besides the manifest. */
    static boolean isData(String name) {
        return name.matches(PART_NAME) || name.equals(CoordinatorBackup.NAME);
    }

    Manifest completed(@Nullable String ofCoordinator) {
        return new Manifest(cluster, created, shards, true, files, ofCoordinator);
    }

    boolean contains(int shard, String databases) {
        return files.stream().anyMatch(file -> file.shard == shard && file.databases.equals(databases));
    }

    long keys() {
        return files.stream().mapToLong(Part::keys).sum();
    }

    long bytes() {
        return files.stream().mapToLong(Part::bytes).sum();
    }

    /** Reads the manifest of a folder, or returns null if there is none. */
    static @Nullable Manifest read(BackupStore folder) throws IOException {
        if (!folder.files().containsKey(NAME)) {
            return null;
        }
        String path = folder.location(NAME);
        try (InputStream in = folder.open(NAME)) {
            Map<?, ?> map = map(Json.parse(new String(in.readAllBytes(), StandardCharsets.UTF_8)));
            if (number(map, "format") < 1 || number(map, "format") > FORMAT) {
                throw new IOException(
                        path + " has the format " + map.get("format") + "; this release reads 1 to " + FORMAT);
            }
            List<Part> files = new ArrayList<>();
            if (map.get("files") instanceof List<?> list) {
                for (Object item : list) {
                    files.add(part(map(item)));
                }
            }
            return new Manifest(
                    text(map, "cluster"),
                    Instant.parse(text(map, "created")),
                    (int) number(map, "shards"),
                    Boolean.TRUE.equals(map.get("complete")),
                    files,
                    map.get("coordinator") == null ? null : text(map, "coordinator"));
        } catch (JsonProcessingException | RuntimeException e) {
            throw new IOException(path + " is damaged: " + e.getMessage(), e);
        }
    }

    private static Part part(Map<?, ?> map) {
        String name = text(map, "name");
        if (!name.matches(PART_NAME)) {
            throw new IllegalArgumentException("'" + name + "' is no file of a backup");
        }
        return new Part(
                name,
                (int) number(map, "shard"),
                text(map, "databases"),
                number(map, "index"),
                Instant.parse(text(map, "time")),
                number(map, "keys"),
                number(map, "bytes"),
                text(map, "sha256"));
    }

    /** Replaces the manifest of a folder. */
    void write(BackupStore folder) throws IOException {
        Map<String, Object> map = new LinkedHashMap<>();
        map.put("format", FORMAT);
        map.put("cluster", cluster);
        map.put("created", created);
        map.put("shards", shards);
        map.put("complete", isComplete);
        map.put("coordinator", coordinator);
        map.put("files", files.stream().map(Manifest::fields).toList());
        folder.write(NAME, Json.of(map).replace("{\"name\"", "\n  {\"name\"") + "\n");
    }

    private static Map<String, Object> fields(Part file) {
        Map<String, Object> map = new LinkedHashMap<>();
        map.put("name", file.name);
        map.put("shard", file.shard);
        map.put("databases", file.databases);
        map.put("index", file.index);
        map.put("time", file.time);
        map.put("keys", file.keys);
        map.put("bytes", file.bytes);
        map.put("sha256", file.sha256);
        return map;
    }
}
