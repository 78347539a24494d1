package io.raftkv.kvserver.command;

import io.raftkv.protocol.Feature;
import io.raftkv.resp.RespLimits;
import java.util.List;

/**
 * The size of a command, or of several commands that are one write.
 *
 * @param bytes of all arguments
 * @param arguments with the two that precede each of several commands on the way to the leader
 * @param commands 0 for a single command
 */
public record RequestSize(long bytes, long arguments, int commands) {
    /** A transaction without commands. */
    public static final RequestSize EMPTY = new RequestSize(0, 0, 0);

    /** The most commands of a transaction below {@link Feature#LARGE_REQUESTS}. */
    static final int ENTRY_COMMANDS = 100_000;

    public static RequestSize of(byte[][] args) {
        return new RequestSize(bytesOf(args), args.length, 0);
    }

    public static RequestSize of(List<Watched> watched, List<Queued> commands) {
        long bytes = 0;
        long arguments = 3L * watched.size() + 2L * commands.size();
        for (Watched key : watched) {
            bytes += key.key().bytes().length;
        }
        for (Queued queued : commands) {
            bytes += bytesOf(queued.args());
            arguments += queued.args().length;
        }
        return new RequestSize(bytes, arguments, commands.size());
    }

    /** Returns the size with one more command. */
    public RequestSize plus(byte[][] args) {
        return new RequestSize(bytes + bytesOf(args), arguments + 2 + args.length, commands + 1);
    }

    private static long bytesOf(byte[][] args) {
        long bytes = 0;
        for (byte[] arg : args) {
            bytes += arg.length;
        }
        return bytes;
    }

    /** Returns the approximate memory of the arguments. The encoded write is not longer. */
    public long heapBytes() {
        return bytes + RespLimits.ARGUMENT_BYTES * arguments;
    }

    /** Returns whether the encoded write may be longer than one entry. */
    public boolean isLarge() {
        return heapBytes() > Limits.ENTRY_BYTES;
    }

    /** Returns whether the request needs {@link Feature#LARGE_REQUESTS}. */
    public boolean isAboveFirstLimits() {
        return bytes > Limits.ENTRY_BYTES
                || (commands == 0 ? arguments > RespLimits.DEFAULT.maxArguments() : commands > ENTRY_COMMANDS);
    }
}
