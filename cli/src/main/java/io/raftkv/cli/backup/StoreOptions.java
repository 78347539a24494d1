package io.raftkv.cli.backup;

import io.raftkv.cli.console.Console;
import io.raftkv.cli.options.ClusterOptions;
import io.raftkv.transfer.backup.BackupStore;
import io.raftkv.transfer.backup.LocalStore;
import io.raftkv.transfer.backup.S3Store;
import java.net.URI;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options that say how to reach the folder of a backup. */
final class StoreOptions {
    static final String FOLDER = "A folder, or s3://BUCKET/FOLDER.";

    @Option(
            names = "--endpoint",
            paramLabel = "URL",
            description =
                    "The S3 server, if it is not that of AWS. Default: $AWS_ENDPOINT_URL_S3, else $AWS_ENDPOINT_URL.")
    private @Nullable String endpoint;

    @Option(
            names = "--s3-timeout",
            paramLabel = "TIME",
            description = "A request to S3 without progress for this time is repeated, up to 7 times. Default: 30s.")
    private String patience = "30s";

    /** @param spool the folder for files on their way to S3 */
    BackupStore open(String location, Path spool, Console console) {
        if (location.startsWith(S3Store.SCHEME)) {
            return S3Store.open(location, endpoint(console), ClusterOptions.duration("--s3-timeout", patience), spool);
        } else if (location.matches("[A-Za-z0-9]+://.*")) {
            throw new IllegalArgumentException(location + " is not supported; name a folder, or s3://BUCKET/FOLDER");
        }
        return new LocalStore(Path.of(location));
    }

    /** Opens a folder that is only read. */
    BackupStore open(String location, Console console) {
        return open(location, Path.of(""), console);
    }

    private @Nullable URI endpoint(Console console) {
        String url = Stream.of(
                        endpoint,
                        console.environment().apply("AWS_ENDPOINT_URL_S3"),
                        console.environment().apply("AWS_ENDPOINT_URL"))
                .filter(text -> text != null && !text.isBlank())
                .findFirst()
                .orElse(null);
        if (url != null && !url.matches("https?://[^\\s/]+(/\\S*)?")) {
            throw new IllegalArgumentException(
                    "--endpoint: '" + url + "' is no URL; write https://HOST or http://HOST:PORT");
        }
        return url == null ? null : URI.create(url);
    }
}
