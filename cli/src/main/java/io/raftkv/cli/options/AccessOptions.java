package io.raftkv.cli.options;

import io.raftkv.cli.console.Console;
import io.raftkv.client.ClientAccess;
import io.raftkv.config.Secret;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/**
 * The options of all commands that log in. No option contains the password, because all users of the machine can see command lines.
 *
 * <p>Threads: one.
 */
public final class AccessOptions {
    /** The environment variable with the password. */
    public static final String VARIABLE = "RAFTKV_PASSWORD";

    @Option(
            names = "--user",
            paramLabel = "NAME",
            description = "The user to log in as. The password comes from $" + VARIABLE
                    + ", else from --password-file, else from the terminal.")
    private @Nullable String user;

    @Option(names = "--password-file", paramLabel = "FILE", description = "A file whose first line is the password.")
    private @Nullable Path passwordFile;

    @Option(names = "--tls", description = "Connect with TLS. --tls-ca and --tls-cert imply it.")
    private boolean tls;

    @Option(
            names = "--tls-ca",
            paramLabel = "FILE",
            description = "The certificates that issue those of the servers. Default: those that Java trusts.")
    private @Nullable Path tlsCa;

    @Option(names = "--tls-cert", paramLabel = "FILE", description = "The certificate of this client.")
    private @Nullable Path tlsCert;

    @Option(
            names = "--tls-key",
            paramLabel = "FILE",
            description = "The private key of --tls-cert. Default: --tls-cert contains it.")
    private @Nullable Path tlsKey;

    @Option(
            names = "--peer-key",
            paramLabel = "FILE",
            description = "The peer key of the cluster: connect with all rights, without a password.")
    private @Nullable Path peerKey;

    /** Returns whether the options name a user, or a certificate that stands for one. */
    boolean namesUser() {
        return user != null || tlsCert != null;
    }

    /** Returns the access from the options, with {@code base} for those that are missing. */
    ClientAccess over(ClientAccess base, Console console) {
        String name = or(user, base.user());
        Secret password = Secret.find(
                "password",
                base.password(),
                or(passwordFile, base.passwordFile()),
                console.environment().apply(VARIABLE));
        if (user != null && password.isEmpty() && console.inTerminal()) {
            password = ask(name);
        }
        return new ClientAccess(
                name,
                password,
                Path.of(""),
                tls || base.tls(),
                or(tlsCa, base.tlsCa()),
                or(tlsCert, base.tlsCert()),
                or(tlsKey, base.tlsKey()),
                or(peerKey, base.peerKey()));
    }

    private static <T> T or(@Nullable T option, T standard) {
        return option == null ? standard : option;
    }

    @SuppressWarnings("SystemConsoleNull") // Newer releases of Java return a console that fails without a terminal.
    private static Secret ask(String name) {
        java.io.Console terminal = System.console();
        char[] typed = terminal == null ? null : terminal.readPassword("Password of %s: ", name);
        return typed == null ? Secret.NONE : Secret.of(new String(typed));
    }
}
