package io.raftkv.net.tls;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.testkit.Tools;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CertificateBuilderTest {
    private final IssuedCertificate authority =
            CertificateBuilder.named("the CA").authority().selfSigned();

    @Test
    void javaReadsAllParts() throws Exception {
        IssuedCertificate server = CertificateBuilder.named("a, b=\"c\" ü")
                .hosts(List.of("kv.example", "10.0.0.1", "::1"))
                .valid(Instant.parse("2049-12-31T23:59:59Z"), Instant.parse("2050-01-01T00:00:00Z"))
                .issuedBy(authority);
        X509Certificate read = server.certificate();
        read.verify(authority.certificate().getPublicKey());
        assertThat(ServerTls.commonName(read.getSubjectX500Principal().getName()))
                .isEqualTo("a, b=\"c\" ü");
        assertThat(read.getNotBefore().toInstant()).isEqualTo("2049-12-31T23:59:59Z");
        assertThat(read.getNotAfter().toInstant()).isEqualTo("2050-01-01T00:00:00Z");
        assertThat(read.getBasicConstraints()).isEqualTo(-1);
        assertThat(read.getKeyUsage()).startsWith(true, false);
        assertThat(read.getSubjectAlternativeNames())
                .map(Collection::toString)
                .containsExactly("[2, kv.example]", "[7, 10.0.0.1]", "[7, 0:0:0:0:0:0:0:1]");
        assertThat(authority.certificate().getBasicConstraints()).isEqualTo(Integer.MAX_VALUE);
    }

    @Test
    void aCertificateStaysValidWhenTheClockIsSetBack() {
        Instant now = Instant.now();
        X509Certificate made =
                CertificateBuilder.named("kv").validDays(2).selfSigned().certificate();

        assertThat(made.getNotBefore().toInstant()).isEqualTo("2000-01-01T00:00:00Z");
        assertThat(made.getNotAfter().toInstant())
                .isBetween(now.plus(Duration.ofDays(1)), now.plus(Duration.ofDays(3)));
    }

    @Test
    @Tag("full")
    void openSslAcceptsThemByItsStrictRules(@TempDir Path folder) throws Exception {
        Tools.require("OpenSSL", "openssl", "version");
        IssuedCertificate server =
                CertificateBuilder.named("kv").hosts(List.of("kv.example")).issuedBy(authority);
        Path ca = Files.writeString(folder.resolve("ca.pem"), authority.certificatePem());
        Path leaf = Files.writeString(folder.resolve("kv.pem"), server.certificatePem());
        Process openssl =
                start("openssl", "verify", "-x509_strict", "-verify_hostname", "kv.example", "-CAfile", ca, leaf);
        String output = new String(openssl.getInputStream().readAllBytes());
        assertThat(openssl.waitFor()).as(output).isZero();
    }

    private static Process start(Object... command) throws IOException {
        return new ProcessBuilder(
                        List.of(command).stream().map(Object::toString).toList())
                .redirectErrorStream(true)
                .start();
    }
}
