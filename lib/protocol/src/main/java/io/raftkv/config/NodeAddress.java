package io.raftkv.config;

/**
 * The ports of a node, which is a KV server and a coordinator node in one process. All have fixed distances from the first one. So nodes on one
 * machine need only different first ports.
 *
 * <p>Threads: immutable.
 *
 * @param server the address of the KV server, for cluster clients and other nodes. It names the node
 */
@Internal
public record NodeAddress(HostPort server) {
    private static final int COORDINATOR_OFFSET = 1_000;
    private static final int ADMIN_OFFSET = 2_000;

    /** The highest first port. */
    public static final int MAX_PORT = 54_535;

    public NodeAddress {
        if (server.port() < 1 || server.port() > MAX_PORT) {
            throw new IllegalArgumentException(
                    "the port of " + server + " is out of range; allowed for a node: 1 to " + MAX_PORT);
        }
    }

    /** Reads {@code host:port}. */
    public static NodeAddress parse(String text) {
        return new NodeAddress(HostPort.parse(text));
    }

    /** Returns the node that a coordinator node belongs to. */
    public static NodeAddress ofCoordinator(HostPort coordinator) {
        return new NodeAddress(coordinator.withPort(coordinator.port() - COORDINATOR_OFFSET));
    }

    /** Returns the address of the coordinator node. */
    public HostPort coordinator() {
        return server.withPort(server.port() + COORDINATOR_OFFSET);
    }

    /** Returns the port for operators. */
    public int adminPort() {
        return server.port() + ADMIN_OFFSET;
    }

    @Override
    public String toString() {
        return server.toString();
    }
}
