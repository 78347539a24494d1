package io.raftkv.system.process;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import redis.clients.jedis.Jedis;

/** A connection to RaftKV or Redis. It reads whole databases by the commands of their types, so without the code for RDB files. */
final class Keys implements AutoCloseable {
    private static final int PIECE_BYTES = 4 << 20;

    private final Jedis jedis;

    Keys(int port) {
        jedis = new Jedis("127.0.0.1", port, 120_000);
    }

    private static byte[][] words(Object... words) {
        return Stream.of(words)
                .map(word ->
                        word instanceof byte[] bytes ? bytes : word.toString().getBytes(UTF_8))
                .toArray(byte[][]::new);
    }

    /** Returns the reply, with texts in place of bytes. Throws if it is an error. */
    Object call(Object... command) {
        return plain(raw(command));
    }

    Object raw(Object... command) {
        byte[][] words = words(command);
        return jedis.sendCommand(() -> words[0], Arrays.copyOfRange(words, 1, words.length));
    }

    /** Sends a command without waiting. {@link #finish} has to follow. */
    void send(Object... command) {
        byte[][] words = words(command);
        jedis.getConnection().sendCommand(() -> words[0], Arrays.copyOfRange(words, 1, words.length));
        if (++sent == 500) {
            finish();
        }
    }

    private int sent;

    void finish() {
        assertThat(jedis.getConnection().getMany(sent)).noneMatch(Exception.class::isInstance);
        sent = 0;
    }

    private static Object plain(Object reply) {
        return reply instanceof byte[] bytes
                ? new String(bytes, ISO_8859_1)
                : reply instanceof List<?> list ? list.stream().map(Keys::plain).toList() : reply;
    }

    @SuppressWarnings("unchecked")
    private List<Object> list(Object... command) {
        return (List<Object>) call(command);
    }

    /** Returns a digest of the type, the deadline and the value of each key in some databases. */
    Map<String, String> contents(int... databases) {
        Map<String, String> contents = new TreeMap<>();
        for (int database : databases) {
            if (databases.length > 1) {
                call("SELECT", database);
            }
            for (Object name : list("KEYS", "*")) {
                byte[] key = name.toString().getBytes(ISO_8859_1);
                String type = call("TYPE", key).toString();
                String value = value(type, key).toString();
                contents.put(
                        database + " " + name,
                        type + " until " + deadline(key) + " "
                                + (value.length() < 600 ? value : UUID.nameUUIDFromBytes(value.getBytes(ISO_8859_1))));
            }
        }
        if (databases.length > 1) {
            call("SELECT", 0);
        }
        return contents;
    }

    /** In hours, because Redis 6 tells only the time that is left. The data have deadlines in the middle of an hour. */
    private long deadline(byte[] key) {
        long left = (Long) call("PTTL", key);
        return left < 0 ? left : (left / 1_000 + System.currentTimeMillis() / 1_000) / 3_600;
    }

    private Object value(String type, byte[] key) {
        return switch (type) {
            case "string" -> string(key);
            case "list" -> list("LRANGE", key, 0, -1);
            case "set" ->
                list("SMEMBERS", key).stream().map(String::valueOf).sorted().toList();
            case "zset" ->
                pairs(list("ZRANGE", key, 0, -1, "WITHSCORES")).entrySet().stream()
                        .map(member -> member.getKey()
                                + Double.valueOf(member.getValue().toString().replace("inf", "Infinity")))
                        .toList();
            case "hash" -> hash(key);
            default -> stream(key);
        };
    }

    private Object string(byte[] key) {
        if (call("GETRANGE", key, 0, 3).equals("HYLL")) {
            return call("PFCOUNT", key); // Only Redis stores the count in the value.
        }
        long length = (Long) call("STRLEN", key);
        CRC32C sum = new CRC32C();
        for (long at = 0; at < length; at += PIECE_BYTES) {
            sum.update((byte[]) raw("GETRANGE", key, at, at + PIECE_BYTES - 1));
        }
        return length + " bytes with the sum " + sum.getValue();
    }

    private Object hash(byte[] key) {
        Map<String, Object> fields = pairs(list("HGETALL", key));
        // Only these can have deadlines, which some servers do not know.
        Object[] expiring = fields.keySet().stream()
                .filter(field -> field.startsWith(RandomData.EXPIRING))
                .toArray();
        Object[] head = {"HPEXPIRETIME", key, "FIELDS", expiring.length};
        return fields + " "
                + (expiring.length == 0
                        ? ""
                        : call(Stream.concat(Stream.of(head), Stream.of(expiring))
                                .toArray()));
    }

    private Object stream(byte[] key) {
        Map<String, Object> all = pairs(list("XINFO", "STREAM", key, "FULL", "COUNT", 0));
        List<Object> groups = new ArrayList<>();
        for (Object group : (List<?>) all.get("groups")) {
            Map<String, Object> fields = pairs((List<?>) group);
            groups.add(List.of(fields.get("name"), fields.get("last-delivered-id"), fields.get("pending")));
            ((List<?>) fields.get("consumers"))
                    .forEach(consumer -> groups.add(pairs((List<?>) consumer).get("name")));
        }
        return List.of(all.get("last-generated-id"), all.get("entries"), groups);
    }

    /** Fails unless two results of {@link #contents} are equal. Shows only the keys that differ. */
    static void assertEqual(Map<String, String> found, Map<String, String> expected) {
        Map<String, String> wrong = new TreeMap<>(found);
        wrong.entrySet().removeAll(expected.entrySet());
        Map<String, String> missing = new TreeMap<>(expected);
        missing.entrySet().removeAll(found.entrySet());
        assertThat(wrong).isEqualTo(missing);
    }

    static Map<String, Object> pairs(List<?> items) {
        Map<String, Object> map = new TreeMap<>();
        for (int i = 0; i < items.size(); i += 2) {
            map.put(items.get(i).toString(), items.get(i + 1));
        }
        return map;
    }

    @Override
    public void close() {
        jedis.close();
    }
}
