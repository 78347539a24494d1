package io.raftkv.kvserver.tools;

import io.raftkv.kvserver.command.Args;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.Decimal;
import io.raftkv.kvserver.route.ClientMessages;
import io.raftkv.kvserver.route.ClientState;
import io.raftkv.kvserver.route.Transaction;
import io.raftkv.resp.CommandHandler;
import io.raftkv.resp.CommandSpec;
import io.raftkv.resp.Reply;
import io.raftkv.resp.RespConnection;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Executes CLIENT PAUSE: lets the clients of this server wait. Their commands are executed when the pause ends. CONFIG and the other subcommands of
 * CLIENT are never paused, so that an operator can end the pause. Nor are other servers, whose clients share one connection.
 *
 * <p>Threads: any.
 */
public final class ClientPause {
    private static final long MAX_MS = TimeUnit.DAYS.toMillis(1);

    private final CommandHandler next;
    /** One command of each connection. */
    private final Map<RespConnection, Held> held = new LinkedHashMap<>();

    private volatile boolean isActive;
    private boolean pausesReads;
    private long endNanos;

    /** The shutdowns that hold writes, whatever CLIENT UNPAUSE says. */
    private final AtomicInteger shutdowns = new AtomicInteger();

    @SuppressWarnings("ArrayRecordComponent") // Never compared.
    private record Held(byte[][] args, Reply reply) {}

    /** @param next executes a command after the pause */
    public ClientPause(CommandHandler next) {

        this.next = next;
    }

    /** Returns whether {@link #hold} must be asked. */
    public boolean isActive() {
        return isActive || shutdowns.get() > 0;
    }

    /** Lets writes wait until {@link #releaseWrites}. */
    void holdWrites() {
        shutdowns.incrementAndGet();
    }

    void releaseWrites() {
        shutdowns.decrementAndGet();
        resume();
    }

    void pause(RespConnection connection, byte[][] args, Reply reply) {
        try {
            if (args.length > 4) {
                throw new CommandException("ERR syntax error");
            }
            if (!Decimal.isInteger(args[2])) {
                throw new CommandException("ERR timeout is not an integer or out of range");
            }
            long ms = Decimal.parse(args[2]);
            String mode =
                    args.length == 3 ? "ALL" : new String(args[3], StandardCharsets.UTF_8).toUpperCase(Locale.ROOT);
            if (ms < 0) {
                throw new CommandException("ERR timeout is negative");
            } else if (!mode.equals("ALL") && !mode.equals("WRITE")) {
                throw new CommandException("ERR CLIENT PAUSE mode must be WRITE or ALL");
            }
            long pauseMs = Math.min(ms, MAX_MS);
            begin(pauseMs, mode.equals("ALL"));
            connection.eventLoop().schedule(this::endIfOver, pauseMs, TimeUnit.MILLISECONDS);
            reply.ok();
        } catch (CommandException e) {
            reply.send(e.reply());
        }
    }

    /** A second pause never shortens the first one. */
    private synchronized void begin(long ms, boolean all) {
        long end = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(ms);
        endNanos = isActive && endNanos - end > 0 ? endNanos : end;
        pausesReads = all || isActive && pausesReads;
        isActive = true;
    }

    private void endIfOver() {
        boolean isOver;
        synchronized (this) {
            isOver = isActive && System.nanoTime() - endNanos >= 0;
        }
        if (isOver) {
            end();
        }
    }

    void unpause(RespConnection connection, byte[][] args, Reply reply) {
        end();
        reply.ok();
    }

    private void end() {
        synchronized (this) {
            isActive = false;
            pausesReads = false;
        }
        resume();
    }

    private void resume() {
        Map<RespConnection, Held> resumed;
        synchronized (this) {
            if (isActive()) {
                return;
            }
            resumed = new LinkedHashMap<>(held);
            held.clear();
        }
        resumed.forEach((connection, command) -> connection.eventLoop().execute(() -> {
            if (ClientState.of(connection).isClosed) {
                command.reply.nil();
            } else {
                next.command(connection, command.args, command.reply);
            }
            connection.resumeInput();
        }));
    }

    /** Returns whether a command of this connection waits for the end of the pause. */
    public synchronized boolean holds(RespConnection connection) {
        return held.containsKey(connection);
    }

    /** Returns the number of clients that wait for the end of the pause. */
    synchronized int heldClients() {
        return held.size();
    }

    /** Drops the command of a connection that was closed. */
    public synchronized void drop(RespConnection connection) {
        Held command = held.remove(connection);
        if (command != null) {
            command.reply.nil(); // Releases the memory of the request.
        }
    }

    /** Holds a command until the end of the pause. Returns false if the command must be executed now. */
    public boolean hold(@Nullable CommandSpec command, RespConnection connection, byte[][] args, Reply reply) {

        if (command == null
                || command.flags().contains("internal")
                || command.name().equals("client") && !(args.length > 1 && Args.is(args[1], "PAUSE"))
                || command.name().equals("config")) {
            return false;
        }
        synchronized (this) {
            if (!isActive() || !pausesReads && !mayWrite(command, ClientState.of(connection).transaction)) {
                return false;
            }
            connection.pauseInput(); // So the connection holds one command at most.
            connection.watchEnd();
            held.put(connection, new Held(args, reply));
        }
        return true;
    }

    /** As in Redis, which passes these commands on to its replicas. */
    private static boolean mayWrite(CommandSpec command, @Nullable Transaction transaction) {
        if (command.name().equals("exec")) {
            return transaction != null && transaction.mayWrite();
        }
        return command.flags().contains("write")
                || ClientMessages.mayCause(command) && !command.name().endsWith("_ro")
                || command.name().equals("pfcount");
    }
}
