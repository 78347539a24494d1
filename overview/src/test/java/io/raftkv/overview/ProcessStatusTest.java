package io.raftkv.overview;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.resp.RespValue;
import java.util.List;
import org.junit.jupiter.api.Test;

class ProcessStatusTest {
    private static ProcessStatus server(String metrics) {
        return ProcessStatus.server("a:1", MetricValues.parse(metrics));
    }

    @Test
    void namesWhatIsWrong() {
        assertThat(server("raftkv_memory_used_bytes 1\nraftkv_memory_max_bytes 2")
                        .state())
                .isEqualTo("up");
        ProcessStatus full = server("raftkv_memory_used_bytes 9\nraftkv_memory_max_bytes 10\nraftkv_disk_free_bytes 1");
        assertThat(full.state()).isEqualTo("memory is nearly full, disk is nearly full");
        assertThat(full.severity()).isEqualTo(Severity.WARNING);
        ProcessStatus failed = server("raftkv_replicas{state=\"failed\"} 1\nraftkv_disk_free_bytes 1");
        assertThat(failed.state()).isEqualTo("1 replica failed, disk is nearly full");
        assertThat(failed.severity()).isEqualTo(Severity.TROUBLE);
        assertThat(server("raftkv_disk_free_bytes 0").state()).isEqualTo("disk is full");
        ProcessStatus slow = server("raftkv_shards_waiting_for_disk 2");
        assertThat(slow.state()).isEqualTo("writes wait for the disk");
        assertThat(slow.severity()).isEqualTo(Severity.WARNING);
    }

    @Test
    void countsNothingForAProcessThatHadNoMetricsBefore() {
        List<ProcessStatus> now = List.of(server("requests_total 12"));
        assertThat(ProcessStatus.growth(List.of(server("requests_total 10")), now)
                        .get("a:1")
                        .get("requests_total"))
                .isEqualTo(2);
        assertThat(ProcessStatus.growth(List.of(), now).get("a:1")).isSameAs(MetricValues.NONE);
    }

    /** During an upgrade, some processes run a release without metrics. */
    @Test
    void aProcessOfAnOlderReleaseIsWell() {
        ProcessStatus older =
                ProcessStatus.replied("a:1", false, "up", RespValue.error("ERR unknown command 'RKV.METRICS'"));
        assertThat(older.state()).isEqualTo("up");
        assertThat(older.severity()).isEqualTo(Severity.OK);
        assertThat(older.hasMetrics()).isFalse();
    }

    /** Otherwise a rolling restart would restart it again, as if it had not been restarted yet. */
    @Test
    void aProcessThatStartsIsNotWell() {
        ProcessStatus starting =
                ProcessStatus.replied("a:1", true, "follower", RespValue.error("NOLEADER this node is starting"));
        assertThat(starting.state()).isEqualTo("replies NOLEADER this node is starting");
        assertThat(starting.severity()).isEqualTo(Severity.WARNING);
    }
}
