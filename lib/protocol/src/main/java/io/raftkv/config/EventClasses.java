package io.raftkv.config;

import java.util.stream.Collectors;

/**
 * The classes of keyspace events that a server publishes. The letters are those of {@code notify-keyspace-events} in Redis.
 *
 * <p>Threads: immutable.
 *
 * @param letters each letter once, in the order of {@link #NAMES}; empty if there are no events
 */
public record EventClasses(String letters) {
    public static final EventClasses NONE = new EventClasses("");

    /** The classes that {@code A} stands for. */
    private static final String ALL = "g$lshzxetd";

    private static final String NAMES = ALL + "nKEm";
    private static final String OFF = "off";

    static final String ALLOWED = "allowed: off, or letters of A" + NAMES + " with K or E, as in Redis";

    /**
     * Reads letters in any order.
     *
     * @throws IllegalArgumentException if a letter is no class; the message is that of Redis
     */
    public static EventClasses ofLetters(String text) {
        if (!text.chars().allMatch(letter -> letter == 'A' || NAMES.indexOf(letter) >= 0)) {
            throw new IllegalArgumentException("Invalid event class character. Use 'Ag$lshzxeKEtmdn'.");
        }
        return new EventClasses(NAMES.chars()
                .filter(letter -> text.indexOf(letter) >= 0 || text.indexOf('A') >= 0 && ALL.indexOf(letter) >= 0)
                .mapToObj(Character::toString)
                .collect(Collectors.joining()));
    }

    /** Reads the text of the setting. */
    static EventClasses parse(String text) {
        return text.equals(OFF) ? NONE : ofLetters(text);
    }

    public boolean has(char letter) {
        return letters.indexOf(letter) >= 0;
    }

    /** Returns the letters in the form of Redis, which replaces {@link #ALL} by {@code A}. */
    public String shortForm() {
        return letters.startsWith(ALL) ? "A" + letters.substring(ALL.length()).replace("n", "") : letters;
    }

    @Override
    public String toString() {
        return letters.isEmpty() ? OFF : letters;
    }
}
