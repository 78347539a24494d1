package io.raftkv.ledger;

import com.sun.management.GarbageCollectionNotificationInfo;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryPoolMXBean;
import java.lang.management.MemoryType;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import javax.management.ListenerNotFoundException;
import javax.management.Notification;
import javax.management.NotificationEmitter;
import javax.management.NotificationListener;
import javax.management.openmbean.CompositeData;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reports the collections of this process to the {@link Backstop} of its ledger.
 *
 * <p>Work that waits because of the estimate allocates nothing, so no collection would correct the estimate. Then this class forces one, with
 * growing pauses.
 *
 * <p>For an {@linkplain Ledger#isElastic elastic} heap, this class also runs the {@link HeapSteering}.
 *
 * <p>Threads: any. The virtual machine reports collections on one thread.
 */
public final class HeapWatch implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(HeapWatch.class);
    private static final long FIRST_PAUSE_MS = 1_000;
    private static final long LONGEST_PAUSE_MS = 32_000;

    private final Backstop backstop;
    private final Set<String> heapPools = ManagementFactory.getMemoryPoolMXBeans().stream()
            .filter(pool -> pool.getType() == MemoryType.HEAP)
            .map(MemoryPoolMXBean::getName)
            .collect(Collectors.toSet());
    private final List<NotificationEmitter> collectors = ManagementFactory.getGarbageCollectorMXBeans().stream()
            .filter(NotificationEmitter.class::isInstance)
            .map(NotificationEmitter.class::cast)
            .toList();
    private final NotificationListener listener = (notification, nothing) -> collected(notification);

    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor(task -> {
        Thread thread = new Thread(task, "raftkv-heap-watch");
        thread.setDaemon(true);
        return thread;
    });

    private HeapWatch(Ledger ledger) {
        this.backstop = new Backstop(ledger);
    }

    /** Begins to watch. Warns if the heap is too small for the promises of the ledger. */
    public static HeapWatch start(Ledger ledger) {
        // Some collectors report a few percent less than -Xmx.
        if (ledger.heapBytes() < Ledger.LEAST_HEAP_BYTES - Ledger.LEAST_HEAP_BYTES / 20) {
            LOG.warn(
                    "the heap has only {}; below {}, large requests can end this process. Raise -Xmx",
                    Ledger.text(ledger.heapBytes()),
                    Ledger.text(Ledger.LEAST_HEAP_BYTES));
        }
        HeapWatch watch = new HeapWatch(ledger);
        watch.collectors.forEach(collector -> collector.addNotificationListener(watch.listener, null, null));
        watch.checkAfter(FIRST_PAUSE_MS);
        if (ledger.isElastic()) {
            HeapSteering steering = new HeapSteering(ledger, new G1Collector());
            watch.timer.scheduleWithFixedDelay(steering::step, 0, 1, TimeUnit.SECONDS);
        }
        return watch;
    }

    private void checkAfter(long pauseMs) {
        long before = backstop.collections();
        timer.schedule(
                () -> {
                    boolean isStuck = backstop.isPressing() && backstop.collections() == before;
                    if (isStuck) {
                        System.gc();
                    }
                    checkAfter(
                            isStuck
                                    ? Math.min(2 * pauseMs, LONGEST_PAUSE_MS)
                                    : backstop.isPressing() ? pauseMs : FIRST_PAUSE_MS);
                },
                pauseMs,
                TimeUnit.MILLISECONDS);
    }

    private void collected(Notification notification) {
        if (!notification.getType().equals(GarbageCollectionNotificationInfo.GARBAGE_COLLECTION_NOTIFICATION)) {
            return;
        }
        var collection = GarbageCollectionNotificationInfo.from((CompositeData) notification.getUserData());
        long heapBytes = collection.getGcInfo().getMemoryUsageAfterGc().entrySet().stream()
                .filter(pool -> heapPools.contains(pool.getKey()))
                .mapToLong(pool -> pool.getValue().getUsed())
                .sum();
        if (heapBytes > 0) { // The pauses of concurrent collectors have no figures.
            backstop.collected(heapBytes, collection.getGcAction().equals("end of major GC"));
        }
    }

    @Override
    public void close() {
        timer.shutdownNow();
        for (NotificationEmitter collector : collectors) {
            try {
                collector.removeNotificationListener(listener);
            } catch (ListenerNotFoundException closedBefore) {
                LOG.debug("the watch of the heap was closed twice");
            }
        }
    }
}
