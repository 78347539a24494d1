package io.raftkv.cli.mirror;

import io.raftkv.cli.console.Console;
import io.raftkv.transfer.mirror.Standby;
import io.raftkv.transfer.mirror.TargetUrl;
import java.io.IOException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The options of the commands that need only the target of a mirror. They take those of the mirror that name keys. */
final class StandbyOptions {
    @Mixin
    private final TargetOptions target = new TargetOptions();

    @Option(names = "--database", paramLabel = "N", description = "As given to the mirror.")
    private @Nullable Integer database;

    @Option(names = "--plain", description = "As given to the mirror. It may be left out.")
    @SuppressWarnings("UnusedVariable") // The marker names the keys.
    private boolean plain;

    /** The caller closes the result. */
    Standby standby(Console console) throws IOException {
        TargetUrl url = target.url(console);
        return new Standby(console, target.server(url), url.database() != null ? url.database() : database);
    }
}
