package io.raftkv.kvserver.engine;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** The content of a database in plain Java collections, to compare an engine with. */
final class ModelDatabase {
    final TreeMap<Key, Value> keys = new TreeMap<>();

    static final class Value {
        final Type type;
        long version;
        long deadlineMs = View.NO_DEADLINE;
        FieldTimes fields = FieldTimes.NONE;
        byte[] string = {};
        /** The rows of all types except lists. */
        final TreeMap<byte[], byte[]> rows = new TreeMap<>(Arrays::compareUnsigned);

        final List<byte[]> list = new ArrayList<>();

        Value(Type type, long version) {
            this.type = type;
            this.version = version;
        }

        Value copy() {
            Value copy = new Value(type, version);
            copy.deadlineMs = deadlineMs;
            copy.fields = fields;
            copy.string = string;
            copy.rows.putAll(rows);
            copy.list.addAll(list);
            return copy;
        }

        int size() {
            return rows.size() + list.size();
        }

        long bytes() {
            long bytes = string.length;
            for (Map.Entry<byte[], byte[]> row : rows.entrySet()) {
                bytes += LogicalBytes.ROW + row.getKey().length + row.getValue().length;
            }
            for (byte[] value : list) {
                bytes += LogicalBytes.ROW + value.length;
            }
            return bytes;
        }
    }

    ModelDatabase copy() {
        ModelDatabase copy = new ModelDatabase();
        keys.forEach((key, value) -> copy.keys.put(key, value.copy()));
        return copy;
    }

    Value live(Key key, long timeMs) {
        Value value = keys.get(key);
        return value == null || value.deadlineMs <= timeMs ? null : value;
    }

    long bytes() {
        return keys.entrySet().stream()
                .mapToLong(entry -> LogicalBytes.KEY
                        + entry.getKey().bytes().length
                        + entry.getValue().bytes())
                .sum();
    }

    long expiring() {
        return keys.values().stream()
                .filter(value -> value.deadlineMs != View.NO_DEADLINE)
                .count();
    }
}
