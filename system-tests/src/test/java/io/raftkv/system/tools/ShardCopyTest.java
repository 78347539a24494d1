package io.raftkv.system.tools;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.kvclient.KvClient;
import io.raftkv.rdb.RdbRecord;
import io.raftkv.system.harness.TestCluster;
import io.raftkv.transfer.ClusterServers;
import io.raftkv.transfer.Keyspace;
import io.raftkv.transfer.Visitor;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("full")
class ShardCopyTest {
    private static final int SERVERS = 2;

    @Test
    void aCopyWaitsForAnElection(@TempDir Path data) throws Exception {
        try (TestCluster servers = new TestCluster(data, SERVERS).startCoordinator(1);
                ClusterServers cluster = new ClusterServers(servers.clientConfig())) {
            servers.startAll().joinInGroupsOf(SERVERS);
            try (KvClient client = KvClient.connect(servers.clientConfig())) {
                client.put("key", "value");
            }
            servers.stop(1);
            List<String> keys = new ArrayList<>();
            Visitor visitor = new Visitor() {
                private int failures;

                @Override
                public void value(int database, RdbRecord.Value value) {
                    keys.add(new String(value.key(), StandardCharsets.UTF_8));
                }

                @Override
                public void withdraw() throws IOException {
                    if (++failures == SERVERS) {
                        servers.start(1);
                    }
                }
            };

            new Keyspace(cluster, false, null).read(visitor, (bytes, part) -> {});

            assertThat(keys).containsExactly("key");
        }
    }
}
