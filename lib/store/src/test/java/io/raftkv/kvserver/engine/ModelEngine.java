package io.raftkv.kvserver.engine;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * An engine of plain collections, as simple as possible, with which the real one is compared. It does not count steps, so its commands have
 * no limit.
 *
 * <p>Threads: as {@link Engine}.
 */
public final class ModelEngine implements Engine {
    private static final int KEY_BYTES = 32;
    private static final int ROW_BYTES = 8;
    private static final byte[] NO_BYTES = {};

    private final Map<Integer, TreeMap<Key, Value>> databases = new TreeMap<>();
    private long lastTimeMs;
    private boolean ahead;
    private @Nullable Listener listener;

    private static final class Value {
        final Type type;
        long deadlineMs = View.NO_DEADLINE;
        FieldTimes fields = FieldTimes.NONE;
        long version;
        byte[] string = {};
        List<byte[][]> rows = new ArrayList<>();
        /** The logical bytes without the key, or -1 after a change. */
        private long bytes = -1;

        Value(Type type) {
            this.type = type;
        }

        Value copy() {
            Value copy = new Value(type);
            copy.deadlineMs = deadlineMs;
            copy.fields = fields;
            copy.version = version;
            copy.string = string.clone();
            copy.rows = new ArrayList<>(rows);
            return copy;
        }

        long dueMs() {
            return Math.min(deadlineMs, fields.firstMs());
        }

        long bytes(Key key) {
            if (bytes < 0) {
                bytes = string.length;
                for (byte[][] row : rows) {
                    bytes += ROW_BYTES + row[0].length + row[1].length;
                }
            }
            return KEY_BYTES + key.bytes().length + bytes;
        }
    }

    /** Returns an engine with the content of another one, which has no expired keys and only one database. */
    public static ModelEngine copyOf(Engine other) {
        ModelEngine copy = new ModelEngine();
        copy.lastTimeMs = other.lastTimeMs();
        try (Frozen frozen = other.freeze()) {
            View view = frozen.read(0);
            view.scan(0, Position.END, Integer.MAX_VALUE, key -> {
                Value value = new Value(Objects.requireNonNull(view.type(key)));
                value.deadlineMs = view.deadlineMs(key);
                value.version = view.version(key);
                if (value.type == Type.STRING) {
                    value.string = Objects.requireNonNull(view.get(key));
                } else {
                    Rows rows = Objects.requireNonNull(view.rows(key, value.type));
                    value.fields = rows.times();
                    Rows.Cursor row = rows.at(0);
                    while (row.next()) {
                        value.rows.add(new byte[][] {value.type == Type.LIST ? NO_BYTES : row.row(), row.value()});
                    }
                }
                copy.keys(0).put(key, value);
            });
        }
        return copy;
    }

    private TreeMap<Key, Value> keys(int database) {
        return databases.computeIfAbsent(database, number -> new TreeMap<>());
    }

    @Override
    public Tx begin(int database, long index, long timeMs, long maxSteps) {
        end();
        lastTimeMs = Math.max(lastTimeMs, timeMs);
        return new Access(database, index, timeMs);
    }

    @Override
    public Tx beginTimeless(int database, long index, long timeMs) {
        throw new UnsupportedOperationException("only moves of slots need this");
    }

    @Override
    public void end() {
        for (TreeMap<Key, Value> keys : databases.values()) {
            keys.values().removeIf(value -> value.type != Type.STRING && value.rows.isEmpty());
        }
    }

    @Override
    public void measure(@Nullable Meter meter) {}

    @Override
    public Savepoint save() {
        Map<Integer, TreeMap<Key, Value>> saved = new TreeMap<>();
        databases.forEach((number, keys) -> {
            saved.put(number, new TreeMap<>(keys));
            saved.get(number).replaceAll((key, value) -> value.copy());
        });
        return new Savepoint() {
            @Override
            public void keep() {}

            @Override
            public void undo() {
                databases.clear();
                databases.putAll(saved);
            }
        };
    }

