package io.raftkv.raft.driver;

import io.raftkv.raft.MemoryLender;
import io.raftkv.raft.core.RaftCore;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Limits the memory of the log entries that the groups of one event loop cache for followers. Evicts the entries of the
 * least recently used groups first, and all entries of hibernating groups. The limit per group
 * ({@code RaftOptions.cacheBytes}) is not enough for a thousand groups.
 *
 * <p>Entries that are not applied or not on disk yet cannot be evicted. {@link MemoryBudget} and
 * {@code RaftOptions.maxUnappliedBytes} limit them.
 *
 * <p>Threads: the event loop.
 */
final class EntryCacheEvictor {
    private final long maxBytes;
    private final AtomicLong total;
    private final MemoryLender lender;
    private long bytes;
    /** Cached bytes by group, without empty caches, least recently used first. */
    private final Map<RaftCore, Long> held = new LinkedHashMap<>(16, 0.75f, true);

    /** @param total bytes of all event loops of the node */
    EntryCacheEvictor(long maxBytes, AtomicLong total, MemoryLender lender) {
        this.lender = lender;
        this.maxBytes = maxBytes;
        this.total = total;
    }

    /** The group took part in an iteration. */
    void used(RaftCore core) {
        if (core.isHibernating()) {
            core.evict(Long.MAX_VALUE);
        }
        long now = core.cachedHeapBytes();
        Long before = now > 0 ? held.put(core, now) : held.remove(core);
        changed(now - (before == null ? 0 : before));
    }

    /** The group was closed. */
    void closed(RaftCore core) {
        Long before = held.remove(core);
        changed(before == null ? 0 : -before);
    }

    /** Evicts entries above the limit. Called at the end of each iteration. */
    void shrink() {
        // Each loop gives up its share of what the lender wants back.
        long all = total.get();
        long lent = all == 0 ? 0 : lender.allowedEntryBytes();
        long most = Math.min(maxBytes, all <= lent ? bytes : (long) ((double) bytes * lent / all));
        for (Iterator<Map.Entry<RaftCore, Long>> each = held.entrySet().iterator(); bytes > most && each.hasNext(); ) {
            Map.Entry<RaftCore, Long> eldest = each.next();
            RaftCore core = eldest.getKey();
            core.evict(bytes - most);
            long left = core.cachedHeapBytes();
            changed(left - eldest.getValue());
            if (left == 0) {
                each.remove();
            } else {
                eldest.setValue(left);
            }
        }
    }

    private void changed(long difference) {
        if (difference != 0) {
            bytes += difference;
            total.addAndGet(difference);
            lender.countEntries(difference);
        }
    }
}
