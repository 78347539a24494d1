package io.raftkv.kvserver.command;

import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.engine.Position;
import io.raftkv.kvserver.engine.Type;
import io.raftkv.kvserver.engine.View;
import io.raftkv.protocol.Feature;
import io.raftkv.resp.Glob;
import io.raftkv.resp.RespValue;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * One SCAN, or one scan of the members of a value: what it looks for, how much it may still look at, and what it found. See docs/adr/0001.
 *
 * <p>Threads: one at a time, each handing it to the next.
 */
public final class ScanRequest implements KeyWalk {
    /** One call runs on the event loop, so it looks at this many keys at most. */
    private static final int MAX_COUNT = 10_000;

    private static final int DEFAULT_COUNT = 10;
    /** A value with so few members is returned at once, as in Redis. */
    private static final int FEW_MEMBERS = 512;
    /** Comparisons of a pattern that take as long as one step of a command. */
    private static final int COMPARISONS_PER_STEP = 128;

    /** A reply of this size ends early; keys are up to 64 KiB. */
    public static final int MAX_REPLY_BYTES = 4 * 1024 * 1024;

    /** The cursors of SCAN leave out so many low bits of a position. So they fit into a {@code double}, as Lua and JavaScript need. */
    private static final int DROPPED_BITS = 9;

    private final long cursor;

    /** 0 if cursors are whole positions. */
    private int droppedBits;

    /** The position of the last key that was looked at. */
    private long last;

    private int count = DEFAULT_COUNT;
    private int budget = DEFAULT_COUNT;
    private @Nullable Glob pattern;
    private @Nullable String type;
    private final List<RespValue> found = new ArrayList<>();
    private long replyBytes;
    private int decided;
    /** The position of the first name for which the budget of the pattern was too small, or -1. */
    private long undecided = -1;

    private ScanRequest(long cursor) {
        this.cursor = cursor;
        this.last = cursor;
    }

    /**
     * Reads {@code SCAN cursor [MATCH pattern] [COUNT count] [TYPE type]}.
     *
     * @param hasWholePositions whether the cursors are those of RKV.SCAN, which SCAN has before {@link Feature#REDIS_8} too
     */
    public static ScanRequest parse(byte[][] args, boolean hasWholePositions) throws CommandException {
        long cursor = cursor(args[1], Position.END);
        int dropped = hasWholePositions ? 0 : DROPPED_BITS;
        // A longer cursor is from before the upgrade.
        ScanRequest scan = new ScanRequest(cursor < Position.END >>> dropped ? cursor << dropped : cursor);
        scan.droppedBits = dropped;
        scan.options(args, 2, true);
        return scan;
    }

    /** Creates a scan that looks at as many keys as one call may. */
    public static ScanRequest page(byte[] pattern) {
        ScanRequest scan = new ScanRequest(0);
        scan.pattern = new Glob(pattern);
        scan.budget = MAX_COUNT;
        return scan;
    }

    public static long cursor(byte[] text, long end) throws CommandException {
        long cursor = Decimal.parse(text, Errors.CURSOR);
        if (cursor < 0 || cursor >= end) {
            throw new CommandException(Errors.CURSOR);
        }
        return cursor;
    }

    private void options(byte[][] args, int first, boolean ofKeys) throws CommandException {
        for (int i = first; i < args.length; i += 2) {
            if (i + 1 == args.length) {
                throw new CommandException(Errors.SYNTAX);
            } else if (Args.is(args[i], "MATCH")) {
                pattern = new Glob(args[i + 1]);
            } else if (Args.is(args[i], "COUNT")) {
                long given = Decimal.parse(args[i + 1]);
                if (given < 1) {
                    throw new CommandException(Errors.SYNTAX);
                }
                count = (int) Math.min(given, MAX_COUNT);
                budget = count;
            } else if (Args.is(args[i], "TYPE") && ofKeys) {
                type = new String(args[i + 1], StandardCharsets.ISO_8859_1);
            } else {
                throw new CommandException(Errors.SYNTAX);
            }
        }
    }

    /** Returns how many keys one call looks at. */
    public int count() {
        return count;
    }

    /** The first position to look at. */
    public long cursor() {
        return cursor;
    }

    @Override
    public boolean wantsMore() {
        return budget > 0 && replyBytes < MAX_REPLY_BYTES && undecided < 0;
    }

