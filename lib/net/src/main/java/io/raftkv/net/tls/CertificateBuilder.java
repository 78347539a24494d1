package io.raftkv.net.tls;

import io.netty.util.NetUtil;
import java.io.ByteArrayInputStream;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.MessageDigest;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.SecureRandom;
import java.security.Signature;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.ECGenParameterSpec;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import javax.naming.ldap.Rdn;
import javax.security.auth.x500.X500Principal;
import org.jspecify.annotations.Nullable;

/**
 * Makes a private key and its certificate (X.509 version 3, RFC 5280), with the elliptic curve P-256, which every TLS library supports.
 *
 * <pre>{@code
 * IssuedCertificate authority = CertificateBuilder.named("my CA").authority().selfSigned();
 * IssuedCertificate server = CertificateBuilder.named("kv").hosts(List.of("kv.example", "10.0.0.1")).issuedBy(authority);
 * }</pre>
 *
 * <p>Threads: one.
 */
public final class CertificateBuilder {
    private static final String ECDSA_WITH_SHA256 = "1.2.840.10045.4.3.2";
    private static final String RSA_WITH_SHA256 = "1.2.840.113549.1.1.11";
    private static final String SUBJECT_KEY = "2.5.29.14";
    private static final String KEY_USAGE = "2.5.29.15";
    private static final String ALTERNATIVE_NAMES = "2.5.29.17";
    private static final String BASIC_CONSTRAINTS = "2.5.29.19";
    private static final String AUTHORITY_KEY = "2.5.29.35";
    private static final String EXTENDED_KEY_USAGE = "2.5.29.37";
    private static final String TLS_SERVER = "1.3.6.1.5.5.7.3.1";
    private static final String TLS_CLIENT = "1.3.6.1.5.5.7.3.2";

    // RFC 5280, 4.2.1.3: bit 0 is the highest one.
    private static final int DIGITAL_SIGNATURE = 0x80;
    private static final int SIGNS_CERTIFICATES_AND_LISTS = 0x06;

    // RFC 5280, 4.2.1.6.
    private static final int DNS_NAME = 2;
    private static final int IP_ADDRESS = 7;

    private static final int SERIAL_BITS = 127;
    private static final int KEY_ID_BYTES = 20;

    /** The clock of this machine may be ahead, and those of others may be late. */
    private static final Instant LONG_AGO = Instant.parse("2000-01-01T00:00:00Z");

    private final X500Principal subject;
    private List<String> hosts = List.of();
    private boolean isAuthority;
    private boolean isForClientsOnly;
    private Instant from = LONG_AGO;
    private Instant to = inDays(365);

    private CertificateBuilder(String commonName) {
        subject = new X500Principal("CN=" + Rdn.escapeValue(commonName));
    }

    /** Starts with a common name and a validity from the year 2000 until a year from now. */
    public static CertificateBuilder named(String commonName) {
        return new CertificateBuilder(commonName);
    }

    /** Sets the host names and IP addresses for which a server may use the certificate. */
    public CertificateBuilder hosts(Collection<String> namesAndAddresses) {
        hosts = List.copyOf(namesAndAddresses);
        return this;
    }

    /** Lets the key issue certificates, and not identify a server or client. */
    public CertificateBuilder authority() {
        isAuthority = true;
        return this;
    }

    /**
     * Lets the key identify a client, and no server. Otherwise a user could pose as a server, because many clients do not compare the names of hosts.
     */
    public CertificateBuilder onlyForClients() {
        isForClientsOnly = true;
        return this;
    }

    /** Sets the time in which the certificate is valid. */
    public CertificateBuilder valid(Instant first, Instant last) {
        from = first;
        to = last;
        return this;
    }

    /** Sets the days from now on in which the certificate is valid. */
    public CertificateBuilder validDays(int days) {
        return valid(from, from.equals(LONG_AGO) ? inDays(days) : from.plus(Duration.ofDays(days)));
    }

    private static Instant inDays(int days) {
        return Instant.now().plus(Duration.ofDays(days));
    }

    /** Makes a certificate that is trusted by those who have it. */
    public IssuedCertificate selfSigned() {
        return issue(null);
    }

    /** Makes a certificate that the issuer signs. The issuer needs an EC or RSA key. */
    public IssuedCertificate issuedBy(IssuedCertificate issuer) {
        return issue(issuer);
    }

