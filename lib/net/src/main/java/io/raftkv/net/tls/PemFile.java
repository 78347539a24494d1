package io.raftkv.net.tls;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.InvalidKeySpecException;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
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
    private static final Pattern BLOCK = Pattern.compile("-----BEGIN ([A-Z0-9 ]+)-----([^-]*)-----END \\1-----");
    private static final List<String> ALGORITHMS = List.of("EC", "RSA", "EdDSA");

    static PemFile parse(Path path, byte[] content) throws IOException {
        List<X509Certificate> certificates = new ArrayList<>();
        PrivateKey key = null;
        Matcher blocks = BLOCK.matcher(new String(content, StandardCharsets.ISO_8859_1));
        while (blocks.find()) {
            String type = blocks.group(1);
            if (type.equals("CERTIFICATE")) {
                certificates.add(certificate(path, bytes(path, blocks.group(2))));
            } else if (type.endsWith("PRIVATE KEY") && key != null) {
                throw new IOException(path + " contains two private keys; allowed: one");
            } else if (type.equals("PRIVATE KEY")) {
                key = privateKey(path, bytes(path, blocks.group(2)));
            } else if (type.endsWith("PRIVATE KEY")) {
                throw new IOException(path + " contains an encrypted key or a key in an old format. Convert it: openssl"
                        + " pkcs8 -topk8 -nocrypt -in " + path + " -out NEW-FILE");
            }
        }
        return new PemFile(path, List.copyOf(certificates), key);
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

    private static PrivateKey privateKey(Path path, byte[] pkcs8) throws IOException {
        for (String algorithm : ALGORITHMS) {
            try {
                return KeyFactory.getInstance(algorithm).generatePrivate(new PKCS8EncodedKeySpec(pkcs8));
            } catch (InvalidKeySpecException ofAnotherAlgorithm) {
                // The next algorithm may fit.
            } catch (GeneralSecurityException e) {
                throw new IOException("this Java has no keys of type " + algorithm, e);
            }
        }
        throw new IOException(path + " contains a damaged private key, or one of an unknown type; allowed: "
                + String.join(", ", ALGORITHMS));
    }

    /** Returns the certificates that signed themselves: the roots. */
    List<X509Certificate> roots() {
        return certificates.stream()
                .filter(certificate ->
                        certificate.getSubjectX500Principal().equals(certificate.getIssuerX500Principal()))
                .toList();
    }
}
