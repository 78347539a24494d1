package io.raftkv.resp;

/**
 * Limits for received data. They are checked before memory is allocated.
 *
 * @param maxBulkBytes longest bulk string, and largest {@linkplain #sizeOf size} of a request
 * @param maxArguments highest number of arguments of a request, and of items of one aggregate in a reply
 * @param maxInlineBytes longest line: an inline request, a simple string or an error
 */
public record RespLimits(int maxBulkBytes, int maxArguments, int maxInlineBytes) {
    /**
     * A value of 8 MiB, and 128 KiB for its key, command name and options. The other two limits are 1,048,576 arguments and
     * lines of 64 KiB.
     */
    public static final RespLimits DEFAULT = new RespLimits(8 * 1024 * 1024 + 128 * 1024, 1024 * 1024, 64 * 1024);

    /** The limits of Redis: a value of 512 MiB, and any number of arguments. */
    public static final RespLimits LARGEST =
            new RespLimits(512 * 1024 * 1024 + 128 * 1024, Integer.MAX_VALUE, DEFAULT.maxInlineBytes());

    /** The memory of an argument, besides its bytes. */
    public static final int ARGUMENT_BYTES = 24;

    public RespLimits {
        if (maxBulkBytes < 1 || maxArguments < 1 || maxInlineBytes < 1) {
            throw new IllegalArgumentException("limits must be positive: " + maxBulkBytes + " bytes per bulk, "
                    + maxArguments + " arguments, " + maxInlineBytes + " bytes per line");
        }
    }

    /**
     * Returns the size of a request whose arguments have {@code bytes} in all. Each argument beyond the number in {@link #DEFAULT} adds
     * {@link #ARGUMENT_BYTES}, so that the size also limits the memory of many short arguments.
     */
    public static long sizeOf(long bytes, long arguments) {
        return bytes + ARGUMENT_BYTES * Math.max(0, arguments - DEFAULT.maxArguments());
    }

    public RespLimits withMaxBulkBytes(int bytes) {
        return new RespLimits(bytes, maxArguments, maxInlineBytes);
    }
}
