package io.raftkv.kvserver.service;

import io.raftkv.protocol.KvCommands;
import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Generates commands from a text whose first lines explain its form: {@code redis-commands.txt}. */
final class CommandGrammar {
    private static final Pattern TOKEN = Pattern.compile(
            "(?:%\\d+)?\"(?:[^\"\\\\]|\\\\.)*\"|<[a-z0-9-]+>|\\.\\.\\.|[\\[\\]()|]|(?:(?!\\.\\.\\.)[^\\s\\[\\]()|\"])+");
    private static final Pattern RANGE = Pattern.compile("(-?\\d+(?:\\.\\d+)?)\\.\\.(-?\\d+(?:\\.\\d+)?)");
    private static final Pattern CLASS_LINE = Pattern.compile("<([a-z0-9-]+)> = (.*)");
    private static final int MAX_REPETITIONS = 3;
    private static final int MAX_KINDS = 8;

    /** Adds arguments to a command. */
    interface Part {
        void add(Random random, List<byte[]> args);
    }

    /** Optional parts that are neighbours appear in any order. */
    private record Optional(Part part) implements Part {
        @Override
        public void add(Random random, List<byte[]> args) {
            if (random.nextInt(3) == 0) {
                part.add(random, args);
            }
        }
    }

    /**
     * A line of the grammar.
     *
     * @param marks say how replies are compared, see {@code redis-commands.txt}
     */
    record Form(String name, Part part, Map<String, String> marks) {
        boolean is(String mark) {
            return marks.containsKey(mark);
        }
    }

    /** A command and the line that it was made from. */
    record Generated(Form form, byte[][] args) {
        /** Returns the command as redis-cli reads it. */
        @Override
        public String toString() {
            List<String> words = new ArrayList<>();
            for (byte[] arg : args) {
                String text = new String(arg, StandardCharsets.ISO_8859_1);
                words.add(text.matches("[!#-&(-~]+") ? text : quote(text));
            }
            return String.join(" ", words);
        }
    }

    private final Map<String, Part> classes = new HashMap<>();
    private final Map<String, List<Form>> forms = new LinkedHashMap<>();

    CommandGrammar(String text) {
        for (String line : text.split("\n", -1)) {
            Matcher definition = CLASS_LINE.matcher(line);
            if (definition.matches()) {
                classes.put(definition.group(1), parse(definition.group(2)));
            } else if (!line.isBlank() && !line.startsWith("#")) {
                String[] halves = line.split(" ~ ", 2);
                Map<String, String> marks = new HashMap<>();
                if (halves.length > 1) {
                    for (String mark : halves[1].split(" ", -1)) {
                        marks.put(mark.replaceAll("=.*", ""), mark.replaceAll(".*=", ""));
                    }
                }
                String name = halves[0].replaceAll(" .*", "");
                forms.computeIfAbsent(name, key -> new ArrayList<>()).add(new Form(name, parse(halves[0]), marks));
            }
        }
    }

    /** Returns the lines of each command by its name, in upper case. */
    Map<String, List<Form>> forms() {
        return forms;
    }

    /**
     * Returns the lines of a few commands, so that these act on each other.
     *
     * @param forms the lines of each command, see {@link #forms}
     * @param common the lines of which most are added
     */
    static List<Form> mix(Map<String, List<Form>> forms, List<Form> common, Random random) {
        List<Form> mixed = new ArrayList<>(common);
        mixed.removeIf(form -> random.nextInt(3) == 0);
        List<List<Form>> all = List.copyOf(forms.values());
        for (int i = random.nextInt(MAX_KINDS); i >= 0; i--) {
            for (Form form : all.get(random.nextInt(all.size()))) {
                mixed.add(form);
                for (String name : form.marks().getOrDefault("with", "").split(",", 0)) {
                    mixed.addAll(forms.getOrDefault(name, List.of()));
                }
            }
        }
        return mixed;
    }

    /** Returns a command, with a mistake in some of them. */
    Generated command(Form form, Random random) {
        List<byte[]> args = new ArrayList<>();
        form.part.add(random, args);
        if (random.nextInt(8) == 0 && !form.is("exact")) {
            List<byte[]> spoiled = new ArrayList<>(args);
            spoil(spoiled, random);
            args = expiresSoon(spoiled) ? args : spoiled;
        }
        return new Generated(form, args.toArray(new byte[0][]));
    }

    /** Returns a command without mistakes on a key, which is its first one. */
    static Generated command(Form form, byte[] key) {
        List<byte[]> args = new ArrayList<>();
        form.part.add(new Random(0), args);
        args.set(KvCommands.get(form.name()).firstKey(), key);
        return new Generated(form, args.toArray(new byte[0][]));
    }

    /** Makes a usual mistake: too few or too many arguments, a wrong one, a misspelled one, or a wrong order. */
    private void spoil(List<byte[]> args, Random random) {
        int at = args.size() == 1 ? 1 : 1 + random.nextInt(args.size() - 1);
        int mistake = random.nextInt(5);
        if (mistake == 0 || at == args.size()) {
            part("junk").add(random, args);
        } else if (mistake == 1) {
            args.remove(at);
        } else if (mistake == 2) {
            List<byte[]> junk = new ArrayList<>();
            part("junk").add(random, junk);
            args.set(at, junk.get(0));
        } else if (mistake == 3) {
            String old = new String(args.get(at), StandardCharsets.ISO_8859_1);
            // Without its blank, "1 " would be a small number.
            boolean isLonger = random.nextBoolean() || old.equals("1 ");
            args.set(at, bytes(isLonger ? old + "s" : old.replaceFirst("(?s).$", "")));
        } else {
            int other = 1 + random.nextInt(args.size() - 1);
            if (!isSmallNumber(args.get(at)) && !isSmallNumber(args.get(other))) {
                Collections.swap(args, at, other);
            }
        }
    }

