package io.raftkv.system.released;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import io.raftkv.callback.ClientConfig;
import io.raftkv.config.ConfigTable;
import io.raftkv.config.CoordinatorConfig;
import io.raftkv.config.ServerConfig;
import io.raftkv.config.SettingRow;
import io.raftkv.testkit.Releases;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Checks the settings against the folder {@code config} of each release: its reference page and its sample files. */
class ReleasedSettingsTest {
    private static final String RANGE = "a whole number from ";

    static Stream<Arguments> programs() {
        return Releases.commits().stream()
                .flatMap(commit -> Stream.of(
                        Arguments.of(commit, "coordinator", CoordinatorConfig.SETTINGS),
                        Arguments.of(commit, "server", ServerConfig.SETTINGS),
                        Arguments.of(commit, "client", ClientConfig.SETTINGS)));
    }

    @ParameterizedTest(name = "{0} {1}")
    @MethodSource("programs")
    void settingsKeepTheirNamesValuesAndDefaults(String commit, String program, ConfigTable<?> table)
            throws IOException {
        Map<String, SettingRow> present = table.rows().stream().collect(Collectors.toMap(SettingRow::name, row -> row));
        List<Row> released = rows(commit, program);
        assertThat(released).hasSizeGreaterThan(10).allSatisfy(row -> {
            assertThat(present).containsKey(row.name);
            for (String value : row.values()) {
                assertThatCode(() -> table.builder().set(row.name, value)).doesNotThrowAnyException();
            }
            SettingRow now = present.get(row.name);
            if (!row.byDefault.equals("required")) {
                assertThat(now.isRequired()).as("%s is required", row.name).isFalse();
            }
            // Limits and times may be tuned.
            if (!row.name.matches("max.*|.*(Ms|PerSecond|Threads)") && !row.byDefault.equals("required")) {
                assertThat(now.defaultText()).as("the default of %s", row.name).isEqualTo(row.byDefault);
            }
        });
        assertThat(present.values().stream().filter(SettingRow::isRequired).map(SettingRow::name))
                .as("required settings")
                .isSubsetOf(released.stream().map(Row::name).toList());
    }

    @ParameterizedTest(name = "{0} {1}")
    @MethodSource("programs")
    void sampleFilesLoad(String commit, String program, ConfigTable<?> table) {
        for (String file : List.of(program + ".yaml", program.replace("client", "clients") + ".xml")) {
            assertThatCode(() -> table.load(Releases.file(commit, "config/" + file)))
                    .doesNotThrowAnyException();
        }
    }

    /** A row of the reference page. */
    private record Row(String name, String type, String byDefault, String allowed) {
        /** Returns all allowed words, or both ends of a range. */
        List<String> values() {
            return switch (type) {
                case "word", "flag" -> List.of(allowed.split(" or "));
                case "whole number" -> List.of(allowed.substring(RANGE.length()).split(" to "));
                default -> List.of();
            };
        }
    }

    private static List<Row> rows(String commit, String program) throws IOException {
        return Files.readAllLines(Releases.file(commit, "config/REFERENCE.md")).stream()
                .dropWhile(line -> !line.equals("## The " + program))
                .skip(1)
                .takeWhile(line -> !line.startsWith("## "))
                .filter(line -> line.startsWith("| `"))
                .map(line -> line.substring(2).split(" \\| "))
                .map(cells -> new Row(cells[0].replace("`", ""), cells[1], cells[2], cells[3]))
                .toList();
    }
}
