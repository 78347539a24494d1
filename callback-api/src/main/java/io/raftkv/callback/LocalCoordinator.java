package io.raftkv.callback;

import io.raftkv.config.HostPort;
import io.raftkv.config.Internal;
import java.io.IOException;
import java.net.Proxy;
import java.net.Socket;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The coordinator for a client without addresses: that of {@code FastTest/start.sh}, or that of {@code raftkv node}. A client gets the
 * addresses of only one of them, because it would otherwise continue in the other cluster after a failure.
 *
 * <p>Threads: any.
 */
@Internal
public final class LocalCoordinator {
    private static final List<HostPort> OF_SCRIPT = HostPort.parseList(":50000,:50001,:50002");
    private static final HostPort OF_NODE = HostPort.parse(":8379");
    private static final int CONNECT_MS = 500;

    /** Gives all clients of this process the same cluster. */
    public static final LocalCoordinator OF_PROCESS = new LocalCoordinator(LocalCoordinator::listens);

    private final Predicate<HostPort> listens;
    /** Null until a coordinator was found. */
    private @Nullable List<HostPort> found;

    /** @param listens returns whether an address accepts a connection */
    public LocalCoordinator(Predicate<HostPort> listens) {
        this.listens = listens;
    }

    /**
     * Returns the addresses of the coordinator that runs. With both or none, returns those of the script, as releases up to 0.4 did. Blocks.
     *
     * @param warnings receives a text in these two cases
     */
    public synchronized List<HostPort> find(Consumer<String> warnings) {
        if (found != null) {
            return found;
        }
        boolean hasScript = OF_SCRIPT.stream().anyMatch(listens);
        boolean hasNode = listens.test(OF_NODE);
        if (hasScript == hasNode) {
            warnings.accept((hasNode ? "programs listen" : "no program listens")
                    + " at the addresses of FastTest/start.sh " + OF_SCRIPT + (hasNode ? " and" : " or")
                    + " of raftkv node [" + OF_NODE + "]; using the former. Set RAFTKV_COORDINATORS to choose");
        }
        found = hasScript ? OF_SCRIPT : hasNode ? List.of(OF_NODE) : null;
        return found == null ? OF_SCRIPT : found;
    }

    private static boolean listens(HostPort address) {
        try (Socket socket = new Socket(Proxy.NO_PROXY)) {
            socket.setReuseAddress(true); // Leaves the local port to servers.
            socket.connect(address.socketAddress(), CONNECT_MS);
            return socket.getLocalPort() != address.port(); // TCP can connect a socket with itself.
        } catch (IOException refused) {
            return false;
        }
    }
}
