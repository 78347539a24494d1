package io.raftkv.cli.ctl;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.overview.Json;
import io.raftkv.overview.MetricValues;
import io.raftkv.overview.ProcessStatus;
import io.raftkv.overview.Severity;
import java.util.List;
import org.junit.jupiter.api.Test;

class VersionReportTest {
    private static final ProcessStatus SILENT = ProcessStatus.silentServer("s:9", "connection refused");

    /** @param commit empty for a release that reports none */
    private static ProcessStatus process(String address, String version, String commit) {
        String metrics = "raftkv_server_version{server_version=\"" + version + "\"} 1\n"
                + (commit.isEmpty() ? "" : "raftkv_build_commit{commit=\"" + commit + "\"} 1\n");
        return new ProcessStatus(address, address.startsWith("c"), "up", Severity.OK, MetricValues.parse(metrics));
    }

    @Test
    void aSilentProcessDoesNotMixTheVersions() {
        VersionReport report = new VersionReport(List.of(process("c:1", "1.2", "0a1b2c3d"), SILENT));
        assertThat(report.isMixed()).isFalse();
        assertThat(report.lines()).containsExactly("version: 1.2, commit 0a1b2c3d, on 1 of 2 processes");
        assertThat(Json.of(report.toFields()))
                .isEqualTo("[{'address':'c:1','kind':'coordinator','release':'1.2','commit':'0a1b2c3d'},"
                        .concat("{'address':'s:9','kind':'server'}]")
                        .replace('\'', '"'));
        assertThat(new VersionReport(List.of(SILENT)).lines()).containsExactly("version: no process has reported one");
    }

    @Test
    void namesTheProcessesOfEachVersionAndCommit() {
        VersionReport report = new VersionReport(List.of(
                process("c:1", "1.2", "0a1b2c3d"),
                process("s:1", "1.1", ""),
                process("s:2", "1.2", "0a1b2c3d"),
                process("s:3", "1.2", "ffffffff")));
        assertThat(report.isMixed()).isTrue();
        assertThat(report.lines())
                .containsExactly(
                        "versions are mixed:",
                        "  1.2, commit 0a1b2c3d: c:1, s:2",
                        "  1.1, commit unknown: s:1",
                        "  1.2, commit ffffffff: s:3");
    }
}
