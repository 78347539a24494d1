package io.raftkv.transfer.text;

import io.raftkv.resp.RespValue;
import java.io.PrintStream;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.List;

/**
 * Prints replies as redis-cli does on a terminal, except that a reply with a single text has no quotes: {@code GET} prints just
 * the value.
 *
 * <p>Threads: confined.
 */
public final class ReplyText {
    private final PrintStream out;
    private final boolean terminal;

    /** @param terminal whether to escape bytes that are not text; otherwise they are written unchanged */
    public ReplyText(PrintStream out, boolean terminal) {
        this.out = out;
        this.terminal = terminal;
    }

    /** Prints a reply and a line end. */
    public void print(RespValue reply) {
        if (reply instanceof RespValue.Bulk bulk) {
            printBytes(bulk.bytes());
        } else {
            out.println(nested(reply, ""));
        }
    }

    /** Prints bytes and a line end. */
    public void printBytes(byte[] bytes) {
        if (terminal && !isText(bytes)) {
            out.println(quoted(bytes));
        } else {
            out.write(bytes, 0, bytes.length);
            out.println();
        }
    }

    private static String nested(RespValue value, String indent) {
        if (value instanceof RespValue.Simple simple) {
            return simple.text();
        } else if (value instanceof RespValue.Bulk bulk) {
            return quoted(bulk.bytes());
        } else if (value instanceof RespValue.Int number) {
            return "(integer) " + number.value();
        } else if (value instanceof RespValue.Null) {
            return "(nil)";
        } else if (value instanceof RespValue.Error error) {
            return "(error) " + error.message();
        } else if (value instanceof RespValue.Bool bool) {
            return bool.value() ? "(true)" : "(false)";
        } else if (value instanceof RespValue.DoubleValue number) {
            return "(double) " + number.value();
        } else if (value instanceof RespValue.MapValue map) {
            return list(map.keysAndValues(), 2, indent, "# ", "(empty hash)");
        } else if (value instanceof RespValue.Array || value instanceof RespValue.Push) {
            return list(value.asList(), 1, indent, ") ", "(empty array)");
        } else if (value instanceof RespValue.SetValue set) {
            return list(set.items(), 1, indent, "~ ", "(empty set)");
        }
        return value.asText();
    }

    /** Formats numbered items. Each item consists of {@code size} values. */
    private static String list(List<RespValue> values, int size, String indent, String mark, String empty) {
        if (values.isEmpty()) {
            return empty;
        }
        int width = Integer.toString(values.size() / size).length();
        String deeper = indent + " ".repeat(width + mark.length());
        StringBuilder text = new StringBuilder();
        for (int i = 0; i < values.size(); i++) {
            String number = String.format("%" + width + "d", i / size + 1) + mark;
            text.append(i % size > 0 ? " => " : i == 0 ? number : "\n" + indent + number)
                    .append(nested(values.get(i), deeper));
        }
        return text.toString();
    }

    /** Returns the bytes in double quotes, with escapes. {@link ArgumentSplitter} reads the same bytes back. */
    public static String quoted(byte[] bytes) {
        if (isText(bytes)) {
            String text = new String(bytes, StandardCharsets.UTF_8);
            return "\""
                    + text.replace("\\", "\\\\")
                            .replace("\"", "\\\"")
                            .replace("\n", "\\n")
                            .replace("\r", "\\r")
                            .replace("\t", "\\t")
                    + "\"";
        }
        StringBuilder text = new StringBuilder("\"");
        for (byte b : bytes) {
            if (b == '"' || b == '\\') {
                text.append('\\').append((char) b);
            } else if (b >= ' ' && b < 127) {
                text.append((char) b);
            } else {
                text.append(String.format("\\x%02x", b & 0xFF));
            }
        }
        return text.append('"').toString();
    }

    /** Returns whether the bytes are UTF-8 without control characters other than tabs and line ends. */
    static boolean isText(byte[] bytes) {
        try {
            return StandardCharsets.UTF_8
                    .newDecoder()
                    .decode(ByteBuffer.wrap(bytes))
                    .chars()
                    .noneMatch(c -> Character.isISOControl(c) && c != '\n' && c != '\r' && c != '\t');
        } catch (CharacterCodingException e) {
            return false;
        }
    }
}
