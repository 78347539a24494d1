package io.raftkv.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A file of a server accepts the names and values that {@code CONFIG SET} does. */
class ServerFileTest {
    @TempDir
    Path folder;

    private ConfigBuilder<ServerConfig> read(String lines) throws IOException {
        return ServerConfig.SETTINGS.read(Files.writeString(folder.resolve("s.yaml"), "ip: 127.0.0.1:7001\n" + lines));
    }

    @Test
    void hasTheSettingsOfTheClusterAndUnits() throws IOException {
        ServerConfig config = read("""
                timeout: 5m
                leaders: together
                follower-reads: yes
                slowlog-log-slower-than: 365d
                maxmemory: 1g
                maxdisk-mb: 10gb
                proto-max-bulk-len: 16mb
                sessionTimeoutMs: 1.5s
                """).build();
        assertThat(config.operation().timeout()).isEqualTo(300);
        assertThat(config.operation().leaders()).isEqualTo(OperationSettings.Leaders.TOGETHER);
        assertThat(config.followerReads()).isTrue();
        assertThat(config.operation().slowlogLogSlowerThan()).isEqualTo(31_536_000_000_000L);
        assertThat(config.maxMemory().bytes()).isEqualTo(1_000_000_000);
        assertThat(config.eviction().maxdiskMb()).isEqualTo(10_240);
        assertThat(config.maxValueBytes()).isEqualTo(16 << 20);
        assertThat(config.sessionTimeoutMs()).isEqualTo(1_500);
        assertThat(config.toBuilder().build()).isEqualTo(config);
    }

    @Test
    void twoNamesOfASettingMustAgree() throws IOException {
        assertThat(read("maxclients: 7\n").build().maxConnections()).isEqualTo(7);
        assertThat(read("maxclients: 7\nmaxConnections: 7\n").build().maxConnections())
                .isEqualTo(7);
        assertThat(read("maxConnections: 7\n").set("maxclients", 8).build().maxConnections())
                .isEqualTo(8);
        assertThatThrownBy(() -> read("maxConnections: 7\nmaxclients: 8\n"))
                .hasMessageEndingWith(
                        "s.yaml:3: maxclients: is another name of maxConnections, which has the value 7; remove one of the two");
    }

    @Test
    void aFaultHasTheNameThatWasWrittenAndTheUnit() {
        assertThatThrownBy(() -> read("maxclients: 0\n"))
                .hasMessageContaining("s.yaml:2: maxclients: 0 is out of range");
        assertThatThrownBy(() -> read("tcp-keepalive: 1d\n"))
                .hasMessageEndingWith("1d is out of range; allowed: a whole number from 0 to 32767 seconds");
        assertThatThrownBy(() -> read("timeout: soon\n")).hasMessageEndingWith("in seconds or with a unit as in 5m");
    }

    @Test
    void configSetReadsWhatConfigGetReturns() throws IOException {
        ServerConfig config =
                read("notify-keyspace-events: KEAn\nfollower-reads: true\n").build();
        assertThat(ServerConfig.SETTINGS.rows())
                .filteredOn(row -> row.scope() != SettingScope.START)
                .isNotEmpty()
                .allSatisfy(
                        row -> assertThat(row.parseRedis(row.redisText(config))).isEqualTo(row.valueIn(config)));
    }
}
