package io.raftkv.cli.node;

import io.raftkv.config.HostPort;
import io.raftkv.transfer.Poll;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * Delays the start of a node while an outgoing connection holds one of its ports. Linux gives the ports from 32768 to 60999 to outgoing
 * connections, and keeps such a port for a minute after the connection has ended. The default ports of the coordinator are among them.
 * A port at which another process listens causes no delay: the start fails.
 *
 * <p>The wait has no limit, as the wait for other nodes has none. A signal ends it.
 *
 * <p>Threads: any; no state.
 */
final class PortWaiter {
    private static final Duration PAUSE = Duration.ofMillis(250);
    private static final List<Path> SOCKET_TABLES = List.of(Path.of("/proc/net/tcp"), Path.of("/proc/net/tcp6"));
    private static final String LISTENING = "0A";

    /** Starts a node. After a failure it leaves nothing open. */
    interface Starter<N> {
        N start() throws IOException;
    }

    private PortWaiter() {}

    /**
     * Blocks until no connection holds one of the addresses, and starts the node.
     *
     * @param messages receives one line for each wait
     */
    static <N> N start(List<HostPort> addresses, Consumer<String> messages, Starter<N> starter)
            throws IOException, InterruptedException {
        while (true) {
            for (HostPort address : addresses) {
                await(address, messages);
            }
            try {
                return starter.start();
            } catch (IOException failure) {
                // A connection may have taken a port during the start.
                if (!isAnyHeld(addresses)) {
                    throw failure;
                }
            }
        }
    }

    private static void await(HostPort address, Consumer<String> messages) throws IOException, InterruptedException {
        if (isHeld(address)) {
            messages.accept("an outgoing connection holds port " + address.port()
                    + "; waiting until the port is free, which is at most 60 s after the connection ends."
                    + " To find the connection: ss -tanp sport = :" + address.port());
            do {
                Poll.pause(PAUSE);
            } while (isHeld(address));
        }
    }

    private static boolean isAnyHeld(List<HostPort> addresses) throws IOException {
        for (HostPort address : addresses) {
            if (isHeld(address)) {
                return true;
            }
        }
        return false;
    }

    private static boolean isHeld(HostPort address) throws IOException {
        // If port 0 fails too, the host is no address of this machine.
        if (canListen(address.host(), address.port()) || !canListen(address.host(), 0)) {
            return false;
        }
        List<String> states = socketStates(address.port());
        return !states.isEmpty() && !states.contains(LISTENING);
    }

    /** The tables do not show whether a socket is in the way: those with {@code SO_REUSEADDR} are not. Only an attempt does. */
    private static boolean canListen(String host, int port) {
        try (ServerSocket socket = new ServerSocket()) {
            socket.bind(new InetSocketAddress(host, port));
            return true;
        } catch (IOException refused) {
            return false;
        }
    }

    /** Returns the states of all sockets with this local port. Empty on other systems than Linux. */
    private static List<String> socketStates(int port) throws IOException {
        String suffix = ":%04X".formatted(port);
        List<String> states = new ArrayList<>();
        for (Path table : SOCKET_TABLES) {
            if (Files.isReadable(table)) {
                Files.readAllLines(table).stream()
                        .filter(line -> line.contains(suffix))
                        .map(line -> line.strip().split(" +")) // Number, local address, remote address, state.
                        .filter(fields -> fields[1].endsWith(suffix))
                        .forEach(fields -> states.add(fields[3]));
            }
        }
        return states;
    }
}
