package io.raftkv.protocol;

import io.raftkv.config.HostPort;
import io.raftkv.config.Internal;
import io.raftkv.config.ServerConfig;
import io.raftkv.resp.ConnectionLost;
import java.util.List;
import java.util.stream.Collectors;

/**
 * Names the right ports for a client that has reached another one. The texts contain no hosts, because clients receive them before a login.
 *
 * <p>Threads: any; no state.
 */
@Internal
public final class WrongPort {
    private static final String BETWEEN_MEMBERS = " (if this is a port between members, use the coordinator's port for"
            + " clients: by default 8379 in place of 18379, and 50000 in place of 60000)";

    private WrongPort() {}

    /** Returns the advice at a port of a KV server. */
    public static String advice(ServerConfig server) {
        int port = server.announce().port();
        return advice(server.coordinators()) + "; KvClient and the shell also take the cluster port"
                + (port == 0 ? "" : " " + port);
    }

    /** Returns the advice that names these coordinators. */
    public static String advice(List<HostPort> coordinators) {
        return coordinators.stream()
                .map(address -> Integer.toString(address.port()))
                .distinct()
                .collect(Collectors.joining(
                        " or ", "connect the Java clients and raftkv to a coordinator, at port ", ""));
    }

    /** Returns the message of a failed first contact. A port between members cannot give advice: it only ends the connection. */
    public static String explain(Throwable failure) {
        boolean isEnded = failure instanceof ConnectionLost || failure.getCause() instanceof ConnectionLost;
        return failure.getMessage() + (isEnded ? BETWEEN_MEMBERS : "");
    }
}
