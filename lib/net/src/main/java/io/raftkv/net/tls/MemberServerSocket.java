package io.raftkv.net.tls;

import io.netty.util.concurrent.DefaultThreadFactory;
import io.raftkv.net.OpenFiles;
import io.raftkv.net.TlsReasons;
import io.raftkv.net.UndecidedConnections;
import java.io.IOException;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketAddress;
import java.net.SocketException;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import javax.net.ssl.SSLSocket;
import org.jspecify.annotations.Nullable;

/**
 * Accepts connections of members of the cluster, for libraries that use the sockets of the JDK. {@link #accept} returns only
 * connections whose handshake has ended, so silent strangers do not block the caller. {@link #close} ends those that it has not returned.
 *
 * <p>Threads: any. One thread of this class accepts, and one thread for each handshake waits for the other side.
 */
final class MemberServerSocket extends ServerSocket {
    private static final ThreadFactory THREADS = new DefaultThreadFactory("raftkv-member-socket", true);
    private static final int HANDSHAKE_MS = 5_000;

    /** The pause after a failure, which lasts: the process has too many open files. */
    private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private final PeerKey key;
    private final BlockingQueue<Socket> members = new LinkedBlockingQueue<>();
    private final ExecutorService handshakes = Executors.newCachedThreadPool(THREADS);
    private final UndecidedConnections<Socket> undecided = new UndecidedConnections<>();

    MemberServerSocket(PeerKey key) throws IOException {
        this.key = key;
    }

    @Override
    public void bind(SocketAddress address, int backlog) throws IOException {
        super.bind(address, backlog);
        THREADS.newThread(this::acceptAll).start();
    }

    private void acceptAll() {
        while (!isClosed()) {
            try {
                HandshakeSocket socket = new HandshakeSocket();
                implAccept(socket);
                undecided.add(socket.getRemoteSocketAddress(), socket);
                if (undecided.size() > OpenFiles.maxShortConnections()) {
                    closeQuietly(undecided.removeOne());
                }
                handshakes.execute(() -> decide(socket));
            } catch (IOException | RejectedExecutionException e) {
                if (!isClosed()) {
                    RefusedConnections.log(getLocalSocketAddress(), "cannot accept: " + e.getMessage());
                    LockSupport.parkNanos(RETRY_NANOS);
                }
            }
        }
        // The other side would keep sending to these. The order matters, because a handshake may end meanwhile.
        undecided.all().forEach(MemberServerSocket::closeQuietly);
        members.forEach(MemberServerSocket::closeQuietly);
    }

    private void decide(HandshakeSocket socket) {
        SocketAddress from = socket.getRemoteSocketAddress();
        socket.begin();
        try {
            socket.setSoTimeout(HANDSHAKE_MS);
            SSLSocket secured = key.secure(socket);
            secured.startHandshake();
            secured.setSoTimeout(0);
            members.add(secured);
        } catch (IOException e) {
            if (!isClosed()) {
                RefusedConnections.log(from, TlsReasons.of(e));
            }
            closeQuietly(socket);
        } finally {
            socket.end();
            undecided.remove(from, socket);
        }
    }

    private static void closeQuietly(@Nullable Socket socket) {
        try {
            if (socket != null) {
                socket.close();
            }
        } catch (IOException alreadyBroken) {
            // There is nothing left to close.
        }
    }

    @Override
    public Socket accept() throws IOException {
        try {
            Socket member = members.take();
            if (isClosed()) {
                member.close();
                throw new SocketException("the port is closed");
            }
            return member;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new SocketException("interrupted");
        }
    }

    @Override
    public void close() throws IOException {
        super.close();
        handshakes.shutdown();
        members.add(new Socket()); // Wakes the thread in accept().
    }
}
