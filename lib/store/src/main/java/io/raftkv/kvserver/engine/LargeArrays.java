package io.raftkv.kvserver.engine;

import com.sun.management.HotSpotDiagnosticMXBean;
import java.lang.management.ManagementFactory;

/**
 * The memory that a large array takes. G1 gives whole regions to an array of more than half a region, so that a value of 1 MiB may
 * take 2 MiB.
 */
final class LargeArrays {
    private static final int HEADER_BYTES = 16;
    /** 0 for a collector without regions. */
    static final long REGION_BYTES = regionBytes();

    private LargeArrays() {}

    private static long regionBytes() {
        try {
            HotSpotDiagnosticMXBean machine = ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class);
            return Long.parseLong(machine.getVMOption("G1HeapRegionSize").getValue());
        } catch (IllegalArgumentException e) {
            return 0; // Another virtual machine.
        }
    }

    static long heapBytes(int length) {
        return heapBytes(length, REGION_BYTES);
    }

    static long heapBytes(int length, long regionBytes) {
        long bytes = (long) length + HEADER_BYTES;
        return bytes <= regionBytes / 2 || regionBytes == 0
                ? bytes
                : (bytes + regionBytes - 1) / regionBytes * regionBytes;
    }
}
