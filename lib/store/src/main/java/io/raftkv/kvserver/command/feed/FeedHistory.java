package io.raftkv.kvserver.command.feed;

import io.raftkv.protocol.Containment;
import io.raftkv.raft.EntryInfo;
import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * Proves that a shard has once had a record, also after its removal (docs/adr/0039).
 *
 * <p>An <i>era</i> is a run of records of one feed and one Raft term. A log that has lost its end continues with a new term, and so with
 * an era of another id. Two logs with the same era therefore agree up to the shorter one's last record in it.
 *
 * <pre>
 * history = u8 1 if the last era is open | u8 count | count × (i64 id | i64 first record | i64 last record)
 * id      = u32 ordinal, from 1 | u32 hash of the entry that has begun the era
 * </pre>
 *
 * <p>Threads: immutable.
 */
public final class FeedHistory {

    /** That of a shard which keeps no eras yet. */
    public static final FeedHistory NONE = new FeedHistory(List.of(), false);

    static final int MAX_ERAS = 100;

    private static final long HASH_FACTOR = 0x9E3779B97F4A7C15L;

    /** @param last of an open era, only a lower bound */
    private record Era(long id, long first, long last) {}

    /** Oldest first, with consecutive ordinals. */
    private final List<Era> eras;

    private final boolean isOpen;

    private FeedHistory(List<Era> eras, boolean isOpen) {
        this.eras = List.copyOf(eras);
        this.isOpen = isOpen;
    }

    public boolean isKept() {
        return !eras.isEmpty();
    }

    /** Returns whether the next record must begin an era. */
    public boolean needsEra() {
        return !isOpen && isKept();
    }

    /** Opens an era for the records from a number on. No other era may be open. */
    public FeedHistory begin(EntryInfo entry, long first) {
        long ordinal = isKept() ? ordinal(newest().id) + 1 : 1;
        long hash =
                ((entry.index() * HASH_FACTOR + entry.logTimeMs()) * HASH_FACTOR + entry.clusterTimeMs()) * HASH_FACTOR;
        List<Era> next = new ArrayList<>(eras.subList(eras.size() < MAX_ERAS ? 0 : 1, eras.size()));
        next.add(new Era(ordinal << Integer.SIZE | hash >>> Integer.SIZE, first, first));
        return new FeedHistory(next, true);
    }

    /** Closes the open era, if there is one, at the newest record. */
    public FeedHistory end(long last) {
        if (!isOpen) {
            return this;
        }
        List<Era> next = new ArrayList<>(eras);
        next.set(next.size() - 1, new Era(newest().id, newest().first, last));
        return new FeedHistory(next, false);
    }

    /** Gives up the proof for all positions until now, and opens an era for the later ones. */
    public FeedHistory forget(EntryInfo entry, long last) {
        return isKept() ? new FeedHistory(List.of(end(last).begin(entry, last).newest()), true) : this;
    }

    private Era newest() {
        return eras.get(eras.size() - 1);
    }

    private static long ordinal(long id) {
        return id >>> Integer.SIZE;
    }

    /** Returns the era of a record of the present feed, or 0 without any. The oldest era also stands for the records before it. */
    long eraOf(long number) {
        for (int at = eras.size() - 1; at >= 0; at--) {
            if (at == 0 || eras.get(at).first <= number) {
                return eras.get(at).id;
            }
        }
        return 0;
    }

    /**
     * Returns whether this shard has had all records up to a position, in the present feed or in an earlier one.
     *
     * @param last the number of the newest record
     */
    Containment contains(FeedPosition position, long last) {
        long forgotten = isKept() ? ordinal(eras.get(0).id) - 1 : 0;
        if (position.era() == 0) {
            return position.number() == 0 && forgotten == 0 ? Containment.CONTAINED : Containment.UNKNOWN;
        }
        long at = ordinal(position.era()) - 1 - forgotten;
        if (at < 0) {
            return Containment.UNKNOWN;
        } else if (at >= eras.size() || eras.get((int) at).id != position.era()) {
            return Containment.LOST;
        }
        long end = isOpen && at == eras.size() - 1 ? last : eras.get((int) at).last;
        return position.number() <= end ? Containment.CONTAINED : Containment.LOST;
    }

    public void writeTo(DataOutput out) throws IOException {
        out.writeBoolean(isOpen);
        out.writeByte(eras.size());
        for (Era era : eras) {
            out.writeLong(era.id);
            out.writeLong(era.first);
            out.writeLong(era.last);
        }
    }

    public static FeedHistory read(DataInput in) throws IOException {
        boolean isOpen = in.readBoolean();
        int count = in.readUnsignedByte();
        if (count == 0 || count > MAX_ERAS) {
            throw new IOException("the history of the feed is damaged: it has " + count + " eras");
        }
        List<Era> eras = new ArrayList<>();
        while (eras.size() < count) {
            eras.add(new Era(in.readLong(), in.readLong(), in.readLong()));
        }
        return new FeedHistory(eras, isOpen);
    }
}
