package io.raftkv.kvserver.cluster;

import io.raftkv.kvserver.shard.ShardGroup;
import io.raftkv.protocol.Bookmark;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Lets each replica of this server keep the entries that an archive lacks, as its bookmarks show. A new shard has no bookmarks yet. It keeps its
 * whole log while another replica here has one, so that a split leaves no gap.
 *
 * <p>Threads: any.
 */
public final class LogKeeper {
    private final ShardTable table;
    /** The names of the archives in all replicas. */
    private Set<String> archives = Set.of();

    public LogKeeper(ShardTable table) {
        this.table = table;
    }

    /** A replica has started, or its bookmarks have changed. */
    public synchronized void changed(ShardGroup shard) {
        List<ShardGroup> all = table.groups();
        Set<String> present = all.stream()
                .flatMap(group -> group.bookmarks().stream())
                .filter(Bookmark::isArchive)
                .map(Bookmark::name)
                .collect(Collectors.toSet());
        boolean concernsAll = !present.equals(archives);
        archives = present;
        for (ShardGroup group : concernsAll ? all : List.of(shard)) {
            long firstIndex = group.group().status().firstIndex();
            group.group().keepLog(firstNeeded(archives, group.bookmarks(), firstIndex));
        }
    }

    /**
     * Returns the index for {@link io.raftkv.raft.RaftGroup#keepLog}. An archiver reads its last entry again, and has the index 0 at its beginning.
     *
     * <p>An archive whose entries are deleted counts only if no other one remains. Otherwise a stopped archiver would exhaust the backlog again
     * and again, each time with a gap in the other archives.
     *
     * @param firstIndex the first entry of the log
     */
    static long firstNeeded(Set<String> archives, List<Bookmark> bookmarks, long firstIndex) {
        List<Long> needed = archives.stream()
                .map(name -> bookmarks.stream()
                        .filter(bookmark -> bookmark.name().equals(name))
                        .mapToLong(Bookmark::index)
                        .findAny()
                        .orElse(1))
                .sorted()
                .toList();
        return needed.stream()
                .filter(index -> index == 0 || index >= firstIndex)
                .findFirst()
                .orElse(needed.isEmpty() ? Long.MAX_VALUE : needed.get(0));
    }
}
