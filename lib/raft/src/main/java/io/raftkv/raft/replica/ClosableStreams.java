package io.raftkv.raft.replica;

import java.io.FilterInputStream;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;

/**
 * Streams that fail when a replica was closed. To write or load a large state takes minutes, and a server must end sooner.
 *
 * <p>Threads: any.
 */
public final class ClosableStreams {
    private ClosableStreams() {}

    /** Returns a stream that passes everything to {@code out} until the replica is closed. */
    public static OutputStream output(Replica replica, OutputStream out) {
        return new FilterOutputStream(out) {
            @Override
            public void write(int value) throws IOException {
                check(replica);
                out.write(value);
            }

            @Override
            public void write(byte[] bytes, int offset, int length) throws IOException {
                check(replica);
                out.write(bytes, offset, length);
            }
        };
    }

    /** Returns a stream with the bytes of {@code in} until the replica is closed. */
    public static InputStream input(Replica replica, InputStream in) {
        return new FilterInputStream(in) {
            @Override
            public int read() throws IOException {
                check(replica);
                return in.read();
            }

            @Override
            public int read(byte[] target, int offset, int length) throws IOException {
                check(replica);
                return in.read(target, offset, length);
            }
        };
    }

    /** Throws if the replica is closed. */
    public static void check(Replica replica) throws IOException {
        if (replica.isClosed()) {
            throw new IOException("the replica was closed");
        }
    }
}
