package io.raftkv.net.tls;

import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.net.SocketImpl;
import java.util.concurrent.Semaphore;

/**
 * An accepted connection whose handshake computes only while it has a turn, and has none while it waits for the other side. So strangers
 * who begin many handshakes cannot keep all cores busy.
 *
 * <p>Threads: that of the handshake, until {@link #end}.
 */
final class HandshakeSocket extends Socket {
    static final Semaphore TURNS = new Semaphore(Tls13.COMPUTING, true);

    private volatile boolean hasEnded;

    HandshakeSocket() throws IOException {
        super((SocketImpl) null); // ServerSocket sets the implementation.
    }

    /** Waits for a turn. {@link #end} must follow. */
    void begin() {
        TURNS.acquireUninterruptibly();
    }

    /** The handshake has ended, or failed. */
    void end() {
        hasEnded = true;
        TURNS.release();
    }

    @Override
    public InputStream getInputStream() throws IOException {
        return new FilterInputStream(super.getInputStream()) {
            @Override
            public int read() throws IOException {
                byte[] one = new byte[1];
                return read(one, 0, 1) < 0 ? -1 : one[0] & 0xFF;
            }

            @Override
            public int read(byte[] into, int from, int count) throws IOException {
                if (hasEnded) {
                    return in.read(into, from, count);
                }
                TURNS.release();
                try {
                    return in.read(into, from, count);
                } finally {
                    TURNS.acquireUninterruptibly();
                }
            }
        };
    }
}
