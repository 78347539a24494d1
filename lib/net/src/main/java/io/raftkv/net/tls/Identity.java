package io.raftkv.net.tls;

import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.Signature;
import java.security.cert.X509Certificate;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import javax.net.ssl.KeyManagerFactory;
import javax.security.auth.x500.X500Principal;

/**
 * A private key and its certificate, followed by the certificates of the issuers.
 *
 * <p>Threads: immutable.
 */
record Identity(PrivateKey key, List<X509Certificate> chain) {
    /**
     * Combines the key of one file with the certificates of another, or of the same.
     *
     * @throws IOException if the key does not belong to the first certificate
     */
    static Identity of(PemFile certificates, PemFile key) throws IOException {
        PrivateKey privateKey = key.privateKey();
        if (certificates.certificates().isEmpty()) {
            throw new IOException(certificates.path() + " contains no certificate");
        }
        if (privateKey == null) {
            throw new IOException(key.path() + " contains no private key");
        }
        Identity identity = new Identity(privateKey, chain(certificates.certificates()));
        if (!identity.fits()) {
            throw new IOException("the private key in " + key.path() + " does not belong to the first certificate in "
                    + certificates.path());
        }
        return identity;
    }

    /** Returns the first certificate and those of its issuers. The file may contain others, which it only trusts. */
    static List<X509Certificate> chain(List<X509Certificate> all) {
        Set<X509Certificate> chain = new LinkedHashSet<>();
        Optional<X509Certificate> next = Optional.of(all.get(0));
        while (next.isPresent() && chain.add(next.get())) {
            X500Principal issuer = next.get().getIssuerX500Principal();
            next = issuer.equals(next.get().getSubjectX500Principal())
                    ? Optional.empty()
                    : all.stream()
                            .filter(other -> other.getSubjectX500Principal().equals(issuer))
                            .findFirst();
        }
        return List.copyOf(chain);
    }

    private boolean fits() throws IOException {
        String algorithm =
                switch (key.getAlgorithm()) {
                    case "RSA" -> "SHA256withRSA";
                    case "EC" -> "SHA256withECDSA";
                    default -> key.getAlgorithm();
                };
        byte[] text = {1, 2, 3};
        try {
            Signature signature = Signature.getInstance(algorithm);
            signature.initSign(key);
            signature.update(text);
            byte[] signed = signature.sign();
            signature.initVerify(chain.get(0).getPublicKey());
            signature.update(text);
            return signature.verify(signed);
        } catch (GeneralSecurityException ofAnotherAlgorithm) {
            return false;
        }
    }

    /** The key passes through a store in memory. Netty would take PKCS12 for servers, which hashes its empty password 20,000 times. */
    KeyManagerFactory keyManagers() throws IOException {
        char[] password = {};
        try {
            KeyStore store = KeyStore.getInstance("JKS");
            store.load(null, password);
            store.setKeyEntry("key", key, password, chainArray());
            KeyManagerFactory managers = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
            managers.init(store, password);
            return managers;
        } catch (GeneralSecurityException e) {
            throw new IOException("a certificate cannot be used: " + e.getMessage(), e);
        }
    }

    X509Certificate[] chainArray() {
        return chain.toArray(X509Certificate[]::new);
    }

    /** Does not show the key. */
    @Override
    public String toString() {
        return chain.get(0).getSubjectX500Principal().toString();
    }
}
