package io.raftkv.callback;

import io.raftkv.client.ClientAccess;
import io.raftkv.config.ConfigException;
import io.raftkv.config.ConfigTable;
import io.raftkv.config.HostPort;
import io.raftkv.config.Setting;
import io.raftkv.config.units.In;
import io.raftkv.config.units.Unit;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import org.slf4j.LoggerFactory;

/**
 * How a client reaches the coordinator. {@code config/REFERENCE.md} lists ranges and defaults.
 *
 * <pre>{@code
 * ClientConfig config = ClientConfig.of("10.0.0.1:50000,10.0.0.2:50000").withService("kv");
 * }</pre>
 *
 * <p>Threads: immutable.
 */
public record ClientConfig(
        @Setting(name = "ip", text = "The `ip` of every coordinator node. The client uses one node at a time.")
        List<HostPort> coordinators,

        @Setting(
                text =
                        "The service whose slots, members and leader the client uses. Services are independent of each other.",
                defaultValue = "default")
        String service,

        @Setting(
                text = "Milliseconds without a heartbeat after which the coordinator declares this client dead.",
                min = 200,
                max = 600_000,
                defaultValue = "2000")
        @In(Unit.MILLISECONDS)
        int sessionTimeoutMs,

        @Setting(
                text = "Milliseconds for one request, including all retries.",
                min = 100,
                max = 60_000,
                defaultValue = "10000")
        @In(Unit.MILLISECONDS)
        int requestTimeoutMs,

        ClientAccess access) {
    /** The table of all settings. */
    public static final ConfigTable<ClientConfig> SETTINGS =
            new ConfigTable<>(ClientConfig.class, "the client", List.of("hosts", "host"), Map.of());

    /** The last line that {@link #fromEnvironment} has logged in this process. */
    private static final AtomicReference<String> lastLogged = new AtomicReference<>("");

    /** Checks the range of each value. */
    public ClientConfig {
        coordinators = List.copyOf(coordinators);
        SETTINGS.check(coordinators, service, sessionTimeoutMs, requestTimeoutMs);
        if (coordinators.isEmpty()) {
            throw new ConfigException("ip", "is missing; allowed: at least one address");
        }
    }

    /**
     * Reads a file: YAML if its name ends with {@code .yaml} or {@code .yml}, else XML.
     *
     * @throws ConfigException if the file cannot be read, or a setting is unknown, missing, repeated or not allowed
     */
    public static ClientConfig load(Path file) {
        return SETTINGS.load(file);
    }

    /**
     * Returns the defaults with the coordinators from {@code ip:port,ip:port}.
     *
     * @throws ConfigException if an item is not an address
     */
    public static ClientConfig of(String coordinators) {
        try {
            return of(HostPort.parseList(coordinators));
        } catch (IllegalArgumentException e) {
            throw new ConfigException("coordinators", String.valueOf(e.getMessage()));
        }
    }

    /** Returns the defaults with these coordinators. */
    public static ClientConfig of(List<HostPort> coordinators) {
        return SETTINGS.builder().set("ip", coordinators).build();
    }

    /** @deprecated call {@link #of} and the methods {@code with...} */
    @Deprecated
    @SuppressWarnings("InlineMeSuggester")
    public ClientConfig(List<HostPort> coordinators, String service, int sessionTimeoutMs, int requestTimeoutMs) {
        this(coordinators, service, sessionTimeoutMs, requestTimeoutMs, ClientAccess.NONE);
    }

    /**
     * Returns the settings from the first of these sources, and logs the source once:
     *
     * <ol>
     *   <li>the file that the system property {@code raftkv.config} names
     *   <li>the file that the environment variable {@code RAFTKV_CONFIG} names
     *   <li>the defaults, with the coordinators in the environment variable {@code RAFTKV_COORDINATORS}
     *   <li>the defaults, with the coordinators of {@code FastTest/start.sh}; or with that of {@code raftkv node}, if only that runs on this machine
     * </ol>
     *
     * @throws ConfigException if the file or the variable is not valid
     */
    public static ClientConfig fromEnvironment() {
        return fromEnvironment(System.getProperty("raftkv.config", ""), System.getenv(), LocalCoordinator.OF_PROCESS);
    }

    static ClientConfig fromEnvironment(String property, Map<String, String> variables, LocalCoordinator local) {
        String file = variables.getOrDefault("RAFTKV_CONFIG", "").strip();
        String addresses = variables.getOrDefault("RAFTKV_COORDINATORS", "").strip();
        if (!property.isEmpty()) {
            return load(Path.of(property)).logged(property + ", which the system property raftkv.config names");
        } else if (!file.isEmpty()) {
            return load(Path.of(file)).logged(file + ", which RAFTKV_CONFIG names");
        } else if (!addresses.isEmpty()) {
            return of(addresses).logged("RAFTKV_COORDINATORS");
        }
        return of(local.find(LoggerFactory.getLogger(ClientConfig.class)::warn))
                .logged("the defaults; set RAFTKV_CONFIG or RAFTKV_COORDINATORS for others");
    }

    private ClientConfig logged(String source) {
        String line = "the client takes the addresses " + coordinators + " from " + source;
        if (!line.equals(lastLogged.getAndSet(line))) {
            // No static logger: other uses of this class must not start the logging.
            LoggerFactory.getLogger(ClientConfig.class).info("{}", line);
        }
        return this;
    }

    /** Returns a copy with other coordinators. */
    public ClientConfig withCoordinators(List<HostPort> other) {
        return new ClientConfig(other, service, sessionTimeoutMs, requestTimeoutMs, access);
    }

    /** Returns a copy with another service. */
    public ClientConfig withService(String other) {
        return new ClientConfig(coordinators, other, sessionTimeoutMs, requestTimeoutMs, access);
    }

    /** Returns a copy with another session time-out. */
    public ClientConfig withSessionTimeoutMs(int ms) {
        return new ClientConfig(coordinators, service, ms, requestTimeoutMs, access);
    }

    /** Returns a copy with another request time-out. */
    public ClientConfig withRequestTimeoutMs(int ms) {
        return new ClientConfig(coordinators, service, sessionTimeoutMs, ms, access);
    }

    /** Returns a copy with another way to log in. */
    public ClientConfig withAccess(ClientAccess other) {
        return new ClientConfig(coordinators, service, sessionTimeoutMs, requestTimeoutMs, other);
    }
}
