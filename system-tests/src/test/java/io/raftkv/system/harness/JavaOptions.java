package io.raftkv.system.harness;

import org.junit.platform.engine.support.descriptor.ClassSource;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;

/**
 * Chooses the options of the JVMs that a test starts. A server has one event loop on two cores, and several on the machines of most users.
 * So the processes of about half of the test classes count eight cores, and the others two. The name of the class decides, unless
 * {@code -Draftkv.cores=N} does. JUnit finds this class by its file in {@code META-INF/services}.
 *
 * <p>Threads: any. A JVM runs one test class at a time.
 */
public final class JavaOptions implements TestExecutionListener {
    /** The optimizing compilers of a dozen new processes would use most of the CPU time, without a benefit in a short test. */
    public static final String QUICK_COMPILER = "-XX:TieredStopAtLevel=1";

    public static final String CORES = "raftkv.cores";

    private static volatile String testClass = "";

    /** Returns the value of {@code RAFTKV_JAVA_OPTS} for the running test. */
    public static String ofThisTest() {
        // The further threads of the collector would only wait for the real cores.
        return QUICK_COMPILER + " -XX:ActiveProcessorCount=" + cores() + " -XX:ParallelGCThreads=2";
    }

    /** Returns the number of cores that the processes of the running test count. */
    public static int cores() {
        return Integer.getInteger(CORES, testClass.hashCode() % 2 == 0 ? 2 : 8);
    }

    @Override
    public void executionStarted(TestIdentifier test) {
        if (test.getSource().orElse(null) instanceof ClassSource source) {
            testClass = source.getJavaClass().getSimpleName();
        }
    }
}
