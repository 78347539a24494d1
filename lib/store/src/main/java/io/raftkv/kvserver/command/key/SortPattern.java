package io.raftkv.kvserver.command.key;

import io.raftkv.kvserver.command.hash.Hash;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.engine.Type;
import io.raftkv.kvserver.engine.View;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * A pattern of SORT. For each element it names a string, or a field of a hash: {@code name_*}, {@code user_*->name}. The pattern {@code #}
 * names the element itself.
 *
 * <p>Threads: immutable.
 */
final class SortPattern {

    private final boolean isElement;
    /** The key before and after the element; null if the pattern has no place for an element. */
    private final @Nullable String prefix;

    private final String suffix;
    private final @Nullable String field;

    SortPattern(byte[] pattern) {
        String text = new String(pattern, StandardCharsets.ISO_8859_1);
        int star = text.indexOf('*');
        int arrow = text.indexOf("->", star + 1);
        boolean hasField = star >= 0 && arrow >= 0 && arrow + 2 < text.length();
        isElement = text.equals("#");
        prefix = star < 0 ? null : text.substring(0, star);
        suffix = text.substring(star + 1, hasField ? arrow : text.length());
        field = hasField ? text.substring(arrow + 2) : null;
    }

    /** Returns whether all elements have the same key. */
    static boolean isConstant(byte[] pattern) {
        return new SortPattern(pattern).prefix == null;
    }

    boolean isElement() {
        return isElement;
    }

    /** Returns what the pattern names, or null. */
    byte @Nullable [] valueOf(View view, byte[] element) {
        if (isElement) {
            return element;
        } else if (prefix == null) {
            return null;
        }
        Key key = keyOf(element);
        Type type = view.type(key);
        if (field == null) {
            return type == Type.STRING ? view.get(key) : null;
        }
        return type == Type.HASH ? Hash.of(view, key).get(bytes(field)) : null;
    }

    /** Returns the length of what the pattern names, without a copy of it. */
    long lengthOf(View view, byte[] element) {
        if (prefix == null) {
            return isElement ? element.length : 0;
        }
        Key key = keyOf(element);
        Type type = view.type(key);
        if (field == null) {
            return type == Type.STRING ? view.length(key) : 0;
        }
        return type == Type.HASH ? Hash.of(view, key).length(bytes(field)) : 0;
    }

    private Key keyOf(byte[] element) {
        return Key.of(bytes(prefix + new String(element, StandardCharsets.ISO_8859_1) + suffix));
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.ISO_8859_1);
    }
}
