package io.raftkv.admin;

import io.raftkv.net.tls.CertificateStatus;
import io.raftkv.net.tls.ServerTls;
import org.jspecify.annotations.Nullable;

/**
 * Adds the metrics about the certificates of a server.
 *
 * <p>Threads: any; no state.
 */
public final class CertificateMetrics {
    private CertificateMetrics() {}

    /** @param tls null if the server uses no TLS */
    public static void add(Metrics metrics, @Nullable ServerTls tls) {
        if (tls == null) {
            return;
        }
        for (CertificateStatus status : tls.certificates()) {
            metrics.gauge(
                    "raftkv_certificate_expiry_timestamp_seconds",
                    "When a certificate in use expires, in seconds since 1970: server, peer, ca (the issuers in tls-cert-file) or client-ca.",
                    (double) status.expiry().getEpochSecond(),
                    "certificate",
                    status.purpose());
            metrics.gauge(
                    "raftkv_certificate_reload_failed",
                    "1 if the files of a certificate cannot be used, so that the next start would fail.",
                    status.hasReloadFailed() ? 1 : 0,
                    "certificate",
                    status.purpose());
        }
    }
}
