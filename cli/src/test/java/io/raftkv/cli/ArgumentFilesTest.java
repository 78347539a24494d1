package io.raftkv.cli;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.PositionalParamSpec;

class ArgumentFilesTest {
    private static CommandSpec command(String parameters) {
        return CommandSpec.create()
                .addOption(OptionSpec.builder("--match").type(String.class).build())
                .addOption(OptionSpec.builder("--replace").type(boolean.class).build())
                .addPositional(PositionalParamSpec.builder()
                        .index(parameters)
                        .type(String[].class)
                        .build());
    }

    @ParameterizedTest
    @CsvSource({
        "restore --match @@* folder, restore --match @@@* folder",
        "restore --match @name folder, restore --match @@name folder",
        "restore --replace @options folder @more, restore --replace @options folder @more",
        "restore --match shell folder @more, restore --match shell folder @more",
        "shell @options SET @key @@value, shell @options SET @@key @@@value"
    })
    void onlyAFileInPlaceOfOptionsIsRead(String given, String expected) {
        CommandSpec top =
                CommandSpec.create().addSubcommand("restore", command("0")).addSubcommand("shell", command("0..*"));

        assertThat(ArgumentFiles.escapeText(given.split(" "), top)).containsExactly(expected.split(" "));
    }
}
