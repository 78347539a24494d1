package io.raftkv.net.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftkv.testkit.Tools;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Reads keys in the forms that OpenSSL writes. */
@Tag("full")
class PrivateKeysTest {
    @TempDir
    Path folder;

    private Path write(String commands) throws Exception {
        Tools.require("OpenSSL", "openssl", "version");
        Process shell = new ProcessBuilder("sh", "-ec", commands)
                .directory(folder.toFile())
                .redirectErrorStream(true)
                .start();
        String output = new String(shell.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(shell.waitFor()).as(output).isZero();
        return folder.resolve("key.pem");
    }

    @ParameterizedTest
    @CsvSource({
        "RSA PRIVATE KEY, openssl genrsa -traditional 2048",
        "PRIVATE KEY, openssl genrsa 2048",
        "EC PRIVATE KEY, openssl ecparam -genkey -noout -name prime256v1",
        "EC PARAMETERS, openssl ecparam -genkey -name secp384r1",
        "EC PARAMETERS, openssl ecparam -genkey -name secp521r1"
    })
    void aKeyIdentifiesMembersAndIssuesCertificates(String firstBlock, String command) throws Exception {
        Path key = write(command
                + " > key.pem; openssl req -x509 -key key.pem -subj /CN=own > own.pem; cat key.pem own.pem > both.pem");
        assertThat(key).content().startsWith("-----BEGIN " + firstBlock + "-----");

        PeerKey.open(folder.resolve("both.pem"));
        IssuedCertificate own = IssuedCertificate.read(folder.resolve("own.pem"), key);
        Files.writeString(
                folder.resolve("issued.pem"),
                CertificateBuilder.named("issued").issuedBy(own).certificatePem());
        write("openssl verify -CAfile own.pem issued.pem");
    }

    @ParameterizedTest
    @ValueSource(strings = {"pkey -aes128", "ec -aes128"})
    void anEncryptedKeyIsRefusedWithTheRemedy(String conversion) throws Exception {
        Path key = write(
                "openssl ecparam -genkey -name prime256v1 | openssl " + conversion + " -passout pass:secret > key.pem");
        assertThatThrownBy(() -> PeerKey.open(key))
                .hasMessageContaining("an encrypted key")
                .hasMessageContaining("openssl pkey -in " + key);
    }

    @Test
    void aTruncatedKeyIsCalledDamaged() throws Exception {
        byte[] der =
                Files.readAllBytes(write("openssl ecparam -genkey -noout -name prime256v1 -outform DER > key.pem"));
        for (int length = 0; length < der.length; length++) {
            byte[] part = Arrays.copyOf(der, length);
            assertThatThrownBy(() -> PrivateKeys.decode(folder, "EC PRIVATE KEY", part, null))
                    .hasMessageContaining("a damaged private key");
        }
    }
}
