package io.raftkv.kvserver.across;

import io.raftkv.access.SharedReach;
import io.raftkv.access.Users;
import io.raftkv.kvserver.cluster.ShardTable;
import io.raftkv.kvserver.command.PlainDatabases;
import io.raftkv.kvserver.resources.CacheBudget;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Passes the number of the shared database to eviction, and logs the overrides and users for which that number does not count.
 *
 * <p>Threads: any; the reports on the executor.
 */
public final class SharingWatch {
    private static final Logger LOG = LoggerFactory.getLogger(SharingWatch.class);

    /** A start stores settings and users in several steps. Only their result deserves a warning. */
    private static final int REPORT_AFTER_MS = 3_000;

    private final ShardTable table;
    private final CacheBudget cache;
    private final Users users;
    private final ScheduledExecutorService executor;
    private final AtomicBoolean isDue = new AtomicBoolean();
    private Set<String> reported = Set.of();

    private SharingWatch(ShardTable table, CacheBudget cache, Users users, ScheduledExecutorService executor) {
        this.table = table;
        this.cache = cache;
        this.users = users;
        this.executor = executor;
    }

    /** Must be called before the table gets its first state. The executor has one thread. */
    public static void start(ShardTable table, CacheBudget cache, Users users, ScheduledExecutorService executor) {
        SharingWatch watch = new SharingWatch(table, cache, users, executor);
        table.onSharingChange(() -> {
            cache.share(watch.database(), table.state().settings());
            watch.reportLater();
        });
        users.onChange(watch::reportLater);
    }

    private int database() {
        return PlainDatabases.forClients(table.sharedDatabase());
    }

    private void reportLater() {
        try {
            if (database() >= 0 && isDue.compareAndSet(false, true)) {
                executor.schedule(this::report, REPORT_AFTER_MS, TimeUnit.MILLISECONDS);
            }
        } catch (RejectedExecutionException closing) {
            LOG.debug("the shared database is not checked again, because this server stops");
        }
    }

    private void report() {
        isDue.set(false);
        List<String> warnings = new ArrayList<>(SharedReach.warnings(users.all(), database()));
        cache.sharedPolicy().warning().ifPresent(warnings::add);
        warnings.stream().filter(warning -> !reported.contains(warning)).forEach(LOG::warn);
        reported = Set.copyOf(warnings);
    }
}
