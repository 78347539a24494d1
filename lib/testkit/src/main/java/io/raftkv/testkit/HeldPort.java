package io.raftkv.testkit;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;

/** An outgoing connection of another program, which keeps servers from listening at its local port. */
public final class HeldPort {
    private HeldPort() {}

    /** Returns a connection from a port of the loopback address. The port is free as soon as the connection is closed. */
    public static Socket open(int port) throws IOException {
        InetSocketAddress address = new InetSocketAddress(InetAddress.getLoopbackAddress(), port);
        Socket socket = new Socket();
        socket.setReuseAddress(true); // Connections of an earlier server at this port may linger.
        socket.bind(address);
        socket.connect(address); // TCP can connect a socket with itself.
        socket.setReuseAddress(false);
        socket.setSoLinger(true, 0);
        return socket;
    }
}
