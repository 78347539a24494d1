package io.raftkv.kvserver.command.stream;

import io.raftkv.kvserver.command.Args;
import io.raftkv.kvserver.command.CommandException;
import org.jspecify.annotations.Nullable;

/**
 * The options of XADD and XTRIM that remove the oldest entries: {@code MAXLEN|MINID [=|~] threshold [LIMIT count]}.
 *
 * <p>After a {@code ~}, Redis removes whole nodes, which have 100 entries. RaftKV removes entries in the same portions.
 *
 * <p>Threads: one.
 */
final class StreamTrim {
    private static final int PORTION = 100;
    /** After a {@code ~}, a command without {@code LIMIT} removes at most so many entries. */
    private static final int MAX_REMOVED = 10_000;

    private enum Kind {
        NONE,
        LENGTH,
        ID
    }

    private Kind kind = Kind.NONE;
    private boolean isApproximate;
    private long maxLength;
    private StreamId minId = StreamId.MIN;
    /** 0 for none. */
    private long limit;
    /** Before {@link Allowance#LEVEL}, {@code LIMIT} could only lower the number. */
    private long mostRemoved = MAX_REMOVED;

    private boolean hasLimit;

    /** Reads one option. Returns the index behind the option, or {@code at} if there is another argument. */
    int read(Args args, int at) throws CommandException {
        int behind = args.count() - at - 1;
        if (behind < 1) {
            return at;
        } else if (args.is(at, "LIMIT")) {
            limit = args.integer(at + 1);
            hasLimit = true;
            mostRemoved = args.isWhole() ? Long.MAX_VALUE : MAX_REMOVED;
            if (limit < 0) {
                throw new CommandException("ERR The LIMIT argument must be >= 0.");
            }
            return at + 2;
        }
        boolean isLength = args.is(at, "MAXLEN");
        if (!isLength && !args.is(at, "MINID")) {
            return at;
        } else if (kind != Kind.NONE) {
            throw new CommandException(
                    "ERR syntax error, MAXLEN and MINID options at the same time are not compatible");
        }
        isApproximate = behind >= 2 && args.is(at + 1, "~");
        int threshold = isApproximate || behind >= 2 && args.is(at + 1, "=") ? at + 2 : at + 1;
        if (isLength) {
            kind = Kind.LENGTH;
            maxLength = args.integer(threshold);
            if (maxLength < 0) {
                throw new CommandException("ERR The MAXLEN argument must be >= 0.");
            }
        } else {
            kind = Kind.ID;
            minId = StreamId.parse(args.get(threshold), 0);
        }
        return threshold + 1;
    }

    /** Checks the options together. XTRIM needs a threshold. */
    void check(boolean needsThreshold) throws CommandException {
        if (limit > 0 && kind == Kind.NONE) {
            throw new CommandException("ERR syntax error, LIMIT cannot be used without specifying a trimming strategy");
        } else if (needsThreshold && kind == Kind.NONE) {
            throw new CommandException("ERR syntax error, XTRIM must be called with a trimming strategy");
        } else if (hasLimit && !isApproximate) {
            throw new CommandException("ERR syntax error, LIMIT cannot be used without the special ~ option");
        }
    }

    /**
     * Returns how many entries are to be removed.
     *
     * @param added the id of an entry that will be added before, or null
     */
    long count(StreamEntries stream, @Nullable StreamId added) {
        if (kind == Kind.NONE) {
            return 0;
        }
        long size = stream.size() + (added == null ? 0 : 1);
        long count = kind == Kind.LENGTH
                ? Math.max(0, size - maxLength)
                : stream.before(minId) + (added != null && minId.isAfter(added) ? 1 : 0);
        if (!isApproximate) {
            return count;
        }
        count = Math.min(count, limit == 0 ? mostRemoved : Math.min(limit, mostRemoved));
        return count == size ? count : count - count % PORTION;
    }
}
