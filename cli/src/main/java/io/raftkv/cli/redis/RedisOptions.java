package io.raftkv.cli.redis;

import io.raftkv.cli.console.Console;
import io.raftkv.cli.options.ClusterOptions;
import io.raftkv.net.tls.ClientTls;
import io.raftkv.resp.Credentials;
import io.raftkv.transfer.redis.RedisSource;
import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options that name a running Redis. */
public final class RedisOptions {
    /** Also redis-cli reads this variable. No password should be an argument, which other users of the machine can see. */
    public static final String PASSWORD = "REDISCLI_AUTH";

    @Option(
            names = "--from",
            paramLabel = "host:port",
            description = "A running Redis or Valkey, or any node of its cluster. The password is read from $"
                    + PASSWORD + ".")
    private @Nullable String from;

    @Option(names = "--from-user", paramLabel = "NAME", description = "The user at this Redis. Default: default.")
    private String user = Credentials.DEFAULT_USER;

    @Option(
            names = "--from-tls",
            description = "Connect to this Redis with TLS. --from-tls-ca and --from-tls-cert imply it.")
    private boolean isEncrypted;

    @Option(
            names = "--from-tls-ca",
            paramLabel = "FILE",
            description = "The certificates that issue that of this Redis. Default: those that Java trusts.")
    private @Nullable Path trusted;

    @Option(names = "--from-tls-cert", paramLabel = "FILE", description = "The certificate to show to this Redis.")
    private @Nullable Path certificate;

    @Option(
            names = "--from-tls-key",
            paramLabel = "FILE",
            description = "The private key of --from-tls-cert. Default: --from-tls-cert contains it.")
    private @Nullable Path key;

    /** Throws unless either a file or a Redis is named. */
    void requireOneOf(@Nullable Path file, String command) {
        if ((file == null) == (from == null)) {
            throw new IllegalArgumentException(command + " needs either a FILE or --from host:port");
        }
    }

    RedisSource source(Console console) throws IOException {
        String password = console.environment().apply(PASSWORD);
        return new RedisSource(
                ClusterOptions.address("--from", String.valueOf(from)),
                password == null ? null : new Credentials(user, password),
                tls(isEncrypted, trusted, certificate, key));
    }

    /** Returns the TLS for a server outside the cluster, or null for none. A certificate of either side implies TLS. */
    public static @Nullable ClientTls tls(
            boolean isWanted, @Nullable Path trusted, @Nullable Path certificate, @Nullable Path key)
            throws IOException {
        return isWanted || trusted != null || certificate != null
                ? ClientTls.openForOthers(trusted, certificate, key)
                : null;
    }
}
