package io.raftkv.kvserver.command.feed;

import io.raftkv.protocol.Containment;
import io.raftkv.raft.EntryInfo;
import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;
import java.util.Arrays;

/**
 * Proves that a shard has once had a record, also after its removal (docs/adr/0039).
 *
 * <p>An <i>era</i> is a run of records of one feed and one Raft term, within {@link #ERA_MS}. A log that has lost its end continues with a new
 * term, and so with an era of another id. Two logs with the same era therefore agree up to the shorter one's last record in it. A virtual
 * machine that returns with its memory keeps its term. Its next era has another id too, so at most the rest of one era is lost unnoticed.
 *
 * <pre>
 * history = u8 1 if the last era is open | i64 log time and i64 cluster time of its beginning | u16 eras of the present feed
 *           | u16 {@link #shards} | u16 count | count × (i64 id | i64 last record)
 * id      = u32 ordinal, from 1 | u32 hash of the entry and the record that have begun the era, and of the previous id
 * </pre>
 *
 * <p>Threads: immutable.
 */
public final class FeedHistory {

    /** That of a shard which keeps no eras yet. */
    public static final FeedHistory NONE = new FeedHistory(new long[0], new long[0], new Newest(false, 0, 0), 0, 0);

    static final long ERA_MS = 10_000;

    /** Two days of writes without a pause. */
    static final int MAX_ERAS = 17_280;

    private static final long HASH_FACTOR = 0x9E3779B97F4A7C15L;

    /** The last era, with the times of its first entry. */
    private record Newest(boolean isOpen, long logTimeMs, long clusterTimeMs) {}

    /** Oldest first, with consecutive ordinals. */
    private final long[] ids;

    /** The number of the last record of each era; 0 for an open one. */
    private final long[] ends;

    private final Newest newest;

    /** So many of the last eras belong to the present feed. */
    private final int ofFeed;

    private final int shards;

    private FeedHistory(long[] ids, long[] ends, Newest newest, int ofFeed, int shards) {
        this.ids = ids;
        this.ends = ends;
        this.newest = newest;
        this.ofFeed = ofFeed;
        this.shards = shards;
    }

    public boolean isKept() {
        return ids.length > 0;
    }

    /** Returns whether a record of this entry must begin an era. Both times count, because either may stand still. */
    public boolean needsEra(EntryInfo entry) {
        return isKept()
                && (!newest.isOpen
                        || entry.logTimeMs() - newest.logTimeMs >= ERA_MS
                        || entry.clusterTimeMs() - newest.clusterTimeMs >= ERA_MS);
    }

    /**
     * Opens an era for the records behind a number.
     *
     * @param record the first of them; empty if it is not known
     */
    public FeedHistory begin(EntryInfo entry, long last, byte[] record) {
        long previous = isKept() ? ids[ids.length - 1] : 0;
        long hash = previous;
        for (long part :
                new long[] {entry.index(), entry.logTimeMs(), entry.clusterTimeMs(), Arrays.hashCode(record)}) {
            hash = (hash + part) * HASH_FACTOR;
        }
        int from = ids.length < MAX_ERAS ? 0 : 1;
        long[] nextIds = Arrays.copyOfRange(ids, from, ids.length + 1);
        nextIds[nextIds.length - 1] = (ordinal(previous) + 1) << Integer.SIZE | hash >>> Integer.SIZE;
        return new FeedHistory(
                nextIds,
                Arrays.copyOfRange(end(last).ends, from, ids.length + 1),
                new Newest(true, entry.logTimeMs(), entry.clusterTimeMs()),
                Math.min(ofFeed + 1, nextIds.length),
                shards);
    }

    /** Closes the open era, if there is one, at the newest record. */
    public FeedHistory end(long last) {
        if (!newest.isOpen) {
            return this;
        }
        long[] next = ends.clone();
        next[next.length - 1] = last;
        return new FeedHistory(ids, next, NONE.newest, ofFeed, shards);
    }

    /** Like {@link #end}, before another feed numbers its records from 1. */
    public FeedHistory endFeed(long last) {
        return new FeedHistory(ids, end(last).ends, NONE.newest, 0, shards);
    }

    /** Gives up the proof for all positions until now, also for those without an era. Opens an era for the later ones. */
    public FeedHistory forget(EntryInfo entry, long last) {
        byte[] unknown = {};
        FeedHistory next = (isKept() ? this : begin(entry, last, unknown)).begin(entry, last, unknown);
        return new FeedHistory(new long[] {next.ids[next.ids.length - 1]}, new long[1], next.newest, 1, shards);
    }

    /** Notes that slots have arrived from a shard. */
    public FeedHistory withSource(int shard) {
        return isKept() ? new FeedHistory(ids, ends, newest, ofFeed, Math.max(shards, shard + 1)) : this;
    }

    /** Like {@link FeedArrivals#shards}, for earlier feeds too. */
    public int shards() {
        return shards;
    }

    public long heapBytes() {
        return 2L * Long.BYTES * ids.length;
    }

    private static long ordinal(long id) {
        return id >>> Integer.SIZE;
    }

    /** Returns the era of a record of the present feed, or 0 without any. The oldest era also stands for the records before it. */
    long eraOf(long number) {
        if (!isKept()) {
            return 0;
        }
        int newestAt = ids.length - 1;
        int at = Arrays.binarySearch(ends, Math.min(ids.length - ofFeed, newestAt), newestAt, number);
        return ids[at < 0 ? -1 - at : at];
    }

    /**
     * Returns whether this shard has had all records up to a position, in the present feed or in an earlier one.
     *
     * @param last the number of the newest record
     */
    Containment contains(FeedPosition position, long last) {
        long forgotten = isKept() ? ordinal(ids[0]) - 1 : 0;
        if (position.era() == 0) {
            return position.number() == 0 && forgotten == 0 ? Containment.CONTAINED : Containment.UNKNOWN;
        }
        long at = ordinal(position.era()) - 1 - forgotten;
        if (at < 0) {
            return Containment.UNKNOWN;
        } else if (at >= ids.length || ids[(int) at] != position.era()) {
            return Containment.LOST;
        }
        long end = newest.isOpen && at == ids.length - 1 ? last : ends[(int) at];
        return position.number() <= end ? Containment.CONTAINED : Containment.LOST;
    }

    public void writeTo(DataOutput out) throws IOException {
        out.writeBoolean(newest.isOpen);
        out.writeLong(newest.logTimeMs);
        out.writeLong(newest.clusterTimeMs);
        out.writeShort(ofFeed);
        out.writeShort(shards);
        out.writeShort(ids.length);
        for (int at = 0; at < ids.length; at++) {
            out.writeLong(ids[at]);
            out.writeLong(ends[at]);
        }
    }

    public static FeedHistory read(DataInput in) throws IOException {
        Newest newest = new Newest(in.readBoolean(), in.readLong(), in.readLong());
        int ofFeed = in.readUnsignedShort();
        int shards = in.readUnsignedShort();
        int count = in.readUnsignedShort();
        if (count == 0 || count > MAX_ERAS || ofFeed > count) {
            throw new IOException("the history of the feed is damaged: it has " + count + " eras, " + ofFeed
                    + " of the present feed");
        }
        long[] ids = new long[count];
        long[] ends = new long[count];
        for (int at = 0; at < count; at++) {
            ids[at] = in.readLong();
            ends[at] = in.readLong();
        }
        return new FeedHistory(ids, ends, newest, ofFeed, shards);
    }
}
