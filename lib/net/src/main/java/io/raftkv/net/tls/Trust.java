package io.raftkv.net.tls;

import io.raftkv.net.TlsReasons;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedTrustManager;

/**
 * Accepts certificates that lead to one of the given ones. Unlike the checks of the JDK, a given certificate is refused when it has
 * expired.
 *
 * <p>Threads: any.
 */
final class Trust extends X509ExtendedTrustManager {
    private final X509ExtendedTrustManager paths;

    private Trust(List<X509Certificate> accepted) throws GeneralSecurityException, IOException {
        KeyStore store = KeyStore.getInstance("PKCS12");
        store.load(null, null);
        for (int i = 0; i < accepted.size(); i++) {
            store.setCertificateEntry("accepted-" + i, accepted.get(i));
        }
        TrustManagerFactory factory = TrustManagerFactory.getInstance("PKIX");
        factory.init(store);
        TrustManager manager = factory.getTrustManagers()[0];
        this.paths = (X509ExtendedTrustManager) manager;
    }

    /** Trusts the self-signed certificates of a file. */
    static Trust in(PemFile file) throws IOException {
        if (file.roots().isEmpty()) {
            throw new IOException(file.path() + " contains no self-signed certificate, so nobody could be trusted");
        }
        return of(file.path(), file.roots());
    }

    /** Trusts all certificates of a file, as OpenSSL does. */
    static Trust inAll(PemFile file) throws IOException {
        if (file.certificates().isEmpty()) {
            throw new IOException(file.path() + " contains no certificate");
        }
        return of(file.path(), file.certificates());
    }

    private static Trust of(Path file, List<X509Certificate> accepted) throws IOException {
        try {
            return new Trust(accepted);
        } catch (GeneralSecurityException e) {
            throw new IOException("cannot use the certificates in " + file + ": " + e.getMessage(), e);
        }
    }

    /** Checks that others with the same file will accept this identity. */
    void checkAccepts(Identity own, Path file) throws IOException {
        String algorithm = own.key().getAlgorithm();
        try {
            checkClientTrusted(own.chainArray(), algorithm);
            checkServerTrusted(own.chainArray(), algorithm.equals("RSA") ? "RSA" : "ECDHE_ECDSA");
        } catch (CertificateException e) {
            throw new IOException(
                    file + " cannot be used, because other members would refuse it: " + TlsReasons.of(e), e);
        }
    }

    private static void checkDate(X509Certificate[] chain) throws CertificateException {
        chain[0].checkValidity();
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type) throws CertificateException {
        paths.checkClientTrusted(chain, type);
        checkDate(chain);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type) throws CertificateException {
        paths.checkServerTrusted(chain, type);
        checkDate(chain);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, Socket socket) throws CertificateException {
        paths.checkClientTrusted(chain, type, socket);
        checkDate(chain);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, Socket socket) throws CertificateException {
        paths.checkServerTrusted(chain, type, socket);
        checkDate(chain);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, SSLEngine engine) throws CertificateException {
        paths.checkClientTrusted(chain, type, engine);
        checkDate(chain);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, SSLEngine engine) throws CertificateException {
        paths.checkServerTrusted(chain, type, engine);
        checkDate(chain);
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
        return paths.getAcceptedIssuers();
    }
}
