package io.raftkv.transfer.text;

import java.io.ByteArrayOutputStream;
import java.util.ArrayList;
import java.util.List;

/**
 * Splits a line into arguments as redis-cli does. Double quotes allow the escapes {@code \n \r \t \b \a \xHH} of C, and a
 * backslash before any other character. Single quotes allow only {@code \'}. A quote counts only at the start of an argument, so
 * {@code it's} is one argument. Arguments are bytes, as keys and values are.
 *
 * <p>Threads: confined to one call.
 */
public final class ArgumentSplitter {
    private final byte[] line;
    private final boolean quotesAnywhere;
    private int at;

    private ArgumentSplitter(byte[] line, boolean quotesAnywhere) {
        this.quotesAnywhere = quotesAnywhere;
        this.line = line;
    }

    /**
     * Returns the arguments of a line.
     *
     * @throws UnclosedQuote if the line ends within quotes; on a terminal the next line may close them
     * @throws IllegalArgumentException if a closing quote is not followed by a blank
     */
    public static List<byte[]> split(byte[] line) {
        return new ArgumentSplitter(line, false).all();
    }

    /** Like {@link #split}, as Redis reads its configuration: quotes may begin within an argument, as in {@code >"a password"}. */
    public static List<byte[]> splitDirective(byte[] line) {
        return new ArgumentSplitter(line, true).all();
    }

    private List<byte[]> all() {
        List<byte[]> words = new ArrayList<>();
        while (true) {
            while (at < line.length && blank(line[at])) {
                at++;
            }
            if (at == line.length) {
                return words;
            }
            words.add(word());
        }
    }

    private byte[] word() {
        ByteArrayOutputStream word = new ByteArrayOutputStream();
        for (; at < line.length && !blank(line[at]); at++) {
            if ((line[at] == '"' || line[at] == '\'') && (quotesAnywhere || word.size() == 0)) {
                return quoted(line[at], word);
            }
            word.write(line[at]);
        }
        return word.toByteArray();
    }

    private byte[] quoted(byte quote, ByteArrayOutputStream word) {
        for (at++; at < line.length; at++) {
            byte b = line[at];
            if (b == quote) {
                at++;
                if (at < line.length && !blank(line[at])) {
                    throw new IllegalArgumentException("a closing quote must be followed by a blank; write \\"
                            + (char) quote + " for a quote inside the quotes");
                }
                return word.toByteArray();
            }
            if (b == '\\' && at + 1 < line.length && (quote == '"' || line[at + 1] == '\'')) {
                at++;
                word.write(quote == '"' ? escaped() : line[at]);
            } else {
                word.write(b);
            }
        }
        throw new UnclosedQuote((char) quote);
    }

    private int escaped() {
        if (line[at] == 'x' && at + 2 < line.length) {
            int high = Character.digit(line[at + 1], 16);
            int low = Character.digit(line[at + 2], 16);
            if (high >= 0 && low >= 0) {
                at += 2;
                return high << 4 | low;
            }
        }
        return switch (line[at]) {
            case 'n' -> '\n';
            case 'r' -> '\r';
            case 't' -> '\t';
            case 'b' -> '\b';
            case 'a' -> 7;
            default -> line[at];
        };
    }

    private static boolean blank(byte b) {
        return b == ' ' || b == '\t' || b == '\n' || b == '\r';
    }

    /** Reports a quote that is not closed. */
    public static final class UnclosedQuote extends IllegalArgumentException {
        private static final long serialVersionUID = 1L;

        UnclosedQuote(char quote) {
            super("the quote " + quote + " is not closed");
        }
    }
}
