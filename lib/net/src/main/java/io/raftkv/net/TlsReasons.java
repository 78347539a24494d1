package io.raftkv.net;

import io.netty.handler.ssl.NotSslRecordException;
import io.netty.handler.ssl.SslHandshakeTimeoutException;
import java.io.EOFException;
import java.net.SocketTimeoutException;
import java.nio.channels.ClosedChannelException;
import java.security.cert.CertPathBuilderException;
import java.security.cert.CertPathValidatorException;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateNotYetValidException;
import java.security.cert.PKIXReason;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Explains in a few words why TLS failed. "It" is the other side of the connection.
 *
 * <p>Threads: any; no state.
 */
public final class TlsReasons {
    private static final Pattern ALERT = Pattern.compile("Received fatal alert: (\\w+)");

    private TlsReasons() {}

    /** Returns the reason for a failed handshake or a failed check of certificates. */
    public static String of(Throwable failure) {
        Throwable last = failure;
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            String known = known(cause);
            if (known != null) {
                return known;
            }
            last = cause;
        }
        return String.valueOf(last.getMessage());
    }

    private static @Nullable String known(Throwable cause) {
        String text = String.valueOf(cause.getMessage());
        if (cause instanceof CertificateExpiredException) {
            return "its certificate has expired";
        } else if (cause instanceof CertificateNotYetValidException) {
            return "its certificate is not valid yet";
        } else if (cause instanceof CertPathBuilderException
                || cause instanceof CertPathValidatorException path && path.getReason() == PKIXReason.NO_TRUST_ANCHOR) {
            return "its certificate was not issued by a trusted one";
        } else if (cause instanceof NotSslRecordException
                || text.startsWith("Unsupported or unrecognized SSL message")) {
            return "it does not use TLS";
        } else if (cause instanceof SslHandshakeTimeoutException
                || cause instanceof SocketTimeoutException
                || text.equals("Socket closed")) {
            return "it did not complete the TLS handshake in time";
        } else if (cause instanceof ClosedChannelException || cause instanceof EOFException) {
            return "it closed the connection during the TLS handshake";
        } else if (text.contains("Empty client certificate chain")) {
            return "it sent no certificate";
        }
        if (text.startsWith(
                "Insufficient buffer remaining for AEAD")) { // A message in plain text, which ends the handshake.
            return "it ended the TLS handshake";
        }
        Matcher alert = ALERT.matcher(text);
        return alert.find() ? "it refused the TLS handshake (" + alert.group(1) + ")" : null;
    }
}
