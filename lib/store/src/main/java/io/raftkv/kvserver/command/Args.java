package io.raftkv.kvserver.command;

import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.engine.LargeArrays;
import io.raftkv.kvserver.engine.View;
import io.raftkv.protocol.Feature;
import io.raftkv.resp.PackingList;
import io.raftkv.resp.RespValue;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;

/**
 * The arguments of a command. The name has index 0, as in Redis.
 *
 * <p>Threads: one at a time.
 */
public final class Args {
    private static final int MAX_QUOTED_BYTES = 64 << 10;

    private static final Key[] NO_KEYS = {};
    private static final int SMALL_REPLY_BYTES = 64 * 1024;
    private static final int ITEM_BYTES = 16;

    private final byte[][] args;
    private final int level;
    private final long seed;
    private final @Nullable Calls calls;

    /** The memory that the command may take; 0 if it has no allowance. */
    private final long maxBytes;

    private final boolean isInScript;

    /** The argument that was last used as a key, and its index. Its position takes two hashes. */
    private @Nullable Key key;

    private int keyIndex;

    /** The keys that {@link #keyOfMany} has announced last, and the index of the first one. */
    private Key[] window = NO_KEYS;

    private int windowAt;
    private int smallReplyBytes = SMALL_REPLY_BYTES;
    private long maxReplyBytes;

    /**
     * @param args owned by this object from now on
     * @param level the feature level of the log entry; a change in the effect of a command needs a new level
     * @param seed for {@link #random}; equal on all replicas
     */
    public Args(byte[][] args, int level, long seed) {
        this(args, level, seed, null, 0);
    }

    public Args(byte[][] args, int level, long seed, @Nullable Calls calls, long maxBytes) {
        this(args, level, seed, calls, maxBytes, false);
    }

    public Args(byte[][] args, int level, long seed, @Nullable Calls calls, long maxBytes, boolean isInScript) {
        this.isInScript = isInScript;
        this.maxBytes = maxBytes;
        this.args = args;
        this.level = level;
        this.seed = seed;
        this.calls = calls;
    }

    /** Creates the arguments of a read, whose random numbers need not be equal on all replicas. */
    public Args(byte[][] args, int level) {
        this(args, level, ThreadLocalRandom.current().nextLong());
    }

    /** Returns the number of arguments, with the name. */
    public int count() {
        return args.length;
    }

    public int level() {
        return level;
    }

    /** Returns whether the entry of the command has a feature. Without it, the command must have its earlier result. */
    public boolean has(Feature feature) {
        return feature.isIn(level);
    }

    /** Returns the arguments of a read whose reply may take so much memory. */
    public static Args ofRead(byte[][] args, int level, long maxBytes) {
        return new Args(args, level, ThreadLocalRandom.current().nextLong(), null, maxBytes)
                .withMaxReplyBytes(maxBytes);
    }

    /** Notes that this read is served outside the log, and is refused above this limit. */
    public Args withMaxReplyBytes(long bytes) {
        maxReplyBytes = bytes;
        return this;
    }

    /** Returns the limit of a read outside the log. {@link Command#replyBytes} must not take more memory than that. */
    public long maxReplyBytes() {
        return maxReplyBytes;
    }

    /**
     * Returns whether only {@link Command#replyBytes} guards the memory of this read. In the log, the meter does. There that limit ends
     * pipelines, so it must stay as it was released.
     */
    public boolean isOutsideLog() {
        return maxReplyBytes > 0;
    }

    /** Returns the memory that the command may take, or {@code early} before {@link Feature#WHOLE_WRITES}. */
    public long maxBytes(long early) {
        return isWhole() ? maxBytes : early;
    }

    /** Returns what so many items of a reply add to its limit, besides the bytes of rows; nothing in the log. */
    public long itemBytes(long items) {
        return isOutsideLog() ? items * ITEM_BYTES : 0;
    }

    /** Returns whether a limit ends the whole transaction or script of this command. */
    public boolean isWhole() {
        return maxBytes > 0;
    }

    /** Returns whether a reply with this rough limit needs no exact one. */
    public boolean isSmallReply(long mostBytes) {
        return mostBytes <= smallReplyBytes;
    }

    /** Notes the share of this read in the replies of a pipeline. Rough limits above it would end the pipeline early. */
    public Args withReplyShare(long bytes) {
        smallReplyBytes = (int) Math.min(bytes, SMALL_REPLY_BYTES);
        return this;
    }

