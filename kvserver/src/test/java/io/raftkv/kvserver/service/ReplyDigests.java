package io.raftkv.kvserver.service;

import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.util.Set;

/**
 * Reads replies of RESP2, and shortens each to a text. The texts are equal if the replies are, as far as the marks of {@code
 * large-commands.txt} demand it. Unlike {@link RawReply}, it needs no memory and little time for a large reply.
 */
final class ReplyDigests {
    private static final int TIME_DIGITS = 13;

    private final InputStream in;
    private final byte[] buffer = new byte[64 << 10];
    private int at;
    private int end;

    /** The last line that was read, without its type. */
    private final StringBuilder line = new StringBuilder();

    /** @param ignored the index of a number in a row, or -1 */
    private record Rules(boolean hasOrder, int groupSize, boolean isRandom, boolean hasTimes, int ignored) {
        static Rules of(Set<String> marks) {
            return new Rules(
                    !marks.contains("pairs") && !marks.contains("unordered"),
                    marks.contains("pairs") ? 2 : 1,
                    marks.contains("random"),
                    marks.contains("times"),
                    marks.stream()
                            .filter(mark -> mark.startsWith("ignored="))
                            .mapToInt(mark -> Integer.parseInt(mark.replace("ignored=", "")))
                            .findAny()
                            .orElse(-1));
        }
    }

    ReplyDigests(InputStream in) {
        this.in = in;
    }

    /** Waits for the first byte of a reply, and returns it. */
    char peek() throws IOException {
        if (at == end) {
            at = 0;
            end = in.read(buffer);
            if (end < 0) {
                throw new EOFException("the server has closed the connection");
            }
        }
        return (char) buffer[at];
    }

    private char next() throws IOException {
        char next = peek();
        at++;
        return next;
    }

    /** Reads a line, and returns its type. */
    char readLine() throws IOException {
        char type = next();
        line.setLength(0);
        for (char c = next(); c != '\r'; c = next()) {
            line.append(c);
        }
        next();
        return type;
    }

    /** Reads a reply. The digest of an error is the error, which begins with a minus. */
    String read(Set<String> marks) throws IOException {
        Rules rules = Rules.of(marks);
        char type = readLine();
        String first = type + (rules.isRandom && type != '*' && type != '-' ? "" : line.toString());
        long hash = rest(type, rules, false);
        return type == '-' ? first : marks.contains("any") ? "any" : first + " #" + Long.toHexString(hash);
    }

    /** Reads what follows the first line of a value, and returns a hash of the value. */
    private long rest(char type, Rules rules, boolean isIgnored) throws IOException {
        long hash = 0;
        if (type == '*') {
            return items(Integer.parseInt(line, 0, line.length(), 10), rules);
        } else if (type == '$' && line.charAt(0) != '-') {
            for (int left = Integer.parseInt(line, 0, line.length(), 10) + 2; left > 0; left--) {
                hash = hash * 257 + next();
            }
        } else if (type != ':' || !(isIgnored || rules.hasTimes && line.length() >= TIME_DIGITS)) {
            hash = line.toString().hashCode();
        }
        return mix(type, rules.isRandom ? 0 : hash);
    }

    private long items(int count, Rules rules) throws IOException {
        long hash = count;
        long group = 0;
        for (int i = 0; i < count; i++) {
            group = mix(group, rest(readLine(), rules, i == rules.ignored));
            if ((i + 1) % rules.groupSize == 0) {
                hash = rules.hasOrder ? mix(hash, group) : hash + group;
                group = 0;
            }
        }
        return hash + group;
    }

    private static long mix(long hash, long more) {
        long mixed = (hash * 31 + more + 1) * 0x9E3779B97F4A7C15L;
        return mixed ^ mixed >>> 29;
    }
}
