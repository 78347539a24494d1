package io.raftkv.system.process;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.raftkv.protocol.Feature;
import io.raftkv.testkit.Peer;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

/** Writes keys of all types and sizes. A seed gives the same data on each server. */
final class RandomData {
    /** Begins the names of the fields that may have a deadline. */
    static final String EXPIRING = "expiring";
    /** Half past an hour in the year 2100. */
    static final long DEADLINE_MS = 4_102_446_600_000L;

    private final Random random;
    private final Keys server;
    private final Set<Feature> features;

    /** What not all servers have. */
    enum Feature {
        FIELD_DEADLINES,
        /** XNACK, and the ids of producers. */
        STREAMS_OF_REDIS_8;

        static Set<Feature> of(Peer peer) {
            return peer == Peer.REDIS_8 ? Set.of(values()) : peer == Peer.VALKEY_9 ? Set.of(FIELD_DEADLINES) : Set.of();
        }
    }

    RandomData(long seed, Keys server, Set<Feature> features) {
        this.random = new Random(seed);
        this.server = server;
        this.features = features;
    }

    /** Writes some keys of each type. The last one of each has {@code largest} elements, and the others fewer. */
    void write(String prefix, int count, int largest) {
        List<BiConsumer<byte[], Integer>> types =
                List.of(this::string, this::bitmap, this::list, this::set, this::hash, this::sortedSet, this::stream);
        for (int type = 0; type < types.size(); type++) {
            for (int i = 1; i <= count; i++) {
                byte[] key = (prefix + type + ":" + i + (i % 3 == 0 ? " \0\r\n\u00ff" : "")).getBytes(ISO_8859_1);
                types.get(type)
                        .accept(
                                key,
                                i == count
                                        ? largest
                                        : 1 + (int) Math.pow(Math.min(largest, 2_000), random.nextDouble()));
                if (random.nextInt(3) == 0) {
                    server.send("PEXPIREAT", key, random.nextInt(4) == 0 ? 9_223_372_036_853_800_000L : DEADLINE_MS);
                }
            }
        }
        server.finish();
    }

