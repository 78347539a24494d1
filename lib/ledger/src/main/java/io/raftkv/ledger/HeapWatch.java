package io.raftkv.ledger;

import com.sun.management.GarbageCollectionNotificationInfo;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryPoolMXBean;
import java.lang.management.MemoryType;
import java.util.List;
import java.util.Set;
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
 * <p>Threads: any. The virtual machine reports collections on one thread.
 */
public final class HeapWatch implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(HeapWatch.class);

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
        return watch;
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
        for (NotificationEmitter collector : collectors) {
            try {
                collector.removeNotificationListener(listener);
            } catch (ListenerNotFoundException closedBefore) {
                LOG.debug("the watch of the heap was closed twice");
            }
        }
    }
}
