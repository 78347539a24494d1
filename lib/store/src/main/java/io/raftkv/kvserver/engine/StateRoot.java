package io.raftkv.kvserver.engine;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * Where the trees of a state on disk begin.
 *
 * <pre>
 * u8 version | u16 feature level | u64 time of the last command | u64 next page | u64 records | numbers deleted | numbers released
 * u32 count | count × (u32 number | u64 keys | u64 deadlines | u64 size | u64 expiring | u64 bytes)
 * numbers: u32 count | count × u64
 * </pre>
 *
 * <p>Threads: immutable, if nobody changes the arrays and databases.
 *
 * @param timeMs the cluster time of the last command
 * @param nextPage the first number that no page of this state has
 * @param records the tree of {@link PageRecords}
 * @param deleted the trees of {@link DeletedValues}
 * @param released the elements of {@link ReleasedPages}
 */
@SuppressWarnings("ArrayRecordComponent") // Never compared.
record StateRoot(
        int featureLevel,
        long timeMs,
        long nextPage,
        long records,
        long[] deleted,
        long[] released,
        List<Database> databases) {
    private static final int VERSION = 1;

    void writeTo(DataOutputStream out) throws IOException {
        out.writeByte(VERSION);
        out.writeShort(featureLevel);
        out.writeLong(timeMs);
        out.writeLong(nextPage);
        out.writeLong(records);
        writeNumbers(deleted, out);
        writeNumbers(released, out);
        out.writeInt(databases.size());
        for (Database database : databases) {
            out.writeInt(database.number);
            out.writeLong(database.keys);
            out.writeLong(database.deadlines);
            out.writeLong(database.size);
            out.writeLong(database.expiring);
            out.writeLong(database.bytes);
        }
    }

    private static void writeNumbers(long[] numbers, DataOutputStream out) throws IOException {
        out.writeInt(numbers.length);
        for (long number : numbers) {
            out.writeLong(number);
        }
    }

    /** Reads a root, and nothing behind it. The store has checked the bytes. */
    static StateRoot read(DataInputStream in) throws IOException {
        int version = in.readUnsignedByte();
        if (version != VERSION) {
            throw new IOException(
                    "the state on disk has version " + version + ", but this release reads version " + VERSION);
        }
        int level = in.readUnsignedShort();
        long timeMs = in.readLong();
        long nextPage = in.readLong();
        long records = in.readLong();
        long[] deleted = readNumbers(in);
        long[] released = readNumbers(in);
        List<Database> databases = new ArrayList<>();
        for (int left = in.readInt(); left > 0; left--) {
            Database database = new Database(in.readInt());
            database.keys = in.readLong();
            database.deadlines = in.readLong();
            database.size = in.readLong();
            database.expiring = in.readLong();
            database.bytes = in.readLong();
            databases.add(database);
        }
        return new StateRoot(level, timeMs, nextPage, records, deleted, released, databases);
    }

    private static long[] readNumbers(DataInputStream in) throws IOException {
        long[] numbers = new long[in.readInt()];
        for (int i = 0; i < numbers.length; i++) {
            numbers[i] = in.readLong();
        }
        return numbers;
    }
}
