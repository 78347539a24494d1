package io.raftkv.system.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.system.harness.Build;
import io.raftkv.system.harness.JavaOptions;
import io.raftkv.system.harness.NodeProcess;
import io.raftkv.testkit.Project;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The flags that bin/raftkv gives to a JVM. {@code -XX:MaxRAM} stands for the limit of a container. */
@Tag("full")
class LauncherHeapIT {
    @TempDir
    Path folder;

    /** Returns the flags and the properties of the JVM, which runs nothing. */
    private String flags(String variable, String options, String line) throws Exception {
        String script =
                "RAFTKV_JAVA_OPTS=\"$RAFTKV_JAVA_OPTS -XX:+PrintCommandLineFlags -XshowSettings:properties --dry-run\" \"$0\" "
                        + line + " 2>&1";
        return Build.output(
                folder,
                List.of(
                        "env",
                        variable + "=" + options,
                        "sh",
                        "-c",
                        script,
                        Project.ROOT.resolve("bin/raftkv").toString()));
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            -XX:MaxRAM=200m,                       node,                    100,  true
            -XX:MaxRAM=256m,                       node,                    144,  false
            -XX:MaxRAM=2g,                         node,                    1024, false
            -XX:MaxRAM=2g,                         node --maxmemory 1500mb, 1584, true
            -XX:MaxRAM=2g -Xms128m,                node --maxmemory 1gb,    1572, false
            -XX:MaxRAM=2g -XX:MinHeapSize=256m,    node,                    1024, false
            -XX:MaxRAM=2g -Xms1200m,               node,                    1200, false
            -XX:MaxRAM=2g -XX:MaxRAMPercentage=75, node,                    1536, false
            -XX:MaxRAM=2g,                         server,                  512,  false
            -XX:MaxRAM=256m, node --engine rocksdb --maxmemory 10mb,        144,  false
            -XX:MaxRAM=2g,   node --engine rocksdb --maxmemory 1gb,         1500, true
            """)
    void theHeapFitsTheContainer(String options, String line, long heapMib, boolean warns) throws Exception {
        String flags = flags("JAVA_TOOL_OPTIONS", options, line);
        assertThat(flags).contains("-XX:MaxHeapSize=" + (heapMib << 20) + " ");
        assertThat(flags.contains("raftkv.missing.mib")).isEqualTo(warns);
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            -XX:MaxRAM=2g,                         true
            -XX:MaxRAM=2g -Xmx1g,                  false
            -XX:MaxRAM=2g -Xms600m,                false
            -XX:MaxRAM=2g -XX:MaxHeapFreeRatio=50, false
            -XX:MaxRAM=2g -XX:+UseSerialGC,        false
            """)
    void onlyTheHeapOfTheLauncherIsElastic(String options, boolean isElastic) throws Exception {
        assertThat(flags("RAFTKV_JAVA_OPTS", options, "node").contains("raftkv.heap.elastic"))
                .isEqualTo(isElastic);
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            -XX:MaxRAM=1g,                       node,                  2
            -XX:MaxRAM=1800m,                    node,                  12
            -XX:MaxRAM=1800m,                    node --engine rocksdb, 2
            -XX:MaxRAM=4g,                       node,                  12
            -XX:MaxRAM=4g,                       node --maxmemory 2gb,  2
            -XX:MaxRAM=1g -XX:CICompilerCount=4, node,                  4
            """)
    void theCompilersFitBesideTheHeap(String options, String line, int threads) throws Exception {
        String printed = " -XX:ActiveProcessorCount=16 -XX:+PrintFlagsFinal";
        assertThat(flags("JAVA_TOOL_OPTIONS", options + printed, line))
                .containsPattern(" CICompilerCount += " + threads + " ");
    }

    @ParameterizedTest
    @CsvSource({"-XX:MaxRAM=2g, 5", "-Xmx1g, 5", "-XX:G1ReservePercent=20, 20"})
    void theReserveOfTheCollectorLeavesRoomForNewObjects(String options, int percent) throws Exception {
        assertThat(flags("JAVA_TOOL_OPTIONS", options, "server").lines())
                .filteredOn(line -> line.contains("-XX:MaxHeapSize="))
                .singleElement()
                .asString()
                .contains("-XX:G1ReservePercent=" + percent + " ");
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            JAVA_TOOL_OPTIONS, -XX:+UseSerialGC,                     node,   Serial
            JDK_JAVA_OPTIONS,  @options,                             server, Parallel
            _JAVA_OPTIONS,     -XX:+UseG1GC,                         ctl,    G1
            RAFTKV_JAVA_OPTS,  -XX:+UseNUMA -XX:ParallelGCThreads=2, ctl,    Serial
            """)
    void theCollectorOfTheUserCounts(String variable, String options, String line, String collector) throws Exception {
        Files.writeString(folder.resolve("options"), "# A comment.\n\"-XX:+UseParallelGC\"\r\n");
        assertThat(flags(variable, options, line)).contains("-XX:+Use" + collector + "GC");
    }

