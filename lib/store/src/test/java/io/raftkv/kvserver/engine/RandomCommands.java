package io.raftkv.kvserver.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.raftkv.kvserver.command.hash.Hash;
import io.raftkv.kvserver.engine.ModelDatabase.Value;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;

/** Executes random commands on an engine and on a model, and compares both. */
final class RandomCommands {
    static final int DATABASES = 3;
    private static final Type[] TYPES = Type.values();

    /** No command reaches this time. Fields must not expire, because random rows are not those of a real hash. */
    private static final long LATE_MS = 1L << 50;

    final Engine engine;
    final ModelDatabase[] model = new ModelDatabase[DATABASES];
    final Random random;
    private final int keyCount;
    long index = 1;
    long timeMs = 1_000;

    RandomCommands(Engine engine, Random random, int keyCount) {
        this.engine = engine;
        this.random = random;
        this.keyCount = keyCount;
        Arrays.setAll(model, i -> new ModelDatabase());
    }

    /** Returns commands for another engine with the same content. */
    RandomCommands continueWith(Engine other, Random nextRandom) {
        RandomCommands next = new RandomCommands(other, nextRandom, keyCount);
        System.arraycopy(copyOfModel(), 0, next.model, 0, DATABASES);
        next.index = index;
        next.timeMs = timeMs;
        return next;
    }

    ModelDatabase[] copyOfModel() {
        return Arrays.stream(model).map(ModelDatabase::copy).toArray(ModelDatabase[]::new);
    }

    private Key key() {
        int n = random.nextInt(keyCount);
        return Key.of((n % 3 == 0 ? "{tag}" : "") + (n % 50 == 0 ? "long".repeat(100) : "key") + n);
    }

    private byte[] bytes(int max) {
        byte[] bytes = new byte[random.nextInt(max + 1)];
        random.nextBytes(bytes);
        return bytes;
    }

    private byte[] value() {
        return bytes(
                switch (random.nextInt(100)) {
                    case 0 -> 50_000;
                    case 1, 2, 3, 4, 5 -> 1_500;
                    default -> 40;
                });
    }

    private byte[] row() {
        return bytes(random.nextInt(200) == 0 ? 5_000 : 1 + random.nextInt(3));
    }

    /** Executes one command. */
    void run() {
        if (random.nextInt(10) == 0) {
            timeMs += random.nextInt(20);
        }
        if (random.nextInt(50) == 0) {
            engine.tidy(random.nextInt(200));
        }
        index++;
        int number = random.nextInt(10) < 8 ? 0 : random.nextInt(DATABASES);
        ModelDatabase database = model[number];
        if (random.nextInt(500) == 0) {
            expire();
            return;
        }
        Tx tx = engine.begin(number, index, timeMs);
        for (int changes = 1 + random.nextInt(3); changes > 0; changes--) {
            change(tx, database);
        }
        engine.end();
        database.keys.values().removeIf(value -> value.type != Type.STRING && value.size() == 0);
        assertThat(engine.size())
                .isEqualTo(
                        Arrays.stream(model).mapToLong(each -> each.keys.size()).sum());
    }

    /** Deletes most keys, and most rows of the others. */
    void deleteMost() {
        for (int i = 0; i < DATABASES; i++) {
            for (Key key : List.copyOf(model[i].keys.keySet())) {
                Tx tx = engine.begin(i, ++index, timeMs);
                Value value = model[i].live(key, timeMs);
                if (value == null || random.nextInt(5) > 0) {
                    tx.remove(key);
                    model[i].keys.remove(key);
                } else if (value.type != Type.STRING) {
                    Rows rows = tx.create(key, value.type);
                    List<byte[]> keys = new ArrayList<>(value.rows.keySet());
                    for (int rank = value.size() - 1; rank > 0; rank--) {
                        if (random.nextInt(10) > 0) {
                            rows.removeAt(rank);
                            value.version = index;
                            if (value.type == Type.LIST) {
                                value.list.remove(rank);
                            } else {
                                value.rows.remove(keys.get(rank));
                            }
                        }
                    }
                }
            }
        }
        engine.end();
    }

