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
    private static final long MACHINE_BYTES = readMachineBytes();

    /** The CPU time of this process, outside of the kernel and in it. */
    public record CpuTime(double userSeconds, double systemSeconds) {}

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
        return MACHINE_BYTES;
    }

    private static long readMachineBytes() {
        return read("meminfo")
                .lines()
                .filter(line -> line.startsWith("MemTotal:"))
                .mapToLong(line -> 1024 * Long.parseLong(line.replaceAll("\\D", "")))
                .findFirst()
                .orElse(0);
    }

    /** Returns the CPU time of this process. On other systems than Linux, all of it counts as outside of the kernel. */
    public static CpuTime cpuTime() {
        String stat = read("self/stat");
        // The name of the program stands in brackets, and may contain blanks.
        String[] fields = stat.substring(stat.lastIndexOf(')') + 1).strip().split(" ", 14);
        if (fields.length < 14) {
            Duration all = ProcessHandle.current().info().totalCpuDuration().orElse(Duration.ZERO);
            return new CpuTime(all.toMillis() / 1e3, 0);
        }
        return new CpuTime(
                Long.parseLong(fields[11]) / TICKS_PER_SECOND, Long.parseLong(fields[12]) / TICKS_PER_SECOND);
    }
}