    /** A bar stands for the end of a line. */
    @ParameterizedTest
    @CsvSource(textBlock = """
            @,                  -Dlist="a \\|b" -XX:+UseParallelGC, Parallel
            @,                  -Dopen="a|-XX:+UseParallelGC,       Parallel
            @,                  -Dx=1#was -XX:+UseParallelGC,       Serial
            -XX:VMOptionsFile=, -Dlist="a|b" -XX:+UseParallelGC,    Parallel
            """)
    void aFileIsSplitAsJavaDoes(String start, String text, String collector) throws Exception {
        Files.writeString(folder.resolve("options"), text.replace('|', '\n'));
        assertThat(flags("RAFTKV_JAVA_OPTS", start + "options", "ctl")).contains("-XX:+Use" + collector + "GC");
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            RAFTKV_JAVA_OPTS,  -XX:MaxRAM=2g,          64,  node,        1024
            _JAVA_OPTIONS,     -XX:MaxRAM=2g -Xmx600m, 64,  server,      600
            JAVA_TOOL_OPTIONS, -Xmx"128m",             128, coordinator, 512
            JDK_JAVA_OPTIONS,  -XX:MaxRAM=2g,          700, server,      700
            """)
    void directMemoryHasAtLeastTheSizeOfTheHeap(String variable, String options, int setMib, String line, long usedMib)
            throws Exception {
        String flags = flags(variable, options + " -XX:MaxDirectMemorySize=" + setMib + "m", line);
        assertThat(flags).contains("-XX:MaxDirectMemorySize=" + (usedMib << 20) + " ");
        assertThat(flags.contains("raftkv.direct.raised")).isEqualTo(usedMib != setMib);
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            JDK_JAVA_OPTIONS,  @"my options",                        600
            JAVA_TOOL_OPTIONS, -XX:VMOptionsFile="my vm options",    600
            RAFTKV_JAVA_OPTS,  -Downer=O'Neil -XX:Flags=flags,       600
            JAVA_TOOL_OPTIONS, -Xmx700m -XX:Flags=flags,             700
            _JAVA_OPTIONS,     -XX:Flags=flags -Dtext="a -Xmx100m",  600
            """)
    void aLowLimitOfDirectMemoryIsFoundInEachKindOfFile(String variable, String options, long heapMib)
            throws Exception {
        Files.writeString(folder.resolve("my options"), "-Dtext=\"a\\\"#\" \"-XX:VMOptionsFile=my vm options\"\n");
        Files.writeString(folder.resolve("my vm options"), "-Dtext=a#b -Xmx600m -XX:MaxDirectMemorySize=64m");
        Files.writeString(folder.resolve("flags"), "MaxHeapSize=600m MaxDirectMemorySize=64m # MaxHeapSize=8m\n");
        assertThat(flags(variable, options, "node"))
                .contains("-XX:MaxHeapSize=" + (heapMib << 20) + " ")
                .contains("-XX:MaxDirectMemorySize=" + (heapMib << 20) + " ");
    }

    /** The launcher does not read a pipe. */
    @ParameterizedTest
    @CsvSource(textBlock = """
            -Dio.netty.maxDirectMemory=67108864, was raised
            -XX:Flags=%s,                        slow clients can end
            """)
    void aNodeLogsALowLimitOfDirectMemory(String option, String warning) throws Exception {
        Build.output(folder, List.of("mkfifo", "pipe"));
        Process writer = new ProcessBuilder("sh", "-c", "echo MaxDirectMemorySize=64m > pipe")
                .directory(folder.toFile())
                .start();
        try (NodeProcess node = new NodeProcess(folder.resolve("node"))) {
            node.launchWith(JavaOptions.ofThisTest() + " " + option.formatted(folder.resolve("pipe")), Build.PRESENT);
            node.awaitStart();
            assertThat(node.log).content().contains(warning);
        } finally {
            writer.destroy();
        }
    }
}
