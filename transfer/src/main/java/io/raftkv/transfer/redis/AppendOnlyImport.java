package io.raftkv.transfer.redis;

import io.raftkv.transfer.Keyspace;
import io.raftkv.transfer.ServerLink;
import io.raftkv.transfer.Transfer;
import io.raftkv.transfer.TransferListener;
import io.raftkv.transfer.TransferProgress;
import java.io.BufferedInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;

/**
 * Imports the snapshot and the commands of an append-only file, as a live import does. The offsets count through all files.
 *
 * <p>Threads: one.
 */
final class AppendOnlyImport {
    private final TransferListener listener;
    private final String name;
    private final List<SavedFiles.Commands> files;
    private final Transfer snapshot;
    private final ImportMarker marker;
    private final Replay replay;

    /** @param snapshot was checked */
    AppendOnlyImport(TransferListener listener, SavedFiles saved, Transfer snapshot, Keyspace target)
            throws IOException {
        this.listener = listener;
        this.name = saved.name();
        this.files = new ArrayList<>(saved.commands());
        this.snapshot = snapshot;
        // With the shift of the deadlines, so that --replace begins an import of 0.3 again.
        StringBuilder versions = new StringBuilder("shift " + ShiftedDeadlines.KEYS.ms());
        for (SavedFiles.Commands commands : files) {
            versions.append(commands).append(Files.getLastModifiedTime(commands.file()));
        }
        this.marker = new ImportMarker(
                target,
                snapshot.uploader(),
                UUID.nameUUIDFromBytes(ServerLink.word(versions)).toString());
        this.replay = new Replay(marker, snapshot.capacity(), name, true);
    }

    /**
     * Returns if everything was imported. After an exception, the next run with the same files continues.
     *
     * @param ofSnapshot the databases that have keys in it
     */
    void run(Set<Integer> ofSnapshot, boolean replaces, boolean compares) throws IOException {
        Replay.requireFit(marker.target(), snapshot.capacity());
        snapshot.requireNoOwnKey();
        check(new TreeSet<>(ofSnapshot));
        ImportMarker.Phase phase = marker.phase();
        if (phase.compareTo(ImportMarker.Phase.REPLAYING) < 0) {
            marker.load(snapshot, replaces, compares, listener);
            marker.set(ImportMarker.Phase.REPLAYING);
        }
        if (phase != ImportMarker.Phase.ENDED) {
            read("executing", replay::add);
            replay.flush();
            DeadlineReset.run(marker.target(), marker.uploader(), listener);
            marker.set(ImportMarker.Phase.ENDED);
        }
        marker.delete();
        listener.result(String.format(Locale.ROOT, "imported %s, with %,d commands", name, replay.writes()));
    }

    private void check(Set<Integer> databases) throws IOException {
        boolean[] comparesFields = {false};
        read("checking", command -> {
            replay.check(command);
            comparesFields[0] |= ShiftedDeadlines.comparesFields(command);
            if (!command.isAboutScripts()) {
                ShiftedDeadlines.shifted(command, 0);
                databases.add(command.database());
            }
        });
        snapshot.requireRoomFor(databases);
        if (comparesFields[0]) { // No comparison at the end would notice a wrong result.
            snapshot.require(value -> ShiftedDeadlines.shifted(value, ShiftedDeadlines.FIELDS_IN_ORDER));
            read(
                    "checking the deadlines in",
                    command -> ShiftedDeadlines.shifted(command, 0, ShiftedDeadlines.FIELDS_IN_ORDER));
        }
    }

    private void read(String doing, Feed.Writes writes) throws IOException {
        double total = files.stream().mapToLong(SavedFiles.Commands::to).sum();
        long before = 0;
        try (TransferProgress progress = new TransferProgress(listener, doing + " the commands of " + name)) {
            for (int i = 0; i < files.size(); i++) {
                long base = before;
                long end = read(files.get(i), command -> {
                    writes.accept(new StreamCommand(
                            command.name(), command.database(), base + command.offset(), command.words()));
                    progress.show((base + command.offset()) / total, base + command.offset());
                });
                if (end < files.get(i).to()) {
                    cut(i, end);
                }
                before += end;
            }
        }
    }

    /** Returns the offset behind the last complete command or transaction. */
    static long read(SavedFiles.Commands commands, Feed.Writes writes) throws IOException {
        long complete = commands.from();
        try (InputStream in = new BufferedInputStream(Files.newInputStream(commands.file()), 1 << 16)) {
            in.skipNBytes(commands.from());
            StreamReader reader = new StreamReader(in, commands.file().toString(), commands.from(), 0);
            while (reader.offset() < commands.to()) {
                StreamCommand command = reader.next();
                if (reader.offset() > commands.to()) {
                    break; // Redis is still writing the file.
                } else if (command != null) {
                    writes.accept(command);
                }
                complete = reader.isInTransaction() ? complete : reader.offset();
            }
        } catch (EOFException e) {
            // The caller decides.
        }
        return complete;
    }

    /** Redis has not confirmed a write that a crash has cut off, and drops it too. Only the last file can have one. */
    private void cut(int file, long end) throws IOException {
        SavedFiles.Commands commands = files.get(file);
        if (file < files.size() - 1) {
            throw new IOException(
                    commands.file() + " ends within a command, and is not the last file; it is incomplete");
        }
        listener.message(commands.file() + " ends with " + (commands.to() - end)
                + " bytes of an incomplete command or transaction, which are left out");
        files.set(file, new SavedFiles.Commands(commands.file(), commands.from(), end));
    }
}
