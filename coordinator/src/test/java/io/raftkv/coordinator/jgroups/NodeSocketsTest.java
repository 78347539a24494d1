package io.raftkv.coordinator.jgroups;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftkv.testkit.FreePorts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class NodeSocketsTest {
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aServerCanListenAtThePortOfAnOutgoingConnection(boolean isChannel) throws IOException {
        InetAddress host = InetAddress.getLoopbackAddress();
        int port = FreePorts.next();
        NodeSockets sockets = new NodeSockets(null);
        try (ServerSocket peer = new ServerSocket(0, 1, host);
                Socket outgoing = isChannel ? sockets.createSocketChannel("").socket() : sockets.createSocket("")) {
            outgoing.bind(new InetSocketAddress(host, port));
            outgoing.connect(peer.getLocalSocketAddress());
            try (ServerSocket server = new ServerSocket(port, 1, host)) {
                assertThat(server.getLocalSocketAddress()).isEqualTo(outgoing.getLocalSocketAddress());
            }
        }
    }
}
