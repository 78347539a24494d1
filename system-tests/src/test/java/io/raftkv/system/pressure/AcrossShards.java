package io.raftkv.system.pressure;

import java.io.IOException;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** The {@linkplain User user} whose commands span shards. Its clients share their keys, so they also wait for each other's locks. */
final class AcrossShards {
    /** Few large values, and many small ones. Each set fits into one request. */
    private static final List<Keys> SETS = List.of(new Keys(6, 1_000_000), new Keys(500, 7_000), new Keys(10_000, 10));

    private AcrossShards() {}

    private record Keys(int count, int valueBytes) {
        List<String> names() {
            return IntStream.range(0, count)
                    .mapToObj(i -> "across:" + valueBytes + ":" + i)
                    .toList();
        }

        List<Object> pairs() {
            byte[] value = Writers.value(valueBytes);
            return names().stream()
                    .flatMap(name -> Stream.<Object>of(name, value))
                    .toList();
        }
    }

    @FunctionalInterface
    private interface Work {
        void run(Connection connection, Keys keys) throws IOException;
    }

    static void addTo(Load load) {
        for (Keys keys : SETS) {
            load.prepare(random -> run(load, keys, AcrossShards::write));
        }
        repeat(load, 2, AcrossShards::write);
        repeat(load, 2, AcrossShards::transaction);
        repeat(load, 1, AcrossShards::rename);
        repeat(load, 6, (connection, keys) -> connection.call("MGET", keys.names()));
        // A lock that remains would refuse this.
        load.afterwards(
                random -> SETS.forEach(keys -> load.cluster().eventually("keys across shards are deleted", () -> {
                    try (Connection connection = new Connection(load.focus())) {
                        connection.require("RKV.ACROSS");
                        return connection.require("DEL", keys.names());
                    }
                })));
    }

    private static void repeat(Load load, int clients, Work work) {
        load.repeat(clients, random -> run(load, pick(random), work));
    }

    private static Keys pick(SplittableRandom random) {
        return SETS.get(random.nextInt(SETS.size()));
    }

    private static void run(Load load, Keys keys, Work work) throws IOException {
        try (Connection connection = load.openAtFocus()) {
            connection.require("RKV.ACROSS");
            work.run(connection, keys);
        }
    }

    private static void write(Connection connection, Keys keys) throws IOException {
        connection.call("MSET", keys.pairs());
    }

    private static void transaction(Connection connection, Keys keys) throws IOException {
        byte[] value = Writers.value(keys.valueBytes());
        connection.require("WATCH", keys.names());
        connection.require("MULTI");
        for (String name : keys.names()) {
            connection.send("SET", name, value, "GET");
        }
        connection.send("EXEC").drain();
    }

    private static void rename(Connection connection, Keys keys) throws IOException {
        List<String> names = keys.names();
        connection.tolerate("ERR no such key");
        connection.call("COPY", names.get(0), names.get(1), "REPLACE");
        connection.call("RENAME", names.get(1), names.get(2));
    }
}
