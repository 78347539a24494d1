package io.raftkv.cli.console;

import java.util.Collection;
import java.util.Comparator;
import java.util.Locale;
import org.jline.utils.Levenshtein;

/**
 * Finds the command that is most similar to a mistyped word.
 *
 * <p>Threads: any; no state.
 */
public final class Suggestion {
    private static final int MAX_CHARS = 30;

    private Suggestion() {}

    /** Returns {@code "; did you mean 'NAME'?"} for the most similar name, or an empty text if no name is similar. */
    public static String of(String word, Collection<String> names) {
        String typed = word.toLowerCase(Locale.ROOT);
        // With two mistakes, a short word is similar to every other short word.
        int allowed = typed.length() < 4 ? 1 : 2;
        if (typed.length() > MAX_CHARS) {
            return "";
        }
        return names.stream()
                .filter(name -> Levenshtein.distance(typed, name.toLowerCase(Locale.ROOT)) <= allowed)
                .min(Comparator.comparingInt(name -> Levenshtein.distance(typed, name.toLowerCase(Locale.ROOT))))
                .map(name -> "; did you mean '" + name + "'?")
                .orElse("");
    }
}
