package io.raftkv.coordinator.state;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.protocol.Feature;
import io.raftkv.protocol.FeatureLevel;
import io.raftkv.protocol.SettingEdit;
import io.raftkv.protocol.SettingSource;
import io.raftkv.protocol.SettingValues;
import io.raftkv.resp.Fields;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class SettingSourcesTest {
    private static final SettingSource LINE = new SettingSource(SettingSource.Kind.LINE, "my redis.conf:3");
    private static final Command SET = new Command.ChangeSettings(new TreeMap<>(Map.of("timeout", "1")));

    private final StateFixture fixture = at(FeatureLevel.NEWEST);

    private static StateFixture at(int level) {
        return new StateFixture(4, new Node(1, ":101", 0, level));
    }

    private static Command edit(long version, String name, SettingSource source) {
        return new Command.EditSettings(version, List.of(new SettingEdit(name, "2", source)));
    }

    @Test
    void anEditCannotUndoAChangeThatItHasNotSeen() {
        fixture.ok(SET);
        assertThat(fixture.error(edit(0, "timeout", SettingSource.ADOPTED))).startsWith("CHANGED");
        assertThat(fixture.state.settings().values()).containsEntry("timeout", "1");
    }

    @Test
    void sourcesOutlastSnapshotsRepliesAndTheLossOfAMajority() {
        fixture.ok(edit(0, "timeout", LINE));
        fixture.ok(new Command.RecoverNodes(List.of(1L)));
        fixture.load(fixture.snapshot());
        assertThat(SettingValues.of(fixture.state.settings().toReply()).sourceOf("timeout"))
                .isEqualTo(LINE);
    }

    @Test
    void sourcesNeedNoFurtherVersionOfTheSnapshot() {
        byte[] without = fixture.snapshot();
        fixture.ok(edit(0, "timeout", LINE));
        assertThat(fixture.snapshot()).startsWith(Arrays.copyOf(without, 5)); // The magic number and the version.
    }

    @Test
    void anAdoptedValueIsChosenOnlyWhenItIsSetAgain() {
        fixture.ok(edit(0, "timeout", SettingSource.ADOPTED));
        assertThat(fixture.state.settings().isChosenSinceSources("timeout")).isFalse();
        fixture.ok(SET);
        assertThat(fixture.state.settings().isChosenSinceSources("timeout")).isTrue();
    }

    @Test
    void anEarlierLevelStoresNoSource() {
        StateFixture earlier = at(Feature.SETTING_SOURCES.level() - 1);
        earlier.ok(SET);
        assertThat(edit(1, "timeout", LINE).feature()).isEqualTo(Feature.SETTING_SOURCES);
        assertThat(earlier.state.settings().sources()).isEmpty();
    }

    /** A restore sends CONFIG SET, which would refuse some lines, and hide those of its target. */
    @Test
    void aBackupHasOnlyTheValuesOfClients() {
        fixture.ok(SET);
        fixture.ok(edit(1, "rename-command", LINE));
        assertThat(SettingValues.of(Fields.of(fixture.state.lists().forBackup()).get("settings"))
                        .values())
                .containsOnlyKeys("timeout");
    }
}
