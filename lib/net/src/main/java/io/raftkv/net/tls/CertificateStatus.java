package io.raftkv.net.tls;

import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/**
 * The state of certificates that a server uses.
 *
 * @param purpose {@code peer}, {@code server}, {@code ca} for the issuers of the server's certificate, or {@code client-ca}
 * @param expiry when the first of these certificates expires
 * @param hasReloadFailed whether the files have changed to a content that cannot be used
 */
public record CertificateStatus(String purpose, Instant expiry, boolean hasReloadFailed) {
    /** Returns one status for all of these certificates; none if there are none. */
    static Stream<CertificateStatus> of(String purpose, List<X509Certificate> certificates, WatchedFiles<?> source) {
        return certificates.stream()
                .map(certificate -> certificate.getNotAfter().toInstant())
                .min(Comparator.naturalOrder())
                .map(expiry -> new CertificateStatus(purpose, expiry, source.hasReloadFailed()))
                .stream();
    }
}
