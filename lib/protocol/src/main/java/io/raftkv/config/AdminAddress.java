package io.raftkv.config;

import org.jspecify.annotations.Nullable;

/**
 * The address of the port for operators, which a program can have or not.
 *
 * <p>Threads: immutable.
 *
 * @param listen null if there is no such port
 */
public record AdminAddress(@Nullable HostPort listen) {
    private static final String OFF = "off";

    static final String ALLOWED = HostPort.ALLOWED + ", or off";

    /** Describes the setting of the coordinator and of the server. */
    static final String TEXT =
            "The address for operators, by HTTP: `/metrics` for Prometheus, `/livez`, `/readyz`, and on coordinator"
                    + " nodes the dashboard.";

    /** Reads the text of the setting. */
    static AdminAddress parse(String text) {
        return new AdminAddress(text.equals(OFF) ? null : HostPort.parse(text));
    }

    /** Checks that only this machine can reach the port. Resolves the host name, which may block. */
    void checkExposure() {
        if (listen != null) {
            Exposure.check("admin", listen);
        }
    }

    @Override
    public String toString() {
        return listen == null ? OFF : listen.toString();
    }
}