    @Override
    public void listen(@Nullable Listener changed) {
        listener = changed;
    }

    @Override
    public long lastSteps() {
        return 0;
    }

    @Override
    public View read(int database, long timeMs) {
        ahead = false;
        return new Access(database, 0, timeMs);
    }

    @Override
    public void limitDiskReads(boolean isLimited) {}

    @Override
    public boolean readAheadOfLog() {
        return ahead;
    }

    @Override
    public long lastTimeMs() {
        return lastTimeMs;
    }

    @Override
    public long nextDeadlineMs() {
        return databases.values().stream()
                .flatMap(keys -> keys.values().stream())
                .mapToLong(Value::dueMs)
                .min()
                .orElse(View.NO_DEADLINE);
    }

    @Override
    public int removeExpired(long index, long timeMs, int maxKeys, FieldRemover fields) {
        end();
        lastTimeMs = Math.max(lastTimeMs, timeMs);
        int removed = 0;
        for (Map.Entry<Integer, TreeMap<Key, Value>> database : databases.entrySet()) {
            TreeMap<Key, Value> keys = database.getValue();
            List<Key> due = keys.entrySet().stream()
                    .filter(entry -> entry.getValue().dueMs() <= timeMs)
                    .sorted(Map.Entry.comparingByValue((a, b) -> Long.compare(a.dueMs(), b.dueMs())))
                    .map(Map.Entry::getKey)
                    .limit(maxKeys - removed)
                    .toList();
            for (Key key : due) {
                if (removed == maxKeys) {
                    break;
                } else if (keys.get(key).deadlineMs > timeMs) {
                    removed +=
                            fields.removeExpired(new Access(database.getKey(), index, timeMs), key, maxKeys - removed);
                    end();
                    continue;
                }
                keys.remove(key);
                if (listener != null) {
                    listener.changed(database.getKey(), key);
                }
                removed++;
            }
        }
        return removed;
    }

    @Override
    public boolean tidy(int maxSteps) {
        return false;
    }

    @Override
    public Frozen freeze() {
        ModelEngine copy = new ModelEngine();
        copy.lastTimeMs = lastTimeMs;
        databases.forEach(
                (number, keys) -> keys.forEach((key, value) -> copy.keys(number).put(key, value.copy())));
        return new Frozen() {
            @Override
            public View read(int database) {
                return copy.new Access(database, 0, copy.lastTimeMs);
            }

            @Override
            public void writeTo(OutputStream out) throws IOException {
                copy.write(new DataOutputStream(out));
            }

            @Override
            public void close() {}
        };
    }

    private void write(DataOutputStream out) throws IOException {
        out.writeLong(lastTimeMs);
        out.writeInt(databases.size());
        for (Map.Entry<Integer, TreeMap<Key, Value>> database : databases.entrySet()) {
            out.writeInt(database.getKey());
            out.writeInt(database.getValue().size());
            for (Map.Entry<Key, Value> entry : database.getValue().entrySet()) {
                Value value = entry.getValue();
                write(out, entry.getKey().bytes());
                out.writeByte(value.type.ordinal());
                out.writeLong(value.deadlineMs);
                out.writeLong(value.fields.firstMs());
                out.writeLong(value.fields.lastMs());
                out.writeLong(value.version);
                write(out, value.string);
                out.writeInt(value.rows.size());
                for (byte[][] row : value.rows) {
                    write(out, row[0]);
                    write(out, row[1]);
                }
            }
        }
        out.flush();
    }

    private static void write(DataOutputStream out, byte[] bytes) throws IOException {
        out.writeInt(bytes.length);
        out.write(bytes);
    }

