package io.raftkv.system.pressure;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.raftkv.resp.RespValue;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/**
 * A client on a blocking socket. Unlike a client library, it can stop reading, and can send half of a request. It skips pushes. An error reply
 * of an unexpected kind fails the test.
 *
 * <p>Threads: one, but any may close it.
 */
final class Connection implements AutoCloseable {
    /** The errors by which a server refuses work, or reports a change of leader. */
    private static final Pattern REFUSAL = Pattern.compile("(OOM|TRYAGAIN|MOVED|UNKNOWN|CLUSTERDOWN|EXECABORT) "
            + "|ERR (max number of clients|the reply would have|the command takes more than|command of|request of)");

    /** Longer than the 60 s for which the plain port waits for a leader. */
    private static final int PATIENCE_MS = 70_000;

    private static final byte[] LINE_END = {'\r', '\n'};

    private final Socket socket = new Socket();
    private final DataInputStream in;
    private final OutputStream out;
    private Pattern tolerated = REFUSAL;

    /** Connects to a port of this machine. */
    @FunctionalInterface
    interface Opener {
        Connection open(int port) throws IOException;
    }

    Connection(int port) throws IOException {
        try {
            socket.setReceiveBufferSize(64 << 10); // The system would keep megabytes for a client that does not read.
            socket.setTcpNoDelay(true);
            socket.setSoTimeout(PATIENCE_MS);
            socket.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), PATIENCE_MS);
            in = new DataInputStream(new BufferedInputStream(socket.getInputStream()));
            out = new BufferedOutputStream(socket.getOutputStream(), 32 << 10);
        } catch (IOException e) {
            socket.close();
            throw e;
        }
    }

    /** Also accepts the errors that begin with this pattern. */
    Connection tolerate(String errors) {
        tolerated = Pattern.compile(REFUSAL.pattern() + "|" + errors);
        return this;
    }

    /** Adds a command to the pipeline. A word is a byte array, a list of words, or stands for its text. */
    Connection send(Object... command) throws IOException {
        List<Object> words = new ArrayList<>();
        for (Object word : command) {
            words.addAll(word instanceof List<?> several ? several : List.of(word));
        }
        write("*" + words.size() + "\r\n");
        for (Object word : words) {
            byte[] bytes =
                    word instanceof byte[] given ? given : word.toString().getBytes(ISO_8859_1);
            write("$" + bytes.length + "\r\n");
            out.write(bytes);
            out.write(LINE_END);
        }
        return this;
    }

    /** Sends the beginning of a {@code SET}, whose value has {@code length} bytes. */
    void sendPart(String key, int length, byte[] part) throws IOException {
        write("*3\r\n$3\r\nSET\r\n$" + key.length() + "\r\n" + key + "\r\n$" + length + "\r\n");
        out.write(part);
        flush();
    }

    /** Adds any text to the pipeline. */
    void write(String text) throws IOException {
        out.write(text.getBytes(ISO_8859_1));
    }

    void flush() throws IOException {
        out.flush();
    }

    /** Returns the reply to a command, which may be a refusal. */
    RespValue call(Object... command) throws IOException {
        return send(command).read();
    }

    /** Returns the reply to a command. Throws an {@link IOException} for a refusal, so that the caller can begin again. */
    RespValue require(Object... command) throws IOException {
        RespValue reply = call(command);
        if (reply.isError()) {
            throw new IOException(command[0] + " was refused: " + reply.errorMessage());
        }
        return reply;
    }

    /** Reads the replies to all commands that were sent. Not for an open transaction. */
    void drain() throws IOException {
        RespValue reply = call("PING");
        while (!reply.equals(RespValue.simple("PONG"))) {
            reply = read();
        }
    }

    /** Sends the pipeline, and reads until the server closes the connection. */
    void skipAll() throws IOException {
        flush();
        in.transferTo(OutputStream.nullOutputStream());
    }

    /** Sends the pipeline, and returns the next reply. */
    RespValue read() throws IOException {
        flush();
        RespValue reply = parse();
        while (reply instanceof RespValue.Push) {
            reply = parse();
        }
        return reply;
    }

    private RespValue parse() throws IOException {
        char type = (char) in.readUnsignedByte();
        String line = line();
        return switch (type) {
            case '+', ',', '#', '(' -> RespValue.simple(line);
            case ':' -> RespValue.integer(Long.parseLong(line));
            case '_' -> RespValue.nil();
            case '-' -> checked(line);
            case '$', '=' -> bulk(Integer.parseInt(line));
            case '*', '~' -> RespValue.array(items(Integer.parseInt(line)));
            case '%' -> RespValue.array(items(2 * Integer.parseInt(line)));
            case '>' -> RespValue.push(items(Integer.parseInt(line)));
            default -> throw new AssertionError("a reply is not RESP: " + type + line);
        };
    }

    private RespValue checked(String error) {
        if (!tolerated.matcher(error).lookingAt()) {
            throw new AssertionError("unexpected error from port " + socket.getPort() + ": " + error);
        }
        return RespValue.error(error);
    }

    private RespValue bulk(int length) throws IOException {
        if (length < 0) {
            return RespValue.nil();
        }
        byte[] bytes = new byte[length];
        in.readFully(bytes);
        in.skipNBytes(LINE_END.length);
        return RespValue.bulk(bytes);
    }

    private List<RespValue> items(int count) throws IOException {
        List<RespValue> items = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            items.add(parse());
        }
        return items;
    }

    private String line() throws IOException {
        StringBuilder line = new StringBuilder();
        for (int next = in.readUnsignedByte(); next != '\r'; next = in.readUnsignedByte()) {
            line.append((char) next);
        }
        in.skipNBytes(1);
        return line.toString();
    }

    boolean hasInput() throws IOException {
        return in.available() > 0;
    }

    boolean isClosed() {
        return socket.isClosed();
    }

    @Override
    public void close() {
        try {
            socket.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
