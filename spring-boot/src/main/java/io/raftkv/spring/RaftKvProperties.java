package io.raftkv.spring;

import io.raftkv.callback.ClientConfig;
import io.raftkv.config.ConfigBuilder;
import io.raftkv.config.ConfigException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.core.env.Environment;
import org.springframework.util.StringUtils;

/**
 * The properties {@code raftkv.*}. Null stands for a property that is not set.
 *
 * <p>Threads: immutable.
 *
 * @param config File with the settings of the client, in YAML or XML. The other properties override it.
 * @param coordinators Addresses of the coordinator's nodes, as host:port.
 * @param service Service whose locks, members and slots the application uses. The default is spring.application.name.
 * @param sessionTimeout Time without a heartbeat after which this instance loses its locks and roles. The default is 10 s.
 * @param requestTimeout Time for one request, including all retries. The default is 10 s.
 * @param user User to log in as.
 * @param password Password of the user.
 * @param passwordFile File whose first line is the password of the user.
 * @param tls Whether to connect with TLS. The properties tls-ca and tls-cert imply it.
 * @param tlsCa File with the certificates that issue those of the servers, in PEM.
 * @param tlsCert File with the certificate of this client, in PEM.
 * @param tlsKey File with the private key of tls-cert, in PEM.
 */
@ConfigurationProperties("raftkv")
public record RaftKvProperties(
        @Nullable String config,
        @Nullable List<String> coordinators,
        @Nullable String service,
        @Nullable Duration sessionTimeout,
        @Nullable Duration requestTimeout,
        @Nullable String user,
        @Nullable String password,
        @Nullable String passwordFile,
        @Nullable Boolean tls,
        @Nullable String tlsCa,
        @Nullable String tlsCert,
        @Nullable String tlsKey) {
    /** Longer than that of other clients, so that a pause of the garbage collector interrupts no job. */
    private static final int SESSION_TIMEOUT_MS = 10_000;

    /** @throws ConfigException if a value is not allowed; the message names its property */
    ClientConfig toClientConfig(Environment environment) {
        boolean hasFile = config != null && !config.isBlank();
        ConfigBuilder<ClientConfig> settings = hasFile
                ? ClientConfig.SETTINGS.read(Path.of(Objects.requireNonNull(config)))
                : ClientConfig.SETTINGS.builder();
        // Spring binds both variables to properties. But for all clients, RAFTKV_CONFIG counts before
        // RAFTKV_COORDINATORS.
        List<String> ofVariable =
                List.of(StringUtils.tokenizeToStringArray(environment.getProperty("RAFTKV_COORDINATORS", ""), ","));
        boolean fileCounts =
                hasFile && environment.containsProperty("RAFTKV_CONFIG") && ofVariable.equals(coordinators);
        if (coordinators != null && !fileCounts) {
            set(settings, "coordinators", "ip", String.join(",", coordinators));
        } else if (!hasFile) {
            settings.set("ip", ClientConfig.fromEnvironment().coordinators());
        }
        set(settings, "service", "service", service);
        String applicationName = environment.getProperty("spring.application.name");
        if (applicationName != null) {
            try {
                settings.setIfAbsent("service", applicationName);
            } catch (ConfigException e) {
                throw e.as("raftkv.service (not set, so taken from spring.application.name)");
            }
        }
        settings.setIfAbsent("sessionTimeoutMs", SESSION_TIMEOUT_MS);
        set(settings, "session-timeout", "sessionTimeoutMs", sessionTimeout == null ? null : sessionTimeout.toMillis());
        set(settings, "request-timeout", "requestTimeoutMs", requestTimeout == null ? null : requestTimeout.toMillis());
        set(settings, "user", "user", user);
        // A file counts before a password, but a password property must override the file of the settings.
        set(settings, "password-file", "password-file", passwordFile == null && password != null ? "" : passwordFile);
        set(settings, "password", "password", password);
        set(settings, "tls", "tls", tls);
        set(settings, "tls-ca", "tls-ca", tlsCa);
        set(settings, "tls-cert", "tls-cert", tlsCert);
        set(settings, "tls-key", "tls-key", tlsKey);
        return settings.build();
    }

    private static void set(
            ConfigBuilder<ClientConfig> settings, String property, String name, @Nullable Object value) {
        try {
            if (value != null) {
                settings.set(name, value.toString());
            }
        } catch (ConfigException e) {
            throw e.as("raftkv." + property);
        }
    }

    /** Leaves out the password. */
    @Override
    public String toString() {
        return "RaftKvProperties[config=" + config + ", coordinators=" + coordinators + ", service=" + service + "]";
    }
}
