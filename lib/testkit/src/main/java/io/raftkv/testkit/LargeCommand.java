package io.raftkv.testkit;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.IntFunction;
import java.util.function.IntToLongFunction;
import java.util.function.UnaryOperator;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * A line of {@code large-commands.txt}, whose first lines explain its form.
 *
 * @param text the line without its marks
 * @param size the {@code n} of the file
 */
public record LargeCommand(String text, Set<String> marks, int size) {
    private static final Pattern WORD = Pattern.compile("\"[^\"]*\"|[()]|[^ ()]+");
    private static final Pattern LAST_OPERATION = Pattern.compile("(.+)([-+*/%])(\\w+)");
    private static final Pattern NUMBER = Pattern.compile("(.*)<(.+)>(.*)");

    /** Returns the blocks of a file. */
    public static List<List<LargeCommand>> parseAll(String file, int size) {
        return Stream.of(file.replaceAll("(?m)^#.*\n", "").strip().split("\n\n+"))
                .map(block -> block.lines().map(line -> parse(line, size)).toList())
                .toList();
    }

    private static LargeCommand parse(String line, int size) {
        String[] halves = line.split(" ~~ ", 2);
        return new LargeCommand(halves[0], halves.length == 1 ? Set.of() : Set.of(halves[1].split(" ")), size);
    }

    /** Returns the {@code m} of the file. */
    public int repetitions() {
        return size / 10;
    }

    public String name() {
        return text.replaceAll(" .*", "").toLowerCase(Locale.ROOT);
    }

    /**
     * Returns the command, or several that share the repeated arguments.
     *
     * @param repetitions of the arguments in parentheses
     * @param perCommand the most repetitions in one command
     * @param dump returns the dump of a key
     */
    public List<byte[][]> expand(int repetitions, int perCommand, UnaryOperator<String> dump) {
        List<String> tokens =
                WORD.matcher(text).results().map(MatchResult::group).toList();
        List<IntFunction<String>> words =
                tokens.stream().map(token -> word(token, dump)).toList();
        int open = tokens.indexOf("(");
        int close = tokens.indexOf(")");
        if (open < 0) {
            return List.<byte[][]>of(arguments(words, 0, 1).toArray(byte[][]::new));
        }
        List<byte[][]> commands = new ArrayList<>();
        for (int from = 0; from < repetitions; from += perCommand) {
            int count = Math.min(perCommand, repetitions - from);
            List<byte[]> args = arguments(words.subList(0, open), 0, 1);
            if (tokens.get(open - 1).equals("%")) {
                args.set(open - 1, Integer.toString(count).getBytes(StandardCharsets.ISO_8859_1));
            }
            args.addAll(arguments(words.subList(open + 1, close), from, from + count));
            args.addAll(arguments(words.subList(close + 1, words.size()), 0, 1));
            commands.add(args.toArray(byte[][]::new));
        }
        return commands;
    }

    private static List<byte[]> arguments(List<IntFunction<String>> words, int from, int to) {
        List<byte[]> args = new ArrayList<>();
        for (int i = from; i < to; i++) {
            for (IntFunction<String> word : words) {
                args.add(word.apply(i).getBytes(StandardCharsets.ISO_8859_1));
            }
        }
        return args;
    }

    private IntFunction<String> word(String token, UnaryOperator<String> dump) {
        String word = token.replace("@", "{1}");
        Matcher number = NUMBER.matcher(word);
        if (word.startsWith("\"")) {
            return i -> word.substring(1, word.length() - 1).replace("\\n", "\n");
        } else if (word.startsWith("dump:")) {
            return i -> dump.apply(word.substring("dump:".length()));
        } else if (!number.matches()) {
            return i -> word;
        }
        String before = number.group(1);
        IntToLongFunction value = number(number.group(2));
        String after = number.group(3);
        return before.endsWith("^")
                ? i -> before.substring(0, before.length() - 1).repeat((int) value.applyAsLong(i))
                : i -> before + value.applyAsLong(i) + after;
    }

    private IntToLongFunction number(String formula) {
        Matcher operation = LAST_OPERATION.matcher(formula);
        if (!operation.matches()) {
            return switch (formula) {
                case "i" -> i -> i;
                case "n" -> i -> size;
                case "m" -> i -> repetitions();
                default -> {
                    long constant = Long.parseLong(formula);
                    yield i -> constant;
                }
            };
        }
        IntToLongFunction left = number(operation.group(1));
        IntToLongFunction right = number(operation.group(3));
        return switch (operation.group(2)) {
            case "+" -> i -> left.applyAsLong(i) + right.applyAsLong(i);
            case "-" -> i -> left.applyAsLong(i) - right.applyAsLong(i);
            case "*" -> i -> left.applyAsLong(i) * right.applyAsLong(i);
            case "/" -> i -> left.applyAsLong(i) / right.applyAsLong(i);
            default -> i -> left.applyAsLong(i) % right.applyAsLong(i);
        };
    }
}
