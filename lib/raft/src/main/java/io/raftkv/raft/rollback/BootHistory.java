package io.raftkv.raft.rollback;

import io.raftkv.raft.Bytes;
import io.raftkv.raft.log.AtomicFile;
import io.raftkv.raft.log.Disk;
import io.raftkv.raft.log.LogException;
import io.raftkv.raft.transport.BootMessage.BootEpoch;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The boot epochs of a server, and the last epoch in which it saw each peer. Stored in the file {@code boots} of the
 * data folder (docs/internals/format.md).
 *
 * <p>If a peer saw this server in an epoch that the history does not {@linkplain #contains contain}, the folder is an
 * older copy, or belongs to another server.
 *
 * <p>Threads: immutable; {@link #write} one at a time.
 *
 * @param folder random identity of the data folder, not 0
 * @param own the last epoch of each boot of this server, oldest first
 * @param forgotten the history lacks epochs up to this boot count. The replicas recover, or have recovered, from their
 *     peers
 * @param peers by server id
 */
public record BootHistory(long folder, List<BootEpoch> own, long forgotten, SortedMap<Long, Seen> peers) {
    /** The last epoch in which this server saw a peer, and the identity of the peer's data folder. */
    public record Seen(long folder, BootEpoch epoch) {}

    /** Name of the file. */
    public static final String FILE = "boots";

    private static final String HEADER = "boots 1";
    /** A peer that missed more restarts than this triggers one needless recovery. */
    private static final int MAX_BOOTS = 4096;

    public BootHistory {
        own = List.copyOf(own);
        peers = Collections.unmodifiableSortedMap(new TreeMap<>(peers));
    }

    /** Returns the history of a new data folder. */
    public static BootHistory empty(long folder) {
        return new BootHistory(folder, List.of(), 0, new TreeMap<>());
    }

    /** Returns the present epoch, or {@link BootEpoch#NONE} before the first start. */
    public BootEpoch current() {
        return own.isEmpty() ? BootEpoch.NONE : own.get(own.size() - 1);
    }

    /** Returns the last epoch of the previous boot, or {@link BootEpoch#NONE}. */
    BootEpoch previous() {
        return own.size() < 2 ? BootEpoch.NONE : own.get(own.size() - 2);
    }

    /** Returns whether the server was in {@code epoch} with this folder, or is known to have forgotten that epoch. */
    public boolean contains(BootEpoch epoch) {
        return epoch.bootCount() <= forgotten || own.stream().anyMatch(last -> last.includes(epoch));
    }

    /** Returns the history with the first epoch of another boot. */
    BootHistory startBoot(int random) {
        long boot = Math.max(current().bootCount(), forgotten) + 1 << Integer.SIZE | Integer.toUnsignedLong(random);
        List<BootEpoch> kept = new ArrayList<>(own.subList(Math.max(0, own.size() + 1 - MAX_BOOTS), own.size()));
        kept.add(new BootEpoch(boot, 1));
        return new BootHistory(folder, kept, forgotten, peers);
    }

    /** Returns the history with the next epoch of the present boot. */
    BootHistory startEpoch() {
        List<BootEpoch> all = new ArrayList<>(own);
        all.set(all.size() - 1, new BootEpoch(current().boot(), current().epoch() + 1));
        return new BootHistory(folder, all, forgotten, peers);
    }

    /** Returns the history with the note that the epochs up to {@code epoch} may be missing. */
    BootHistory forget(BootEpoch epoch) {
        return new BootHistory(folder, own, Math.max(forgotten, epoch.bootCount()), peers);
    }

    BootHistory see(long server, Seen seen) {
        SortedMap<Long, Seen> all = new TreeMap<>(peers);
        all.put(server, seen);
        return new BootHistory(folder, own, forgotten, all);
    }

    /**
     * Reads the history from a data folder.
     *
     * @return empty for a new folder
     * @throws LogException if the file is damaged
     */
    public static Optional<BootHistory> read(Disk disk) throws IOException {
        Optional<Bytes> content;
        try {
            content = new AtomicFile(disk, FILE).read();
        } catch (LogException e) {
            throw LogException.damaged(FILE, -1, "the checksum at its end does not match");
        }
        return content.isEmpty()
                ? Optional.empty()
                : Optional.of(parse(content.get().toUtf8()));
    }

    private static BootHistory parse(String text) throws LogException {
        if (!text.startsWith(HEADER + "\n")) {
            throw LogException.damaged(FILE, 0, "the file does not begin with \"" + HEADER + "\"");
        }
        long folder = 0;
        List<BootEpoch> own = new ArrayList<>();
        long forgotten = 0;
        SortedMap<Long, Seen> peers = new TreeMap<>();
        for (String line : text.split("\n")) {
            String[] words = line.split(" ");
            switch (words[0]) {
                case "folder" -> folder = number(words[1]);
                case "boot" -> own.add(epoch(words[1], words[2]));
                case "forgot" -> forgotten = Long.parseLong(words[1]);
                case "peer" -> peers.put(number(words[1]), new Seen(number(words[2]), epoch(words[3], words[4])));
                default -> {
                    // The header, or a line of a later release.
                }
            }
        }
        return new BootHistory(folder, own, forgotten, peers);
    }

    private static long number(String word) {
        return Long.parseUnsignedLong(word, 16);
    }

    private static BootEpoch epoch(String boot, String epoch) {
        return new BootEpoch(number(boot), Long.parseLong(epoch));
    }

    /** Writes the history durably. */
    void write(Disk disk) throws IOException {
        new AtomicFile(disk, FILE).write(Bytes.utf8(text()));
    }

    private String text() {
        StringBuilder text = new StringBuilder(HEADER + "\n");
        text.append(String.format("folder %016x\n", folder));
        own.forEach(epoch -> text.append(String.format("boot %016x %d\n", epoch.boot(), epoch.epoch())));
        if (forgotten > 0) {
            text.append("forgot ").append(forgotten).append('\n');
        }
        peers.forEach((server, seen) -> text.append(String.format(
                "peer %016x %016x %016x %d\n",
                server, seen.folder(), seen.epoch().boot(), seen.epoch().epoch())));
        return text.toString();
    }
}
