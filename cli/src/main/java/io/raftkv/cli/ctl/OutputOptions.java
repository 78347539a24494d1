package io.raftkv.cli.ctl;

import io.raftkv.cli.options.FormatOption;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options of commands that print a list: the format and the service. */
final class OutputOptions extends FormatOption {
    @Option(
            names = "--service",
            paramLabel = "NAME",
            description = "The service of the coordinator. Default: the service of the ctl command, kv.")
    private @Nullable String service;

    String service(CtlSession session) {
        return session.service(service);
    }
}
