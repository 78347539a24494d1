package io.raftkv.cli.backup;

import io.raftkv.cli.console.Console;
import io.raftkv.cli.console.ExitCode;
import io.raftkv.cli.options.ClusterOptions;
import io.raftkv.cli.options.DatabaseOptions;
import io.raftkv.transfer.ClusterServers;
import io.raftkv.transfer.TransferProgress;
import io.raftkv.transfer.backup.FileCopy;
import io.raftkv.transfer.backup.RdbFile;
import io.raftkv.transfer.text.Units;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code raftkv export}. */
@Command(
        name = "export",
        description = {
            "Write all keys, scripts and functions into an RDB file, which Redis 7.0 and newer can load; with deadlines of hash fields, 7.4 and newer.",
            "The cluster serves meanwhile. The keys of each hash slot or database are those of one moment."
        },
        footer = {"", "Example: raftkv export dump.rdb"})
public final class ExportCommand implements Callable<Integer> {
    private final Console console;

    @Mixin
    private final ClusterOptions options = new ClusterOptions();

    @Mixin
    private final DatabaseOptions databases = new DatabaseOptions();

    @Option(names = "--replace", description = "Replace the file if it exists.")
    private boolean replaces;

    @Parameters(paramLabel = "FILE", description = "The RDB file.")
    @SuppressWarnings("NullAway.Init") // picocli sets it
    private Path file;

    public ExportCommand(Console console) {
        this.console = console;
    }

    @Override
    public Integer call() throws IOException {

        if (Files.exists(file) && !replaces) {
            throw new IllegalArgumentException(file + " exists; choose another name, or use --replace");
        }
        try (ClusterServers cluster = new ClusterServers(options.resolve(console));
                RdbFile out = new RdbFile(file);
                TransferProgress progress = new TransferProgress(console, "exporting")) {

            FileCopy copy = new FileCopy(out);
            long[] bytes = {0};
            copy.add(databases.in(cluster, false), (records, part) -> {
                bytes[0] += records.length;
                progress.show(part, bytes[0]);
            });
            long size = out.finish();
            progress.end();
            console.out()
                    .println(String.format(
                            Locale.ROOT, "exported %,d keys to %s (%s)", copy.keys(), file, Units.bytes(size)));
        }
        return ExitCode.OK;
    }
}
