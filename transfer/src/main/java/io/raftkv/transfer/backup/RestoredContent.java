package io.raftkv.transfer.backup;

import io.raftkv.config.DatabasePolicies;
import io.raftkv.config.DatabaseSet;
import io.raftkv.rdb.RdbRecord;
import io.raftkv.resp.Fields;
import io.raftkv.resp.RespValue;
import io.raftkv.transfer.ClusterServers;
import io.raftkv.transfer.Filter;
import io.raftkv.transfer.Keyspace;
import io.raftkv.transfer.RdbFiles;
import io.raftkv.transfer.Source;
import io.raftkv.transfer.Uploader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The part of a backup's files that a restore writes: the selected keys, and without a selection the scripts and functions. It leaves out a
 * library that the cluster has with another text, unless the restore replaces.
 *
 * <p>Threads: one.
 */
final class RestoredContent {
    private static final Pattern LIBRARY_NAME = Pattern.compile("(?i)#!.*? name=[\"']?(\\w+)");

    private final StoredBackup backup;
    private final KeySelection selection;
    private final DatabaseSet databases;
    private final ClusterServers cluster;
    private final boolean replaces;
    private final SortedSet<String> missingLibraries = new TreeSet<>();
    private final SortedSet<String> differentLibraries = new TreeSet<>();
    /** The text of each library of the cluster by name; null until the backup has shown a library. */
    private @Nullable Map<String, byte[]> present;

    /** Throws if the backup lacks a database that the user has named. */
    RestoredContent(StoredBackup backup, KeySelection selection, ClusterServers cluster, boolean replaces)
            throws IOException {
        this.backup = backup;
        this.selection = selection;
        this.databases = selection.databasesOf(backup.manifest());
        this.cluster = cluster;
        this.replaces = replaces;
        DatabaseSet lacking = databases.intersection(backup.manifest().leftOut());
        if (selection.databases() != null && !lacking.isEmpty()) {
            throw new IOException("the backup has left out the databases " + lacking
                    + ". Nothing was changed; choose another backup, or other databases");
        }
    }

    /** Returns whether the files of a port can have something to write. */
    boolean has(boolean isPlain) {
        if (!isPlain) {
            return databases.contains(DatabasePolicies.CLUSTER);
        }
        DatabaseSet ofCluster = DatabaseSet.NONE.with(DatabasePolicies.CLUSTER);
        return !databases.equals(ofCluster) && !backup.source(true).files().isEmpty();
    }

    Source source(boolean isPlain) {
        RdbFiles files = backup.source(isPlain);
        return new Filter() {
            @Override
            public boolean passes(int database, RdbRecord.Value value) {
                return (!isPlain || databases.contains(database)) && selection.matches(value.key());
            }

            @Override
            public boolean passes(RdbRecord other) {
                return selection.isWhole() && (!(other instanceof RdbRecord.Library library) || isWritten(library));
            }
        }.of(has(isPlain) ? files : new RdbFiles(files.name(), List.of()));
    }

    private boolean isWritten(RdbRecord.Library library) {
        Matcher head = LIBRARY_NAME.matcher(new String(library.text(), StandardCharsets.ISO_8859_1));
        String name = head.lookingAt() ? head.group(1) : "";
        byte[] text = presentLibraries().get(name);
        if (text == null) {
            missingLibraries.add(name);
        } else if (!Arrays.equals(text, library.text())) {
            differentLibraries.add(name);
            return replaces;
        }
        return true;
    }

    private Map<String, byte[]> presentLibraries() {
        if (present == null) {
            present = new HashMap<>();
            try (Uploader servers = new Keyspace(cluster, false, null).uploader()) {
                for (Fields library :
                        servers.call(0, "FUNCTION", "LIST", "WITHCODE").asList(Fields::of)) {
                    present.put(
                            library.get("library_name").asText(),
                            ((RespValue.Bulk) library.get("library_code")).bytes());
                }
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
        return present;
    }

    /** Returns the texts of the cluster's libraries; none unless a source that was read has a library. */
    Collection<byte[]> librariesOfCluster() {
        return present == null ? List.of() : present.values();
    }

    /** Returns what happens to the libraries of the sources that were read. */
    Changes libraries() {
        return new Changes(missingLibraries, differentLibraries, replaces);
    }
}