    private IssuedCertificate issue(@Nullable IssuedCertificate issuer) {
        try {
            KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
            generator.initialize(new ECGenParameterSpec("secp256r1"));
            KeyPair own = generator.generateKeyPair();
            PrivateKey signer = issuer == null ? own.getPrivate() : issuer.key();
            byte[] signerId = issuer == null ? keyId(own.getPublic()) : keyId(issuer.certificate());
            X500Principal issuerName =
                    issuer == null ? subject : issuer.certificate().getSubjectX500Principal();
            boolean isRsa = signer.getAlgorithm().equals("RSA");
            byte[] algorithm = isRsa
                    ? Der.sequence(Der.objectId(RSA_WITH_SHA256), Der.nothing())
                    : Der.sequence(Der.objectId(ECDSA_WITH_SHA256));
            byte[] content = Der.sequence(
                    Der.explicit(0, Der.integer(BigInteger.TWO)), // Version 3.
                    Der.integer(new BigInteger(SERIAL_BITS, new SecureRandom()).setBit(SERIAL_BITS - 1)),
                    algorithm,
                    issuerName.getEncoded(),
                    Der.sequence(Der.time(from), Der.time(to)),
                    subject.getEncoded(),
                    own.getPublic().getEncoded(),
                    Der.explicit(3, Der.sequence(extensions(own.getPublic(), signerId))));
            Signature signature = Signature.getInstance(isRsa ? "SHA256withRSA" : "SHA256withECDSA");
            signature.initSign(signer);
            signature.update(content);
            byte[] certificate = Der.sequence(content, algorithm, Der.bits(signature.sign()));
            return new IssuedCertificate(own.getPrivate(), (X509Certificate)
                    CertificateFactory.getInstance("X.509").generateCertificate(new ByteArrayInputStream(certificate)));
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("cannot make a certificate: " + e.getMessage(), e);
        }
    }

    private byte[][] extensions(PublicKey own, byte[] signerId) throws GeneralSecurityException {
        List<byte[]> all = new ArrayList<>();
        all.add(extension(BASIC_CONSTRAINTS, true, isAuthority ? Der.sequence(Der.yes()) : Der.sequence()));
        int usage = isAuthority ? SIGNS_CERTIFICATES_AND_LISTS : DIGITAL_SIGNATURE;
        all.add(extension(KEY_USAGE, true, Der.flags(usage)));
        all.add(extension(SUBJECT_KEY, false, Der.octets(keyId(own))));
        all.add(extension(AUTHORITY_KEY, false, Der.sequence(Der.implicit(0, signerId))));
        if (!isAuthority) {
            byte[] client = Der.objectId(TLS_CLIENT);
            byte[] purposes = isForClientsOnly ? Der.sequence(client) : Der.sequence(Der.objectId(TLS_SERVER), client);
            all.add(extension(EXTENDED_KEY_USAGE, false, purposes));
        }
        if (!hosts.isEmpty()) {
            byte[] names = Der.sequence(
                    hosts.stream().map(CertificateBuilder::hostName).toArray(byte[][]::new));
            all.add(extension(ALTERNATIVE_NAMES, false, names));
        }
        return all.toArray(byte[][]::new);
    }

    private static byte[] extension(String id, boolean isCritical, byte[] value) {
        return isCritical
                ? Der.sequence(Der.objectId(id), Der.yes(), Der.octets(value))
                : Der.sequence(Der.objectId(id), Der.octets(value));
    }

    private static byte[] hostName(String host) {
        byte[] address = NetUtil.createByteArrayFromIpAddressString(host);
        return address == null
                ? Der.implicit(DNS_NAME, host.getBytes(StandardCharsets.US_ASCII))
                : Der.implicit(IP_ADDRESS, address);
    }

    /** Identifies a key among those with the same name (RFC 7093, method 4). */
    private static byte[] keyId(PublicKey key) throws GeneralSecurityException {
        return Arrays.copyOf(MessageDigest.getInstance("SHA-256").digest(key.getEncoded()), KEY_ID_BYTES);
    }

    /** Returns the id that a certificate states, because other programs derive it by other methods. */
    private static byte[] keyId(X509Certificate certificate) throws GeneralSecurityException {
        byte[] stated = certificate.getExtensionValue(SUBJECT_KEY);
        return stated == null ? keyId(certificate.getPublicKey()) : Der.contentOf(Der.contentOf(stated));
    }
}
