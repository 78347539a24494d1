package io.raftkv.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SecretTest {
    public record Config(
            @Setting(text = "A password.", optional = true) Secret pass,
            @Setting(text = "Its file.", optional = true) Path passFile) {}

    private static final ConfigTable<Config> TABLE =
            new ConfigTable<>(Config.class, "the test", List.of("test"), Map.of());

    @TempDir
    Path folder;

    @Test
    void noTextOfAConfigurationContainsAPassword() {
        Config config = TABLE.builder().set("pass", "sesame").build();
        assertThat(config.pass().reveal()).isEqualTo("sesame");
        assertThat(config + " " + TABLE.values(config)).contains("(hidden)").doesNotContain("sesame");
        assertThat(TABLE.builder(config).build()).as("a copy").isEqualTo(config);
    }

    @Test
    void anOptionalSettingMayBeAbsentOrAnEmptyText() throws Exception {
        assertThat(TABLE.builder().build()).isEqualTo(new Config(Secret.NONE, Path.of("")));
        Path file = Files.writeString(folder.resolve("test.yaml"), "pass: \"\"\npassFile: some/file\n");
        assertThat(TABLE.load(file)).isEqualTo(new Config(Secret.NONE, Path.of("some/file")));
    }

    @Test
    void theEnvironmentCountsBeforeTheFileAndTheFileBeforeTheSetting() throws Exception {
        Secret inSettings = Secret.of("first");
        Path file = Files.writeString(folder.resolve("pass"), "second word\nmore\n");
        assertThat(Secret.find("pass", inSettings, Path.of(""), null)).isEqualTo(inSettings);
        assertThat(Secret.find("pass", inSettings, file, "").reveal()).isEqualTo("second word");
        assertThat(Secret.find("pass", inSettings, file, "third").reveal()).isEqualTo("third");
        assertThatThrownBy(() -> Secret.find("pass", inSettings, folder, null)).hasMessageContaining("pass-file");
    }
}
