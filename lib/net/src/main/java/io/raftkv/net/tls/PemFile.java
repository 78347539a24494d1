package io.raftkv.net.tls;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.PrivateKey;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The content of a PEM file: certificates in their order, and at most one private key. Error messages name the file and never
 * its content.
 *
 * <p>Threads: immutable.
 */
record PemFile(
        Path path,
        List<X509Certificate> certificates,
        @Nullable PrivateKey privateKey) {
    private static final Pattern BLOCK = Pattern.compile("(?s)-----BEGIN ([A-Z0-9 ]+)-----(.*?)-----END \\1-----");

    static PemFile parse(Path path, byte[] content) throws IOException {
        List<X509Certificate> certificates = new ArrayList<>();
        MatchResult key = null;
        byte[] curve = null;
        Matcher blocks = BLOCK.matcher(new String(content, StandardCharsets.ISO_8859_1));
        while (blocks.find()) {
            String type = blocks.group(1);
            if (type.equals("CERTIFICATE")) {
                certificates.add(certificate(path, bytes(path, blocks.group(2))));
            } else if (type.equals("EC PARAMETERS")) {
                curve = bytes(path, blocks.group(2));
            } else if (type.endsWith("PRIVATE KEY") && key != null) {
                throw new IOException(path + " contains two private keys; allowed: one");
            } else if (type.endsWith("PRIVATE KEY")) {
                key = blocks.toMatchResult();
            }
        }
        return new PemFile(path, List.copyOf(certificates), key == null ? null : privateKey(path, key, curve));
    }

    private static byte[] bytes(Path path, String base64) throws IOException {
        try {
            return Base64.getMimeDecoder().decode(base64);
        } catch (IllegalArgumentException e) {
            throw new IOException(path + " is damaged: a block is not Base64");
        }
    }

    private static X509Certificate certificate(Path path, byte[] der) throws IOException {
        try {
            return (X509Certificate)
                    CertificateFactory.getInstance("X.509").generateCertificate(new ByteArrayInputStream(der));
        } catch (CertificateException e) {
            throw new IOException(path + " contains a damaged certificate: " + e.getMessage(), e);
        }
    }

    private static PrivateKey privateKey(Path path, MatchResult block, byte @Nullable [] curve) throws IOException {
        // The older forms announce their encryption in a header (RFC 1421, 4.6.1.1).
        if (block.group(1).startsWith("ENCRYPTED") || block.group(2).contains("Proc-Type: 4,ENCRYPTED")) {
            throw new IOException(path
                    + " contains an encrypted key, and RaftKV asks for no pass phrase. Decrypt it: openssl pkey -in "
                    + path + " -out NEW-FILE");
        }
        return PrivateKeys.decode(path, block.group(1), bytes(path, block.group(2)), curve);
    }

    /** Returns the certificates that signed themselves: the roots. */
    List<X509Certificate> roots() {
        return certificates.stream()
                .filter(certificate ->
                        certificate.getSubjectX500Principal().equals(certificate.getIssuerX500Principal()))
                .toList();
    }
}