    /** Such a number must not become a time in ms: the key would expire during the sequence, and not on both servers at once. */
    private static boolean isSmallNumber(byte[] arg) {
        return arg.length > 0 && arg.length < 4 && Character.isDigit(arg[arg.length - 1]);
    }

    /** A mistake can also put PX before such a number. */
    private static boolean expiresSoon(List<byte[]> args) {
        return args.stream()
                .map(arg -> new String(arg, StandardCharsets.ISO_8859_1))
                .collect(Collectors.joining(" "))
                .matches("(?is).* PX [1-9]\\d{0,2}( .*)?");
    }

    private Part part(String name) {
        Part part = classes.get(name);
        if (part == null) {
            throw new IllegalArgumentException("the grammar has no line <" + name + "> = …");
        }
        return part;
    }

    private Part parse(String text) {
        ArrayDeque<String> tokens = new ArrayDeque<>();
        Matcher matcher = TOKEN.matcher(text);
        while (matcher.find()) {
            tokens.add(matcher.group());
        }
        Part part = choice(tokens);
        if (!tokens.isEmpty()) {
            throw new IllegalArgumentException("'" + tokens.peek() + "' is too much in: " + text);
        }
        return part;
    }

    private Part choice(ArrayDeque<String> tokens) {
        List<Part> choices = new ArrayList<>(List.of(sequence(tokens)));
        while ("|".equals(tokens.peek())) {
            tokens.remove();
            choices.add(sequence(tokens));
        }
        return choices.size() == 1
                ? choices.get(0)
                : (random, args) -> choices.get(random.nextInt(choices.size())).add(random, args);
    }

    private Part sequence(ArrayDeque<String> tokens) {
        List<Part> parts = new ArrayList<>();
        while (!tokens.isEmpty() && !"])|".contains(tokens.peek())) {
            Part part = element(tokens);
            if ("...".equals(tokens.peek())) {
                tokens.remove();
                parts.add(repeated(part));
            } else {
                parts.add(part);
            }
        }
        return (random, args) -> {
            for (int i = 0; i < parts.size(); i++) {
                int end = i;
                while (end < parts.size() && parts.get(end) instanceof Optional) {
                    end++;
                }
                List<Part> next = new ArrayList<>(parts.subList(i, Math.max(end, i + 1)));
                Collections.shuffle(next, random);
                next.forEach(part -> part.add(random, args));
                i += next.size() - 1;
            }
        };
    }

    private static Part repeated(Part part) {
        return (random, args) -> {
            for (int i = random.nextInt(MAX_REPETITIONS + 1); i >= 0; i--) {
                part.add(random, args);
            }
        };
    }

    private Part element(ArrayDeque<String> tokens) {
        String token = tokens.remove();
        if (token.equals("[") || token.equals("(")) {
            Part inner = choice(tokens);
            String end = tokens.poll();
            if (!(token.equals("[") ? "]" : ")").equals(end)) {
                throw new IllegalArgumentException("a '" + token + "' ends with " + end);
            }
            return token.equals("[") ? new Optional(inner) : inner;
        } else if (token.startsWith("<")) {
            String name = token.substring(1, token.length() - 1);
            return (random, args) -> part(name).add(random, args);
        }
        Matcher range = RANGE.matcher(token);
        if (range.matches()) {
            BigDecimal from = new BigDecimal(range.group(1));
            long steps = new BigDecimal(range.group(2))
                    .subtract(from)
                    .unscaledValue()
                    .longValueExact();
            return (random, args) -> args.add(
                    bytes(from.add(BigDecimal.valueOf((long) (random.nextDouble() * (steps + 1)), from.scale()))
                            .toPlainString()));
        } else if (token.startsWith("%")) {
            int quote = token.indexOf('"');
            return randomText(unquote(token.substring(quote)), Integer.parseInt(token.substring(1, quote)));
        }
        byte[] word = bytes(token.startsWith("\"") ? unquote(token) : token);
        byte[] inLowerCase = token.matches("[A-Z_]{2,}") ? bytes(token.toLowerCase(Locale.ROOT)) : word;
        return (random, args) -> args.add(random.nextInt(8) == 0 ? inLowerCase : word);
    }

    private static Part randomText(String characters, int most) {
        return (random, args) -> {
            byte[] text = new byte[random.nextInt(most + 1)];
            for (int i = 0; i < text.length; i++) {
                text[i] = (byte) characters.charAt(random.nextInt(characters.length()));
            }
            args.add(text);
        };
    }

    static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.ISO_8859_1);
    }

    /** Puts quotes around a text, as redis-cli reads and writes them. */
    static String quote(String text) {
        StringBuilder quoted = new StringBuilder("\"");
        for (char c : text.toCharArray()) {
            if (c == '"' || c == '\\') {
                quoted.append('\\').append(c);
            } else {
                quoted.append(c >= ' ' && c <= '~' || c > 0xff ? String.valueOf(c) : String.format("\\x%02x", (int) c));
            }
        }
        return quoted.append('"').toString();
    }

    private static String unquote(String quoted) {
        return Pattern.compile("\\\\(?:x([0-9a-f]{2})|(.))")
                .matcher(quoted.substring(1, quoted.length() - 1))
                .replaceAll(match -> Matcher.quoteReplacement(
                        match.group(1) == null
                                ? match.group(2)
                                : String.valueOf((char) Integer.parseInt(match.group(1), 16))));
    }
}
