package io.raftkv.cli.conf;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Reads a command line as {@code redis-server} does: a file, and then options, which count as further lines of it.
 *
 * <p>Threads: any; no state.
 */
public final class ConfArguments {
    /** The value of these may begin with two dashes. Each other option is followed by the next one then. */
    private static final Set<String> PASSWORDS = Set.of("requirepass", "masterauth", "primaryauth");

    private static final Pattern WITH_EQUALS = Pattern.compile("--([\\w.-]+)=(.*)", Pattern.DOTALL);

    private ConfArguments() {}

    /** Returns the directives of the file and of the options, in their order. */
    public static List<Directive> read(List<String> arguments) {
        ConfFile all = new ConfFile();
        Deque<String> rest = new ArrayDeque<>(arguments);
        boolean readsInput = removeDash(rest);
        if (!rest.isEmpty() && !rest.element().startsWith("-")) {
            all.addAll(Path.of(rest.remove()));
        }
        if (readsInput) {
            all.addAll(ConfFile.STANDARD_INPUT);
        }
        while (!rest.isEmpty()) {
            all.add(option(rest));
        }
        return all.directives();
    }

    /** A first or last {@code -} stands for standard input, unless it is the only value of an option. */
    private static boolean removeDash(Deque<String> words) {
        if ("-".equals(words.peekFirst())) {
            return words.remove("-");
        }
        return "-".equals(words.peekLast())
                && !List.copyOf(words).get(words.size() - 2).matches("--[\\w.-]+")
                && words.removeLastOccurrence("-");
    }

    private static Directive option(Deque<String> rest) {
        String word = rest.remove();
        if (!word.startsWith("--")) {
            throw new IllegalArgumentException(
                    "'" + word + "' is no option; options have two dashes, as in --port 6380");
        }
        Matcher withEquals = WITH_EQUALS.matcher(word);
        Directive begun = withEquals.matches()
                ? new Directive(withEquals.group(1), List.of(withEquals.group(2)), null, 0)
                : ConfFile.parse(
                        word.substring(2).getBytes(StandardCharsets.UTF_8), ConfFile.Syntax.REDIS_CONF, null, 0);
        List<String> values = new ArrayList<>(begun.values());
        while (!rest.isEmpty()
                && (!rest.element().startsWith("--") || values.isEmpty() && PASSWORDS.contains(begun.name()))) {
            values.add(rest.remove());
        }
        return new Directive(begun.name(), values, null, 0);
    }
}
