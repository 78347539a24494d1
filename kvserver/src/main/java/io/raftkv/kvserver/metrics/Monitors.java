package io.raftkv.kvserver.metrics;

import io.raftkv.kvserver.command.PlainDatabases;
import io.raftkv.ledger.Account;
import io.raftkv.protocol.PasswordArguments;
import io.raftkv.resp.ClientFields;
import io.raftkv.resp.CommandSpec;
import io.raftkv.resp.RespConnection;
import io.raftkv.resp.RespValue;
import java.net.UnixDomainSocketAddress;
import java.time.Clock;
import java.time.Instant;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends all received commands to the connections that have sent MONITOR. A connection that does not read them is closed. Commands of
 * operators and passwords are not sent.
 *
 * <p>Threads: any.
 */
public final class Monitors {
    /** Longer arguments are cut, so that one large value does not become several larger ones for each connection. */
    private static final int MAX_ARG_BYTES = 4 * 1024;

    private static final int MAX_ARGS = 128;

    /** So much memory of lines may always wait for the loop of one connection. */
    private static final int ALWAYS_WAITING_BYTES = 256 * 1024;
    /** The task that carries a line. */
    private static final int TASK_BYTES = 64;

    private static final Logger LOG = LoggerFactory.getLogger(Monitors.class);

    private final Account account;
    private final Map<RespConnection, Watcher> watching = new ConcurrentHashMap<>();
    private volatile boolean isWatched;

    /** @param account counts the lines that wait for the loops of their receivers */
    public Monitors(Account account) {
        this.account = account;
    }

    /** Lets a connection receive all commands from now on. */
    public synchronized void add(RespConnection connection) {
        watching.computeIfAbsent(connection, Watcher::new);
        isWatched = true;
    }

    /** Must be called when a connection ends. Returns whether it had sent MONITOR. */
    public synchronized boolean remove(RespConnection connection) {
        boolean wasWatching = watching.remove(connection) != null;
        isWatched = !watching.isEmpty();
        return wasWatching;
    }

    /** Returns whether a connection has sent MONITOR. */
    public boolean isWatched() {
        return isWatched;
    }

    /** A client has sent a command. Most commands of strangers are left out, because they could flood the operators. */
    public void received(RespConnection connection, CommandSpec command, byte[][] args) {
        if (command.flags().contains("admin") || command.flags().contains("internal")) {
            return;
        }
        if (connection.user() != null
                || connection.isMember()
                || command.flags().contains("no_auth")) {
            send(MeasuredClient.of(connection).database(), address(connection), args);
        }
    }

    /** A client has sent EXEC, which executes this command on a database of the engine. */
    public void queuedBy(RespConnection connection, int database, byte[][] args) {
        send(database, address(connection), args);
    }

    private static String address(RespConnection connection) {
        return connection.remoteAddress() instanceof UnixDomainSocketAddress socket
                ? "unix:" + socket
                : ClientFields.text(connection.remoteAddress());
    }

    /** A script has called a command on a database of the engine. */
    public void calledByScript(int database, byte[][] args) {
        send(database, "lua", args);
    }

    private void send(int database, String source, byte[][] args) {
        Instant now = Clock.systemUTC().instant();
        StringBuilder line = new StringBuilder(128)
                .append(now.getEpochSecond())
                .append('.')
                .append(Integer.toString(1_000_000 + now.getNano() / 1_000), 1, 7)
                .append(" [")
                .append(database == 0 ? 0 : PlainDatabases.forClients(database))
                .append(' ')
                .append(source)
                .append(']');
        byte[][] shown = PasswordArguments.hide(args);
        for (int i = 0; i < Math.min(MAX_ARGS, shown.length); i++) {
            append(shown[i], line.append(' '));
        }
        if (shown.length > MAX_ARGS) {
            line.append(" ... (").append(shown.length - MAX_ARGS).append(" more arguments)");
        }
        RespValue message = RespValue.simple(line.toString());
        watching.values().forEach(watcher -> watcher.send(message));
    }

    /** A connection from its MONITOR to its end or RESET. */
    private final class Watcher {
        private final RespConnection connection;
        private final AtomicLong waitingBytes = new AtomicLong();

        Watcher(RespConnection connection) {
            this.connection = connection;
        }

        void send(RespValue line) {
            long bytes = TASK_BYTES + line.heapBytes();
            if (waitingBytes.get() > ALWAYS_WAITING_BYTES && !account.hasRoomFor(bytes)) {
                disconnect();
                return;
            }
            waitingBytes.addAndGet(bytes);
            account.add(bytes);
            // A task also on the connection's own loop, so that the line overtakes no earlier one.
            connection.runOnLoop(() -> {
                waitingBytes.addAndGet(-bytes);
                account.release(bytes);
                if (watching.get(connection) == this) { // After RESET, the client would take the line for a reply.
                    connection.sendBetweenReplies(line);
                }
            });
        }

        private void disconnect() {
            if (remove(connection)) {
                LOG.warn("{}: closing, because there is no memory for its lines of MONITOR", connection);
                connection.runOnLoop(connection::close);
            }
        }
    }

    /** Writes an argument in quotes, as redis-cli does. */
    private static void append(byte[] arg, StringBuilder line) {
        line.append('"');
        for (int i = 0; i < Math.min(MAX_ARG_BYTES, arg.length); i++) {
            char c = (char) (arg[i] & 0xFF);
            switch (c) {
                case '"', '\\' -> line.append('\\').append(c);
                case '\n' -> line.append("\\n");
                case '\r' -> line.append("\\r");
                case '\t' -> line.append("\\t");
                case 7 -> line.append("\\a");
                case '\b' -> line.append("\\b");
                default -> {
                    if (c >= ' ' && c < 127) {
                        line.append(c);
                    } else {
                        line.append("\\x")
                                .append(Character.forDigit(c >> 4, 16))
                                .append(Character.forDigit(c & 15, 16));
                    }
                }
            }
        }
        line.append('"');
        if (arg.length > MAX_ARG_BYTES) {
            line.append("... (").append(arg.length - MAX_ARG_BYTES).append(" more bytes)");
        }
    }
}
