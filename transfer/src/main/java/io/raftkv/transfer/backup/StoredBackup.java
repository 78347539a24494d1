package io.raftkv.transfer.backup;

import com.fasterxml.jackson.core.JsonProcessingException;
import io.raftkv.protocol.KeySlot;
import io.raftkv.protocol.SlotSets;
import io.raftkv.transfer.RdbFiles;
import io.raftkv.transfer.ShardCopy;
import io.raftkv.transfer.TransferListener;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.BitSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A complete backup that has all its files. Their content is checked while it is read.
 *
 * @param coordinator null if the backup has only keys
 */
public record StoredBackup(
        BackupStore folder, Manifest manifest, @Nullable CoordinatorBackup coordinator) {
    /** Opens the backup in a folder, or the newest one of a series. */
    public static StoredBackup open(BackupStore named, TransferListener listener) throws IOException {
        BackupStore folder = Manifest.read(named) != null ? named : new BackupSeries(named, listener).newest();
        Manifest manifest = Objects.requireNonNull(Manifest.read(folder));
        if (!manifest.isComplete()) {
            throw new IOException("the backup in " + folder.location("")
                    + " was interrupted; complete it with: raftkv backup " + folder.location(""));
        }
        requireEachSlotOnce(folder, manifest);
        Set<String> present = folder.files().keySet();
        Stream<String> names = manifest.files().stream().map(Manifest.Part::name);
        for (String name : Stream.concat(
                        names, Stream.ofNullable(manifest.coordinator() == null ? null : CoordinatorBackup.NAME))
                .toList()) {
            if (!present.contains(name)) {
                throw new IOException(folder.location(name) + " is missing; the backup cannot be restored completely");
            }
        }
        return new StoredBackup(folder, manifest, readCoordinator(folder, manifest.coordinator()));
    }

    private static void requireEachSlotOnce(BackupStore folder, Manifest manifest) throws IOException {
        BitSet missing = SlotSets.all();
        missing.andNot(manifest.slots());
        if (!missing.isEmpty()) {
            throw new IOException(folder.location(Manifest.NAME) + " is damaged: it names no file with the hash slots "
                    + SlotSets.text(missing));
        } else if (manifest.files().stream()
                        .mapToInt(file -> file.slots().cardinality())
                        .sum()
                > KeySlot.SLOTS) {
            throw new IOException(
                    folder.location(Manifest.NAME) + " is damaged: it names two files with the same hash slot");
        }
    }

    private static @Nullable CoordinatorBackup readCoordinator(BackupStore folder, @Nullable String sha256)
            throws IOException {
        if (sha256 == null) {
            return null;
        }
        try (InputStream in = new CheckedFile(folder, CoordinatorBackup.NAME, sha256)) {
            return CoordinatorBackup.parse(new String(in.readAllBytes(), StandardCharsets.UTF_8));
        } catch (JsonProcessingException | IllegalArgumentException e) {
            throw new IOException(folder.location(CoordinatorBackup.NAME) + " is damaged: " + e.getMessage(), e);
        }
    }

    /** Throws if a file was cut or extended. Reads none. */
    void checkLengths() throws IOException {
        Map<String, Long> lengths = folder.files();
        for (Manifest.Part file : manifest.files()) {
            if (!Objects.equals(lengths.get(file.name()), file.bytes())) {
                throw new IOException(
                        folder.location(file.name()) + " has changed since the backup; its length is wrong");
            }
        }
    }

    /** Reads all files, and throws if one has changed. */
    void checkSums() throws IOException {
        for (Manifest.Part file : manifest.files()) {
            try (InputStream in = new CheckedFile(folder, file.name(), file.sha256())) {
                in.transferTo(OutputStream.nullOutputStream());
            }
        }
    }

    /** Returns the stored settings of the cluster by name. */
    Map<String, String> settings() {
        return coordinator == null ? Map.of() : coordinator.settings();
    }

    /** Returns the keys of one port. */
    public RdbFiles source(boolean isPlain) {
        return new RdbFiles(
                isPlain ? "databases" : "cluster keys",
                manifest.files().stream()
                        .filter(file -> file.databases().equals(ShardCopy.DATABASES) == isPlain)
                        .map(file -> RdbFiles.File.of(
                                folder.location(file.name()),
                                file.bytes(),
                                () -> new CheckedFile(folder, file.name(), file.sha256())))
                        .toList());
    }
}
