package io.raftkv.net.tls;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.file.Files;
import java.nio.file.Path;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(value = 30, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class MemberServerSocketTest {
    /** A member that stayed connected to the closed port would never connect to its successor in the same process. */
    @Test
    void closingEndsAConnectionThatWasNotAccepted(@TempDir Path folder) throws IOException {
        String pem = CertificateBuilder.named("members").selfSigned().pem();
        PeerKey key = PeerKey.open(Files.writeString(folder.resolve("peers.pem"), pem));
        try (SSLSocket member = (SSLSocket) key.newSocket()) {
            try (ServerSocket server = key.newServerSocket()) {
                server.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
                member.connect(server.getLocalSocketAddress());
                member.startHandshake();
            }
            assertThat(hasEnded(member)).isTrue();
        }
    }

    private static boolean hasEnded(Socket socket) {
        try {
            return socket.getInputStream().read() < 0;
        } catch (IOException e) {
            return !(e instanceof SocketTimeoutException);
        }
    }
}
