package io.raftkv.raft.driver;

import io.raftkv.raft.MemoryLender;
import io.raftkv.raft.core.RaftCore;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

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
    /** @param heap with the objects of the entries */
    private record Size(long bytes, long heap) {
        static final Size NONE = new Size(0, 0);

        static Size of(RaftCore core) {
            return new Size(core.cachedBytes(), core.cachedHeapBytes());
        }
    }

    private final long maxBytes;
    private final AtomicLong total;
    private final MemoryLender lender;
    private long bytes;
    /** Cached bytes by group, without empty caches, least recently used first. */
    private final Map<RaftCore, Size> held = new LinkedHashMap<>(16, 0.75f, true);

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
        Size now = Size.of(core);
        changed(now.bytes > 0 ? held.put(core, now) : held.remove(core), now);
    }

    /** The group was closed. */
    void closed(RaftCore core) {
        changed(held.remove(core), Size.NONE);
    }

    /** Evicts entries above the limit. Called at the end of each iteration. */
    void shrink() {
        for (Iterator<Map.Entry<RaftCore, Size>> each = held.entrySet().iterator(); each.hasNext(); ) {
            long excess = Math.max(bytes - maxBytes, lender.excessEntryBytes());
            if (excess <= 0) {
                return;
            }
            Map.Entry<RaftCore, Size> eldest = each.next();
            RaftCore core = eldest.getKey();
            core.evict(excess);
            Size left = Size.of(core);
            changed(eldest.getValue(), left);
            if (left.bytes == 0) {
                each.remove();
            } else {
                eldest.setValue(left);
            }
        }
    }

    private void changed(@Nullable Size known, Size now) {
        Size before = known == null ? Size.NONE : known;
        if (!before.equals(now)) {
            bytes += now.bytes - before.bytes;
            total.addAndGet(now.bytes - before.bytes);
            lender.countEntries(now.heap - before.heap);
        }
    }
}
