package io.raftkv.kvserver.command.zset;

import io.raftkv.kvserver.command.Args;
import io.raftkv.kvserver.command.Members;
import io.raftkv.kvserver.command.Range;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.engine.Position;
import io.raftkv.kvserver.engine.Rows;
import io.raftkv.kvserver.engine.Tx;
import io.raftkv.kvserver.engine.Type;
import io.raftkv.kvserver.engine.View;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * The members of a sorted set and their scores. The members are in the order of their ranks: by score, then by their bytes. Each member is a
 * row without a value:
 *
 * <pre>
 * row = score (64 bits) | member
 * </pre>
 *
 * <p>A set with many members also has an index, which finds the score of a member. The index is behind the members:
 *
 * <pre>
 * row = 0xfff8 | hash of the member (48 bits) | member,  value = score (64 bits)
 * </pre>
 *
 * <p>The bits of scores have the order of the scores. Scores are never NaN, so no score begins with 0xfff8. A set has an index exactly if it
 * has more than {@link #MAX_WITHOUT_INDEX} rows. A set of a few members takes half the memory without an index, and changes faster.
 *
 * <p>Threads: as {@link Rows}.
 */
public final class SortedSet {
    /** The most members of a set that has no index. A set that has one keeps it until half as many members are left. */
    static final int MAX_WITHOUT_INDEX = 128;

    private static final long INDEX = 0xfff8L << 48;
    private static final byte[] NO_BYTES = {};

    /** An item besides its member. */
    private static final int ITEM_BYTES = 24;

    /** By score, then by the bytes of the member. 0 and -0 are equal. */
    static final Comparator<Item> BY_RANK = (first, second) -> first.score() == second.score()
            ? Arrays.compareUnsigned(first.member(), second.member())
            : Double.compare(first.score(), second.score());

    private static final VarHandle LONGS = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);

    /** A member and its score. */
    @SuppressWarnings("ArrayRecordComponent") // Never compared by equals.
    public record Item(byte[] member, double score) {
        /** Counts the memory of this item, after {@link View#keepNoRows}. */
        void allocate(View view) {
            view.allocate(ITEM_BYTES + member.length, member.length);
        }
    }

    /** The members of an absent key. */
    static final SortedSet EMPTY = new SortedSet(null);

    /** Null if the key is absent. */
    private final @Nullable Rows rows;

    private SortedSet(@Nullable Rows rows) {
        this.rows = rows;
    }

    /** Returns a sorted set for reading. An absent key has no members. */
    public static SortedSet of(View view, Key key) {
        return new SortedSet(view.rows(key, Type.ZSET));
    }

    /** Returns a sorted set that the command is about to change. */
    public static SortedSet change(Tx tx, Key key) {
        return new SortedSet(tx.create(key, Type.ZSET));
    }

    /** Replaces a value of any type by a sorted set. Without members, the key is removed. Refuses too many members before the first change. */
    private static void replace(Tx tx, Key key, Collection<Item> members) {
        tx.step(2L * members.size());
        tx.remove(key);
        if (!members.isEmpty()) {
            SortedSet set = change(tx, key);
            members.forEach(item -> set.put(item.member(), item.score()));
        }
    }

    /** Like {@link #replace}, for a result that may be large. Its members are all different. */
    public static void store(Tx tx, Args args, Key key, List<Item> members) {
        if (!args.isWhole() || members.size() <= MAX_WITHOUT_INDEX) {
            replace(tx, key, members);
            return;
        }
        tx.step(2L * members.size());
        tx.remove(key);
        List<Item> byRank = new ArrayList<>(members);
        byRank.sort(BY_RANK);
        try (Rows.Appender end = tx.create(key, Type.ZSET).append()) {
            byRank.forEach(item -> end.add(row(ordered(item.score()), item.member()), NO_BYTES));
            for (Hashed next : byHash(members)) {
                end.add(
                        row(INDEX | next.hash(), next.item().member()),
                        row(ordered(next.item().score()), NO_BYTES));
            }
        }
    }

    private record Hashed(long hash, Item item) {}

    /** Sorts members by their hashes. Those with equal hashes keep their order. */
    private static Hashed[] byHash(List<Item> members) {
        Hashed[] hashed = new Hashed[members.size()];
        Arrays.setAll(hashed, i -> new Hashed(hash(members.get(i).member()), members.get(i)));
        // Numbers are sorted much faster than objects. Each has the high bits of a hash, and an index.
        long indexMask = -1L >>> Long.numberOfLeadingZeros(hashed.length | 1);
        long[] order = new long[hashed.length];
        Arrays.setAll(order, i -> hashed[i].hash() * (Long.MAX_VALUE / Members.END) & ~indexMask | i);
        Arrays.sort(order);
        Hashed[] sorted = new Hashed[hashed.length];
        Arrays.setAll(sorted, i -> hashed[(int) (order[i] & indexMask)]);
        Arrays.sort(sorted, Comparator.comparingLong(Hashed::hash)); // For the low bits.
        return sorted;
    }

    /** Returns a number whose unsigned order is that of the scores. */
    private static long ordered(double score) {
        long bits = Double.doubleToLongBits(score + 0.0); // Makes -0 equal to 0.
        return bits ^ (bits >> 63 | Long.MIN_VALUE);
    }

    private static double score(long ordered) {
        return Double.longBitsToDouble(ordered < 0 ? ordered ^ Long.MIN_VALUE : ~ordered);
    }

    private static byte[] row(long head, byte[] member) {
        byte[] row = new byte[Long.BYTES + member.length];
        LONGS.set(row, 0, head);
        System.arraycopy(member, 0, row, Long.BYTES, member.length);
        return row;
    }

    private static byte[] indexRow(byte[] member) {
        return row(INDEX | hash(member), member);
    }

    /** Returns the hash of a member, in {@code [0, Members.END)}. */
    static long hash(byte[] member) {
        return Position.of(0, member);
    }

    private Rows rows() {
        if (rows == null) {
            throw new IllegalStateException("the key is absent");
        }
        return rows;
    }

    private boolean hasIndex() {
        return rows().size() > MAX_WITHOUT_INDEX;
    }

    public boolean isEmpty() {
        return rows == null;
    }

    public long size() {
        return rows == null ? 0 : hasIndex() ? rows.size() / 2 : rows.size();
    }

    /** Returns the bytes of the members with these ranks and of their scores, or slightly more. */
    public long bytes(Range ranks) {
        return rows == null ? 0 : rows.bytes(ranks.from(), ranks.to());
    }

    /** Returns the score of a member, or NaN if there is no such member. */
    public double score(byte[] member) {
        if (rows == null) {
            return Double.NaN;
        } else if (hasIndex()) {
            byte[] value = rows.get(indexRow(member));
            return value == null ? Double.NaN : score((long) LONGS.get(value, 0));
        }
        long head = rows.findHead(member);
        return head == -1 ? Double.NaN : score(head);
    }

    /** Adds a member, or changes its score. */
    public void put(byte[] member, double score) {
        put(member, score(member), score);
    }

    /**
     * Adds a member, or changes its score.
     *
     * @param before the present score, or NaN if the member is new
     */
    void put(byte[] member, double before, double score) {
        if (before == score) {
            return;
        }
        boolean hadIndex = hasIndex();
        if (!Double.isNaN(before)) {
            rows().remove(row(ordered(before), member));
        }
        rows().put(row(ordered(score), member), NO_BYTES);
        if (hadIndex) {
            index(member, score);
        } else if (hasIndex()) {
            items(new Range(0, rows().size())).forEach(item -> index(item.member(), item.score()));
        }
    }

    private void index(byte[] member, double score) {
        rows().put(indexRow(member), row(ordered(score), NO_BYTES));
    }

    /** Removes a member. Returns whether it existed. */
    boolean remove(byte[] member) {
        double score = score(member);
        if (Double.isNaN(score)) {
            return false;
        }
        remove(member, score);
        return true;
    }

    private void remove(byte[] member, double score) {
        boolean hadIndex = hasIndex();
        rows().remove(row(ordered(score), member));
        if (hadIndex) {
            rows().remove(indexRow(member));
            if (!hasIndex()) {
                long members = rows().size() / 2;
                while (rows().size() > members) {
                    rows().removeAt(rows().size() - 1);
                }
            }
        }
    }

    /**
     * Removes the members with these ranks from the sorted set of a key. Takes steps for them, or for the remaining members if these are
     * fewer.
     */
    static void remove(Tx tx, Key key, Range ranks) {
        SortedSet set = of(tx, key);
        if (set.size() - ranks.length() < ranks.length()) {
            long deadlineMs = tx.deadlineMs(key);
            List<Item> rest = set.items(new Range(0, ranks.from()));
            rest.addAll(set.items(new Range(ranks.to(), set.size())));
            replace(tx, key, rest);
            if (deadlineMs != View.NO_DEADLINE) {
                tx.expireAt(key, deadlineMs);
            }
        } else if (!ranks.isEmpty()) {
            remove(tx, key, set.items(ranks));
        }
    }

    private static void remove(Tx tx, Key key, List<Item> members) {
        tx.step(2L * members.size());
        SortedSet set = change(tx, key);
        members.forEach(item -> set.remove(item.member(), item.score()));
    }

    /** Removes and returns the members with these ranks. */
    static List<Item> pop(Tx tx, Key key, Range ranks) {
        SortedSet set = of(tx, key);
        List<Item> items = set.items(ranks);
        if (items.size() == set.size()) {
            tx.remove(key);
        } else {
            remove(tx, key, items);
        }
        return items;
    }

    /** Returns the rank of a member, or -1 if there is no such member. */
    long rank(byte[] member) {
        double score = score(member);
        return Double.isNaN(score) ? -1 : rank(score, member);
    }

    /** Returns the number of members before a member with this score, which need not exist. */
    long rank(double score, byte[] member) {
        return rows == null ? 0 : rows.rank(row(ordered(score), member));
    }

    /** Returns the number of members with a lower score. */
    public long countBelow(double score) {
        return score == Double.NEGATIVE_INFINITY ? 0 : rank(score, NO_BYTES);
    }

    /** Returns the number of members with this score or a lower one. */
    long countUpTo(double score) {
        return rows == null || score == Double.POSITIVE_INFINITY
                ? size()
                : rows.rank(row(ordered(score) + 1, NO_BYTES));
    }

    /** Returns a cursor over all members. */
    public Cursor members() {
        return members(new Range(0, size()), false);
    }

    /** Returns a cursor over the members with these ranks, which begins at the highest one if {@code descends}. */
    public Cursor members(Range ranks, boolean descends) {
        return new Cursor(
                rows == null ? null : rows.at(descends ? ranks.to() : ranks.from()), ranks.length(), descends);
    }

    /** Returns the members with these ranks, in a list that the caller may change. */
    List<Item> items(Range ranks) {
        List<Item> items = new ArrayList<>();
        for (Cursor at = members(ranks, false); at.next(); ) {
            items.add(at.item());
        }
        return items;
    }

    /** Returns the members in the order of their hashes, from the first one whose hash is {@code hash} or higher. The key must exist. */
    Iterator<Item> byHash(long hash) {
        if (!hasIndex()) {
            return Arrays.stream(byHash(items(new Range(0, size()))))
                    .filter(next -> next.hash() >= hash)
                    .map(Hashed::item)
                    .iterator();
        }
        long first = rows().rank(row(INDEX | hash, NO_BYTES));
        Rows.Cursor at = rows().at(first);
        return LongStream.range(first, rows().size())
                .mapToObj(rank -> {
                    at.next();
                    return new Item(at.row(Long.BYTES), score((long) LONGS.get(at.value(), 0)));
                })
                .iterator();
    }

    /** Moves over members in the order of their ranks, or in the reverse order. */
    public static final class Cursor {
        /** Null if there are no members. */
        private final Rows.@Nullable Cursor cursor;

        private final boolean descends;
        private long left;
        private long head;
        private byte[] member = NO_BYTES;

        private Cursor(Rows.@Nullable Cursor cursor, long count, boolean descends) {
            this.cursor = cursor;
            this.left = count;
            this.descends = descends;
        }

        /** Moves to the next member. Returns false if there is none. */
        public boolean next() {
            if (cursor == null || left == 0) {
                return false;
            }
            left--;
            boolean moved = descends ? cursor.previous() : cursor.next();
            head = cursor.head();
            member = cursor.row(Long.BYTES);
            return moved;
        }

        public byte[] member() {
            return member;
        }

        public double score() {
            return SortedSet.score(head);
        }

        Item item() {
            return new Item(member(), score());
        }
    }
}