    /** Reads what {@link Frozen#writeTo} has written. */
    public static ModelEngine read(InputStream source) throws IOException {
        DataInputStream in = new DataInputStream(source);
        ModelEngine engine = new ModelEngine();
        engine.lastTimeMs = in.readLong();
        for (int databases = in.readInt(); databases > 0; databases--) {
            TreeMap<Key, Value> keys = engine.keys(in.readInt());
            for (int count = in.readInt(); count > 0; count--) {
                Key key = Key.of(in.readNBytes(in.readInt()));
                Value value = new Value(Type.values()[in.readByte()]);
                value.deadlineMs = in.readLong();
                value.fields = new FieldTimes(in.readLong(), in.readLong());
                value.version = in.readLong();
                value.string = in.readNBytes(in.readInt());
                for (int rows = in.readInt(); rows > 0; rows--) {
                    value.rows.add(new byte[][] {in.readNBytes(in.readInt()), in.readNBytes(in.readInt())});
                }
                keys.put(key, value);
            }
        }
        return engine;
    }

    @Override
    public long size() {
        return databases.values().stream().mapToLong(Map::size).sum();
    }

    @Override
    public long size(int database) {
        return keys(database).size();
    }

    @Override
    public long expiringKeys(int database) {
        return keys(database).values().stream()
                .filter(value -> value.deadlineMs != View.NO_DEADLINE)
                .count();
    }

    @Override
    public long expiringKeys() {
        return databases.values().stream()
                .flatMap(keys -> keys.values().stream())
                .filter(value -> value.deadlineMs != View.NO_DEADLINE)
                .count();
    }

    @Override
    public long bytes(int database) {
        return keys(database).entrySet().stream()
                .mapToLong(entry -> entry.getValue().bytes(entry.getKey()))
                .sum();
    }

    @Override
    public long bytes() {
        return databases.values().stream()
                .flatMap(keys -> keys.entrySet().stream())
                .mapToLong(entry -> entry.getValue().bytes(entry.getKey()))
                .sum();
    }

    @Override
    public long heapBytes() {
        return bytes();
    }

    @Override
    public boolean waitsForDisk() {
        return false;
    }

    @Override
    public long freeBytes() {
        return 0;
    }

    private final class Access implements Tx {
        private int database;
        private TreeMap<Key, Value> keys;
        private final long index;
        private final long timeMs;

        Access(int database, long index, long timeMs) {
            this.database = database;
            this.keys = keys(database);
            this.index = index;
            this.timeMs = timeMs;
        }

        private @Nullable Value find(Key key) {
            Value value = keys.get(key);
            return value == null || hasPassed(Math.min(value.deadlineMs, value.fields.lastMs())) ? null : value;
        }

        @Override
        public FieldTimes fieldTimes(Key key) {
            Value value = keys.get(key);
            return value == null ? FieldTimes.NONE : value.fields;
        }

        @Override
        public boolean hasPassed(long deadlineMs) {
            ahead |= deadlineMs <= timeMs && deadlineMs > lastTimeMs;
            return deadlineMs <= timeMs;
        }

        private @Nullable Value find(Key key, Type type) {
            Value value = find(key);
            if (value != null && value.type != type) {
                throw WrongTypeException.INSTANCE;
            }
            return value;
        }

        private void report(Key key) {
            if (listener != null) {
                listener.changed(database, key);
            }
        }

        @Override
        public int database() {
            return database;
        }

        @Override
        public void select(int number) {
            database = number;
            keys = keys(number);
        }

        @Override
        public void move(Key key, int number) {
            Value value = Objects.requireNonNull(find(key));
            remove(key);
            select(number);
            keys.put(key, value);
            change(key, value);
        }

        @Override
        public void swap(int number) {
            TreeMap<Key, Value> other = keys(number);
            databases.put(number, keys);
            databases.put(database, other);
            keys = other;
        }

        @Override
        public long timeMs() {
            return timeMs;
        }

        @Override
        public @Nullable Type type(Key key) {
            Value value = find(key);
            return value == null ? null : value.type;
        }

        @Override
        public long deadlineMs(Key key) {
            Value value = find(key);
            return value == null ? NO_DEADLINE : value.deadlineMs;
        }

