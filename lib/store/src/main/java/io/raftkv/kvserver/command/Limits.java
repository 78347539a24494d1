package io.raftkv.kvserver.command;

import io.raftkv.config.ServerConfig;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.protocol.Feature;
import io.raftkv.resp.RespLimits;

/**
 * What a command may be at most; checked where it arrives, before it is proposed.
 *
 * @param maxKeyBytes the longest key
 * @param maxValueBytes the longest argument, and the largest size of a command or a transaction besides {@link #HEADROOM_BYTES}
 */
public record Limits(int maxKeyBytes, int maxValueBytes) {
    /** Room for a command's name, options and one key of usual length beside a value of full length. */
    public static final int HEADROOM_BYTES = 128 * 1024;

    /** The longest value that fits into one entry. Every heap allows it. */
    private static final int ENTRY_VALUE_BYTES = 8 << 20;

    /** The longest write that is one command of the log. A longer one travels in parts. */
    public static final int ENTRY_BYTES = ENTRY_VALUE_BYTES + 2 * HEADROOM_BYTES;

    /**
     * A write exists six times on its way, while other clients send the next ones and read large values. With a sixteenth, these copies
     * fill the heap beside data that take 42 % of it.
     */
    private static final int SHARE_OF_HEAP = 32;

    /** Follows the text of an error that names a limit of {@link #maxValueBytes}. */
    public static final String SETTING =
            "; the limit follows from the setting maxValueBytes, which is at most 1/32 of the heap (-Xmx)";

    public Limits {
        if (maxKeyBytes < 1 || maxValueBytes < 1 || maxValueBytes > Integer.MAX_VALUE - 2 * HEADROOM_BYTES) {
            throw new IllegalArgumentException(
                    "limits: keys of " + maxKeyBytes + " bytes, values of " + maxValueBytes + " bytes");
        }
    }

    /** Returns the limits of a server with these settings. */
    public static Limits of(ServerConfig config, long heapBytes) {
        long ofHeap = Math.max(ENTRY_VALUE_BYTES, heapBytes / SHARE_OF_HEAP);
        return new Limits(config.maxKeyBytes(), (int) Math.min(config.maxValueBytes(), ofHeap));
    }

    /** Returns the limits for the ports. */
    public RespLimits ofRequests() {
        return RespLimits.LARGEST.withMaxBulkBytes(maxValueBytes + HEADROOM_BYTES);
    }

    /** The most bytes of an encoded write: the arguments, and a length before each of them. */
    public int maxCommandBytes() {
        return maxValueBytes + 2 * HEADROOM_BYTES;
    }

    /** Returns a key, or fails if it is too long. */
    public Key key(byte[] key) throws CommandException {
        if (key.length > maxKeyBytes) {
            throw new CommandException(
                    "ERR key of " + key.length + " bytes is longer than the limit of " + maxKeyBytes + " bytes");
        }
        return Key.of(key);
    }

    /** Fails if a command or a transaction is too large for the feature level of the cluster. */
    public static void checkLevel(RequestSize size, int level) throws CommandException {
        if (!Feature.LARGE_REQUESTS.isIn(level) && size.isAboveFirstLimits()) {
            throw needsParts(level);
        }
    }

    /** Returns the error of a request that is too large for a level below {@link Feature#LARGE_REQUESTS}. */
    public static CommandException needsParts(int level) {
        return new CommandException("ERR a request with more than " + ENTRY_VALUE_BYTES + " bytes, "
                + RespLimits.DEFAULT.maxArguments() + " arguments or " + RequestSize.ENTRY_COMMANDS
                + " commands " + Feature.LARGE_REQUESTS.missingAt(level));
    }

    /** Fails if a transaction is too large. */
    public void checkTransaction(RequestSize size) throws CommandException {
        long bytes = size.isAboveFirstLimits() ? RespLimits.sizeOf(size.bytes(), size.arguments()) : size.bytes();
        if (bytes > maxCommandBytes()) {
            throw new CommandException(
                    "ERR the transaction is larger than the limit of " + maxCommandBytes() + " bytes" + SETTING);
        }
    }

    public void checkCommand(byte[][] args) throws CommandException {
        long bytes = 0;
        for (byte[] arg : args) {
            if (arg.length > maxValueBytes) {
                throw new CommandException(Errors.TOO_LONG + SETTING);
            }
            bytes += arg.length;
        }
        if (bytes > (long) maxValueBytes + HEADROOM_BYTES) {
            throw new CommandException("ERR command of " + bytes + " bytes is larger than the limit of "
                    + (maxValueBytes + HEADROOM_BYTES) + " bytes" + SETTING);
        }
    }

    public void checkEncoded(int bytes, int level) throws CommandException {
        if (bytes > maxCommandBytes()) {
            throw new CommandException("ERR command of " + bytes + " encoded bytes is larger than the limit of "
                    + maxCommandBytes() + " bytes; send fewer keys at once" + SETTING);
        } else if (bytes > ENTRY_BYTES && !Feature.LARGE_REQUESTS.isIn(level)) {
            throw needsParts(level);
        }
    }
}
