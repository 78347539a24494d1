package io.raftkv.testkit;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.Locale;
import java.util.Optional;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.support.descriptor.ClassSource;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;

/**
 * Appends the wall time and the CPU time of each test class to {@code target/times.txt}, for {@code .ci/times}. The CPU time includes the
 * processes that the class has started and ended. Only Linux reports that, so other systems get no file. JUnit finds this class by its
 * file in {@code META-INF/services}.
 *
 * <p>Threads: one. A JVM runs one test class at a time.
 */
public final class ClassTimes implements TestExecutionListener {
    private static final Path STAT = Path.of("/proc/self/stat");
    private static final double TICKS_PER_SECOND = 100;

    private long startNanos;
    private long startTicks;

    @Override
    public void executionStarted(TestIdentifier test) {
        if (measuredClass(test).isPresent()) {
            startNanos = System.nanoTime();
            startTicks = cpuTicks();
        }
    }

    @Override
    public void executionFinished(TestIdentifier test, TestExecutionResult result) {
        measuredClass(test).ifPresent(this::append);
    }

    /** A nested class counts as a part of its top-level class. */
    private static Optional<String> measuredClass(TestIdentifier test) {
        return test.getSource()
                .map(source -> source instanceof ClassSource type ? type.getClassName() : null)
                .filter(name -> !name.contains("$") && Files.exists(STAT));
    }

    private void append(String name) {
        double wall = (System.nanoTime() - startNanos) / 1e9;
        double cpu = (cpuTicks() - startTicks) / TICKS_PER_SECOND;
        try {
            Files.writeString(
                    Files.createDirectories(Project.ROOT.resolve("target")).resolve("times.txt"),
                    String.format(Locale.ROOT, "%8.1f %8.1f  %s%n", wall, cpu, name),
                    StandardOpenOption.CREATE,
                    StandardOpenOption.APPEND);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns the sum of utime, stime, cutime and cstime: see proc(5). */
    private static long cpuTicks() {
        try {
            String stat = Files.readString(STAT);
            String[] afterName = stat.substring(stat.lastIndexOf(')') + 2).split(" ");
            return Arrays.stream(afterName, 11, 15).mapToLong(Long::parseLong).sum();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
