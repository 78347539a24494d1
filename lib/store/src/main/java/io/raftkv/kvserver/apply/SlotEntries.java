package io.raftkv.kvserver.apply;

import io.raftkv.kvserver.command.feed.FeedRecord;
import io.raftkv.kvserver.engine.Engine;
import io.raftkv.kvserver.engine.View;
import io.raftkv.kvserver.script.Scripts;
import io.raftkv.protocol.Feature;
import io.raftkv.protocol.SlotOwners;
import io.raftkv.protocol.SlotRange;
import io.raftkv.raft.Bytes;
import io.raftkv.raft.session.SessionCommand;
import io.raftkv.resp.RespValue;
import java.util.BitSet;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Encodes the entries that move hash slots between shards (docs/adr/0031). Each may be repeated, or arrive late. {@link SlotChanges} applies
 * them. The first argument has the subcommand and its fields, in the form of {@link SlotCodec}.
 *
 * <pre>
 * DETACH term range                          source: stops to serve the slots, and moves their keys to a system database
 * PART   id range from to, keys              target: stores keys in a system database, if {@code from} is the next place
 * ATTACH id range from to [feed], keys, [scripts, [stops]]   target: stores the last keys, and serves the slots
 * DROP   id                                  source: deletes the keys, which the target has attached
 * CLOSE  migration                           source: refuses further batches of the migration
 * LEARN  owners                              any shard: takes over later epochs, after a manual recovery has lost entries
 * REPORT, command, slots                     any shard: executes a command if it serves one of the slots, and names all that it serves
 * </pre>
 *
 * <p>Threads: any; no state.
 */
public final class SlotEntries {
    static final int DETACH = 0;
    static final int PART = 1;
    static final int ATTACH = 2;
    static final int DROP = 3;
    static final int CLOSE = 4;
    static final int LEARN = 5;
    static final int REPORT = 6;

    /** The database of the engine with the keys of the outgoing batch. */
    public static final int OUTGOING = WriteParts.DATABASE + 1;
    /** The same for the parts that have arrived. */
    static final int INCOMING = OUTGOING + 1;

    private SlotEntries() {}

    /**
     * The result of {@link #reporting}.
     *
     * @param result null if the command was not executed
     * @param owners as the shard knows them
     * @param served the slots that the command has covered
     */
    public record Report(RespValue result, SlotOwners owners, BitSet served) {
        /** Reads the result of the entry. */
        public static Report of(RespValue reply) {
            List<RespValue> row = reply.asRow(3);
            return new Report(
                    row.get(0), SlotOwners.of(row.get(1)), BitSet.valueOf(((RespValue.Bulk) row.get(2)).bytes()));
        }

        RespValue toReply() {
            return RespValue.array(result, owners.toReply(), RespValue.bulk(served.toByteArray()));
        }
    }

    /** @param slots with the target, and the id of the migration as their epoch */
    public static Bytes detach(long term, SlotRange slots) {
        return encode(DETACH, out -> {
            out.writeLong(term);
            SlotCodec.write(out, slots);
        });
    }

    /** Returns the keys of the outgoing batch, as they are at a time. Threads: the loop of the source. */
    public static View outgoing(Engine source, long timeMs) {
        return source.readAll(OUTGOING, timeMs);
    }

    /** Reads a part of the outgoing batch. Threads: the loop of the source. */
    public static KeyParts.Part readPart(Engine source, KeyParts.Cursor from, long bytes) {
        return KeyParts.read(outgoing(source, Long.MIN_VALUE), from, bytes);
    }

    /**
     * Returns the entry that stores a part. That of the last part attaches the batch.
     *
     * @param scripts for a target without slots; otherwise null
     */
    public static Bytes part(Ownership.Batch batch, KeyParts.Part part, Scripts.@Nullable Output scripts) {
        return part(batch, part, scripts, null);
    }

    /**
     * The feed of a source, after it has detached a batch.
     *
     * @param end its newest record
     */
    public record SourceFeed(Readers.Feed settings, FeedRecord.Source end) {