    private void expire() {
        int max = random.nextInt(50);
        long expired = Arrays.stream(model)
                .flatMap(each -> each.keys.values().stream())
                .filter(value -> value.deadlineMs <= timeMs)
                .count();
        int removed = engine.removeExpired(0, timeMs, max, Hash::removeExpired);
        assertThat(removed).isEqualTo((int) Math.min(expired, max));
        if (removed == expired) {
            for (ModelDatabase each : model) {
                each.keys.values().removeIf(value -> value.deadlineMs <= timeMs);
            }
        } else {
            // The model does not say which keys are removed first.
            for (int i = 0; i < DATABASES; i++) {
                View view = engine.read(i, Long.MIN_VALUE);
                model[i].keys.keySet().removeIf(key -> !view.contains(key));
            }
        }
    }

    private void change(Tx tx, ModelDatabase database) {
        Key key = key();
        Value old = database.live(key, timeMs);
        assertValue(tx, key, old);
        switch (random.nextInt(20)) {
            case 0, 1, 2 -> {
                byte[] value = value();
                tx.set(key, value.clone());
                Value set = new Value(Type.STRING, index);
                set.string = value;
                database.keys.put(key, set);
            }
            case 3 -> {
                if (old != null && old.type == Type.STRING) {
                    old.string = value();
                    old.version = index;
                    tx.update(key, old.string.clone());
                }
            }
            case 4 -> write(tx, database, key, old);
            case 5 -> {
                assertThat(tx.remove(key)).isEqualTo(old != null);
                database.keys.remove(key);
            }
            case 6, 7 -> {
                long deadline = random.nextInt(4) == 0 ? View.NO_DEADLINE : timeMs + random.nextInt(1_000) - 10;
                tx.expireAt(key, deadline);
                if (old != null) {
                    old.deadlineMs = deadline;
                    old.version = index;
                }
            }
            case 8 -> {
                Key to = key();
                if (old != null) {
                    tx.rename(key, to);
                    database.keys.remove(key);
                    database.keys.put(to, old);
                    old.version = index;
                    assertValue(tx, to, old);
                }
            }
            case 9 -> {
                if (random.nextInt(200) == 0) {
                    tx.clear();
                    database.keys.clear();
                }
            }
            default -> changeRows(tx, database, key, old);
        }
        assertValue(tx, key, database.live(key, timeMs));
    }

    private void write(Tx tx, ModelDatabase database, Key key, Value old) {
        byte[] part = random.nextInt(10) == 0 ? new byte[random.nextInt(10_000)] : value();
        int offset = random.nextInt(3) == 0 ? random.nextInt(20_000) : random.nextInt(100);
        if (old != null && old.type != Type.STRING) {
            assertWrongType(() -> tx.write(key, offset, part));
            return;
        }
        tx.write(key, offset, part);
        Value value = old;
        if (value == null) {
            value = new Value(Type.STRING, index);
            database.keys.put(key, value);
        }
        value.version = index;
        value.string = Arrays.copyOf(value.string, Math.max(value.string.length, offset + part.length));
        System.arraycopy(part, 0, value.string, offset, part.length);
    }

    private void changeRows(Tx tx, ModelDatabase database, Key key, Value old) {
        Type type = old != null && random.nextInt(20) > 0 ? old.type : TYPES[1 + random.nextInt(TYPES.length - 1)];
        if (type == Type.STRING) {
            return;
        }
        if (old != null && old.type != type) {
            assertWrongType(() -> tx.create(key, type));
            return;
        }
        Rows rows = tx.create(key, type);
        Value value = old;
        if (value == null) {
            value = new Value(type, index);
            database.keys.put(key, value);
        }
        if (random.nextInt(value.size() == 0 ? 8 : 50) == 0) {
            append(rows, value);
        }
        if (type == Type.HASH && index % 2 == 0) {
            changeFieldTimes(rows, value);
        }
        boolean grows = random.nextInt(10) < 7;
        for (int changes = random.nextInt(random.nextInt(10) == 0 ? 300 : 10); changes > 0; changes--) {
            if (random.nextInt(20) == 0) {
                // Another change of the database moves the rows.
                Key other = Key.of("other");
                tx.set(other, bytes(100));
                Value set = new Value(Type.STRING, index);
                set.string = tx.get(other);
                database.keys.put(other, set);
            }
            boolean changed =
                    type == Type.LIST ? changeList(rows, value.list, grows) : changeMap(rows, value.rows, grows);
            if (changed) {
                value.version = index;
            }
        }
        if (value.size() == 0) {
            // The engine deletes the value at the end of the command.
            assertThat(tx.contains(key)).isTrue();
        }
    }

