package io.raftkv.kvserver.metrics;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;

/**
 * Reads what the operating system reports about this process. On other systems than Linux, some numbers are 0.
 *
 * <p>Threads: any. The files are in memory, so reading them does not block.
 */
public final class ProcessFacts {
    private static final double TICKS_PER_SECOND = 100;
    private static final int PAGE_BYTES = 4096;

    private ProcessFacts() {}

    private static String read(String file) {
        try {
            return Files.readString(Path.of("/proc", file), StandardCharsets.ISO_8859_1);
        } catch (IOException e) {
            return ""; // Not Linux.
        }
    }

    /** Returns the memory of this process in bytes. */
    public static long residentBytes() {
        String[] pages = read("self/statm").split(" ");
        return pages.length < 2 ? 0 : PAGE_BYTES * Long.parseLong(pages[1]);
    }

    /** Returns the memory of this machine in bytes. */
    public static long machineBytes() {
        return read("meminfo")
                .lines()
                .filter(line -> line.startsWith("MemTotal:"))
                .mapToLong(line -> 1024 * Long.parseLong(line.replaceAll("\\D", "")))
                .findFirst()
                .orElse(0);
    }

    /** Returns the CPU time in the kernel in seconds. */
    public static double systemSeconds() {
        // The name of the program stands in brackets, and may contain blanks.
        String[] fields = read("self/stat").replaceFirst("(?s)^.*\\) ", "").split(" ");
        return fields.length < 13 ? 0 : Long.parseLong(fields[12]) / TICKS_PER_SECOND;
    }

    /** Returns the CPU time outside of the kernel in seconds. */
    public static double userSeconds() {
        Duration all = ProcessHandle.current().info().totalCpuDuration().orElse(Duration.ZERO);
        return Math.max(0, all.toMillis() / 1e3 - systemSeconds());
    }
}
