package io.raftkv.kvserver.command;

import java.nio.charset.StandardCharsets;

/** Integers as Redis reads them from text: no sign but one minus, no blanks, no leading zeros, 64 bits. */
public final class Decimal {
    /** Longer texts are no integers. */
    public static final int MAX_DIGITS = 20;

    private Decimal() {}

    /** Whether a text is such an integer. */
    public static boolean isInteger(byte[] text) {
        if (text.length == 0 || text.length > MAX_DIGITS) {
            return false;
        }
        int at = text[0] == '-' ? 1 : 0;
        if (at == text.length || text[at] == '0' && text.length > 1) {
            return false;
        }
        long negative = 0; // The negative range is the larger one.
        for (; at < text.length; at++) {
            int digit = text[at] - '0';
            if (digit < 0 || digit > 9 || negative < (Long.MIN_VALUE + digit) / 10) {
                return false;
            }
            negative = negative * 10 - digit;
        }
        return text[0] == '-' || negative != Long.MIN_VALUE;
    }

    /** The value of a text for which {@link #isInteger} holds. */
    public static long valueOf(byte[] text) {
        boolean minus = text[0] == '-';
        long negative = 0;
        for (int at = minus ? 1 : 0; at < text.length; at++) {
            negative = negative * 10 - (text[at] - '0');
        }
        return minus ? negative : -negative;
    }

    public static byte[] bytesOf(long value) {
        return Long.toString(value).getBytes(StandardCharsets.ISO_8859_1);
    }

    public static long parse(byte[] text) throws CommandException {
        return parse(text, Errors.NOT_AN_INTEGER);
    }

    public static long parse(byte[] text, String error) throws CommandException {
        if (!isInteger(text)) {
            throw new CommandException(error);
        }
        return valueOf(text);
    }

    /** @throws CommandException with {@code error} if the text is no integer, or an integer below {@code least} */
    public static long atLeast(long least, byte[] text, String error) throws CommandException {
        long value = parse(text, error);
        if (value < least) {
            throw new CommandException(error);
        }
        return value;
    }

    /** @throws CommandException if the sum has more than 64 bits */
    public static long add(long before, long difference) throws CommandException {
        long after = before + difference;
        if (((before ^ after) & (difference ^ after)) < 0) {
            throw new CommandException("ERR increment or decrement would overflow");
        }
        return after;
    }
}
