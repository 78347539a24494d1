package io.raftkv.net.tls;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.PrivateKey;
import java.security.cert.CertificateEncodingException;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.Base64;
import java.util.Collection;
import java.util.List;

/**
 * A new certificate and its private key.
 *
 * <p>Threads: immutable.
 */
public record IssuedCertificate(PrivateKey key, X509Certificate certificate) {
    private static final Base64.Encoder LINES = Base64.getMimeEncoder(64, new byte[] {'\n'});

    /**
     * Reads a certificate and its key from PEM files.
     *
     * @throws IOException if a file cannot be used; the message names it and the reason
     */
    public static IssuedCertificate read(Path certificate, Path key) throws IOException {
        Identity identity = Identity.of(
                PemFile.parse(certificate, Files.readAllBytes(certificate)),
                PemFile.parse(key, Files.readAllBytes(key)));
        return new IssuedCertificate(identity.key(), identity.chain().get(0));
    }

    /** Returns the host names and IP addresses for which the certificate is valid. */
    public List<String> hosts() {
        try {
            Collection<List<?>> names = certificate.getSubjectAlternativeNames();
            return names == null
                    ? List.of()
                    : names.stream()
                            .map(typeAndName -> String.valueOf(typeAndName.get(1)))
                            .toList();
        } catch (CertificateParsingException e) {
            throw new IllegalStateException("the names in the certificate " + this + " are damaged", e);
        }
    }

    /** Returns the private key and the certificate for one PEM file, which only its owner may be able to read. */
    public String pem() {
        return keyPem() + certificatePem();
    }

    /** Returns the private key for a PEM file, which only its owner may be able to read. */
    public String keyPem() {
        return pem("PRIVATE KEY", key.getEncoded());
    }

    /** Returns the certificate for a PEM file. */
    public String certificatePem() {
        try {
            return pem("CERTIFICATE", certificate.getEncoded());
        } catch (CertificateEncodingException e) {
            throw new IllegalStateException("the certificate was decoded from bytes", e);
        }
    }

    private static String pem(String type, byte[] content) {
        return "-----BEGIN " + type + "-----\n" + LINES.encodeToString(content) + "\n-----END " + type + "-----\n";
    }

    /** Does not show the key. */
    @Override
    public String toString() {
        return certificate.getSubjectX500Principal().toString();
    }
}
