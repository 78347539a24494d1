package io.raftkv.transfer.archive;

import io.raftkv.kvserver.tools.ArchiveStreams;
import io.raftkv.raft.Bytes;
import io.raftkv.raft.CommittedEntry;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.LongSummaryStatistics;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * An object with the new entries of all shards, as its name describes it. A round writes a mark into each shard, then a second one, and has the
 * entries up to these. So it also has each entry that has caused one before a first mark.
 *
 * <pre>body: u32 length | the state of the coordinator | u32 shards | (entries | position)*</pre>
 *
 * @param number one more than that of the previous round
 * @param earliestMs the least cluster time among the first marks
 * @param latestMs the greatest one
 * @param previous the id of the previous round; {@link #NONE} at the beginning, and after a gap
 */
record Round(String name, long number, long earliestMs, long latestMs, String previous, String id) {
    static final String NONE = "0".repeat(16);

    private static final Pattern NAME =
            Pattern.compile("log-(\\d{10})-(\\d{1,18})-(\\d{1,18})-" + Envelope.ID + "-" + Envelope.ID);

    /** Writes the entries of one shard. */
    @FunctionalInterface
    interface EntryWriter {
        /** Returns the position of the shard after them. */
        Position write(int shard, DataOutputStream out) throws IOException;
    }

    /** Receives the entries of a round, shard by shard. */
    @FunctionalInterface
    interface EntryReader {
        void read(int shard, CommittedEntry entry) throws IOException;
    }

    /**
     * What a round has besides its entries.
     *
     * @param coordinator empty if it has not changed
     * @param ends by shard
     */
    record Rest(Bytes coordinator, List<Position> ends) {}

    /** Returns null for the name of another object. */
    static @Nullable Round parse(String name) {
        Matcher parts = NAME.matcher(name);
        return parts.matches()
                ? new Round(
                        name,
                        Long.parseLong(parts.group(1)),
                        Long.parseLong(parts.group(2)),
                        Long.parseLong(parts.group(3)),
                        parts.group(4),
                        parts.group(5))
                : null;
    }

    /** @param firstMarks by shard */
    static Round add(
            ArchiveStore store,
            long number,
            String previous,
            List<ArchiveSource.Mark> firstMarks,
            Bytes coordinator,
            EntryWriter entries)
            throws IOException {
        LongSummaryStatistics times =
                firstMarks.stream().mapToLong(ArchiveSource.Mark::timeMs).summaryStatistics();
        String stem =
                String.format(Locale.ROOT, "log-%010d-%d-%d-%s", number, times.getMin(), times.getMax(), previous);
        return Objects.requireNonNull(parse(Envelope.add(store, stem, out -> {
            out.writeInt(coordinator.length());
            out.write(coordinator.toArray());
            out.writeInt(firstMarks.size());
            for (int shard = 0; shard < firstMarks.size(); shard++) {
                Position end = entries.write(shard, out);
                ArchiveStreams.endEntries(out);
                end.writeTo(out);
            }
        })));
    }

    Rest read(ArchiveStore store, EntryReader entries) throws IOException {
        return Envelope.read(store, name, in -> {
            Bytes coordinator = Bytes.wrap(ArchiveStreams.readBytes(in));
            List<Position> ends = new ArrayList<>();
            for (int shards = in.readInt(); ends.size() < shards; ends.add(Position.read(in))) {
                for (CommittedEntry entry; (entry = ArchiveStreams.readEntry(in)) != null; ) {
                    entries.read(ends.size(), entry);
                }
            }
            return new Rest(coordinator, ends);
        });
    }
}
