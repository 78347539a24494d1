package io.raftkv.cli.mirror;

import io.raftkv.cli.console.Console;
import io.raftkv.cli.options.ClusterOptions;
import io.raftkv.cli.options.DatabaseOptions;
import io.raftkv.transfer.ClusterServers;
import io.raftkv.transfer.mirror.Pairing;
import io.raftkv.transfer.mirror.TargetUrl;
import java.io.IOException;
import picocli.CommandLine.Mixin;

/** The options that name both sides of a mirror. */
final class MirrorOptions {
    @Mixin
    private final ClusterOptions cluster = new ClusterOptions();

    @Mixin
    private final DatabaseOptions databases = new DatabaseOptions();

    @Mixin
    private final TargetOptions target = new TargetOptions();

    /** The caller closes the result. */
    ClusterServers cluster(Console console) {
        return new ClusterServers(cluster.resolve(console));
    }

    /** Asks both sides what they are, and throws unless they fit together. */
    Pairing pairing(ClusterServers source, Console console) throws IOException {
        TargetUrl url = target.url(console);
        return Pairing.of(databases.in(source, false), target.server(url), url.database());
    }
}
