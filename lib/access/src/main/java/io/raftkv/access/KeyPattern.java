package io.raftkv.access;

/**
 * A pattern for keys, with what a user may do with them.
 *
 * @param rights a combination of {@link #READ} and {@link #WRITE}
 */
record KeyPattern(TextPattern pattern, int rights) {
    static final int READ = 1;
    static final int WRITE = 2;
    static final int ALL = READ | WRITE;

    /** Returns whether the pattern allows what a command does with a key. */
    boolean allows(byte[] key, int needed) {
        return (rights & needed) == needed && pattern.matches(key);
    }

    /** Returns the rule of this pattern. {@code ~*} would replace all patterns instead of adding one. */
    @Override
    public String toString() {
        String text = pattern.toString();
        String all = text.equals("*") ? "%RW~" : "~";
        return (rights == ALL ? all : rights == READ ? "%R~" : "%W~") + text;
    }
}
