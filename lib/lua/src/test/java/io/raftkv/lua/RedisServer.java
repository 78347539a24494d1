package io.raftkv.lua;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.raftkv.testkit.Tools;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;

/** A redis-server that executes scripts. It listens on a socket in a folder, and on no port. */
final class RedisServer implements AutoCloseable {
    private final Process process;
    private final SocketChannel connection;
    private final ByteBuffer input = ByteBuffer.allocate(1 << 16).flip();

    private RedisServer(Process process, SocketChannel connection) {
        this.process = process;
        this.connection = connection;
    }

    /** Starts the server. */
    static RedisServer start(Path folder) throws IOException, InterruptedException {
        Tools.requireRedis();
        Path socket = folder.resolve("socket");
        Process process = new ProcessBuilder(
                        "redis-server",
                        "--port",
                        "0",
                        "--unixsocket",
                        socket.toString(),
                        "--save",
                        "",
                        "--dir",
                        folder.toString())
                .redirectErrorStream(true)
                .start();
        // The server prints this line when it listens.
        var log = process.inputReader(ISO_8859_1);
        for (String line = log.readLine();
                !line.contains("Ready to accept connections") && !line.contains("now ready to accept"); ) {
            line = log.readLine();
            if (line == null) {
                throw new IOException("redis-server did not start");
            }
        }
        SocketChannel connection = SocketChannel.open(StandardProtocolFamily.UNIX);
        connection.connect(UnixDomainSocketAddress.of(socket));
        return new RedisServer(process, connection);
    }

    /** Returns the string that a script returns, or its error. */
    String eval(String script) throws IOException {
        byte[] text = script.getBytes(ISO_8859_1);
        ByteArrayOutputStream request = new ByteArrayOutputStream();
        request.writeBytes(("*3\r\n$4\r\nEVAL\r\n$" + text.length + "\r\n").getBytes(ISO_8859_1));
        request.writeBytes(text);
        request.writeBytes("\r\n$1\r\n0\r\n".getBytes(ISO_8859_1));
        ByteBuffer bytes = ByteBuffer.wrap(request.toByteArray());
        while (bytes.hasRemaining()) {
            connection.write(bytes);
        }
        String header = line();
        if (!header.startsWith("$")) {
            return header;
        }
        byte[] reply = new byte[Integer.parseInt(header.substring(1)) + 2];
        for (int i = 0; i < reply.length; i++) {
            reply[i] = next();
        }
        return new String(reply, 0, reply.length - 2, ISO_8859_1);
    }

    private String line() throws IOException {
        StringBuilder line = new StringBuilder();
        while (line.length() < 2 || line.charAt(line.length() - 1) != '\n') {
            line.append((char) (next() & 0xff));
        }
        return line.substring(0, line.length() - 2);
    }

    private byte next() throws IOException {
        if (!input.hasRemaining()) {
            input.clear();
            if (connection.read(input) < 0) {
                throw new EOFException("redis-server closed the connection");
            }
            input.flip();
        }
        return input.get();
    }

    @Override
    public void close() throws IOException {
        connection.close();
        process.destroy();
    }
}
