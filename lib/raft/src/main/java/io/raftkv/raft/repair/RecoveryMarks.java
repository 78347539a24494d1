package io.raftkv.raft.repair;

import io.raftkv.raft.Bytes;
import io.raftkv.raft.log.AtomicFile;
import io.raftkv.raft.log.Disk;
import io.raftkv.raft.log.Disk.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Marks on disk the replicas that have lost votes or entries, until they have recovered. There is one file per group,
 * with the incarnation of the replica, and one text per damage, which is never deleted.
 *
 * <p>A mark is durable before damaged files are set aside. It is deleted when the replica has recovered durably. A mark
 * that is left behind causes a needless recovery, but no harm.
 *
 * <p>Threads: any that may wait for the disk; queries: any.
 */
public final class RecoveryMarks {
    private static final String DIRECTORY = "recovery";
    private static final String WRITING = DIRECTORY + "/mark.tmp";
    private static final String TEXT = "damage-";
    /** File that marks all groups, even groups without data in the folder. */
    private static final String FORGOT = "forgot";

    /**
     * The mark of one group.
     *
     * @param number grows with each mark
     * @param incarnation incarnation of the replica, 0 if unknown
     */
    private record Mark(long number, long incarnation) {}

    private static final Mark NONE = new Mark(0, 0);

    private final Disk disk;
    private final Map<Long, Mark> marked = new ConcurrentHashMap<>();
    private long marks;
    private int texts;
    private volatile boolean forgot;

    public RecoveryMarks(Disk disk) throws IOException {
        this.disk = disk;
        List<String> names = disk.list(DIRECTORY);
        if (!names.isEmpty()) {
            disk.forceDirectory(DIRECTORY); // The process before may have ended between a change and its sync.
        }
        for (String name : names) {
            if (name.matches("[0-9a-f]{16}")) {
                long incarnation = incarnationIn(DIRECTORY + "/" + name);
                marked.put(Long.parseUnsignedLong(name, 16), new Mark(++marks, incarnation));
            } else if (name.startsWith(TEXT)) {
                texts++;
            } else if (name.equals(FORGOT)) {
                forgot = true;
            }
        }
    }

    private long incarnationIn(String path) throws IOException {
        ByteBuffer content = ByteBuffer.allocate(Long.BYTES);
        try (DiskFile file = disk.open(path)) {
            file.read(content, 0);
        }
        return content.hasRemaining() ? 0 : Math.max(0, content.getLong(0));
    }

    public Set<Long> groups() {
        return marked.keySet();
    }

    public boolean isMarked(long groupId) {
        return marked.containsKey(groupId);
    }

    /** Returns the incarnation of the marked replica. 0 if it is unknown, or if there is no mark. */
    public long incarnation(long groupId) {
        return marked.getOrDefault(groupId, NONE).incarnation();
    }

    /** Returns the number of the present mark, for {@link #clear(long, long)}. */
    public long number(long groupId) {
        return marked.getOrDefault(groupId, NONE).number();
    }

    /** Returns whether the data folder was ever damaged. */
    public boolean wasDamaged() {
        return texts > 0;
    }

    /** Marks groups whose incarnations are in the log. */
    public void mark(Collection<Long> groups, String why) throws IOException {
        Map<Long, Long> incarnations = new TreeMap<>();
        groups.forEach(group -> incarnations.put(group, 0L));
        mark(incarnations, why);
    }

    /**
     * Marks the groups and stores the reason, durably.
     *
     * @param incarnations by group, 0 if unknown
     */
    public synchronized void mark(Map<Long, Long> incarnations, String why) throws IOException {
        disk.createDirectory(DIRECTORY);
        Map<Long, Mark> added = new TreeMap<>();
        for (Map.Entry<Long, Long> group : incarnations.entrySet()) {
            long known = incarnation(group.getKey());
            long incarnation = Math.max(known, group.getValue());
            // A deletion whose sync has failed leaves the mark in memory only.
            if (!isMarked(group.getKey()) || incarnation > known || !disk.exists(path(group.getKey()))) {
                AtomicFile.replace(
                        disk,
                        path(group.getKey()),
                        WRITING,
                        Bytes.wrap(ByteBuffer.allocate(Long.BYTES)
                                .putLong(incarnation)
                                .array()));
            }
            added.put(group.getKey(), new Mark(++marks, incarnation));
        }
        String text;
        do {
            text = DIRECTORY + "/" + TEXT + ++texts + ".txt";
        } while (disk.exists(text));
        AtomicFile.replace(disk, text, WRITING, Bytes.utf8(why + "\n"));
        disk.forceDirectory(DIRECTORY);
        marked.putAll(added);
    }

    /** Marks the groups, and all groups without data in the folder, durably. */
    public synchronized void forget(Collection<Long> groups, String why) throws IOException {
        disk.createDirectory(DIRECTORY);
        if (!disk.exists(DIRECTORY + "/" + FORGOT)) {
            AtomicFile.replace(disk, DIRECTORY + "/" + FORGOT, WRITING, Bytes.EMPTY);
        }
        mark(groups, why);
        forgot = true;
    }

    /** Returns whether all unknown groups are marked, because the folder is an older copy or replaces a lost one. */
    public boolean hasForgotten() {
        return forgot;
    }

    /** Deletes the mark with this {@link #number}. A later mark belongs to another data loss and stays. */
    public synchronized void clear(long groupId, long number) throws IOException {
        if (number(groupId) == number) {
            clear(groupId);
        }
    }

    public synchronized void clear(long groupId) throws IOException {
        disk.delete(path(groupId));
        disk.forceDirectory(DIRECTORY);
        marked.remove(groupId);
    }

    private static String path(long groupId) {
        return DIRECTORY + "/" + String.format("%016x", groupId);
    }
}
