package io.raftkv.lua;

import java.util.Arrays;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The library {@code string}.
 *
 * <p>Threads: all.
 */
final class StringLibrary {
    private static final String SPECIALS = "^$*+?.([%-";

    private StringLibrary() {}

    static LuaTable create(LuaGlobals globals) {
        return globals.library()
                .add("byte", StringLibrary::bytes)
                .add("char", StringLibrary::characters)
                .add("dump", call -> {
                    throw call.error("unable to dump given function");
                })
                .add("find", call -> find(call, true))
                .add("format", StringFormat::format)
                .add("gfind", StringLibrary::matches)
                .add("gmatch", StringLibrary::matches)
                .add("gsub", StringLibrary::substitute)
                .add("len", call -> (double) call.string(1).length())
                .add("lower", call -> convert(call, 'A', 'Z'))
                .add("match", call -> find(call, false))
                .add("rep", StringLibrary::repeat)
                .add("reverse", StringLibrary::reverse)
                .add("sub", StringLibrary::sub)
                .add("upper", call -> convert(call, 'a', 'z'))
                .table();
    }

    /** Returns a position from the start. A negative one counts from the end. */
    private static long position(long position, int length) {
        return Math.max(0, position < 0 ? position + length + 1 : position);
    }

    private static Object sub(LuaCall call) {
        LuaString s = call.string(1);
        long from = Math.max(1, position(call.integer(2), s.length()));
        long to = Math.min(s.length(), position(call.integer(3, -1), s.length()));
        return from > to ? LuaString.EMPTY : call.run.part(s.bytes, (int) from - 1, (int) to);
    }

    private static Object bytes(LuaCall call) {
        LuaString s = call.string(1);
        long from = position(call.integer(2, 1), s.length());
        long to = Math.min(s.length(), position(call.integer(3, from), s.length()));
        from = Math.max(1, from);
        if (from > to) {
            return LuaCall.NO_VALUES;
        }
        if (to - from + 1 + call.count() > BaseLibrary.MAX_RESULTS) {
            throw call.error("stack overflow (string slice too long)");
        }
        @Nullable Object[] codes = new Object[(int) (to - from + 1)];
        for (int i = 0; i < codes.length; i++) {
            codes[i] = (double) (s.bytes[(int) from - 1 + i] & 0xff);
        }
        call.run.budget.step(codes.length >> 2);
        return codes;
    }

    private static Object characters(LuaCall call) {
        byte[] bytes = new byte[call.count()];
        for (int i = 0; i < bytes.length; i++) {
            long code = call.integer(i + 1);
            if ((int) code != (code & 0xff)) {
                throw call.badArgument(i + 1, "invalid value");
            }
            bytes[i] = (byte) code;
        }
        return call.run.string(bytes);
    }

    private static Object convert(LuaCall call, char first, char last) {
        byte[] bytes = call.string(1).bytes;
        call.run.budget.string(bytes.length);
        call.run.budget.scan(bytes.length);
        byte[] converted = bytes.clone();
        for (int i = 0; i < converted.length; i++) {
            if (converted[i] >= first && converted[i] <= last) {
                converted[i] ^= 0x20;
            }
        }
        return LuaString.owned(converted);
    }

    private static Object reverse(LuaCall call) {
        byte[] bytes = call.string(1).bytes;
        call.run.budget.string(bytes.length);
        call.run.budget.scan(bytes.length);
        byte[] reversed = new byte[bytes.length];
        for (int i = 0; i < bytes.length; i++) {
            reversed[i] = bytes[bytes.length - 1 - i];
        }
        return LuaString.owned(reversed);
    }

    private static Object repeat(LuaCall call) {
        byte[] bytes = call.string(1).bytes;
        int count = (int) call.integer(2);
        if (count <= 0 || bytes.length == 0) {
            return LuaString.EMPTY;
        }
        long length = (long) bytes.length * count;
        call.run.budget.string(length);
        if (length > Integer.MAX_VALUE - 16) {
            throw call.error("resulting string too large");
        }
        byte[] repeated = new byte[(int) length];
        System.arraycopy(bytes, 0, repeated, 0, bytes.length);
        for (long done = bytes.length; done < length; done *= 2) {
            System.arraycopy(repeated, 0, repeated, (int) done, (int) Math.min(done, length - done));
        }
        return LuaString.owned(repeated);
    }

    // Patterns

