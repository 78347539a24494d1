package io.raftkv.kvserver.tools;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.config.ServerConfig;
import io.raftkv.config.SettingScope;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.protocol.ConfigReport;
import io.raftkv.protocol.SettingEdit;
import io.raftkv.protocol.SettingSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class SettingsTest {
    @Test
    void aChangeBeforeTheStartReachesOnlyThePartsThatRunAlready() throws CommandException {
        Settings settings = new Settings(ServerConfig.builder().set("ip", ":1").build(), 1L << 30);
        List<Object> passed = new ArrayList<>();
        settings.use(config -> config.operation().timeout(), passed::add);
        settings.useChanges(config -> config.eviction().maxmemoryPolicy().toString(), passed::add);

        settings.set(List.of(Map.entry("timeout", "5"), Map.entry("maxmemory-policy", "volatile-ttl")));
        assertThat(passed).containsExactly("volatile-ttl");
        settings.start();
        assertThat(passed).containsExactly("volatile-ttl", 5);
    }

    @Test
    void anUpgradeAdoptsOnlyTheValuesOnWhichAllNodesAgree() {
        assertThat(adopted(report("1", true), report("1", true)))
                .containsExactly(new SettingEdit("timeout", "1", SettingSource.ADOPTED));
        assertThat(adopted(report("1", true), report("2", true))).isEmpty();
        assertThat(adopted(report("1", true), report("1", false))).isEmpty();
        assertThat(adopted()).isEmpty();
    }

    private static List<SettingEdit> adopted(ConfigReport... reports) {
        return SettingReports.agreed(List.of("timeout"), List.of(reports));
    }

    private static ConfigReport report(String timeout, boolean hasSentLines) {
        ConfigReport.Value value = new ConfigReport.Value(timeout, "--timeout", SettingScope.CLUSTER);
        return new ConfigReport(":1", new TreeMap<>(Map.of("timeout", value)), List.of(), hasSentLines);
    }
}
