package io.raftkv.cli.node;

import com.sun.management.HotSpotDiagnosticMXBean;
import com.sun.management.VMOption;
import java.lang.management.ManagementFactory;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compares the limits of Java and Netty for direct memory with the heap's size, by which a server limits its buffers. The start script raises
 * a lower limit, if it finds that among the options.
 *
 * <p>Threads: any; no state.
 */
public final class DirectLimit {
    private static final Logger LOG = LoggerFactory.getLogger(DirectLimit.class);

    private static final String RAISED = "raftkv.direct.raised";

    private DirectLimit() {}

    /** Logs it if a limit is too low, or has been raised. */
    public static void warn() {
        long heapBytes = Runtime.getRuntime().maxMemory();
        long nettyBytes = Long.getLong("io.netty.maxDirectMemory", 0);
        if (isJavaLimitBelow(heapBytes) || (nettyBytes > 0 && nettyBytes < heapBytes)) {
            LOG.warn("slow clients can end this process, because direct memory is limited to less than the heap;"
                    + " remove -XX:MaxDirectMemorySize and -Dio.netty.maxDirectMemory");
        } else if (Boolean.getBoolean(RAISED)) {
            LOG.warn("the limit for direct memory was raised to the heap's size, because slow clients could end this"
                    + " process; a smaller heap needs less, see docs/operate/sizing.md");
        }
    }

    private static boolean isJavaLimitBelow(long bytes) {
        try {
            VMOption limit = ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class)
                    .getVMOption("MaxDirectMemorySize");
            return limit.getOrigin() != VMOption.Origin.DEFAULT && Long.parseLong(limit.getValue()) < bytes;
        } catch (IllegalArgumentException e) {
            return false; // Another virtual machine.
        }
    }
}
