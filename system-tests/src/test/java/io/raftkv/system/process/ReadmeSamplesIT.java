package io.raftkv.system.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.system.harness.JavaOptions;
import io.raftkv.system.partition.VirtualHosts;
import io.raftkv.testkit.Project;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs the Java samples of the README without any address. A network namespace has the default ports, so the test needs Linux and root. */
@Tag("full")
@Timeout(300)
class ReadmeSamplesIT {
    private static final String PROGRAM = """
            import io.raftkv.callback.*;
            import io.raftkv.kvclient.*;
            class Samples {
                static final java.util.concurrent.Semaphore assigned = new java.util.concurrent.Semaphore(0);
                static String address = "me:1";
                static String nextJob() { return "job"; }
                static void assign(String job, java.util.List<String> members) { assigned.release(members.size()); }
                static void serveRequests() throws InterruptedException { assigned.acquire(); System.out.println("assigned"); }
                public static void main(String[] args) throws Exception { SAMPLES }
            }
            """;

    @TempDir
    static Path folder;

    @TempDir
    Path work;

    @BeforeAll
    static void compile() throws IOException {
        String samples = Pattern.compile("(?s)```java(.*?)```")
                .matcher(Files.readString(Project.ROOT.resolve("README.md")))
                .results()
                .map(block -> block.group(1))
                .collect(Collectors.joining());
        Path source = Files.writeString(folder.resolve("Samples.java"), PROGRAM.replace("SAMPLES", samples));
        assertThat(ToolProvider.getSystemJavaCompiler().run(null, null, null, "-proc:none", source.toString()))
                .isZero();
    }

    @Test
    void theSamplesFindANode() throws Exception {
        assertThat(runSamplesAfter("""
                "$ROOT"/bin/raftkv node --shards 1 --data data >log 2>&1 &
                until grep -qs '^dashboard at' log; do kill -0 $! || { cat log; exit 1; }; sleep 0.1; done
                """)).contains("world", "assigned");
    }

    /** A connection with itself holds the first default port. */
    @Test
    void theSamplesAndTheShellFindTheStartScriptWhichAvoidsAHeldPort() throws Exception {
        assertThat(runSamplesAfter("""
                echo 50000 50000 > /proc/sys/net/ipv4/ip_local_port_range
                exec 9<> /dev/tcp/127.0.0.1/50000
                echo 32768 60999 > /proc/sys/net/ipv4/ip_local_port_range
                read -r ready < <("$ROOT"/FastTest/start.sh --no-shell --data data --groups 1 --replicas 1 --shards 1)
                "$ROOT"/bin/raftkv shell PUT key value
                """)).contains("ok", "world", "assigned");
        assertThat(work.resolve("data/coordinator-ports")).hasContent("50001\n50002\n50003");
    }

    /** Returns the lines of all output. */
    private List<String> runSamplesAfter(String steps) throws Exception {
        String script = steps + "\"$JAVA_HOME/bin/java\" " + JavaOptions.QUICK_COMPILER + " Samples";
        Path output = work.resolve("output");
        ProcessBuilder builder = new ProcessBuilder(VirtualHosts.inNamespace(List.of("bash", "-ec", script)))
                .directory(work.toFile())
                .redirectErrorStream(true)
                .redirectOutput(output.toFile());
        builder.environment().keySet().removeIf(name -> name.startsWith("RAFTKV_"));
        builder.environment().put("ROOT", Project.ROOT.toString());
        builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
        builder.environment().put("RAFTKV_JAVA_OPTS", JavaOptions.ofThisTest());
        builder.environment().put("CLASSPATH", folder + ":" + System.getProperty("java.class.path"));
        Process process = builder.start();
        try {
            assertThat(process.waitFor()).as(Files.readString(output)).isZero();
        } finally {
            process.destroyForcibly().onExit().join();
        }
        return Files.readAllLines(output);
    }
}
