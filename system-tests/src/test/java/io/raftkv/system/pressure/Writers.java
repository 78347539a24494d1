package io.raftkv.system.pressure;

import io.raftkv.resp.RespValue;
import io.raftkv.testkit.LargeCommand;
import io.raftkv.testkit.Project;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** The {@linkplain User users} that write. */
final class Writers {
    private static final int MB = 1 << 20;
    /** The elements of the shared values of {@code large-commands.txt}, and the repetitions of an argument. */
    private static final int ELEMENTS = 8_000;

    private static final List<String> GREEDY_SCRIPTS = List.of(
            "local s = string.rep('x', 1e6) for i = 1, 400 do redis.call('setrange', KEYS[1], i * 1e6, s) end",
            "local t = {} for i = 1, 1e6 do t[i] = string.rep('x', 1e4) .. i end",
            "local s = 'x' for i = 1, 40 do s = s .. s end",
            "local t = {} for i = 1, 1e8 do t[i] = {i} end",
            "local s, t = string.rep('x', 1e6), {} for i = 1, 1000 do t[i] = s end return t",
            "redis.call('del', KEYS[1]) local s = string.rep('x', 1e4) for i = 1, 1e5 do redis.call('rpush', KEYS[1], s) end");

    private Writers() {}

    /** Returns a value without zeros, because those take no memory in a replica that has loaded a snapshot. */
    static byte[] value(int length) {
        byte[] value = new byte[length];
        Arrays.fill(value, (byte) 'v');
        return value;
    }

    static void pipelines(Load load) {
        write(load, 4, 2_000, value(1_000));
    }

    static void tinyValues(Load load) {
        write(load, 2, 5_000, value(1));
    }

    /** Adds clients that write new keys in pipelines. */
    static void write(Load load, int clients, int pipeline, byte[] value) {
        load.repeat(clients, random -> {
            Place place = load.place(random);
            try (Connection connection = load.open(place)) {
                for (int i = 0; i < pipeline; i++) {
                    connection.send("SET", place.key(i), value);
                }
                connection.drain();
            }
        });
    }

    static void largeWrites(Load load) {
        load.repeat(6, random -> {
            Place place = load.place(random);
            try (Connection connection = load.open(place)) {
                connection.call("SET", place.key("large"), value(random.nextInt(MB, 8 * MB - 100)));
            }
        });
    }

    /** Runs the cases of {@code large-commands.txt}, which has each command. */
    static void largeCommands(Load load) {
        // The keys of the file have this tag.
        Place place = new Place(load.focus(), load.place().database(), "1");
        load.prepare(random -> run(load, place, cases("@a").get(0)));
        for (String key : List.of("@a", "@aa", "@aaa")) {
            List<List<LargeCommand>> cases = cases(key).stream()
                    .skip(1)
                    .filter(block ->
                            block.stream().noneMatch(line -> line.name().startsWith("flush")))
                    .filter(block -> place.database() != Place.CLUSTER
                            || block.stream().noneMatch(line -> line.marks().contains("plain")))
                    .toList();
            load.repeat(1, random -> run(load, place, cases.get(random.nextInt(cases.size()))));
        }
    }

