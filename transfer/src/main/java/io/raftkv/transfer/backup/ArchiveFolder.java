package io.raftkv.transfer.backup;

import io.raftkv.net.OwnerOnly;
import io.raftkv.transfer.archive.ArchiveStore;
import io.raftkv.transfer.archive.Catalog;
import io.raftkv.transfer.file.FileOutput;
import io.raftkv.transfer.file.WholeFile;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.UUID;
import java.util.function.Predicate;

/**
 * The archive of one cluster: a folder within the one that users name, beside those of other clusters and of backups.
 *
 * <p>Threads: one.
 */
record ArchiveFolder(BackupStore folder) implements ArchiveStore {
    private static final String PREFIX = "archive-";
    private static final String DRAFT = "draft-";

    static ArchiveFolder of(BackupStore parent, String cluster) {
        return new ArchiveFolder(parent.child(PREFIX + cluster));
    }

    /** Returns the archives in a folder, or the folder itself if it is one. */
    static List<ArchiveFolder> in(BackupStore named) throws IOException {
        if (isArchive(named)) {
            return List.of(new ArchiveFolder(named));
        }
        List<ArchiveFolder> archives = new ArrayList<>();
        for (String name : named.children()) {
            if (name.startsWith(PREFIX)) {
                ArchiveFolder child = new ArchiveFolder(named.child(name));
                // An archive that has lost all objects still counts, and a folder that a user has named alike does not.
                if (isClusterId(child.cluster())
                        || child.objects().keySet().stream().anyMatch(Catalog::isObject)) {
                    archives.add(child);
                }
            }
        }
        return archives;
    }

    /** Returns whether a result of {@link #cluster} is an id. The name of a copy may end with anything, such as a date. */
    static boolean isClusterId(String text) {
        return text.matches("[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}");
    }

    static boolean isArchive(BackupStore folder) throws IOException {
        return new Catalog(folder.files()).newestMs() != 0;
    }

    /** Returns the id of the cluster, unless the folder was renamed. */
    String cluster() {
        return location("").replaceFirst("(?s).*" + PREFIX, "");
    }

    Catalog catalog() throws IOException {
        return new Catalog(objects());
    }

    @Override
    public String location(String name) {
        return folder.location(name);
    }

    @Override
    public SortedMap<String, Long> objects() throws IOException {
        return folder.files();
    }

    @Override
    public InputStream open(String name) throws IOException {
        return folder.open(name);
    }

    @Override
    public String add(Content content) throws IOException {
        Path temporary = WholeFile.temporary(folder.draft(DRAFT + UUID.randomUUID()));
        String name;
        try {
            OwnerOnly.createFile(temporary);
            try (OutputStream out = FileOutput.open(temporary)) {
                name = content.writeTo(out);
            }
            WholeFile.finish(temporary, folder.draft(name));
        } finally {
            Files.deleteIfExists(temporary);
        }
        folder.put(name);
        return name;
    }

    /** Aborts the uploads that have failed in {@link #add}, also in an earlier process. The next attempt has other bytes, and another name. */
    void abortFailedUploads() throws IOException {
        folder.abandonDrafts(Catalog::isObject);
    }

    /** Also aborts the uploads of other machines. An archiver that still runs there repeats its work. */
    void abortAllUploads() throws IOException {
        abortFailedUploads();
        folder.abortUploads(Catalog::isObject);
    }

    /** Deletes the unfinished files of a killed archiver. Another one that still runs repeats its work. */
    void deleteDrafts() throws IOException {
        new LocalStore(Objects.requireNonNull(folder.draft(DRAFT).getParent()))
                .delete(name -> name.matches(DRAFT + "[0-9a-f-]{36}"));
    }

    @Override
    public void delete(Predicate<String> names) throws IOException {
        folder.delete(names);
    }
}
