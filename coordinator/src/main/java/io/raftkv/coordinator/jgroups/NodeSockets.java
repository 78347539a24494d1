package io.raftkv.coordinator.jgroups;

import io.raftkv.net.SocketIo;
import io.raftkv.net.tls.PeerKey;
import java.io.IOException;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.StandardSocketOptions;
import java.nio.channels.SocketChannel;
import org.jgroups.util.DefaultSocketFactory;
import org.jspecify.annotations.Nullable;

/**
 * Creates the sockets of JGroups. With a peer key, both sides of each connection check it. Outgoing connections leave their local ports
 * to servers, as those of {@link SocketIo#client} do.
 *
 * <p>Threads: any.
 */
final class NodeSockets extends DefaultSocketFactory {
    private final @Nullable PeerKey peerKey;

    NodeSockets(@Nullable PeerKey peerKey) {
        this.peerKey = peerKey;
    }

    @Override
    public Socket createSocket(String service) throws IOException {
        Socket socket = peerKey == null ? super.createSocket(service) : peerKey.newSocket();
        socket.setReuseAddress(true);
        return socket;
    }

    /** The failure detector uses these. */
    @Override
    public SocketChannel createSocketChannel(String service) throws IOException {
        return SocketChannel.open().setOption(StandardSocketOptions.SO_REUSEADDR, true);
    }

    @Override
    public ServerSocket createServerSocket(String service) throws IOException {
        return peerKey == null ? super.createServerSocket(service) : peerKey.newServerSocket();
    }
}
