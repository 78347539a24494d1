package io.raftkv.system.pressure;

import java.io.IOException;
import java.util.Collections;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Stream;

/** The {@linkplain User users} that store no data, but for which a server keeps state or replies. */
final class Holders {
    private static final int MB = 1 << 20;

    private Holders() {}

    /** Returns new keys, which are also names of channels, of about this length. */
    private static List<String> names(Place place, SplittableRandom random, int count, int length) {
        String prefix = place.key("n".repeat(length - 30));
        return Stream.generate(() -> prefix + random.nextLong()).limit(count).toList();
    }

    /** Short names cost most for each byte. Long names fill a heap sooner. */
    private static int nameLength(SplittableRandom random) {
        return random.nextBoolean() ? 66 : 1_000;
    }

    /** Adds two clients that send a command with new names, again and again. */
    private static void collect(Load load, List<String> commands, Object... first) {
        Place place = load.place();
        load.repeat(2, random -> {
            Connection connection = load.hold(place);
            connection.require("HELLO", 3);
            connection.require(first);
            String command = commands.get(random.nextInt(commands.size()));
            while (load.isOn()) {
                connection
                        .send(command, names(place, random, 500, nameLength(random)))
                        .drain();
            }
        });
    }

    static void tracking(Load load) {
        collect(load, List.of("MGET"), "CLIENT", "TRACKING", "ON");
    }

    static void subscriptions(Load load) {
        collect(load, List.of("SUBSCRIBE", "PSUBSCRIBE", "SSUBSCRIBE"), "PING");
    }

    static void watches(Load load) {
        Place place = load.place();
        load.repeat(2, random -> load.hold(place)
                .tolerate("ERR .*watch")
                .call("WATCH", names(place, random, 2_000, nameLength(random))));
    }

    static void openTransactions(Load load) {
        Place place = load.place();
        load.repeat(2, random -> {
            Connection connection = load.hold(place);
            connection.require("MULTI");
            byte[] value = Writers.value(random.nextBoolean() ? 4_000 : 10);
            int commands = value.length > 10 ? 1_000 : 10_000;
            for (int i = 0; i < commands; i++) {
                connection.send("SET", place.key(i), value);
            }
            for (int i = 0; i < commands; i++) {
                connection.read();
            }
        });
    }

    static void stuckSubscribers(Load load) {
        Place place = load.place();
        load.times(40, random -> load.hold(place)
                .send("SUBSCRIBE", "news" + random.nextInt(20))
                .flush());
        byte[] message = Writers.value(50_000);
        load.repeat(1, random -> {
            try (Connection connection = load.open(place)) {
                for (int i = 0; i < 100; i++) {
                    connection.send("PUBLISH", "news" + i % 20, message);
                }
                connection.drain();
            }
        });
    }

    static void stuckMonitors(Load load) {
        Place place = load.place();
        load.times(20, random -> load.hold(place).send("MONITOR").flush());
        load.repeat(1, random -> {
            try (Connection connection = load.open(place)) {
                for (int i = 0; i < 100; i++) {
                    connection.send("EXISTS", names(place, random, 20, 1_000));
                }
                connection.drain();
            }
        });
    }

    /** Writes a string of 3 MB and a hash of 2 MB, and returns the commands that read them. */
    private static List<List<String>> largeValues(Load load, Place place) {
        load.prepare(random -> {
            try (Connection connection = load.open(place)) {
                connection.call("SET", place.key("string"), Writers.value(3 * MB));
                connection.call("HSET", place.key("hash"), names(place, random, 20_000, 100));
            }
        });
        String string = place.key("string");
        return List.of(
                List.of("GET", string),
                List.of("GETRANGE", string, "0", "900000"),
                List.of("MGET", string, string, string),
                List.of("HGETALL", place.key("hash")),
                List.of("DUMP", place.key("hash")));
    }

    static void stuckReaders(Load load) {
        Place place = load.place();
        List<List<String>> reads = largeValues(load, place);
        load.times(60, random -> {
            Connection connection = load.hold(place);
            for (int i = 0; i < 200; i++) {
                connection.send(reads.get(random.nextInt(reads.size())));
            }
            connection.flush();
        });
    }

    /** Some clients read the whole file, and the others stop after its first line. */
    static void rdbDownloads(Load load) {
        Place place = load.place();
        largeValues(load, place);
        load.times(20, random -> load.hold(place).send("SYNC").flush());
        load.repeat(2, random -> {
            try (Connection connection = load.open(place)) {
                connection.send("SYNC").send("QUIT").skipAll();
            }
        });
    }

    static void largeReads(Load load) {
        Place place = load.place();
        List<List<String>> reads = largeValues(load, place);
        load.repeat(24, random -> {
            try (Connection connection = load.open(place)) {
                connection.call(reads.get(random.nextInt(reads.size())));
            }
        });
    }

    /** The replies fit the limit of the smallest heap. Their items would take several times as much as objects. */
    static void readsOfManyItems(Load load) {
        Place place = load.place();
        String list = place.key("list");
        String ranks = place.key("ranks");
        load.prepare(random -> {
            try (Connection connection = load.open(place)) {
                connection.call("DEL", list);
                connection.call("RPUSH", list, names(place, random, 2_000, 100));
                for (int i = 0; i < 80; i++) {
                    connection.call("RPUSH", list, Collections.nCopies(10_000, 1));
                    connection.call("ZADD", ranks, random.ints(1_000).boxed().toList());
                }
            }
        });
        List<List<?>> reads = List.of(
                List.of("LRANGE", list, 0, -1),
                List.of("LPOS", list, 1, "COUNT", 400_000),
                List.of("SORT_RO", list, "ALPHA"),
                List.of("DUMP", list),
                List.of("ZRANGE", ranks, 0, -1, "WITHSCORES"),
                List.of("ZRANDMEMBER", ranks, -100_000, "WITHSCORES"));
        load.repeat(3, random -> {
            try (Connection connection = load.open(place)) {
                connection.call(reads.get(random.nextInt(reads.size())));
            }
        });
        load.afterwards(random -> load.cluster().run(place, "DEL", list, ranks));
    }

    static void connections(Load load) {
        for (int i = 0; i < 4; i++) {
            load.times(1_000, random -> load.hold(load.place(random)).call("CLIENT", "SETNAME", "n".repeat(1_000)));
        }
    }

    static void halfSentRequests(Load load) {
        byte[] little = Writers.value(60_000);
        load.times(1_000, random -> sendPart(load, random, little));
        // A server may stop reading, so each of these clients can block.
        byte[] much = Writers.value(6 * MB);
        for (int i = 0; i < 12; i++) {
            load.times(3, random -> sendPart(load, random, much));
        }
    }

    private static void sendPart(Load load, SplittableRandom random, byte[] part) throws IOException {
        Place place = load.place(random);
        load.hold(place).sendPart(place.key("half"), 7 * MB, part);
    }

    static void blockedClients(Load load) {
        Place place = load.place();
        for (int i = 0; i < 2; i++) {
            load.times(400, random -> load.hold(place)
                    .send(random.nextBoolean() ? "BLPOP" : "BZPOPMIN", names(place, random, 200, nameLength(random)), 0)
                    .flush());
        }
    }
}
