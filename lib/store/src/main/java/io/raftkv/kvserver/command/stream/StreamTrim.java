package io.raftkv.kvserver.command.stream;

import io.raftkv.kvserver.command.Args;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.engine.Tx;
import io.raftkv.protocol.Feature;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The options of XADD and XTRIM that remove the oldest entries: {@code MAXLEN|MINID [=|~] threshold [LIMIT count]}, and a {@link References.Policy}.
 *
 * <p>After a {@code ~}, Redis removes whole nodes, which have 100 entries. RaftKV removes entries in the same portions.
 *
 * <p>Threads: one.
 */
final class StreamTrim {
    private static final int PORTION = 100;

    /** The memory of an id in a list. */
    private static final int ID_BYTES = 40;
    /** After a {@code ~}, a command without {@code LIMIT} removes at most so many entries. */
    private static final int MAX_REMOVED = 10_000;

    private enum Kind {
        NONE,
        LENGTH,
        ID
    }

    /** @param task removes {@code count} entries */
    record Removal(long count, Runnable task) {}

    private Kind kind = Kind.NONE;
    private boolean isApproximate;
    private long maxLength;
    private StreamId minId = StreamId.MIN;
    /** 0 for none. */
    private long limit;
    /** Before {@link Feature#WHOLE_WRITES}, {@code LIMIT} could only lower the number. */
    private long mostRemoved = MAX_REMOVED;

    private boolean hasLimit;
    private References.@Nullable Policy policy;

    /** Reads one option. Returns the index behind the option, or {@code at} if there is another argument. */
    int read(Args args, int at) throws CommandException {
        int behind = args.count() - at - 1;
        References.Policy named = policy == null ? References.Policy.of(args, at) : null;
        if (named != null) {
            policy = named;
            return at + 1;
        } else if (behind < 1) {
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
     * Finds the entries that are to be removed, and counts the steps.
     *
     * @param added the id of an entry that will be added before the removal, or null
     */
    Removal prepare(Tx tx, StreamEntries stream, @Nullable StreamId added) {
        if (kind == Kind.NONE || policy == null || policy == References.Policy.KEEPREF) {
            long count = count(stream, added);
            tx.step(count);
            return new Removal(count, () -> stream.trim(count));
        }
        References references = new References(stream, policy);
        List<StreamId> ids = select(tx, stream, added, references);
        tx.step(references.steps(ids.size()));
        return new Removal(
                ids.size(),
                () -> ids.forEach(id -> {
                    references.drop(id);
                    stream.trim(id);
                }));
    }

    /** Looks at one entry after the other. As in Redis, a {@code ~} then only limits the number of portions. */
    private List<StreamId> select(Tx tx, StreamEntries stream, @Nullable StreamId added, References references) {
        long size = stream.size() + (added == null ? 0 : 1);
        long most = isApproximate && !(hasLimit && limit == 0) ? hasLimit ? limit : MAX_REMOVED : Long.MAX_VALUE;
        List<StreamId> ids = new ArrayList<>();
        tx.keepNoRows();
        StreamEntries.Range at = stream.range(StreamId.MIN, StreamId.MAX, Long.MAX_VALUE, false);
        for (long i = 0; i < size; i++) {
            StreamId id = at.next() ? at.id() : Objects.requireNonNull(added);
            boolean isDone = kind == Kind.LENGTH ? size - ids.size() <= maxLength : !minId.isAfter(id);
            boolean isAtLimit = i % PORTION == 0 && ids.size() + Math.min(PORTION, size - i) > most;
            if (isDone || isAtLimit || references.keepFrom(id)) {
                break;
            } else if (!references.keep(id)) {
                tx.allocate(ID_BYTES);
                ids.add(id);
            }
        }
        return ids;
    }

    /** Returns how many of the first entries are to be removed. */
    private long count(StreamEntries stream, @Nullable StreamId added) {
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
