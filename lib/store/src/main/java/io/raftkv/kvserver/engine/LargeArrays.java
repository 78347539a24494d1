package io.raftkv.kvserver.engine;

import com.sun.management.HotSpotDiagnosticMXBean;
import java.lang.management.ManagementFactory;

/**
 * The memory that a large array takes. G1 gives whole regions to an array of more than half a region, so that a value of 1 MiB may
 * take 2 MiB. A smaller array lies within one region, and the rest of that may stay empty: 1 MiB holds only two arrays of 350 KB.
 */
public final class LargeArrays {
    private static final int HEADER_BYTES = 16;
    /** Arrays up to this part of a region leave little of it empty. */
    private static final int SMALL_PART = 16;
    /** That of heaps up to 2 GiB, which a single write can fill. */
    private static final int LEAST_REGION_BYTES = 1 << 20;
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

    /** Returns the unused memory that such an array causes in the smallest regions. It is the same on all replicas, and a part of the log format. */
    public static long padding(long length) {
        return heapBytes(length, LEAST_REGION_BYTES) - HEADER_BYTES - length;
    }

    private static long heapBytes(long length, long regionBytes) {
        long bytes = length + HEADER_BYTES;
        if (regionBytes == 0 || bytes <= regionBytes / SMALL_PART) {
            return bytes;
        }
        return bytes <= regionBytes
                ? regionBytes / (regionBytes / bytes)
                : Math.ceilDiv(bytes, regionBytes) * regionBytes;
    }
}
