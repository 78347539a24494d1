package io.raftkv.raft.server;

import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Needs more than 1 GiB of free disk space, because a server deletes files at once below that. */
class DeletionInStepsTest {
    @Test
    void aServerShortensTheLargeFilesThatItDeletes(@TempDir Path path) throws IOException {
        try (ServerFolder folder = ServerFolder.open(path, "test");
                RaftServer server = RaftServer.builder()
                        .clusterId("test")
                        .dataFolder(folder)
                        .start()) {
            Path large = Files.write(path.resolve("large"), new byte[8 << 20]);
            try (FileChannel observed = FileChannel.open(large)) {
                server.node().options().disk().delete("large");

                await().until(() -> observed.size() <= 2 << 20);
            }
        }
    }
}
