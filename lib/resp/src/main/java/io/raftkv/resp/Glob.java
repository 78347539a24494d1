package io.raftkv.resp;

/**
 * Matches bytes with a pattern of Redis: {@code ?}, {@code *}, {@code [a-z]}, {@code [^a]}, {@code \}.
 *
 * <p>Backtracks to the last star only, so the number of steps is at most the product of both lengths. For long patterns and keys that is
 * still too much for an event loop. Therefore each pattern has a budget of steps for all texts together.
 *
 * <p>Threads: one at a time.
 */
public final class Glob {
    /** Some milliseconds. A usual pattern needs a thousandth of this for a thousand keys. */
    static final int MAX_STEPS = 4_000_000;

    /** The reply to a command whose pattern {@link #isSpent}. */
    public static final RespValue SPENT =
            RespValue.error("ERR the pattern takes too many steps to match; use a shorter one");

    private final byte[] pattern;
    private long steps;

    public Glob(byte[] pattern) {
        this.pattern = pattern.clone();
    }

    /** Creates another pattern of the same command, which shares the budget of {@code before}. */
    public Glob(byte[] pattern, Glob before) {
        this(pattern);
        steps = before.steps;
    }

    /** Returns the steps of all calls of {@link #matches} until now. */
    public long steps() {
        return steps;
    }

    /** Returns whether the budget is exhausted. The last result is then invalid. */
    public boolean isSpent() {
        return steps > MAX_STEPS;
    }

    /** Returns whether the pattern matches all of {@code text}, see {@link #isSpent}. */
    public boolean matches(byte[] text) {
        int p = 0;
        int t = 0;
        int starAt = -1;
        int retryAt = 0;
        while (t < text.length) {
            if (++steps > MAX_STEPS) {
                return false;
            }
            if (p < pattern.length && pattern[p] == '*') {
                starAt = p++;
                retryAt = t;
            } else {
                int next = p < pattern.length ? matchOne(p, text[t]) : -1;
                if (next >= 0) {
                    p = next;
                    t++;
                } else if (starAt >= 0) {
                    p = starAt + 1;
                    t = ++retryAt;
                } else {
                    return false;
                }
            }
        }
        while (p < pattern.length && pattern[p] == '*' && ++steps <= MAX_STEPS) {
            p++;
        }
        return p == pattern.length;
    }

    /** Returns the index behind the element at {@code p} if the element matches {@code c}, otherwise -1. */
    private int matchOne(int p, byte c) {
        return switch (pattern[p]) {
            case '?' -> p + 1;
            case '[' -> matchClass(p + 1, c & 0xff);
            case '\\' -> {
                int literal = p + 1 < pattern.length ? p + 1 : p;
                yield pattern[literal] == c ? literal + 1 : -1;
            }
            default -> pattern[p] == c ? p + 1 : -1;
        };
    }

    private int matchClass(int start, int c) {
        int p = start;
        boolean negated = p < pattern.length && pattern[p] == '^';
        if (negated) {
            p++;
        }
        boolean found = false;
        while (p < pattern.length && pattern[p] != ']' && ++steps <= MAX_STEPS) {
            if (pattern[p] == '\\' && p + 1 < pattern.length) {
                p++;
                found |= (pattern[p] & 0xff) == c;
                p++;
            } else if (p + 2 < pattern.length && pattern[p + 1] == '-') {
                int low = Math.min(pattern[p] & 0xff, pattern[p + 2] & 0xff);
                int high = Math.max(pattern[p] & 0xff, pattern[p + 2] & 0xff);
                found |= low <= c && c <= high;
                p += 3;
            } else {
                found |= (pattern[p] & 0xff) == c;
                p++;
            }
        }
        // A class without a closing bracket ends with the pattern, as in Redis.
        return found == negated ? -1 : Math.min(p + 1, pattern.length);
    }
}
