package io.raftkv.lua;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Matches a pattern of Lua 5.1 with a string. Each comparison counts as a step, because a pattern can need a time that is
 * exponential in its length.
 *
 * <p>Threads: one at a time.
 */
final class Pattern {
    private static final int MAX_CAPTURES = 32;
    /** Limits the recursion. A quantifier or a capture needs one level. */
    private static final int MAX_LEVELS = 200;

    private static final int UNFINISHED = -1;
    private static final int POSITION = -2;
    private static final int FAILED = -1;

    private final LuaCall call;
    private final Budget budget;
    private final byte[] text;
    private final byte[] pattern;
    /** A pattern ends at a zero byte. */
    private final int end;

    private int levels;
    private int captures;
    private final int[] starts = new int[MAX_CAPTURES];
    private final int[] lengths = new int[MAX_CAPTURES];

    Pattern(LuaCall call, LuaString text, LuaString pattern) {
        this.call = call;
        this.budget = call.run.budget;
        this.text = text.bytes;
        this.pattern = pattern.bytes;
        int length = 0;
        while (length < this.pattern.length && this.pattern[length] != 0) {
            length++;
        }
        this.end = length;
        budget.step(length >> 4);
    }

    boolean anchored() {
        return end > 0 && pattern[0] == '^';
    }

    /** Returns the end of a match that begins here, or -1. */
    int match(int start, int from) {
        captures = 0;
        levels = 0;
        return matchHere(start, from);
    }

    private LuaError error(String message) {
        call.run.unwinds(levels);
        return call.error(message);
    }

    private int at(int p) {
        return p < end ? pattern[p] & 0xff : 0;
    }

    private int matchHere(int start, int from) {
        if (++levels > MAX_LEVELS) {
            throw error("pattern too complex");
        }
        int s = start;
        int p = from;
        int result = FAILED;
        loop:
        while (true) {
            budget.step(1);
            if (p >= end) {
                result = s;
                break;
            }
            switch (pattern[p]) {
                case '(':
                    result = at(p + 1) == ')' ? capture(s, p + 2, POSITION) : capture(s, p + 1, UNFINISHED);
                    break loop;
                case ')':
                    result = endCapture(s, p + 1);
                    break loop;
                case '%':
                    if (at(p + 1) == 'b') {
                        s = balance(s, p + 2);
                        if (s == FAILED) {
                            break loop;
                        }
                        p += 4;
                        continue;
                    }
                    if (at(p + 1) == 'f') {
                        p += 2;
                        if (at(p) != '[') {
                            throw error("missing '[' after '%f' in pattern");
                        }
                        int after = classEnd(p);
                        int previous = s == 0 ? 0 : text[s - 1] & 0xff;
                        int next = s < text.length ? text[s] & 0xff : 0;
                        if (set(previous, p, after - 1) || !set(next, p, after - 1)) {
                            break loop;
                        }
                        p = after;
                        continue;
                    }
                    if (digit(at(p + 1))) {
                        s = backReference(s, at(p + 1));
                        if (s == FAILED) {
                            break loop;
                        }
                        p += 2;
                        continue;
                    }
                    break;
                case '$':
                    if (p + 1 == end) {
                        result = s == text.length ? s : FAILED;
                        break loop;
                    }
                    break;
                default:
                    break;
            }
            int after = classEnd(p);
            boolean one = s < text.length && single(text[s] & 0xff, p, after);
            switch (at(after)) {
                case '?':
                    if (one) {
                        result = matchHere(s + 1, after + 1);
                        if (result != FAILED) {
                            break loop;
                        }
                    }
                    p = after + 1;
                    continue;
                case '*':
                    result = longest(s, p, after);
                    break loop;
                case '+':
                    result = one ? longest(s + 1, p, after) : FAILED;
                    break loop;
                case '-':
                    result = shortest(s, p, after);
                    break loop;
                default:
                    if (!one) {
                        break loop;
                    }
                    s++;
                    p = after;
            }
        }
        levels--;
        return result;
    }

    private int longest(int s, int p, int after) {
        int count = 0;
        while (s + count < text.length && single(text[s + count] & 0xff, p, after)) {
            count++;
        }
        scanned(count);
        for (; count >= 0; count--) {
            int result = matchHere(s + count, after + 1);
            if (result != FAILED) {
                return result;
            }
        }
        return FAILED;
    }

    private void scanned(int bytes) {
        budget.step(budget.isFixed() ? bytes : bytes >> 2);
    }

    private int shortest(int start, int p, int after) {
        int s = start;
        while (true) {
            int result = matchHere(s, after + 1);
            if (result != FAILED) {
                return result;
            }
            if (s >= text.length || !single(text[s] & 0xff, p, after)) {
                return FAILED;
            }
            s++;
        }
    }

    private int capture(int s, int p, int kind) {
        if (captures >= MAX_CAPTURES) {
            throw error("too many captures");
        }
        starts[captures] = s;
        lengths[captures++] = kind;
        int result = matchHere(s, p);
        if (result == FAILED) {
            captures--;
        }
        return result;
    }

    private int endCapture(int s, int p) {
        int open = captures - 1;
        while (open >= 0 && lengths[open] != UNFINISHED) {
            open--;
        }
        if (open < 0) {
            throw error("invalid pattern capture");
        }
        lengths[open] = s - starts[open];
        int result = matchHere(s, p);
        if (result == FAILED) {
            lengths[open] = UNFINISHED;
        }
        return result;
    }

