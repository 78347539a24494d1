package io.raftkv.kvserver.apply;

import io.raftkv.kvserver.command.feed.FeedHistory;
import io.raftkv.kvserver.command.feed.FeedLog;
import io.raftkv.kvserver.script.ScriptCompiler;
import io.raftkv.kvserver.script.Scripts;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;

/**
 * The state of a {@link CommandLog} outside the engine, and its form in snapshots. A part that an earlier release does not know is written
 * only when it is in use.
 *
 * <pre>
 * checksum | [i32 -6 | stops] | [i32 -5 | readers | feed | [i32 -7 | history]] | [i32 -4 or -8 | sharing | transactions] | [i32 -3 | ownership] | [i32 -2 | i64 micros | i64 added] | scripts
 * </pre>
 *
 * <p>The scripts begin with their number, which is not negative.
 */
record LogState(
        ReplicaChecksum checksum,
        WriteStops stops,
        Readers readers,
        FeedLog records,
        Sharing sharing,
        OpenTransactions transactions,
        Ownership ownership,
        long lastMicros,
        long addedBytes,
        Scripts scripts) {

    private static final int SECOND_VERSION = -2;
    private static final int WITH_SLOTS = -3;
    private static final int WITH_TRANSACTIONS = -4;
    private static final int WITH_READERS = -5;
    private static final int WITH_STOPS = -6;
    private static final int WITH_HISTORY = -7;
    private static final int WITH_PEAKS = -8;

    /** Returns the state of a shard with an empty log. */
    static LogState empty(Ownership first, ScriptCompiler compiler) {
        return new LogState(
                new ReplicaChecksum(),
                WriteStops.NONE,
                Readers.NONE,
                new FeedLog(0),
                Sharing.NONE,
                new OpenTransactions(),
                first,
                0,
                0,
                new Scripts(compiler));
    }

    /** Copies what later commands change. Threads: the loop of the shard. */
    CommandLog.State freeze() {
        ReplicaChecksum sum = checksum.copy();
        Scripts.Output stored = scripts.freeze();
        boolean hasPeaks = transactions.peakBytes() > 0;
        OpenTransactions.Output open =
                transactions.isEmpty() && sharing.database() == 0 ? null : transactions.freeze(hasPeaks);
        return target -> {
            DataOutputStream out = new DataOutputStream(target);
            sum.writeTo(out);
            if (!stops.isEmpty()) {
                out.writeInt(WITH_STOPS);
                stops.writeTo(out);
            }
            if (!readers.equals(Readers.NONE)) {
                out.writeInt(WITH_READERS);
                readers.writeTo(out);
                records.writeTo(out);
            }
            if (records.history().isKept()) {
                out.writeInt(WITH_HISTORY);
                records.history().writeTo(out);
            }
            if (open != null) {
                out.writeInt(hasPeaks ? WITH_PEAKS : WITH_TRANSACTIONS);
                out.writeByte(sharing.database());
                out.writeByte(sharing.phase().ordinal());
                out.writeLong(sharing.run());
                open.writeTo(out);
            }
            if (ownership.hasChanged()) {
                out.writeInt(WITH_SLOTS);
                SlotCodec.write(out, ownership);
            }
            if (lastMicros != 0 || addedBytes != 0) {
                out.writeInt(SECOND_VERSION);
                out.writeLong(lastMicros);
                out.writeLong(addedBytes);
            }
            stored.writeTo(out);
            out.flush();
        };
    }

    /** @param first the slots of the shard before its first entry */
    static LogState read(InputStream source, Ownership first, ScriptCompiler compiler) throws IOException {
        DataInputStream in = new DataInputStream(source);
        ReplicaChecksum sum = ReplicaChecksum.read(in);
        int part = in.readInt();
        WriteStops stops = WriteStops.NONE;
        if (part == WITH_STOPS) {
            stops = WriteStops.read(in);
            part = in.readInt();
        }
        Readers readers = Readers.NONE;
        FeedLog records = new FeedLog(0);
        if (part == WITH_READERS) {
            readers = Readers.read(in);
            records = FeedLog.read(in);
            part = in.readInt();
        }
        if (part == WITH_HISTORY) {
            records.setHistory(FeedHistory.read(in));
            part = in.readInt();
        }
        Sharing shared = Sharing.NONE;
        OpenTransactions open = new OpenTransactions();
        if (part == WITH_TRANSACTIONS || part == WITH_PEAKS) {
            shared = new Sharing(in.readByte(), Sharing.Phase.values()[in.readByte()], in.readLong());
            open = OpenTransactions.read(in, part == WITH_PEAKS);
            part = in.readInt();
        }
        Ownership slots = first;
        if (part == WITH_SLOTS) {
            slots = SlotCodec.ownership(in);
            part = in.readInt();
        }
        long micros = part == SECOND_VERSION ? in.readLong() : 0;
        long added = part == SECOND_VERSION ? in.readLong() : 0;
        Scripts scripts = Scripts.read(part == SECOND_VERSION ? in.readInt() : part, in, compiler);
        return new LogState(sum, stops, readers, records, shared, open, slots, micros, added, scripts);
    }
}
