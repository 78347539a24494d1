package io.raftkv.ledger;

import com.sun.management.HotSpotDiagnosticMXBean;
import com.sun.management.ThreadMXBean;
import java.lang.management.ManagementFactory;
import java.util.Arrays;

/**
 * Steers G1 by the flags that HotSpot lets a running program change.
 *
 * <p>Threads: one at a time.
 */
final class G1Collector implements HeapSteering.Collector {
    /** G1 begins a cycle, or continues one, when it has not collected for so long. */
    private static final String INTERVAL_MS = "250";

    private final HotSpotDiagnosticMXBean machine = ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class);
    private final ThreadMXBean threads = ManagementFactory.getPlatformMXBean(ThreadMXBean.class);

    private int freePercent;

    @Override
    public long committedBytes() {
        return Runtime.getRuntime().totalMemory();
    }

    @Override
    public long allocatedBytes() {
        return Arrays.stream(threads.getThreadAllocatedBytes(threads.getAllThreadIds()))
                .sum();
    }

    @Override
    public void leaveFree(int percent) {
        if (percent != freePercent) {
            // The JVM refuses a lower limit that lies above the upper one.
            machine.setVMOption("MinHeapFreeRatio", "0");
            machine.setVMOption("MaxHeapFreeRatio", Integer.toString(Math.min(percent + percent / 4, 100)));
            machine.setVMOption("MinHeapFreeRatio", Integer.toString(percent));
            freePercent = percent;
        }
    }

    @Override
    public void keepCollecting(boolean isOn) {
        machine.setVMOption("G1PeriodicGCInterval", isOn ? INTERVAL_MS : "0");
    }
}
