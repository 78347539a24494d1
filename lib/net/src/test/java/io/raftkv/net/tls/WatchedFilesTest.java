package io.raftkv.net.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class WatchedFilesTest {
    private final IssuedCertificate first = CertificateBuilder.named("first").selfSigned();
    private final IssuedCertificate second = CertificateBuilder.named("second").selfSigned();

    @TempDir
    Path folder;

    private Path certificate;
    private Path key;

    @BeforeEach
    void write() throws IOException {
        certificate = Files.writeString(folder.resolve("cert.pem"), first.certificatePem());
        key = Files.writeString(folder.resolve("key.pem"), first.keyPem());
    }

    private WatchedFiles<String> open() throws IOException {
        return WatchedFiles.open(List.of(certificate, key), files -> Identity.of(files.get(0), files.get(1))
                .toString());
    }

    @Test
    void usesNewFilesWhenAllHaveChanged() throws IOException {
        WatchedFiles<String> files = open();
        assertThat(files.value()).isEqualTo("CN=first");
        Files.writeString(certificate, second.certificatePem());
        files.check();
        assertThat(files.value()).isEqualTo("CN=first");
        Files.writeString(key, second.keyPem());
        files.check();
        files.check();
        assertThat(files.value()).isEqualTo("CN=second");
    }

    @Test
    void keepsTheValueWhileTheFilesAreWrong() throws IOException {
        WatchedFiles<String> files = open();
        Files.writeString(certificate, second.certificatePem());
        files.check();
        files.check();
        assertThat(files.value()).isEqualTo("CN=first");
        assertThat(files.hasReloadFailed()).isTrue();
        Files.delete(key);
        files.check();
        files.check();
        assertThat(files.value()).isEqualTo("CN=first");
        Files.writeString(key, second.keyPem());
        files.check();
        files.check();
        assertThat(files.value()).isEqualTo("CN=second");
        assertThat(files.hasReloadFailed()).isFalse();
    }

    @Test
    void namesTheReasonOfAWrongFile() throws IOException {
        Files.writeString(key, second.keyPem());
        assertThatThrownBy(this::open).hasMessageContaining("key.pem does not belong to the first certificate in");
        Files.writeString(key, "-----BEGIN EC PRIVATE KEY-----\nAAAA\n-----END EC PRIVATE KEY-----\n");
        assertThatThrownBy(this::open).hasMessageContaining("a damaged private key");
        Files.writeString(key, "-----BEGIN PRIVATE KEY-----\nAAAA\n-----END PRIVATE KEY-----\n");
        assertThatThrownBy(this::open).hasMessageContaining("a damaged private key");
        Files.writeString(key, "nothing");
        assertThatThrownBy(this::open).hasMessageContaining("key.pem contains no private key");
        Files.delete(key);
        assertThatThrownBy(this::open).hasMessageContaining("there is no file").hasMessageContaining("key.pem");
    }

    /** Changes the peer key of two members, one after the other, without a moment in which they refuse each other. */
    @Test
    void twoRootsAllowToChangeThePeerKey() throws Exception {
        String both = first.certificatePem() + second.certificatePem();
        List<String> steps = List.of(first.pem(), first.keyPem() + both, second.pem() + both, second.pem());
        for (String step : steps) {
            PeerKey.open(Files.writeString(key, step));
        }
        for (int step = 1; step < steps.size(); step++) {
            Trust before = trust(steps.get(step - 1));
            Trust after = trust(steps.get(step));
            before.checkAccepts(identity(steps.get(step)), key);
            after.checkAccepts(identity(steps.get(step - 1)), key);
        }
        assertThatThrownBy(() -> trust(steps.get(0)).checkAccepts(identity(steps.get(3)), key))
                .hasMessageContaining("not issued by a trusted one");
    }

    private PemFile pem(String text) throws IOException {
        return PemFile.parse(key, text.getBytes());
    }

    private Trust trust(String text) throws IOException {
        return Trust.in(pem(text));
    }

    private Identity identity(String text) throws IOException {
        return Identity.of(pem(text), pem(text));
    }
}
