package io.raftkv.cli.mirror;

import io.raftkv.cli.console.Console;
import io.raftkv.cli.redis.RedisOptions;
import io.raftkv.net.tls.ClientTls;
import io.raftkv.transfer.mirror.TargetUrl;
import io.raftkv.transfer.redis.RedisSource;
import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options that name the target of a mirror. */
final class TargetOptions {
    @Option(
            names = "--to",
            paramLabel = "URL",
            description = "The target: redis://[user:password@]host[:port][/database], rediss:// for TLS, or host:port."
                    + " Of a cluster, any node. The password is also read from $" + RedisOptions.PASSWORD + ".")
    private @Nullable String to;

    @Option(
            names = "--to-tls",
            description = "Connect to the target with TLS. rediss://, --to-tls-ca and --to-tls-cert imply it.")
    private boolean isEncrypted;

    @Option(
            names = "--to-tls-ca",
            paramLabel = "FILE",
            description = "The certificates that issue that of the target. Default: those that Java trusts.")
    private @Nullable Path trusted;

    @Option(names = "--to-tls-cert", paramLabel = "FILE", description = "The certificate to show to the target.")
    private @Nullable Path certificate;

    @Option(
            names = "--to-tls-key",
            paramLabel = "FILE",
            description = "The private key of --to-tls-cert. Default: --to-tls-cert contains it.")
    private @Nullable Path key;

    TargetUrl url(Console console) {
        if (to == null) {
            throw new IllegalArgumentException("name the target, as in: --to redis://10.0.0.9:6379");
        } else if (key != null && certificate == null) {
            throw new IllegalArgumentException("--to-tls-key needs --to-tls-cert");
        }
        return TargetUrl.parse(to, console.environment().apply(RedisOptions.PASSWORD));
    }

    RedisSource server(TargetUrl url) throws IOException {
        ClientTls tls = RedisOptions.tls(url.isEncrypted() || isEncrypted, trusted, certificate, key);
        return new RedisSource(url.address(), url.credentials(), tls);
    }
}
