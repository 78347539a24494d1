package io.raftkv.cli.certs;

import io.raftkv.cli.console.Console;
import io.raftkv.cli.console.ExitCode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code raftkv certs}. */
@Command(
        name = "certs",
        description = {
            "Make the keys and certificates of a cluster: the peer key, a CA, and certificates for servers and clients.",
            "Run it again with the same folder to make further certificates. Only --renew replaces a file."
        },
        footer = {
            "",
            "Example: raftkv certs certs --host kv1.example,10.0.0.1,10.0.0.2",
            "Example: raftkv certs certs --client alice",
            "Example: raftkv certs certs --renew"
        })
public final class CertsCommand implements Callable<Integer> {
    private static final Pattern HOST = Pattern.compile("[A-Za-z0-9*:][A-Za-z0-9.:-]{0,252}");
    private static final Pattern USER = Pattern.compile("[A-Za-z0-9][A-Za-z0-9._@-]{0,63}");
    private static final int MAX_DAYS = 36_500;

    private final Console console;

    @Parameters(paramLabel = "DIR", description = "The folder for the files. It is created if it is missing.")
    private Path folder = Path.of("certs");

    @Option(
            names = "--host",
            split = ",",
            paramLabel = "HOST",
            description = "The host names and IP addresses by which clients reach the servers: make server.pem.")
    private List<String> hosts = new ArrayList<>();

    @Option(
            names = "--client",
            split = ",",
            paramLabel = "USER",
            description = "Make client-USER.pem, with which a client can log in as this user.")
    private List<String> clients = new ArrayList<>();

    @Option(
            names = "--days",
            paramLabel = "N",
            description = "How long server.pem and the certificates of clients are valid. Default: 365.")
    private int days = 365;

    @Option(
            names = "--renew",
            description =
                    "Replace server.pem, for the same hosts or those of --host. With --client alone, replace the files of these clients. Owner and permissions stay.")
    private boolean renews;

    public CertsCommand(Console console) {
        this.console = console;
    }

    @Override
    public Integer call() throws IOException {
        check();
        CertificateFolder files = new CertificateFolder(folder, days);
        if (renews) {
            renew(files);
        } else {
            create(files);
        }
        warnOfAuthority(files);
        return ExitCode.OK;
    }

    private void warnOfAuthority(CertificateFolder files) throws IOException {
        if (hosts.isEmpty() && clients.isEmpty() && !renews) {
            return;
        }
        Instant end = files.authorityEnd();
        if (end.isBefore(Instant.now().plus(Duration.ofDays(days)))) {
            console.err()
                    .println("warning: " + files.authority() + " expires at " + end
                            + ", and the new certificates are refused from then on");
        }
    }

    private void renew(CertificateFolder files) throws IOException {
        boolean withServers = !hosts.isEmpty() || clients.isEmpty();
        List<Path> wanted = wanted(files, withServers);
        for (Path file : wanted) {
            if (!Files.exists(file)) {
                throw new IOException(file + " does not exist; make it without --renew");
            }
        }
        if (withServers) {
            files.renewServers(hosts);
        }
        for (String client : clients) {
            files.renewClient(client);
        }
        wanted.forEach(file -> console.out().println("renewed " + file));
    }

    private void create(CertificateFolder files) throws IOException {
        for (Path file : wanted(files, !hosts.isEmpty())) {
            if (Files.exists(file)) {
                throw new IOException(file + " exists and is not replaced; add --renew");
            }
        }
        List<Path> made = new ArrayList<>(files.prepare());
        if (!hosts.isEmpty()) {
            files.createServers(hosts);
            made.add(files.servers());
        }
        for (String client : clients) {
            files.createClient(client);
            made.add(files.client(client));
        }
        if (made.isEmpty()) {
            throw new IllegalArgumentException(folder + " has a peer key and a CA; name a --host or a --client");
        }
        made.forEach(file -> console.out().println("created " + file));
    }

    private void check() {
        hosts.forEach(host -> check(HOST, "--host", host, "a host name or an IP address"));
        clients.forEach(client -> check(USER, "--client", client, "letters, digits, '.', '_', '@' and '-'"));
        if (days < 1 || days > MAX_DAYS) {
            throw new IllegalArgumentException("--days: " + days + " is out of range; allowed: 1 to " + MAX_DAYS);
        }
    }

    private static void check(Pattern allowed, String option, String text, String words) {
        if (!allowed.matcher(text).matches()) {
            throw new IllegalArgumentException(option + ": '" + text + "' is not allowed; allowed: " + words);
        }
    }

    private List<Path> wanted(CertificateFolder files, boolean withServers) {
        Stream<Path> servers = withServers ? Stream.of(files.servers()) : Stream.of();
        return Stream.concat(servers, clients.stream().map(files::client)).toList();
    }
}
