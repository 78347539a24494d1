package io.raftkv.cli.options;

import io.raftkv.config.DatabaseLayout;
import io.raftkv.transfer.ClusterServers;
import io.raftkv.transfer.Keyspace;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Selects whose keys a command copies: those of cluster clients, or the databases of clients without cluster support. */
public final class DatabaseOptions {
    @Option(
            names = "--plain",
            description =
                    "Use the databases of applications without cluster support (the port --plain of the servers).")
    private boolean plain;

    @Option(names = "--database", paramLabel = "N", description = "Use only this database of --plain, 0 to 15.")
    private @Nullable Integer database;

    /** @param isPlainByDefault whether the source is one Redis */
    public Keyspace in(ClusterServers cluster, boolean isPlainByDefault) {
        if (database != null && (database < 0 || database >= DatabaseLayout.COUNT)) {
            throw new IllegalArgumentException(
                    "--database " + database + " does not exist; allowed: 0 to " + (DatabaseLayout.COUNT - 1));
        }
        return new Keyspace(cluster, plain || database != null || isPlainByDefault, database);
    }
}
