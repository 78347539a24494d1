package io.raftkv.kvserver.command.stream;

import io.raftkv.kvserver.engine.Rows;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.LongSupplier;

/**
 * Stores the names of fields once for all entries of a stream that have the same fields. Such an entry contains the number of the list of names:
 *
 * <pre>
 * 5 | texts: names → number of the list
 * 6 | number       → texts: names
 *
 * fields = 0 | texts: name, value, name, value … | else number of the list | texts: values
 * </pre>
 *
 * <p>Threads: as {@link Rows}.
 */
public final class FieldNames {
    private static final int BY_NAMES = 5;
    private static final int BY_NUMBER = 6;

    private static final int MAX_LISTS = 64;
    private static final int MAX_BYTES = 256;
    /** Only every 16th entry adds a list, so that a stream with few entries needs none. */
    private static final int PERIOD = 16;

    private final Rows rows;
    private final LongSupplier end;
    /** The lists that were read, by their numbers. */
    private final Map<Long, List<byte[]>> lists = new TreeMap<>();

    /** @param end returns the rank behind the rows of this class */
    FieldNames(Rows rows, LongSupplier end) {
        this.rows = rows;
        this.end = end;
    }

    /**
     * Encodes the fields of an entry.
     *
     * @param fields alternating names and values
     * @param entry the number of the entry
     */
    public byte[] encode(List<byte[]> fields, long entry) {
        int bytes = 0;
        for (byte[] text : fields) {
            bytes += text.length + 2;
        }
        RowWriter names = new RowWriter();
        for (int i = 0; i < fields.size() && names.length() <= MAX_BYTES; i += 2) {
            names.text(fields.get(i));
        }
        long list = names.length() > MAX_BYTES ? 0 : listOf(names.toBytes(), entry % PERIOD == PERIOD - 1);
        RowWriter row = new RowWriter(bytes).number(list);
        for (int i = list == 0 ? 0 : 1; i < fields.size(); i += list == 0 ? 1 : 2) {
            row.text(fields.get(i));
        }
        return row.toBytes();
    }

    /** Returns the number of a list, or 0 if there is none. */
    private long listOf(byte[] names, boolean mayAdd) {
        byte[] row = new RowWriter().number(BY_NAMES).rest(names).toBytes();
        byte[] found = rows.get(row);
        if (found != null) {
            return new RowReader(found).number();
        }
        long number = 1 + end.getAsLong() - rows.rank(new byte[] {BY_NUMBER});
        if (!mayAdd || number > MAX_LISTS) {
            return 0;
        }
        rows.put(row, new RowWriter().number(number).toBytes());
        rows.put(new RowWriter().number(BY_NUMBER).number(number).toBytes(), names);
        return number;
    }

    /** Returns the alternating names and values of an entry. */
    public List<byte[]> decode(byte[] encoded) {
        RowReader in = new RowReader(encoded);
        long list = in.number();
        if (list == 0) {
            return in.texts();
        }
        List<byte[]> fields = new ArrayList<>();
        for (byte[] name : lists.computeIfAbsent(list, this::read)) {
            fields.add(name);
            fields.add(in.text());
        }
        return fields;
    }

    /** Returns the length of all that {@link #decode} would return, with {@code overhead} for each text. */
    long decodedBytes(byte[] encoded, int overhead) {
        RowReader in = new RowReader(encoded);
        long list = in.number();
        long bytes = in.skipTexts(overhead);
        for (byte[] name : list == 0 ? List.<byte[]>of() : lists.computeIfAbsent(list, this::read)) {
            bytes += overhead + name.length;
        }
        return bytes;
    }

    private List<byte[]> read(long list) {
        byte[] names = rows.get(new RowWriter().number(BY_NUMBER).number(list).toBytes());
        if (names == null) {
            throw new IllegalStateException("the stream has no list " + list + " of names");
        }
        return new RowReader(names).texts();
    }
}