    /** Writes small keys whose names, numbers and deadlines lie at the ends of their ranges. Returns the names. */
    List<byte[]> writeExtremes(String prefix, int count) {
        List<byte[]> names = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            byte[] key = i == 0
                    ? prefix.getBytes(ISO_8859_1)
                    : (prefix + i + new String(bytes(random.nextInt(20)), ISO_8859_1)).getBytes(ISO_8859_1);
            names.add(key);
            switch (random.nextInt(4)) {
                case 0 ->
                    server.send("SET", key, oneOf("", "-0", "007", Long.MIN_VALUE, "9223372036854775808", bytes(3)));
                case 1 ->
                    server.send(
                            "ZADD",
                            key,
                            oneOf("inf", "-inf", Double.MIN_VALUE, Double.MAX_VALUE, (1L << 53) + 1, 0.1),
                            text());
                case 2 ->
                    server.send(
                            "XADD",
                            key,
                            oneOf("0-1", Long.MAX_VALUE + "-0", "18446744073709551615-18446744073709551615"),
                            "",
                            text());
                default -> {
                    server.send("HSET", key, "", text(), "other", "");
                    if (features.contains(Feature.FIELD_DEADLINES)) {
                        server.send(
                                "HPEXPIREAT",
                                key,
                                oneOf(DEADLINE_MS + i, 1L << 44, 32_503_680_000_000L, (1L << 46) - 1),
                                "FIELDS",
                                1,
                                "");
                    }
                }
            }
            // The second one is later, as GT demands. Programs that pass milliseconds as seconds have such deadlines.
            long farMs = Math.max(DEADLINE_MS + 1, random.nextLong() >>> 1 + random.nextInt(22));
            server.send("PEXPIREAT", key, DEADLINE_MS);
            server.send(
                    "PEXPIREAT",
                    key,
                    oneOf(farMs, farMs, 44_500_000_000_000L, 51_800_000_000_000L, Long.MAX_VALUE - 1),
                    "GT");
        }
        server.finish();
        return names;
    }

    private Object oneOf(Object... values) {
        return values[random.nextInt(values.length)];
    }

    private byte[] bytes(int length) {
        byte[] bytes = new byte[length];
        random.nextBytes(bytes);
        return bytes;
    }

    /** Redis has an encoding for each of these. */
    private Object text() {
        return switch (random.nextInt(40)) {
            case 0 -> "";
            case 1 -> "ab".repeat(random.nextInt(300));
            case 2 -> bytes(random.nextInt(200));
            case 3, 4, 5, 6, 7, 8, 9 -> random.nextLong() >> random.nextInt(64);
            default -> "t" + random.nextInt();
        };
    }

    private void string(byte[] key, int size) {
        for (int left = size * 40; left > 0; left -= 500_000) {
            int length = Math.min(left, 500_000);
            server.send(
                    "APPEND", key, size < 5 ? text() : random.nextBoolean() ? bytes(length) : "xyz".repeat(length / 3));
        }
    }

    private void bitmap(byte[] key, int size) {
        for (int i = 0; i < 10; i++) {
            server.send(
                    "SETBIT",
                    key,
                    random.nextInt((int) Math.min(Integer.MAX_VALUE, size * 1_000L)),
                    i % 5 == 0 ? 0 : 1);
        }
    }

    private void add(String command, byte[] key, int size, IntFunction<List<Object>> element) {
        for (int from = 0; from < size; from += 1_000) {
            List<Object> words = new ArrayList<>(List.of(command, key));
            IntStream.range(from, Math.min(size, from + 1_000)).forEach(i -> words.addAll(element.apply(i)));
            server.send(words.toArray());
        }
    }

    private void list(byte[] key, int size) {
        add("RPUSH", key, size, i -> List.of(i == 1_500 ? bytes(600_000) : text()));
    }

    private void set(byte[] key, int size) {
        boolean hasOnlyNumbers = random.nextInt(3) == 0;
        add("SADD", key, size, i -> List.of(hasOnlyNumbers ? random.nextInt() : text()));
    }

    private void hash(byte[] key, int size) {
        boolean hasDeadlines = random.nextBoolean() && features.contains(Feature.FIELD_DEADLINES);
        add("HSET", key, size, i -> List.of(hasDeadlines && i % 7 == 0 ? EXPIRING + i : text(), text()));
        for (int i = 0; hasDeadlines && i < size; i += 14) {
            server.send("HPEXPIREAT", key, DEADLINE_MS + random.nextInt(1_000_000), "FIELDS", 1, EXPIRING + i);
        }
    }

    private void sortedSet(byte[] key, int size) {
        add(
                "ZADD",
                key,
                size,
                i -> List.of(i == 3 ? "-inf" : i % 2 == 0 ? random.nextInt(100) : random.nextGaussian() * 1e6, text()));
    }

    /** Has pending entries of which some were trimmed, an idle consumer, and perhaps no entry at all. */
    private void stream(byte[] key, int size) {
        int entries = 1 + size / 4;
        for (int i = 1; i <= entries; i++) {
            server.send("XADD", key, i + "-" + random.nextInt(3), i % 9 == 0 ? text() : "name", text());
        }
        for (int group = random.nextInt(3) + (size > 2_000 ? 1 : 0); group > 0; group--) {
            server.send("XGROUP", "CREATE", key, "g" + group, 0);
            server.send("XGROUP", "CREATECONSUMER", key, "g" + group, "idle");
            for (int i = 0; i < 3; i++) {
                server.send(
                        "XREADGROUP", "GROUP", "g" + group, "c" + i % 2, "COUNT", 1 + entries / 3, "STREAMS", key, ">");
            }
            server.send("XACK", key, "g" + group, "2-0", "2-1");
            if (features.contains(Feature.STREAMS_OF_REDIS_8) && random.nextBoolean()) {
                server.send("XNACK", key, "g" + group, "FAIL", "IDS", 6, "5-0", "5-1", "5-2", "1-0", "1-1", "1-2");
            }
        }
        server.send("XDEL", key, entries + "-0", entries + "-1");
        server.send("XTRIM", key, "MAXLEN", size < 2_000 && random.nextInt(4) == 0 ? 0 : entries - entries / 10);
        if (features.contains(Feature.STREAMS_OF_REDIS_8) && random.nextBoolean()) {
            server.send("XCFGSET", key, "IDMP-DURATION", 50_000);
            server.send("XADD", key, "IDMP", "producer", "message", "*", "name", "value");
        }
    }
}