    /** Returns the blocks of the file. They change {@code key} and a second one, so that several clients can run them at once. */
    private static List<List<LargeCommand>> cases(String key) {
        try {
            String file = Files.readString(Project.ROOT.resolve("kvserver/src/test/resources/large-commands.txt"))
                    .replaceAll("\n\n(?=[A-Z])", "\n\nDEL @a @b\n")
                    .replaceAll("@a\\b", key)
                    .replaceAll("@b\\b", key + "b");
            return LargeCommand.parseAll(file, ELEMENTS);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static void run(Load load, Place place, List<LargeCommand> block) throws IOException {
        // An earlier command may have been refused, and a key may have been evicted. So the errors of Redis are right
        // too.
        try (Connection connection = load.open(place).tolerate("ERR (?!internal)|WRONGTYPE|NOGROUP|NOSCRIPT|BUSY")) {
            for (LargeCommand line : block) {
                String dump = line.text().contains("dump:") ? dump(connection, place.key("part")) : "";
                for (byte[][] command : line.expand(ELEMENTS, ELEMENTS, key -> dump)) {
                    connection.call(Arrays.asList(command));
                }
            }
        }
    }

    private static String dump(Connection connection, String key) throws IOException {
        return connection.call("DUMP", key) instanceof RespValue.Bulk dump
                ? new String(dump.bytes(), StandardCharsets.ISO_8859_1)
                : "";
    }

    /** Sends the commands that a full server accepts, although they add rows: deadlines, consumers and pending entries. */
    static void rowsAboveTheLimit(Load load) {
        Place place = load.place();
        int hashes = 100;
        List<String> fields =
                IntStream.range(0, 1_000).mapToObj("%036d"::formatted).toList();
        List<String> pairs =
                fields.stream().flatMap(field -> Stream.of(field, "v")).toList();
        String stream = place.key("stream");
        load.prepare(random -> {
            try (Connection connection = load.open(place).tolerate("BUSYGROUP")) {
                for (int hash = 0; hash < hashes; hash++) {
                    connection.send("HSET", place.key(hash), pairs);
                }
                connection.send(
                        "MSET",
                        fields.stream()
                                .flatMap(field -> Stream.of(place.key(field), "v"))
                                .toList());
                connection.send("EVAL", "for i = 1, 5000 do redis.call('xadd', KEYS[1], '*', 'f', i) end", 1, stream);
                for (int group = 0; group < hashes; group++) {
                    connection.send("XGROUP", "CREATE", stream, group, 0, "MKSTREAM");
                }
                connection.drain();
            }
        });
        load.repeat(2, random -> {
            try (Connection connection = load.open(place).tolerate("NOGROUP")) {
                int number = random.nextInt(hashes);
                connection.send("HEXPIRE", place.key(number), 3600, "FIELDS", fields.size(), fields);
                connection.send(
                        "XREADGROUP", "GROUP", number, "c".repeat(1_000) + random.nextInt(), "STREAMS", stream, ">");
                for (String field : fields.subList(10 * number, 10 * number + 10)) {
                    connection.send("EXPIRE", place.key(field), 3600);
                }
                connection.drain();
            }
        });
    }

    static void greedyScripts(Load load) {
        load.repeat(2, random -> {
            Place place = load.place(random);
            try (Connection connection =
                    load.open(place).tolerate("ERR .*(OOM|memory|maxWrite|too large|maximum allowed size)")) {
                connection.call(
                        "EVAL", GREEDY_SCRIPTS.get(random.nextInt(GREEDY_SCRIPTS.size())), 1, place.key("greedy"));
            }
        });
    }

    static void largeResults(Load load) {
        String script = "redis.call('del', KEYS[1]) return string.rep('x', ARGV[1])";
        load.repeat(16, random -> {
            Place place = load.place(random);
            try (Connection connection = load.open(place)) {
                connection.call("EVAL", script, 1, place.key("result"), random.nextInt(3 << 20));
            }
        });
    }

    static void manyScripts(Load load) {
        String body = "local n = 0 " + "n = n + #ARGV ".repeat(500);
        load.repeat(2, random -> {
            Place place = load.place(random);
            try (Connection connection = load.open(place)) {
                for (int i = 0; i < 50; i++) {
                    connection.send("EVAL", body + "return " + random.nextLong(), 1, place.key("script"));
                }
                connection.send("SCRIPT", "LOAD", "return '" + "x".repeat(200_000) + random.nextLong() + "'");
                connection.drain();
            }
        });
    }

    static void largeTransactions(Load load) {
        load.repeat(3, random -> {
            Place place = load.place(random);
            byte[] value = value(random.nextBoolean() ? 7_000 : 10);
            int commands = value.length > 10 ? 1_000 : 20_000;
            try (Connection connection = load.open(place)) {
                connection.require("MULTI");
                for (int i = 0; i < commands; i++) {
                    connection.send("SET", place.key(i), value);
                }
                connection.send("EXEC").drain();
            }
        });
    }
}
