package io.raftkv.system.life;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.system.harness.Processes;
import io.raftkv.system.harness.Run;
import io.raftkv.testkit.FreePorts;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("full")
class RetirementIT {
    private final RedisConf conf = new RedisConf();

    /** No shard moves, so no placement shows that the leaders have left the map with the node. Their reports must. */
    @Test
    void aNodeRetiresAfterAMoveToItWasTakenBack(@TempDir Path folder) throws IOException {
        try (Nodes nodes = new Nodes(folder, 1, Ports.take(2), List.of("--insecure"), new Transcript())) {
            nodes.start(conf);
            nodes.join(conf);
            Node founder = nodes.all().get(0);
            Node spare = nodes.all().get(1);
            String absent = "127.0.0.1:" + FreePorts.next();
            founder.ctl("join 1 " + String.join(",", founder.address(), spare.address(), absent))
                    .succeeded();
            founder.ctl("join 1 " + founder.address()).succeeded();

            nodes.retire(spare);

            try (Client client = new Client(founder.ports.plain())) {
                assertThat(client.call("INCR", "n")).isEqualTo(1L);
            }
        }
    }

    @Test
    void aNodeThatIsNoLongerListedHasNotRetired(@TempDir Path folder) throws IOException {
        try (Nodes nodes = new Nodes(folder, 1, Ports.take(2), List.of("--insecure"), new Transcript())) {
            nodes.start(conf);
            nodes.join(conf);
            Node founder = nodes.all().get(0);
            Node voter = nodes.all().get(1);
            founder.ctl("join 1 " + founder.address() + "," + voter.address()).succeeded();
            founder.ctl("wait").succeeded();
            Node.stop(List.of(voter));

            CompletableFuture<Run> retire =
                    CompletableFuture.supplyAsync(() -> founder.ctl("retire --for 1m " + voter.address()));
            Processes.patiently().until(() -> !founder.ctl("query").out().contains(voter.address()));
            founder.ctl("replace " + voter.address()).succeeded();

            assertThat(retire.join().code()).isNotZero();
            assertThat(retire.join().err()).contains("may still be needed");
        }
    }
}
