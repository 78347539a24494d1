package io.raftkv.cli.ctl;

import picocli.CommandLine.Option;

/** The option of commands that print text or JSON. */
public class FormatOption {

    enum Format {
        TEXT,
        JSON
    }

    @Option(names = "--output", paramLabel = "text|json", description = "Default: text.")
    private Format format = Format.TEXT;

    public final boolean json() {
        return format == Format.JSON;
    }
}