    private static @Nullable Object find(LuaCall call, boolean positions) {
        LuaString text = call.string(1);
        LuaString pattern = call.string(2);
        int start = (int) Math.min(text.length(), Math.max(0, position(call.integer(3, 1), text.length()) - 1));
        call.run.budget.step(pattern.length() >> 4);
        call.run.budget.scan(pattern.length());
        if (positions && (Operations.truth(call.get(4)) || plain(pattern.bytes))) {
            int found = indexOf(call.run.budget, text.bytes, pattern.bytes, start);
            return found < 0 ? null : new Object[] {found + 1.0, (double) found + pattern.length()};
        }
        Pattern matcher = new Pattern(call, text, pattern);
        boolean anchored = matcher.anchored();
        for (int s = start; s <= text.length(); s++) {
            int end = matcher.match(s, anchored ? 1 : 0);
            if (end >= 0) {
                return positions ? matcher.valuesAfter(s + 1.0, (double) end) : matcher.values(s, end);
            }
            if (anchored) {
                break;
            }
        }
        return null;
    }

    /** Returns whether a pattern has no special byte before its first zero byte. */
    private static boolean plain(byte[] pattern) {
        for (byte b : pattern) {
            if (b == 0) {
                return true;
            }
            if (SPECIALS.indexOf(b) >= 0) {
                return false;
            }
        }
        return true;
    }

    private static int indexOf(Budget budget, byte[] text, byte[] part, int start) {
        if (part.length == 0) {
            return start;
        }
        int bytesPerStep = budget.isFixed() ? 8 : 128;
        int end = text.length - part.length + 1;
        for (int i = Bytes.indexOf(text, part[0], start, end); i < end; i = Bytes.indexOf(text, part[0], i + 1, end)) {
            int same = Arrays.mismatch(text, i, i + part.length, part, 0, part.length);
            if (same < 0) {
                budget.step((i - start) / bytesPerStep);
                return i;
            }
            budget.step(1 + same / (2 * bytesPerStep));
        }
        budget.step(Math.max(0, text.length - start) / bytesPerStep);
        return -1;
    }

    private static Object matches(LuaCall call) {
        LuaString text = call.string(1);
        LuaString pattern = call.string(2);
        int[] position = {0};
        LuaFunction.Body iterator = next -> {
            Pattern matcher = new Pattern(next, text, pattern);
            for (int s = position[0]; s <= text.length(); s++) {
                int end = matcher.match(s, 0);
                if (end >= 0) {
                    position[0] = end == s ? end + 1 : end;
                    return matcher.values(s, end);
                }
            }
            position[0] = text.length() + 1;
            return null;
        };
        return LuaFunction.capturing(call.run, iterator, text, pattern);
    }

    private static Object substitute(LuaCall call) {
        LuaString text = call.string(1);
        Pattern matcher = new Pattern(call, text, call.string(2));
        Object replacement = call.get(3);
        if (replacement instanceof Double) {
            replacement = call.string(3);
        }
        if (!(replacement instanceof LuaString
                || replacement instanceof LuaTable
                || replacement instanceof LuaFunction)) {
            throw call.badArgument(3, "string/function/table expected");
        }
        long limit = call.integer(4, text.length() + 1L);
        boolean anchored = matcher.anchored();
        Bytes result = new Bytes(call.run.budget);
        int count = 0;
        int s = 0;
        while (count < limit) {
            int end = matcher.match(s, anchored ? 1 : 0);
            if (end >= 0) {
                count++;
                replace(call, result, matcher, replacement, s, end);
            }
            if (end > s) {
                s = end;
            } else if (s < text.length()) {
                result.add(text.bytes[s++]);
            } else {
                break;
            }
            if (anchored) {
                break;
            }
        }
        result.add(text.bytes, s, text.length() - s);
        return new Object[] {result.toLuaString(), (double) count};
    }

    private static void replace(LuaCall call, Bytes result, Pattern matcher, Object replacement, int from, int to) {
        if (replacement instanceof LuaString template) {
            call.run.budget.stepLive(template.length() >> 2);
            expand(result, matcher, template.bytes, from, to);
            return;
        }
        Object value = replacement instanceof LuaTable table
                ? Operations.index(call.run, table, matcher.value(0, from, to), -1)
                : LuaCall.first(call.run.invoke(replacement, matcher.values(from, to)));
        LuaString text = Operations.toText(call.run, value);
        if (text != null) {
            result.add(text);
        } else if (Operations.truth(value)) {
            throw call.error("invalid replacement value (a " + Operations.type(value) + ")");
        } else {
            matcher.copy(result, from, to);
        }
    }

    private static void expand(Bytes result, Pattern matcher, byte[] template, int from, int to) {
        for (int i = 0; i < template.length; i++) {
            if (template[i] != '%') {
                result.add(template[i]);
                continue;
            }
            int c = ++i < template.length ? template[i] : 0;
            if (c == '0') {
                matcher.copy(result, from, to);
            } else if (c >= '1' && c <= '9') {
                result.add(Objects.requireNonNull(Operations.toText(matcher.value(c - '1', from, to))));
            } else {
                result.add(c);
            }
        }
    }
}