    @Override
    public long walk(View view, long from, long to) {
        long at = from;
        while (wantsMore() && at < to) {
            // In small steps, so that a few long keys do not make a reply of any size.
            int step = Math.min(budget, 64);
            budget -= step;
            at = view.scan(at, to, step, key -> visit(view, key));
        }
        long named = at >>> droppedBits << droppedBits;
        if (named != at && named <= last && undecided < 0) { // The next cursor could not lie between these keys.
            at = named + (1L << droppedBits);
            view.scan(last + 1, at, Integer.MAX_VALUE, key -> visit(view, key));
        }
        return undecided < 0 ? at : undecided;
    }

    /** Walks from the cursor, and forgets an earlier walk. A shard repeats a read that has met an expired key. */
    public long walkAnew(View view, long to) {
        found.clear();
        replyBytes = 0;
        decided = 0;
        undecided = -1;
        budget = count;
        return walk(view, cursor, to);
    }

    private void visit(View view, Key key) {
        last = key.position();
        if (matches(key.position(), key.bytes()) && (type == null || hasType(view.type(key)))) {
            view.allocate(key.bytes().length);
            add(key.bytes());
        }
    }

    private boolean hasType(@Nullable Type actual) {
        return actual != null && actual.text().equalsIgnoreCase(type);
    }

    private boolean matches(long position, byte[] name) {
        if (undecided >= 0) {
            return false;
        }
        boolean matches = pattern == null || pattern.matches(name);
        if (pattern != null && pattern.isSpent()) {
            undecided = position;
            return false;
        }
        decided++;
        return matches;
    }

    private void add(byte[] bytes) {
        found.add(RespValue.bulk(bytes));
        replyBytes += bytes.length;
    }

    /** Moves over the members of a value in the order of their hashes. */
    public interface Cursor {
        /** Moves to the next member. Returns false if there is none. */
        boolean next();

        long hash();

        byte[] member();

        /** Returns what is stored with the member. */
        byte[] value();
    }

    /**
     * Returns the reply to {@code HSCAN key cursor [MATCH pattern] [COUNT count]} and its relatives.
     *
     * @param withValues whether the value of each member follows the member
     */
    public static RespValue members(View view, Args args, Type type, boolean withValues) throws CommandException {
        long cursor = cursor(args.get(2), Members.END);
        Members members = Members.of(view, args.key(1), type);
        return members(view, args, cursor, members.size(), members::from, withValues);
    }

    /**
     * Returns a page of the members of a value.
     *
     * @param size the number of members
     * @param from returns a cursor before the first member with this hash or a higher one
     */
    public static RespValue members(
            View view, Args args, long cursor, long size, LongFunction<Cursor> from, boolean withValues)
            throws CommandException {
        ScanRequest scan = new ScanRequest(cursor);
        if (size == 0) {
            return scan.reply(0); // Redis ignores the options if the key is absent.
        }
        scan.options(args.all(), 3, false);
        long next = scan.walk(size, from.apply(cursor), withValues) % Members.END;
        view.step(scan.pattern == null ? 0 : scan.pattern.steps() / COMPARISONS_PER_STEP);
        return scan.reply(next);
    }

    /** Returns the hash to go on with, or {@link Members#END} if nothing is left. */
    private long walk(long size, Cursor at, boolean withValues) {
        budget = size <= FEW_MEMBERS ? Math.max(budget, FEW_MEMBERS) : budget;
        for (long last = -1; at.next(); last = at.hash()) {
            if (!wantsMore() && at.hash() != last) {
                return undecided < 0 ? at.hash() : undecided;
            }
            budget--;
            byte[] member = at.member();
            if (matches(at.hash(), member)) {
                add(member);
                if (withValues) {
                    add(at.value());
                }
            }
        }
        return undecided < 0 ? Members.END : undecided;
    }

    @Override
    public RespValue answer(long next) {
        return reply(next == Position.END ? 0 : next >>> droppedBits);
    }

    /** Returns whether the pattern takes too many steps for a single key. The same cursor would not get further. */
    public boolean isStuck() {
        return undecided >= 0 && decided == 0;
    }

    public List<RespValue> found() {
        return found;
    }

    public long foundBytes() {
        return replyBytes;
    }

    private RespValue reply(long next) {
        return isStuck() ? Glob.SPENT : RespValue.array(RespValue.bulk(Long.toString(next)), RespValue.array(found));
    }
}
