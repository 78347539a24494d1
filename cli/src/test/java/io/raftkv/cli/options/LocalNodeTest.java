package io.raftkv.cli.options;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.testkit.Project;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LocalNodeTest {
    private static final Path PACKAGED = Project.ROOT.resolve("packages/debian/etc/raftkv/client.yaml");

    @Test
    void theCopyOfARunningNodesFolderLeadsToNoCluster(@TempDir Path data) throws IOException {
        Path config = Files.createFile(data.resolve(LocalNode.CLIENT_CONFIG));
        Path lock = Files.writeString(
                data.resolve(LocalNode.LOCK), ProcessHandle.current().pid() + "\n");
        assertThat(LocalNode.clientConfig(List.of(data))).isEmpty();
        try (FileChannel ofNode = FileChannel.open(lock, StandardOpenOption.WRITE)) {
            ofNode.lock();
            assertThat(LocalNode.clientConfig(List.of(data))).contains(config);
        }
    }

    @Test
    void theStoppedNodeOfThePackageCountsUnlessThereIsAnotherCluster(@TempDir Path data) throws IOException {
        assertThat(LocalNode.ofPackage(data, PACKAGED)).isEmpty();
        Path ofNode = Files.createFile(
                Files.createDirectory(data.resolve(LocalNode.FOLDER)).resolve(LocalNode.CLIENT_CONFIG));
        assertThat(LocalNode.ofPackage(data, PACKAGED)).contains(ofNode);

        Path edited = Files.writeString(data.resolve("edited.yaml"), "ip:\n  - 10.0.0.1:50000\n");
        assertThat(LocalNode.ofPackage(data, edited)).isEmpty();
        assertThat(LocalNode.ofPackage(data, data.resolve("missing.yaml"))).isEmpty();
        Files.createDirectory(data.resolve("coordinator"));
        assertThat(LocalNode.ofPackage(data, PACKAGED)).isEmpty();
    }
}
