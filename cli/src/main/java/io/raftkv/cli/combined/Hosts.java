package io.raftkv.cli.combined;

import io.raftkv.config.HostPort;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.BindException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.UnknownHostException;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Questions about the addresses of this machine. All resolve names, which may block.
 *
 * <p>Threads: any; no state.
 */
final class Hosts {
    static final String LOOPBACK = "127.0.0.1";

    private Hosts() {}

    /** Returns whether only this machine can reach a host. An unknown name is no such host. */
    static boolean isLoopback(String host) {
        try {
            return Stream.of(InetAddress.getAllByName(host)).allMatch(InetAddress::isLoopbackAddress);
        } catch (UnknownHostException e) {
            return false;
        }
    }

    /** Returns whether this machine can listen at a host. */
    static boolean isOwn(String host) {
        try (Socket socket = new Socket()) {
            socket.bind(new InetSocketAddress(host, 0));
            return true;
        } catch (IOException foreign) {
            return false;
        }
    }

    /** Throws unless this process can listen at an address. Does not listen, because a client would take that for the start of the node. */
    static void requireFree(HostPort address, String remedy) throws IOException {
        try (Socket socket = new Socket()) {
            socket.setReuseAddress(true);
            socket.bind(address.socketAddress());
        } catch (BindException e) {
            throw new IOException("cannot listen on " + address + ": " + e.getMessage() + "; " + remedy, e);
        }
    }

    /** Returns the address from which this machine reaches another one; empty if it has no route there. Sends nothing. */
    static Optional<String> ownTowards(HostPort other) {
        try (DatagramSocket socket = new DatagramSocket()) {
            socket.connect(other.socketAddress());
            return Optional.of(socket.getLocalAddress())
                    .filter(own -> !own.isAnyLocalAddress())
                    .map(InetAddress::getHostAddress);
        } catch (IOException | UncheckedIOException noRoute) {
            return Optional.empty();
        }
    }
}