        @Override
        public long version(Key key) {
            Value value = find(key);
            return value == null ? 0 : value.version;
        }

        @Override
        public long bytes(Key key) {
            Value value = find(key);
            return value == null ? 0 : value.bytes(key);
        }

        @Override
        public byte @Nullable [] get(Key key) {
            Value value = find(key, Type.STRING);
            return value == null ? null : value.string.clone();
        }

        @Override
        public long length(Key key) {
            Value value = find(key, Type.STRING);
            return value == null ? 0 : value.string.length;
        }

        @Override
        public byte[] get(Key key, long from, long to) {
            return Arrays.copyOfRange(
                    Objects.requireNonNull(find(key, Type.STRING)).string, Math.toIntExact(from), Math.toIntExact(to));
        }

        @Override
        public @Nullable Rows rows(Key key, Type type) {
            Value value = find(key, type);
            return value == null ? null : new ModelRows(this, key, value);
        }

        @Override
        public long size() {
            return keys.size();
        }

        @Override
        public @Nullable Key keyAt(long rank) {
            Key key = new ArrayList<>(keys.keySet()).get(Math.toIntExact(rank));
            return contains(key) ? key : null;
        }

        @Override
        public long scan(long from, long to, int maxKeys, Consumer<Key> visitor) {
            int looked = 0;
            long last = -1;
            for (Key key : keys.tailMap(Key.lowestOf(from), true).keySet()) {
                if (key.position() >= to) {
                    return to;
                }
                if (looked >= maxKeys && key.position() != last) {
                    return key.position();
                }
                if (contains(key)) {
                    visitor.accept(key);
                }
                looked++;
                last = key.position();
            }
            return to;
        }

        @Override
        public long count(long from, long to) {
            return keys.keySet().stream()
                    .filter(key -> key.position() >= from && key.position() < to)
                    .count();
        }

        @Override
        public void step(long more) {}

        private void change(Key key, Value value) {
            value.version = index;
            value.bytes = -1;
            report(key);
        }

        @Override
        public void set(Key key, byte[] bytes) {
            Value value = new Value(Type.STRING);
            value.string = bytes;
            keys.put(key, value);
            change(key, value);
        }

        private Value make(Key key, Type type) {
            Value value = find(key, type);
            if (value == null) {
                value = new Value(type);
                keys.put(key, value);
                change(key, value);
            }
            return value;
        }

        @Override
        public void write(Key key, long offset, byte[] part) {
            Value value = make(key, Type.STRING);
            int end = Math.toIntExact(offset + part.length);
            value.string = Arrays.copyOf(value.string, Math.max(value.string.length, end));
            System.arraycopy(part, 0, value.string, (int) offset, part.length);
            change(key, value);
        }

        @Override
        public Rows create(Key key, Type type) {
            return new ModelRows(this, key, make(key, type));
        }

        @Override
        public boolean remove(Key key) {
            boolean existed = contains(key);
            if (keys.remove(key) != null) {
                report(key);
            }
            return existed;
        }

        @Override
        public void expireAt(Key key, long deadlineMs) {
            Value value = find(key);
            if (value != null) {
                value.deadlineMs = deadlineMs;
                change(key, value);
            }
        }

        @Override
        public void rename(Key from, Key to) {
            Value value = Objects.requireNonNull(find(from));
            keys.remove(from);
            keys.put(to, value);
            report(from);
            change(to, value);
        }

        @Override
        public void clear() {
            keys.clear();
        }
    }

    /** Rows in a list, which is sorted by the keys if the rows have keys. */
    private static final class ModelRows implements Rows {
        private final Access access;
        private final Key key;
        private final Value value;
        private final List<byte[][]> rows;

        ModelRows(Access access, Key key, Value value) {
            this.access = access;
            this.key = key;
            this.value = value;
            this.rows = value.rows;
        }

