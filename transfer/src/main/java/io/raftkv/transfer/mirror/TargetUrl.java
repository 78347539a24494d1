package io.raftkv.transfer.mirror;

import io.raftkv.config.HostPort;
import io.raftkv.resp.Credentials;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The value of {@code --to}. No text of this class contains the password.
 *
 * <p>Threads: immutable.
 *
 * @param credentials null if the target needs no password
 * @param database null if the URL names none
 */
public record TargetUrl(
        HostPort address,
        @Nullable Credentials credentials,
        boolean isEncrypted,
        @Nullable Integer database) {
    private static final String FORM = "redis://[user:password@]host[:port][/database]";
    private static final int DEFAULT_PORT = 6379;
    /** The login ends at the last {@code @}, so a password needs escapes only for {@code %}. */
    private static final Pattern URL = Pattern.compile(
            "(?:(?<scheme>\\w+)://)?(?:(?<login>.*)@)?(?<address>[^/@?#]+)(?:/(?<database>\\d{1,9})?)?");

    private static final Pattern ADDRESS = Pattern.compile("(\\[.*]|[^:]*)(:\\d*)?");

    /**
     * @param password that of the environment, or null. One in the URL takes precedence
     * @throws IllegalArgumentException if the text has another form
     */
    public static TargetUrl parse(String text, @Nullable String password) {
        Matcher url = URL.matcher(text.strip());
        Matcher address = ADDRESS.matcher(url.matches() ? url.group("address") : "::");
        if (!address.matches()) {
            throw new IllegalArgumentException("--to needs the form " + FORM + ", or host:port");
        }
        String scheme = Objects.requireNonNullElse(url.group("scheme"), "redis").toLowerCase(Locale.ROOT);
        if (!scheme.matches("(redis|valkey)s?")) {
            throw new IllegalArgumentException(
                    "--to has the scheme " + scheme + "; allowed: redis and valkey, and with TLS rediss and valkeys");
        }
        String database = url.group("database");
        return new TargetUrl(
                addressOf(address.group() + (address.group(2) == null ? ":" + DEFAULT_PORT : "")),
                credentials(Objects.requireNonNullElse(url.group("login"), ""), password),
                scheme.matches("(redis|valkey)s"),
                database == null ? null : Integer.valueOf(database));
    }

    private static HostPort addressOf(String text) {
        try {
            return HostPort.parse(text);
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException("--to: " + e.getMessage(), e);
        }
    }

    /** A login without a colon is the password, as for redis-cli. If the environment has the password, the login is the user. */
    private static @Nullable Credentials credentials(String login, @Nullable String ofEnvironment) {
        int colon = login.indexOf(':');
        String user = colon >= 0 ? login.substring(0, colon) : ofEnvironment == null ? "" : login;
        String given = colon >= 0 ? login.substring(colon + 1) : ofEnvironment == null ? login : "";
        String password = given.isEmpty() ? ofEnvironment : decoded(given);
        return user.isEmpty() && password == null
                ? null
                : new Credentials(
                        user.isEmpty() ? Credentials.DEFAULT_USER : decoded(user),
                        Objects.requireNonNullElse(password, ""));
    }

    private static String decoded(String text) {
        if (text.matches("(?s).*%(?!\\p{XDigit}{2}).*")) {
            throw new IllegalArgumentException("the login in --to has a % without two hexadecimal digits; write %25");
        }
        return URLDecoder.decode(text.replace("+", "%2B"), StandardCharsets.UTF_8);
    }
}
