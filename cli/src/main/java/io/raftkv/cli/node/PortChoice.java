package io.raftkv.cli.node;

import io.raftkv.config.CoordinatorConfig;
import io.raftkv.config.HostPort;
import java.io.Closeable;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.List;

/**
 * Chooses the ports of a {@link LocalCluster}. Holds the free ones until it is closed, so that they all differ.
 *
 * <p>Threads: one.
 */
final class PortChoice implements Closeable {
    private static final int ATTEMPTS = 100;

    private final List<ServerSocket> held = new ArrayList<>();

    /** Returns addresses on loopback with successive ports, or with free ports if {@code first} is 0. */
    List<HostPort> addresses(int first, int count) throws IOException {
        List<HostPort> addresses = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            addresses.add(new HostPort("127.0.0.1", first == 0 ? freePort() : first + i));
        }
        return addresses;
    }

    /** Returns a port that a coordinator node can use: the port for its peers, which follows from this one, is free too. */
    private int freePort() throws IOException {
        for (int attempt = 1; ; attempt++) {
            int port = hold(0);
            try {
                hold(CoordinatorConfig.jgroupsPortOf(port));
                return port;
            } catch (IOException inUse) {
                if (attempt == ATTEMPTS) {
                    throw inUse;
                }
            }
        }
    }

    private int hold(int port) throws IOException {
        ServerSocket socket = new ServerSocket(port, 1, InetAddress.getLoopbackAddress());
        held.add(socket);
        return socket.getLocalPort();
    }

    @Override
    public void close() throws IOException {
        for (ServerSocket socket : held) {
            socket.close();
        }
    }
}