        private void change() {
            access.change(key, value);
        }

        @Override
        public long size() {
            return rows.size();
        }

        @Override
        public FieldTimes times() {
            return value.fields;
        }

        @Override
        public void setTimes(FieldTimes times) {
            if (!times.equals(value.fields)) {
                value.fields = times;
                change();
            }
        }

        private boolean isAt(int rank, byte[] row) {
            return rank < rows.size() && Arrays.equals(rows.get(rank)[0], row);
        }

        @Override
        public byte @Nullable [] get(byte[] row) {
            int rank = (int) rank(row);
            return isAt(rank, row) ? rows.get(rank)[1].clone() : null;
        }

        @Override
        public long length(byte[] row) {
            int rank = (int) rank(row);
            return isAt(rank, row) ? rows.get(rank)[1].length : 0;
        }

        @Override
        public boolean contains(byte[] row) {
            return isAt((int) rank(row), row);
        }

        @Override
        public boolean put(byte[] row, byte[] newValue) {
            int rank = (int) rank(row);
            boolean isNew = !isAt(rank, row);
            if (isNew) {
                rows.add(rank, new byte[][] {row, newValue});
            } else {
                rows.set(rank, new byte[][] {row, newValue});
            }
            change();
            return isNew;
        }

        @Override
        public boolean remove(byte[] row) {
            int rank = (int) rank(row);
            if (!isAt(rank, row)) {
                return false;
            }
            removeAt(rank);
            return true;
        }

        @Override
        public long rank(byte[] row) {
            int low = 0;
            int high = rows.size();
            while (low < high) {
                int middle = (low + high) >>> 1;
                if (Arrays.compareUnsigned(rows.get(middle)[0], row) < 0) {
                    low = middle + 1;
                } else {
                    high = middle;
                }
            }
            return low;
        }

        @Override
        public long findHead(byte[] rest) {
            for (byte[][] row : rows) {
                if (Arrays.equals(row[0], Math.min(8, row[0].length), row[0].length, rest, 0, rest.length)
                        && row[0].length == 8 + rest.length) {
                    return ByteBuffer.wrap(row[0]).getLong();
                }
            }
            return -1;
        }

        @Override
        public long bytes(long from, long to) {
            return rows.subList((int) from, (int) to).stream()
                    .mapToLong(row -> (long) row[0].length + row[1].length)
                    .sum();
        }

        @Override
        public void insert(long rank, byte[] newValue) {
            rows.add((int) rank, new byte[][] {{}, newValue});
            change();
        }

        @Override
        public Appender append() {
            return new Appender() {
                @Override
                public void add(byte[] row, byte[] newValue) {
                    if (value.type == Type.LIST) {
                        insert(size(), newValue);
                    } else {
                        put(row, newValue);
                    }
                }

                @Override
                public void close() {}
            };
        }

        @Override
        public void removeAt(long rank) {
            rows.remove((int) rank);
            change();
        }

        @Override
        public void replaceAt(long rank, byte[] newValue) {
            rows.set((int) rank, new byte[][] {rows.get((int) rank)[0], newValue});
            change();
        }

        @Override
        public Cursor at(long start) {
            return new Cursor() {
                private int next = (int) start;
                private int current = -1;

                @Override
                public boolean next() {
                    current = next;
                    return next < rows.size() && next++ >= 0;
                }

                @Override
                public boolean previous() {
                    current = next - 1;
                    return next > 0 && next-- > 0;
                }

                @Override
                public long head() {
                    return ByteBuffer.wrap(Arrays.copyOf(row(), Long.BYTES)).getLong();
                }

                @Override
                public byte[] row(int from) {
                    byte[] row = rows.get(current)[0];
                    return Arrays.copyOfRange(row, from, row.length);
                }

                @Override
                public int length() {
                    return rows.get(current)[1].length;
                }

                @Override
                public byte[] value() {
                    return rows.get(current)[1].clone();
                }
            };
        }
    }
}
