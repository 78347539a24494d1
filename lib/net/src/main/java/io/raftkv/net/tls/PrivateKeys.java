package io.raftkv.net.tls;

import java.io.IOException;
import java.math.BigInteger;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.spec.InvalidKeySpecException;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Decodes the private key of a PEM block. Java reads only PKCS#8 (RFC 5208), so keys in PKCS#1 (RFC 8017) and SEC1 (RFC 5915) are wrapped
 * in that form.
 *
 * <p>Threads: any; no state.
 */
final class PrivateKeys {
    private static final List<String> ALGORITHMS = List.of("EC", "RSA", "EdDSA");
    private static final String RSA = "1.2.840.113549.1.1.1";
    private static final String EC = "1.2.840.10045.2.1";

    private PrivateKeys() {}

    /**
     * @param type of the block, such as {@code EC PRIVATE KEY}
     * @param curve the content of the block {@code EC PARAMETERS}; null if the file has none
     */
    static PrivateKey decode(Path file, String type, byte[] der, byte @Nullable [] curve) throws IOException {
        byte[] pkcs8 =
                switch (type) {
                    case "PRIVATE KEY" -> der;
                    case "RSA PRIVATE KEY" -> wrap(RSA, Der.nothing(), der);
                    case "EC PRIVATE KEY" -> wrap(EC, curveOf(file, der, curve), der);
                    default ->
                        throw new IOException(file + " contains a block " + type
                                + "; allowed: PRIVATE KEY, RSA PRIVATE KEY, EC PRIVATE KEY");
                };
        for (String algorithm : ALGORITHMS) {
            try {
                return KeyFactory.getInstance(algorithm).generatePrivate(new PKCS8EncodedKeySpec(pkcs8));
            } catch (InvalidKeySpecException ofAnotherAlgorithm) {
                // The next algorithm may fit.
            } catch (GeneralSecurityException e) {
                throw new IOException("this Java has no keys of type " + algorithm, e);
            }
        }
        throw damaged(file);
    }

    private static byte[] curveOf(Path file, byte[] key, byte @Nullable [] ofFile) throws IOException {
        byte[] own = Der.findExplicit(key, 0);
        byte[] curve = own == null ? ofFile : own;
        if (curve == null) {
            throw damaged(file);
        }
        return curve;
    }

    private static byte[] wrap(String algorithm, byte[] parameters, byte[] key) {
        return Der.sequence(
                Der.integer(BigInteger.ZERO), Der.sequence(Der.objectId(algorithm), parameters), Der.octets(key));
    }

    private static IOException damaged(Path file) {
        return new IOException(file + " contains a damaged private key, or one of an unknown type; allowed: "
                + String.join(", ", ALGORITHMS));
    }
}
