package io.raftkv.transfer.backup;

import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Reads the parsed JSON files of a backup. Throws {@link IllegalArgumentException} if something is missing. */
final class JsonFields {
    private JsonFields() {}

    static Map<?, ?> map(@Nullable Object value) {
        if (value instanceof Map<?, ?> map) {
            return map;
        }
        throw new IllegalArgumentException("an object is missing");
    }

    static List<?> list(Map<?, ?> map, String name) {
        if (map.get(name) instanceof List<?> list) {
            return list;
        }
        throw new IllegalArgumentException("the list '" + name + "' is missing");
    }

    static String text(Map<?, ?> map, String name) {
        if (map.get(name) instanceof String text) {
            return text;
        }
        throw new IllegalArgumentException("the text '" + name + "' is missing");
    }

    static long number(Map<?, ?> map, String name) {
        if (map.get(name) instanceof Long number) {
            return number;
        }
        throw new IllegalArgumentException("the number '" + name + "' is missing");
    }
}
