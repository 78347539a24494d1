package io.raftkv.system.partition;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.system.harness.JavaOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Coordinators and KV servers on hosts that stop replying. On one host a lost process refuses connections at once; a host that
 * is cut off sends nothing at all, which only this test shows.
 *
 * <p>Needs Linux, root, iproute2 and nftables, and fails without them.
 */
@Tag("full")
@Tag("alone")
class PartitionIT {
    @TempDir
    Path folder;

    @Test
    void staysLinearizableAndServesWhileHostsAreCutOff() throws Exception {
        assertThat(canMakeHosts())
                .as("iproute2, nftables and the right to make network namespaces")
                .isTrue();
        List<String> run = List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "-Xmx512m",
                "-D" + JavaOptions.CORES + "=" + JavaOptions.cores(),
                "-cp",
                System.getProperty("java.class.path"),
                PartitionRun.class.getName(),
                System.getProperty("raftkv.launcher", "../bin/raftkv"),
                folder.toString());
        Process process =
                new ProcessBuilder(VirtualHosts.inNamespace(run)).inheritIO().start();
        try {
            assertThat(process.waitFor(5, TimeUnit.MINUTES))
                    .as("ends within 5 minutes")
                    .isTrue();
            assertThat(process.exitValue())
                    .as("exit code, see the output above")
                    .isZero();
        } finally {
            process.destroyForcibly().waitFor();
        }
    }

    private static boolean canMakeHosts() throws InterruptedException {
        try {
            Process process = new ProcessBuilder(VirtualHosts.inNamespace(
                            List.of("sh", "-c", "ip netns add probe && ip netns exec probe nft add table inet probe")))
                    .redirectErrorStream(true)
                    .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                    .start();
            return process.waitFor() == 0;
        } catch (IOException noUnshare) {
            return false;
        }
    }
}
