package io.raftkv.cli.ctl;

import picocli.CommandLine.Option;

/** The option of commands that print text or JSON. */
class FormatOption {

    enum Format {
        TEXT,
        JSON
    }

    @Option(names = "--output", paramLabel = "text|json", description = "Default: text.")
    private Format format = Format.TEXT;

    final boolean json() {
        return format == Format.JSON;
    }
}