    private int balance(int start, int p) {
        if (p + 1 >= end) {
            throw error("unbalanced pattern");
        }
        if (start >= text.length || text[start] != pattern[p]) {
            return FAILED;
        }
        int open = 1;
        for (int s = start + 1; s < text.length; s++) {
            if (text[s] == pattern[p + 1]) {
                if (--open == 0) {
                    scanned(s - start);
                    return s + 1;
                }
            } else if (text[s] == pattern[p]) {
                open++;
            }
        }
        scanned(text.length - start);
        return FAILED;
    }

    private int backReference(int s, int digit) {
        int number = digit - '1';
        if (number < 0 || number >= captures || lengths[number] == UNFINISHED) {
            throw error("invalid capture index");
        }
        int length = lengths[number];
        budget.step(Math.max(0, length) >> 3);
        if (length < 0 || text.length - s < length) {
            return FAILED;
        }
        int from = starts[number];
        return Arrays.equals(text, from, from + length, text, s, s + length) ? s + length : FAILED;
    }

    // Classes of bytes

    private int classEnd(int start) {
        int p = start;
        int c = at(p++);
        if (c == '%') {
            if (p >= end) {
                throw error("malformed pattern (ends with '%')");
            }
            return p + 1;
        }
        if (c == '[') {
            if (at(p) == '^') {
                p++;
            }
            do {
                if (p >= end) {
                    throw error("malformed pattern (missing ']')");
                }
                if (pattern[p++] == '%' && p < end) {
                    p++;
                }
            } while (at(p) != ']' || p >= end);
            budget.step(p - start >> 2);
            return p + 1;
        }
        return p;
    }

    private boolean single(int c, int p, int after) {
        return switch (pattern[p]) {
            case '.' -> true;
            case '%' -> inClass(c, pattern[p + 1]);
            case '[' -> set(c, p, after - 1);
            default -> (pattern[p] & 0xff) == c;
        };
    }

    private boolean set(int c, int start, int last) {
        int p = start + 1;
        boolean found = true;
        if (pattern[p] == '^') {
            found = false;
            p++;
        }
        budget.step(last - p >> 3);
        for (; p < last; p++) {
            if (pattern[p] == '%') {
                p++;
                if (inClass(c, pattern[p])) {
                    return found;
                }
            } else if (pattern[p + 1] == '-' && p + 2 < last) {
                if ((pattern[p] & 0xff) <= c && c <= (pattern[p + 2] & 0xff)) {
                    return found;
                }
                p += 2;
            } else if ((pattern[p] & 0xff) == c) {
                return found;
            }
        }
        return !found;
    }

    private static boolean inClass(int c, byte name) {
        boolean upper = c >= 'A' && c <= 'Z';
        boolean lower = c >= 'a' && c <= 'z';
        boolean member;
        switch (name | 0x20) {
            case 'a' -> member = upper || lower;
            case 'c' -> member = c < 32 || c == 127;
            case 'd' -> member = digit(c);
            case 'l' -> member = lower;
            case 'p' -> member = c > 32 && c < 127 && !upper && !lower && !digit(c);
            case 's' -> member = c == ' ' || (c >= 9 && c <= 13);
            case 'u' -> member = upper;
            case 'w' -> member = upper || lower || digit(c);
            case 'x' -> member = digit(c) || ((c | 0x20) >= 'a' && (c | 0x20) <= 'f');
            case 'z' -> member = c == 0;
            default -> {
                return (name & 0xff) == c;
            }
        }
        // A capital letter names the complement. No sign or digit differs from one of these letters in this bit only.
        return member == ((name & 0x20) != 0);
    }

    private static boolean digit(int c) {
        return c >= '0' && c <= '9';
    }

    // Captures

    /** Returns the captures of the last match, or the whole match if there are none. */
    @Nullable
    Object[] values(int from, int to) {
        @Nullable Object[] values = new Object[captures == 0 ? 1 : captures];
        call.inUse = values;
        for (int i = 0; i < values.length; i++) {
            values[i] = value(i, from, to);
        }
        return values;
    }

    /** Returns the captures of the last match after these values. */
    @Nullable
    Object[] valuesAfter(Object first, Object second) {
        @Nullable Object[] values = new Object[captures + 2];
        call.inUse = values;
        values[0] = first;
        values[1] = second;
        for (int i = 0; i < captures; i++) {
            values[i + 2] = value(i, 0, 0);
        }
        return values;
    }

    /** Returns a capture, beginning with 0. Without captures, 0 is the whole match. */
    Object value(int number, int from, int to) {
        if (number >= captures) {
            if (number != 0) {
                throw error("invalid capture index");
            }
            return part(from, to - from);
        }
        int length = lengths[number];
        if (length == UNFINISHED) {
            throw error("unfinished capture");
        }
        return length == POSITION ? (Object) (double) (starts[number] + 1) : part(starts[number], length);
    }

    /** Adds a part of the text. */
    void copy(Bytes target, int from, int to) {
        target.add(text, from, to - from);
    }

    private LuaString part(int from, int length) {
        return call.run.part(text, from, from + length);
    }
}
