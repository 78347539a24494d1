package io.raftkv.access;

import io.raftkv.resp.Glob;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * A pattern for keys or channels. Usual patterns consist of a prefix and a star, for which no object is allocated.
 *
 * <p>Threads: immutable.
 */
final class TextPattern {
    private enum Form {
        EXACT,
        PREFIX,
        ANY
    }

    private final String text;
    private final byte[] pattern;
    /** The bytes before the first special character. */
    private final int prefix;

    private final Form form;

    TextPattern(String text) {
        this.text = text;
        pattern = text.getBytes(StandardCharsets.UTF_8);
        int plain = 0;
        while (plain < pattern.length && "*?[\\".indexOf(pattern[plain]) < 0) {
            plain++;
        }
        prefix = plain;
        if (prefix == pattern.length) {
            form = Form.EXACT;
        } else {
            form = prefix == pattern.length - 1 && pattern[prefix] == '*' ? Form.PREFIX : Form.ANY;
        }
    }

    /** Returns whether the pattern matches. A text that takes too many steps does not match, so that the user has no access. */
    boolean matches(byte[] subject) {
        if (subject.length < prefix || !Arrays.equals(pattern, 0, prefix, subject, 0, prefix)) {
            return false;
        }
        return switch (form) {
            case EXACT -> subject.length == prefix;
            case PREFIX -> true;
            case ANY -> new Glob(pattern).matches(subject);
        };
    }

    /** Returns whether {@code other} is the same pattern. */
    boolean is(byte[] other) {
        return Arrays.equals(pattern, other);
    }

    @Override
    public String toString() {
        return text;
    }
}