    /** Returns whether a script has called this command. */
    public boolean isInScript() {
        return isInScript;
    }

    /** Returns an empty list for the bulk strings of a reply that may be long. A script shares their arrays, and would not count a packed copy. */
    public List<RespValue> newItems(View view) {
        view.packRows();
        return isInScript ? new ArrayList<>() : new PackingList();
    }

    public boolean hasCalls() {
        return calls != null;
    }

    /** Returns the means to call other commands, for scripts. The transaction of the caller ends with the first call. */
    public Calls calls() {
        return Objects.requireNonNull(calls, "only scripts call other commands");
    }

    /** Returns a new source of random numbers, equal on all replicas. */
    public Randomness random() {
        if (calls != null) {
            calls.needsLog();
        }
        return new Randomness(seed);
    }

    /** Returns the first number of {@link #random}, for a caller that may not use it. */
    public long seed() {
        return new Randomness(seed).nextLong();
    }

    /** Returns the arguments without the first ones. The next one becomes the name. */
    public Args without(int first) {
        return new Args(Arrays.copyOfRange(args, first, args.length), level, seed, calls, maxBytes);
    }

    /** Returns an argument. The command may store the array, but must not change it. */
    public byte[] get(int index) {
        return args[index];
    }

    public byte[][] all() {
        return args;
    }

    public Key key(int index) {
        Key known = key;
        if (known == null || index != keyIndex) {
            known = Key.of(args[index]);
            key = known;
            keyIndex = index;
        }
        return known;
    }

    /**
     * Like {@link #key(int)}, in a loop over the keys up to the last argument. The view searches the next keys at once.
     *
     * @param step the distance between two keys
     */
    public Key keyOfMany(View view, int index, int step) {
        int inWindow = (index - windowAt) / step;
        if (index >= windowAt && inWindow < window.length) {
            return window[inWindow];
        } else if (index + step >= args.length) {
            return key(index);
        }
        windowAt = index;
        window = new Key[Math.min(View.KEYS_AHEAD, (args.length - index + step - 1) / step)];
        long[] positions = new long[window.length];
        for (int i = 0; i < window.length; i++) {
            window[i] = Key.of(args[index + i * step]);
            positions[i] = window[i].position();
        }
        view.lookAhead(positions, positions.length);
        return window[0];
    }

    /** Notes the key that the caller has made of an argument. */
    public Args withKey(int index, Key known) {
        key = known;
        keyIndex = index;
        return this;
    }

    /** Returns an argument for the text of an error. A huge one is cut, because no request reserves the copies of that text. */
    public String quote(byte[] arg) {
        int length = has(Feature.KEPT_RESULTS) ? Math.min(arg.length, MAX_QUOTED_BYTES) : arg.length;
        return new String(arg, 0, length, StandardCharsets.UTF_8);
    }

    /** Returns an option in upper case. An argument that is too long to be an option is cut. */
    public String option(int index) {
        return option(args[index]);
    }

    public static String option(byte[] arg) {
        return new String(arg, 0, Math.min(arg.length, 32), StandardCharsets.ISO_8859_1).toUpperCase(Locale.ROOT);
    }

    /** Returns whether an argument is the {@code option}, which is in upper case. */
    public boolean is(int index, String option) {
        return is(args[index], option);
    }

    public static boolean is(byte[] arg, String option) {
        if (arg.length != option.length()) {
            return false;
        }
        for (int i = 0; i < arg.length; i++) {
            int letter = arg[i];
            if ((letter >= 'a' && letter <= 'z' ? letter - 'a' + 'A' : letter) != option.charAt(i)) {
                return false;
            }
        }
        return true;
    }

    /** @throws CommandException if the argument is not an integer of 64 bits */
    public long integer(int index) throws CommandException {
        return Decimal.parse(args[index]);
    }

    /** @throws CommandException if the argument is not an integer in {@code [min, max]} */
    public long integer(int index, long min, long max) throws CommandException {
        long value = integer(index);
        if (value < min || value > max) {
            throw new CommandException(
                    "ERR value is out of range, value must between " + min + " and " + max); // Redis's grammar.
        }
        return value;
    }

    /** Returns what an array counts beyond its length at the level of this command, see {@link LargeArrays#padding}. */
    public long padding(long length) {
        return has(Feature.PADDED_ARRAYS) ? LargeArrays.padding(length) : 0;
    }
}
