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
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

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

    @ParameterizedTest
    @ValueSource(strings = {"bin/raftkv node", "FastTest/start.sh --no-shell --coordinators 1 --groups 1 --replicas 1"})
    void theSamplesFindTheCluster(String command, @TempDir Path work) throws Exception {
        String script = "\"$ROOT\"/" + command + """
                 --shards 1 --data data >log 2>&1 &
                until grep -Eqs '^(ready|dashboard at)' log; do kill -0 $! || { cat log; exit 1; }; sleep 0.1; done
                "$JAVA_HOME/bin/java" -XX:TieredStopAtLevel=1 Samples
                """;
        Path output = work.resolve("output");
        ProcessBuilder builder = new ProcessBuilder(VirtualHosts.inNamespace(List.of("sh", "-c", script)))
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
        assertThat(Files.readAllLines(output)).contains("world", "assigned");
    }
}
