package io.raftkv.kvserver.service;

import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** A blocking connection that returns replies as they were sent. */
final class RawClient implements AutoCloseable {
    private static final int TIMEOUT_MS = 30_000;

    final String server;
    private final Socket socket;
    private final InputStream in;

    RawClient(String server, int port, int protocol) throws IOException {
        this.server = server;
        this.socket = new Socket(InetAddress.getLoopbackAddress(), port);
        socket.setSoTimeout(TIMEOUT_MS);
        socket.setTcpNoDelay(true);
        this.in = new BufferedInputStream(socket.getInputStream());
        if (protocol == 3) {
            call("HELLO", "3");
        }
    }

    /** Sends commands at once, without waiting. They must fit into the buffers of the sockets. */
    void send(List<byte[][]> commands) throws IOException {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        for (byte[][] args : commands) {
            out.writeBytes(CommandGrammar.bytes("*" + args.length + "\r\n"));
            for (byte[] arg : args) {
                out.writeBytes(CommandGrammar.bytes("$" + arg.length + "\r\n"));
                out.writeBytes(arg);
                out.writeBytes(CommandGrammar.bytes("\r\n"));
            }
        }
        out.writeTo(socket.getOutputStream());
    }

    void waitUpTo(Duration time) throws IOException {
        socket.setSoTimeout((int) time.toMillis());
    }

    /** Returns the bytes of the replies, for those that are too large for {@link #receive}. */
    InputStream input() {
        return in;
    }

    /** Sends commands at once, and returns their replies. */
    List<RawReply> exchange(List<byte[][]> commands) throws IOException {
        send(commands);
        return receive(commands.size());
    }

    static byte[][] command(String... args) {
        return Stream.of(args).map(CommandGrammar::bytes).toArray(byte[][]::new);
    }

    List<RawReply> receive(int count) throws IOException {
        List<RawReply> replies = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            replies.add(RawReply.read(in));
        }
        return replies;
    }

    RawReply call(String... args) throws IOException {
        return exchange(List.<byte[][]>of(command(args))).get(0);
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}