    /** Gives a deadline to no field, to some, or to all. */
    private void changeFieldTimes(Rows rows, Value value) {
        FieldTimes times =
                switch ((int) (index % 3)) {
                    case 0 -> FieldTimes.NONE;
                    case 1 -> new FieldTimes(LATE_MS - index, View.NO_DEADLINE);
                    default -> new FieldTimes(LATE_MS + index, LATE_MS + 2 * index);
                };
        rows.setTimes(times);
        if (!times.equals(value.fields)) {
            value.fields = times;
            value.version = index;
        }
    }

    /** Appends rows that are in order, except for a few. */
    private void append(Rows rows, Value value) {
        List<byte[]> keys = Stream.generate(this::row)
                .limit(1 + random.nextInt(random.nextInt(10) == 0 ? 300 : 10))
                .sorted(Arrays::compareUnsigned)
                .toList();
        try (Rows.Appender end = rows.append()) {
            for (byte[] key : keys) {
                byte[] added = value();
                if (value.type == Type.LIST) {
                    end.add(new byte[0], added);
                    value.list.add(added);
                } else {
                    byte[] row = random.nextInt(100) == 0 ? row() : key;
                    end.add(row, added);
                    value.rows.put(row, added);
                }
            }
        }
        value.version = index;
        assertThat(rows.size()).isEqualTo(value.size());
    }

    private boolean changeList(Rows rows, List<byte[]> list, boolean grows) {
        int rank = random.nextInt(list.size() + 1);
        byte[] value = value();
        if (rank < list.size() && random.nextInt(10) == 0) {
            rows.replaceAt(rank, value);
            list.set(rank, value);
        } else if (rank < list.size() && !grows) {
            rows.removeAt(rank);
            list.remove(rank);
        } else {
            rows.insert(rank, value);
            list.add(rank, value);
        }
        assertThat(rows.size()).isEqualTo(list.size());
        return true;
    }

    private boolean changeMap(Rows rows, java.util.TreeMap<byte[], byte[]> map, boolean grows) {
        byte[] row = random.nextBoolean() && !map.isEmpty() ? map.ceilingKey(map.firstKey()) : row();
        boolean changed = true;
        if (grows || random.nextInt(4) == 0) {
            byte[] value = value();
            assertThat(rows.put(row, value)).isEqualTo(map.put(row, value) == null);
            assertThat(rows.get(row)).isEqualTo(value);
        } else if (random.nextInt(5) == 0 && !map.isEmpty()) {
            int rank = random.nextInt(map.size());
            byte[] removed = new ArrayList<>(map.keySet()).get(rank);
            rows.removeAt(rank);
            map.remove(removed);
        } else {
            changed = map.remove(row) != null;
            assertThat(rows.remove(row)).isEqualTo(changed);
        }
        assertThat(rows.size()).isEqualTo(map.size());
        assertThat(rows.contains(row)).isEqualTo(map.containsKey(row));
        assertThat(rows.rank(row)).isEqualTo(map.headMap(row).size());
        if (row.length >= Long.BYTES) {
            byte[] rest = Arrays.copyOfRange(row, Long.BYTES, row.length);
            assertThat(rows.findHead(rest)).isEqualTo(headBefore(rest, map.keySet()));
        }
        int from = random.nextInt(map.size() + 1);
        long bytes = new ArrayList<>(map.entrySet())
                .subList(from, map.size()).stream()
                        .mapToLong(entry -> (long) entry.getKey().length + entry.getValue().length)
                        .sum();
        assertThat(rows.bytes(from, map.size())).isBetween(bytes, bytes + 16L * map.size());
        return changed;
    }

    private static long headBefore(byte[] rest, Collection<byte[]> rows) {
        return rows.stream()
                .filter(row -> row.length == Long.BYTES + rest.length
                        && Arrays.equals(row, Long.BYTES, row.length, rest, 0, rest.length))
                .mapToLong(row -> ByteBuffer.wrap(row).getLong())
                .findFirst()
                .orElse(-1);
    }

    void assertEqual() {
        assertThat(engine.bytes())
                .isEqualTo(Arrays.stream(model).mapToLong(ModelDatabase::bytes).sum());
        assertThat(engine.expiringKeys())
                .isEqualTo(
                        Arrays.stream(model).mapToLong(ModelDatabase::expiring).sum());
        assertThat(engine.nextDeadlineMs())
                .isEqualTo(Arrays.stream(model)
                        .flatMap(each -> each.keys.values().stream())
                        .mapToLong(value -> Math.min(value.deadlineMs, value.fields.firstMs()))
                        .min()
                        .orElse(View.NO_DEADLINE));
        for (int i = 0; i < DATABASES; i++) {
            assertEqual(engine.read(i, timeMs), model[i], timeMs);
        }
    }

