package io.raftkv.cli.options;

import picocli.CommandLine.Option;

/** The option of commands that print text or JSON. */
public class FormatOption {

    private enum Format {
        TEXT,
        JSON
    }

    @Option(names = "--output", paramLabel = "text|json", description = "Default: text.")
    private Format format = Format.TEXT;

    public final boolean json() {
        return format == Format.JSON;
    }
}
