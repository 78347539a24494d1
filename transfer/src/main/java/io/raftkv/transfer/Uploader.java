package io.raftkv.transfer;

import io.netty.util.concurrent.DefaultThreadFactory;
import io.raftkv.callback.CoordinatorException;
import io.raftkv.protocol.ErrorCode;
import io.raftkv.resp.RespValue;
import io.raftkv.transfer.text.FailureText;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Sends many commands at once, and repeats them until they have a reply. So their effect must not depend on how often they are executed.
 *
 * <p>Threads: one calls; replies arrive on others.
 */
public final class Uploader implements AutoCloseable {
    private static final int MAX_COMMANDS = 2_000;
    private static final int MAX_KIB = 16 << 10;
    private static final long PATIENCE_NANOS = TimeUnit.MINUTES.toNanos(2);

    private final Destination destination;
    private final Semaphore commands = new Semaphore(MAX_COMMANDS);
    private final Semaphore kib = new Semaphore(MAX_KIB);
    /** Sends what follows a reply. An event loop cannot, because a new connection blocks. */
    private final ScheduledExecutorService sender =
            Executors.newSingleThreadScheduledExecutor(new DefaultThreadFactory("raftkv-upload", true));

    private volatile long repliedNanos = System.nanoTime();
    private volatile @Nullable IOException failure;
    private volatile boolean endsAtOom = true;

    /** @param destination closed with this object */
    public Uploader(Destination destination) {
        this.destination = destination;
    }

    /**
     * Sends a command. Blocks while too many have no reply.
     *
     * @return the reply, which may be an error. Never completes if the upload fails; then all methods throw
     */
    public CompletableFuture<RespValue> send(int database, byte[]... command) throws IOException {
        Call call = admit(
                database, Arrays.stream(command).mapToLong(word -> word.length).sum());
        call.attempt(command);
        return call.result;
    }

    /** Sends a command whose error ends the upload. */
    public void require(int database, byte[]... command) throws IOException {
        Call call = admit(
                database, Arrays.stream(command).mapToLong(word -> word.length).sum());
        call.isRequired = true;
        call.attempt(command);
    }

    /**
     * Sends a command after an earlier command has succeeded. If the earlier command fails, the result is its error.
     *
     * @param command receives the earlier reply
     */
    CompletableFuture<RespValue> sendAfter(
            CompletableFuture<RespValue> earlier, int database, long bytes, Function<RespValue, byte[][]> command)
            throws IOException {
        Call call = admit(database, bytes);
        earlier.thenAcceptAsync(
                        reply -> {
                            if (reply.isError()) {
                                call.end(reply);
                            } else {
                                call.attempt(command.apply(reply));
                            }
                        },
                        sender)
                .exceptionally(call::fail);
        return call.result;
    }

    /** Sends a command and returns its reply, which may be an error. */
    public RespValue ask(int database, byte[]... command) throws IOException {
        CompletableFuture<RespValue> reply = send(database, command);
        finish();
        return reply.join();
    }

    /** Sends a command and returns its reply. Throws if that is an error. */
    public RespValue call(int database, String... command) throws IOException {
        RespValue reply = ask(database, ServerLink.bytes(command));
        if (reply.isError()) {
            throw new Refused(command[0], reply);
        }
        return reply;
    }

    /** Waits for all replies, and for the tasks that were attached to them before. */
    public void finish() throws IOException {
        acquire(commands, MAX_COMMANDS);
        commands.release(MAX_COMMANDS);
    }

    /** The reply to a {@link #call} is an error. */
    public static final class Refused extends IOException {
        private static final long serialVersionUID = 1L;

        Refused(String command, RespValue reply) {
            super("the cluster has refused " + command + ": " + reply.errorMessage());
        }
    }

    /** The error {@code OOM} has ended the upload. */
    public static final class NoMemory extends IOException {
        private static final long serialVersionUID = 1L;

        NoMemory(RespValue reply) {
            super(
                    "the cluster has no memory for more data. What was written is kept; add memory, and repeat the command. "
                            + reply.errorMessage());
        }
    }

    /** Sets whether the error {@code OOM} ends the upload, as it does at first. Otherwise it is the reply to its command. */
    void setEndsAtOom(boolean ends) {
        endsAtOom = ends;
    }

    private Call admit(int database, long bytes) throws IOException {
        Call call = new Call(database, (int) Math.min(MAX_KIB, 1 + bytes / 1024));
        acquire(commands, 1);
        acquire(kib, call.size);
        if (commands.availablePermits() == MAX_COMMANDS - 1) {
            repliedNanos = System.nanoTime(); // Nothing was sent for a while.
        }
        return call;
    }

    private void acquire(Semaphore semaphore, int permits) throws IOException {
        try {
            do {
                IOException why = failure;
                if (why != null) {
                    throw new IOException(why.getMessage(), why);
                }
            } while (!semaphore.tryAcquire(permits, 100, TimeUnit.MILLISECONDS));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("interrupted");
        }
    }

    /** The destination may be the coordinator, which has a code of its own for this. */
    private static boolean lacksLeader(RespValue reply) {
        return reply instanceof RespValue.Error error && error.code().equals(CoordinatorException.NO_LEADER);
    }

    /** A call that fails keeps its permits, so that {@link #finish} cannot miss the failure. */
    private final class Call {
        final CompletableFuture<RespValue> result = new CompletableFuture<>();
        final int database;
        final int size;
        boolean isRequired;

        Call(int database, int size) {
            this.database = database;
            this.size = size;
        }

        void attempt(byte[][] command) {
            destination.send(database, command).whenComplete((reply, thrown) -> {
                ErrorCode code = ErrorCode.of(reply);
                if (thrown != null || code.isTemporary() || lacksLeader(reply)) {
                    retry(command, thrown != null ? FailureText.of(thrown) : reply.errorMessage());
                } else if (code == ErrorCode.OOM && endsAtOom) {
                    fail(new NoMemory(reply));
                } else if (isRequired && reply.isError()) {
                    fail(new IOException("the cluster has refused a write: " + reply.errorMessage()));
                } else {
                    repliedNanos = System.nanoTime();
                    end(reply);
                }
            });
        }

        private void retry(byte[][] command, String why) {
            if (System.nanoTime() - repliedNanos > PATIENCE_NANOS) {
                fail(new IOException("the cluster has not executed a command for "
                        + TimeUnit.NANOSECONDS.toSeconds(PATIENCE_NANOS) + " s: " + why));
            } else if (failure == null) {
                sender.schedule(() -> attempt(command), 200, TimeUnit.MILLISECONDS);
            }
        }

        @Nullable
        Void fail(Throwable why) {
            failure = new IOException(FailureText.of(why), why);
            return null;
        }

        void end(RespValue reply) {
            result.complete(reply);
            kib.release(size);
            commands.release();
        }
    }

    @Override
    public void close() {
        sender.shutdownNow();
        destination.close();
    }
}
