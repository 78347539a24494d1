package io.raftkv.cli.changes;

import io.raftkv.overview.Json;
import io.raftkv.protocol.Change;
import io.raftkv.protocol.SlotSets;
import io.raftkv.resp.RespValue;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Arrays;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Writes a change as one line of JSON. If its key or a part of its value is no UTF-8, all of them are in base64, and the line says so.
 *
 * <p>Threads: any; no state.
 */
final class ChangeLine {

    private ChangeLine() {}

    static String of(Change change) {
        Map<String, @Nullable Object> line = new LinkedHashMap<>();
        line.put("time", Instant.ofEpochMilli(change.timeMs()));
        line.put("event", change.event());
        line.put("database", database(change.database()));
        byte[] key = change.key();
        if (key != null) {
            addKey(change, key, line);
        } else if (change.event().equals(Change.SWAP)) {
            line.put("other", database(change.otherDatabase()));
        } else {
            line.put("slots", SlotSets.text(change.slots()));
        }
        line.put("shard", change.shard());
        line.put("index", change.index());
        line.put("last", change.isLast());
        return Json.of(line);
    }

    private static Object database(int number) {
        return number == Change.CLUSTER ? "cluster" : number;
    }

    private static void addKey(Change change, byte[] key, Map<String, @Nullable Object> line) {
        RespValue value = change.value();
        List<byte[]> strings = value.isNull()
                ? List.of()
                : value instanceof RespValue.Bulk string ? List.of(string.bytes()) : value.asList(ChangeLine::bytes);
        boolean isText = Stream.concat(Stream.of(key), strings.stream()).allMatch(ChangeLine::isText);
        Function<byte[], String> text =
                isText ? bytes -> new String(bytes, StandardCharsets.UTF_8) : Base64.getEncoder()::encodeToString;
        if (!isText) {
            line.put("encoding", "base64");
        }
        line.put("key", text.apply(key));
        line.put("type", change.type());
        if (!value.isNull()) {
            line.put("value", value(change.type(), strings, text));
        }
        if (change.deadlineMs() >= 0) {
            line.put("deadline", Instant.ofEpochMilli(change.deadlineMs()));
        }
    }

    private static byte[] bytes(RespValue element) {
        return element instanceof RespValue.Bulk bulk
                ? bulk.bytes()
                : element.asText().getBytes(StandardCharsets.UTF_8);
    }

    private static boolean isText(byte[] bytes) {
        return Arrays.equals(new String(bytes, StandardCharsets.UTF_8).getBytes(StandardCharsets.UTF_8), bytes);
    }

    /** Scores are texts, because JSON has no number for infinity. */
    private static Object value(String type, List<byte[]> strings, Function<byte[], String> text) {
        if (type.equals("string")) {
            return text.apply(strings.get(0));
        } else if (!type.equals("hash") && !type.equals("zset")) {
            return strings.stream().map(text).toList();
        }
        Map<String, String> pairs = new LinkedHashMap<>();
        for (int i = 0; i < strings.size(); i += 2) {
            byte[] second = strings.get(i + 1);
            pairs.put(
                    text.apply(strings.get(i)),
                    type.equals("hash") ? text.apply(second) : new String(second, StandardCharsets.US_ASCII));
        }
        return pairs;
    }
}
