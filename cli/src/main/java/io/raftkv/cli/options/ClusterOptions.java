package io.raftkv.cli.options;

import io.raftkv.callback.ClientConfig;
import io.raftkv.callback.LocalCoordinator;
import io.raftkv.cli.console.Console;
import io.raftkv.config.HostPort;
import io.raftkv.config.units.Times;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * The options of all commands that connect to a cluster: its addresses, the login and the time limit.
 *
 * <p>Threads: one.
 */
public final class ClusterOptions {
    /** The environment variable with the addresses of the coordinator. */
    public static final String VARIABLE = "RAFTKV_COORDINATORS";

    /** The environment variable that names a configuration file. */
    static final String FILE_VARIABLE = "RAFTKV_CONFIG";

    /** The configuration file of the Debian package. */
    static final String DEFAULT_FILE = "/etc/raftkv/client.yaml";

    /** The default addresses of the coordinator, which FastTest/start.sh uses too. */
    public static final String DEFAULT = "127.0.0.1:50000,127.0.0.1:50001,127.0.0.1:50002";

    @Option(
            names = "--coordinators",
            paramLabel = "ip:port,...",
            description =
                    "Nodes of the coordinator. To read and write keys, KV servers are enough. Default: the addresses in"
                            + " --config, else $" + VARIABLE + ", else those of a running node with its data in ./"
                            + LocalNode.FOLDER + " or of the package, else those in " + DEFAULT_FILE + ", else "
                            + DEFAULT + ", or 127.0.0.1:8379 if only a node runs.")
    private @Nullable String coordinators;

    @Option(
            names = "--config",
            paramLabel = "FILE",
            description = "A client configuration file (XML or YAML). Default: $" + FILE_VARIABLE + ", else "
                    + DEFAULT_FILE + " if no addresses are given.")
    private @Nullable Path config;

    @Option(
            names = "--timeout",
            paramLabel = "TIME",
            description = "The time limit of one command, including all retries: 500ms, 10s or 10. Default: 10s.")
    private @Nullable String timeout;

    @Mixin
    private final AccessOptions access = new AccessOptions();

    /** Returns the configuration from the options, the file, the environment and the defaults, in this order. */
    public ClientConfig resolve(Console console) {
        return resolve(console, LocalCoordinator.OF_PROCESS);
    }

    /** Like {@link #resolve(Console)}, for a command that connects to no coordinator, and so must not look for one. */
    public ClientConfig resolveWithoutSearch(Console console) {
        return resolve(console, new LocalCoordinator(HostPort.parseList(DEFAULT)::contains));
    }

    private ClientConfig resolve(Console console, LocalCoordinator local) {
        Path defaultFile = Path.of(DEFAULT_FILE);
        return resolve(
                console,
                LocalNode.clientConfig(LocalNode.FOLDERS)
                        .or(() -> LocalNode.ofPackage(LocalNode.OF_PACKAGES, defaultFile))
                        .orElse(defaultFile),
                local);
    }

    ClientConfig resolve(Console console, Path defaultFile, LocalCoordinator local) {
        ClientConfig base = base(console, defaultFile, local);
        if (coordinators != null) {
            base = base.withCoordinators(addresses("--coordinators", coordinators));
        }
        base = base.withAccess(access.over(base.access(), console));
        return timeout == null
                ? base
                : base.withRequestTimeoutMs((int) duration("--timeout", timeout).toMillis());
    }

    /** The default file counts only if no addresses are given, because its keys belong to its own cluster. */
    private ClientConfig base(Console console, Path defaultFile, LocalCoordinator local) {
        String file = variable(console, FILE_VARIABLE);
        if (config != null || !file.isEmpty()) {
            return ClientConfig.load(config != null ? config : Path.of(file));
        }
        String addresses = variable(console, VARIABLE);
        if (!addresses.isEmpty()) {
            return ClientConfig.of(addresses("$" + VARIABLE, addresses));
        }
        if (coordinators != null) {
            return ClientConfig.of(DEFAULT);
        }
        if (!Files.isReadable(defaultFile)) {
            List<HostPort> found = local.find(warning -> console.err().println("raftkv: " + warning));
            if (!Files.notExists(defaultFile)) {
                console.err().println("raftkv: this user may not read " + defaultFile + "; trying " + found);
            } else if (!found.equals(HostPort.parseList(DEFAULT))) {
                console.err().println("raftkv: using the node at " + found.get(0));
            }
            return ClientConfig.of(found);
        }
        ClientConfig installed = ClientConfig.load(defaultFile);
        // The peer key would give all rights, whichever user is named.
        return access.namesUser() ? installed.withAccess(installed.access().withPeerKey(Path.of(""))) : installed;
    }

    private static String variable(Console console, String name) {
        return Objects.requireNonNullElse(console.environment().apply(name), "").strip();
    }

    /** Reads {@code ip:port,ip:port}. */
    public static List<HostPort> addresses(String option, String text) {
        try {
            return HostPort.parseList(text);
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(option + ": " + e.getMessage(), e);
        }
    }

    /** Reads {@code ip:port}. */
    public static HostPort address(String option, String text) {
        try {
            return HostPort.parse(text);
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(option + ": " + e.getMessage(), e);
        }
    }

    /** Reads 500ms, 10s, 2m, or a number of seconds, from 1 ms to one day. */
    public static Duration duration(String option, String text) {
        return duration(option, text, Duration.ofMillis(1));
    }

    /** Reads a time from {@code least} to one day. */
    public static Duration duration(String option, String text, Duration least) {
        return duration(option, text, least, Duration.ofDays(1));
    }

    /** Reads a time from {@code least} to {@code most}, which is a number of days. */
    public static Duration duration(String option, String text, Duration least, Duration most) {
        String allowed = "; allowed: 500ms, 10s, 2m or a number of seconds, " + least.toMillis() + "ms to "
                + most.toDays() + "d";
        Duration time;
        try {
            time = Times.parse(text);
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(option + ": " + e.getMessage() + allowed, e);
        }
        if (time.compareTo(least) < 0 || time.compareTo(most) > 0) {
            throw new IllegalArgumentException(option + ": '" + text + "' is out of range" + allowed);
        }
        return time.truncatedTo(ChronoUnit.MILLIS);
    }
}
