package io.raftkv.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.config.HostPort;
import io.raftkv.resp.Fields;
import io.raftkv.resp.RespValue;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.Test;

class ServerReportTest {
    @Test
    void readsBackWithAndWithoutLoads() {
        ShardLoad load =
                new ShardLoad(1L << 40, 9, new ShardLoad.Cut(7, 48, "slot 3"), ShardLoad.Cut.UNKNOWN, "a\\xff");
        List<ServerReport.Shard> led =
                List.of(new ServerReport.Shard(1, 2, List.of(5L), load, 6), new ServerReport.Shard(3, 4, List.of()));
        HostPort address = HostPort.parse(":1");

        assertThat(List.of(
                        new ServerReport(5, address, "a", led, new ServerLoad(1L << 41, 2, 3, true, 4, 5)),
                        new ServerReport(5, address, "", led)))
                .allSatisfy(report ->
                        assertThat(ServerReport.parse(report.format())).isEqualTo(report));
    }

    @Test
    void aReportOfAnEarlierReleaseConfirmsNoMap() {
        RespValue shard =
                RespValue.array(RespValue.integer(1), RespValue.integer(2), RespValue.array(), RespValue.nil());
        RespValue fields = new Fields()
                .add("server", ServerId.toReply(5))
                .add("address", ":1")
                .add("zone", "")
                .add("led", RespValue.array(shard))
                .toReply();

        ServerReport report = ServerReport.parse(new String(fields.toBytes(), StandardCharsets.UTF_8));

        assertThat(report.led()).containsExactly(new ServerReport.Shard(1, 2, List.of(), null, 0));
    }
}