        /** Returns null if the shard has never had a feed. Threads: the loop of the source. */
        public static @Nullable SourceFeed of(int shard, ShardFeed source) {
            Readers.Feed settings = source.readers().feed();
            return settings.version() == 0
                    ? null
                    : new SourceFeed(
                            settings, new FeedRecord.Source(shard, source.end().last()));
        }
    }

    /** Like the method before, for a source that may have a feed. */
    public static Bytes part(
            Ownership.Batch batch, KeyParts.Part part, Scripts.@Nullable Output scripts, @Nullable SourceFeed feed) {
        return part(
                feed == null ? Feature.SPLITS : feed.settings.feature(), batch, part, scripts, feed, WriteStops.NONE);
    }

    /** Returns a part of the last batch of a source. A target with slots adds the scripts of EVAL to its own. */
    public static Bytes partOfLastBatch(
            Ownership.Batch batch, KeyParts.Part part, Scripts.Output scripts, @Nullable SourceFeed feed) {
        return part(Feature.SCRIPT_SEARCH, batch, part, scripts, feed, WriteStops.NONE);
    }

    /** Returns a part of a source whose writes are stopped. The target takes over these stops with the slots. */
    public static Bytes partOfStopped(
            Ownership.Batch batch,
            KeyParts.Part part,
            Scripts.@Nullable Output scripts,
            @Nullable SourceFeed feed,
            WriteStops stops) {
        return part(Feature.WRITE_STOP, batch, part, scripts, feed, stops);
    }

    private static Bytes part(
            Feature needed,
            Ownership.Batch batch,
            KeyParts.Part part,
            Scripts.@Nullable Output scripts,
            @Nullable SourceFeed feed,
            WriteStops stops) {
        EntryFields fields = out -> {
            SlotCodec.write(out, batch.id());
            SlotCodec.write(out, batch.slots());
            SlotCodec.write(out, part.from());
            SlotCodec.write(out, part.to());
            if (feed != null && part.isLast()) {
                feed.settings.writeTo(out);
                out.writeInt(feed.end.shard());
                out.writeLong(feed.end.number());
            }
        };
        if (!part.isLast()) {
            return encode(PART, fields, part.bytes());
        }

        EntryFields texts = scripts == null ? out -> {} : scripts::writeTo;
        if (!stops.isEmpty()) {
            EntryFields ofSource = stops::writeTo;
            return encode(needed, ATTACH, fields, part.bytes(), texts.toBytes(), ofSource.toBytes());
        }
        return scripts == null
                ? encode(needed, ATTACH, fields, part.bytes())
                : encode(needed, ATTACH, fields, part.bytes(), texts.toBytes());
    }

    public static Bytes drop(Ownership.BatchId batch) {
        return encode(DROP, out -> SlotCodec.write(out, batch));
    }

    public static Bytes close(long migration) {
        return encode(CLOSE, out -> out.writeLong(migration));
    }

    /** @param level of the cluster */
    public static Bytes learn(SlotOwners owners, int level) {
        Feature needed = Feature.FEED_HISTORY.isIn(level) ? Feature.FEED_HISTORY : Feature.SPLITS;
        return encode(needed, LEARN, out -> SlotCodec.write(out, owners));
    }

    /**
     * Returns a command without a session as one whose result is a {@link Report}.
     *
     * @param wanted if the shard serves none of these slots, it does not execute the command. Empty for no condition
     */
    public static Bytes reporting(Bytes command, BitSet wanted) {
        return encode(
                REPORT,
                out -> {},
                command.slice(SessionCommand.payloadAt(command), command.length())
                        .toArray(),
                wanted.toByteArray());
    }

    private static Bytes encode(int subcommand, EntryFields fields, byte[]... more) {
        return encode(Feature.SPLITS, subcommand, fields, more);
    }

    private static Bytes encode(Feature feature, int subcommand, EntryFields fields, byte[]... more) {
        EntryFields first = out -> {
            out.writeByte(subcommand);
            fields.writeTo(out);
        };
        byte[][] args = new byte[2 + more.length][];
        args[0] = new byte[0];
        args[1] = first.toBytes();
        System.arraycopy(more, 0, args, 2, more.length);
        return SessionCommand.plainAround(
                LoggedCommand.encode(feature.level(), LoggedCommand.SLOTS, 0, args, SessionCommand.ROOM_BYTES));
    }
}