    /** Compares all keys and rows, with their order. */
    static void assertEqual(View view, ModelDatabase model, long timeMs) {
        assertThat(view.size()).isEqualTo(model.keys.size());
        List<Key> visited = new ArrayList<>();
        assertThat(view.scan(0, Position.END, Integer.MAX_VALUE, visited::add)).isEqualTo(Position.END);
        assertThat(visited)
                .isEqualTo(model.keys.keySet().stream()
                        .filter(key -> model.live(key, timeMs) != null)
                        .toList());
        long rank = 0;
        for (Key key : model.keys.keySet()) {
            Value value = model.live(key, timeMs);
            assertThat(view.keyAt(rank++)).isEqualTo(value == null ? null : key);
            assertValue(view, key, value);
        }
    }

    private static void assertValue(View view, Key key, Value value) {
        assertThat(view.type(key)).isEqualTo(value == null ? null : value.type);
        assertThat(view.version(key)).isEqualTo(value == null ? 0 : value.version);
        assertThat(view.deadlineMs(key)).isEqualTo(value == null ? View.NO_DEADLINE : value.deadlineMs);
        assertThat(view.bytes(key))
                .isEqualTo(value == null ? 0 : LogicalBytes.KEY + key.bytes().length + value.bytes());
        if (value == null) {
            assertThat(view.get(key)).isNull();
            assertThat(view.length(key)).isZero();
            assertThat(view.rows(key, Type.SET)).isNull();
        } else if (value.type == Type.STRING) {
            assertThat(view.get(key)).isEqualTo(value.string);
            int length = value.string.length;
            assertThat(view.length(key)).isEqualTo(length);
            assertThat(view.get(key, length / 3, length / 2))
                    .isEqualTo(Arrays.copyOfRange(value.string, length / 3, length / 2));
            ByteBuffer visited = ByteBuffer.allocate(length / 2 - length / 3);
            view.visit(key, length / 3, length / 2, (offset, array, at, bytes) -> {
                assertThat(offset).isEqualTo(length / 3 + visited.position());
                visited.put(array, at, bytes);
            });
            assertThat(visited.flip()).isEqualTo(ByteBuffer.wrap(value.string, length / 3, visited.capacity()));
            assertWrongType(() -> view.rows(key, Type.HASH));
        } else {
            assertWrongType(() -> view.get(key));
            assertRows(view.rows(key, value.type), value);
        }
    }

    private static void assertRows(Rows rows, Value value) {
        assertThat(rows.size()).isEqualTo(value.size());
        assertThat(rows.times()).isEqualTo(value.fields);
        Rows.Cursor up = rows.at(0);
        Rows.Cursor down = rows.at(rows.size());
        List<byte[]> reversed = new ArrayList<>();
        while (down.previous()) {
            reversed.add(down.value());
        }
        int i = value.size();
        if (value.type == Type.LIST) {
            for (byte[] each : value.list) {
                assertThat(up.next()).isTrue();
                assertThat(up.value()).isEqualTo(each);
                assertThat(reversed.get(--i)).isEqualTo(each);
            }
        } else {
            for (Map.Entry<byte[], byte[]> each : value.rows.entrySet()) {
                assertThat(up.next()).isTrue();
                byte[] key = each.getKey();
                int from = Math.min(key.length, i % (Long.BYTES + 1));
                assertThat(up.row()).isEqualTo(key);
                assertThat(up.row(from)).isEqualTo(Arrays.copyOfRange(key, from, key.length));
                assertThat(up.head())
                        .isEqualTo(
                                ByteBuffer.wrap(Arrays.copyOf(key, Long.BYTES)).getLong());
                assertThat(up.value()).isEqualTo(each.getValue());
                assertThat(reversed.get(--i)).isEqualTo(each.getValue());
            }
        }
        assertThat(up.next()).isFalse();
        assertThat(i).isZero();
    }

    private static void assertWrongType(ThrowingCallable call) {
        Throwable thrown = catchThrowable(call);
        if (thrown instanceof LimitException limit) {
            throw limit;
        }
        assertThat(thrown).isInstanceOf(WrongTypeException.class);
    }
}
