package io.raftkv.cli.certs;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.cli.Run;
import io.raftkv.cli.console.ExitCode;
import io.raftkv.net.tls.IssuedCertificate;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CertsCommandTest {
    @TempDir
    Path folder;

    private Run certs(String... options) {
        return Run.with(
                "",
                Stream.concat(Stream.of("certs", folder.toString()), Stream.of(options))
                        .toArray(String[]::new));
    }

    private IssuedCertificate read(String name) throws IOException {
        return IssuedCertificate.read(folder.resolve(name), folder.resolve(name));
    }

    private String permissions(String name) throws IOException {
        return PosixFilePermissions.toString(Files.getPosixFilePermissions(folder.resolve(name)));
    }

    @Test
    void aRenewalKeepsHostsAndPermissions() throws IOException {
        assertThat(certs("--host", "*.kv.example,10.0.0.1", "--client", "shop", "--days", "1")
                        .code())
                .isZero();
        assertThat(permissions("ca.pem")).isEqualTo("rw-r--r--");
        assertThat(permissions("server.pem")).isEqualTo("rw-------");
        Files.setPosixFilePermissions(folder.resolve("server.pem"), PosixFilePermissions.fromString("rw-r-----"));
        IssuedCertificate server = read("server.pem");
        IssuedCertificate client = read("client-shop.pem");

        assertThat(certs("--renew").out()).isEqualTo("renewed " + folder.resolve("server.pem") + "\n");
        IssuedCertificate renewed = read("server.pem");
        assertThat(renewed.hosts()).containsExactly("*.kv.example", "10.0.0.1");
        assertThat(renewed.certificate().getNotAfter())
                .isAfter(server.certificate().getNotAfter());
        assertThat(permissions("server.pem")).isEqualTo("rw-r-----");
        assertThat(read("client-shop.pem")).isEqualTo(client);

        assertThat(certs("--renew", "--client", "shop").code()).isZero();
        assertThat(read("client-shop.pem")).isNotEqualTo(client);
        assertThat(read("server.pem")).isEqualTo(renewed);

        assertThat(certs("--renew", "--host", "other.example").code()).isZero();
        assertThat(read("server.pem").hosts()).containsExactly("other.example");
    }

    @Test
    void aRefusalChangesNothing() throws IOException {
        assertThat(certs("--renew").err()).contains("server.pem does not exist");
        assertThat(folder).isEmptyDirectory();
        assertThat(certs("--host", "kv.example").code()).isZero();
        IssuedCertificate server = read("server.pem");

        assertThat(certs("--host", "kv.example").err()).contains("add --renew");
        Files.delete(folder.resolve("ca.key"));
        Run withoutKey = certs("--renew");
        assertThat(withoutKey.code()).isEqualTo(ExitCode.FAILED);
        assertThat(withoutKey.err()).contains("ca.key is missing");
        assertThat(read("server.pem")).isEqualTo(server);
    }

    @Test
    void warnsOfACertificateThatOutlivesItsAuthority() {
        assertThat(certs("--host", "kv.example").err()).isEmpty();
        Run renewal = certs("--renew", "--days", "4000");
        assertThat(renewal.code()).isZero();
        assertThat(renewal.err()).contains("warning: " + folder.resolve("ca.pem") + " expires at");
    }
}
