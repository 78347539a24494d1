package io.raftkv.config;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * A setting, command or field of Redis that RaftKV accepts without its effect. {@code without-effect.txt} lists all of them.
 *
 * <p>Threads: immutable.
 *
 * @param name a star at its end stands for any text
 * @param isHarmless whether no caller is misled, whatever the value is
 * @param usualValues the values with which Redis behaves as RaftKV does
 */
@Internal
public record WithoutEffect(String name, String reason, boolean isHarmless, List<String> usualValues) {
    public static final List<WithoutEffect> ALL = load();

    private static List<WithoutEffect> load() {
        try (InputStream in = WithoutEffect.class.getResourceAsStream("without-effect.txt")) {
            String text = new String(Objects.requireNonNull(in).readAllBytes(), StandardCharsets.UTF_8);
            return Stream.of(text.split("(\r?\n){2}"))
                    .filter(paragraph -> !paragraph.startsWith("#"))
                    .flatMap(paragraph -> parse(paragraph.lines().toList()))
                    .toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static Stream<WithoutEffect> parse(List<String> paragraph) {
        String[] verdict = paragraph.get(0).split(": ", 2);
        Map<String, List<String>> values = new LinkedHashMap<>();
        paragraph.stream().skip(1).flatMap(line -> Stream.of(line.split(", "))).forEach(item -> {
            List<String> parts = List.of(item.split("=", 2));
            values.computeIfAbsent(parts.get(0), name -> new ArrayList<>()).addAll(parts.subList(1, parts.size()));
        });
        return values.entrySet().stream()
                .map(item -> new WithoutEffect(
                        item.getKey(), verdict[1], verdict[0].equals("harmless"), List.copyOf(item.getValue())));
    }

    /** @param name a setting in lower case, or a command in capitals */
    public static Optional<WithoutEffect> find(String name) {
        return ALL.stream().filter(row -> row.matches(name)).findFirst();
    }

    private boolean matches(String other) {
        return name.endsWith("*") ? other.startsWith(name.substring(0, name.length() - 1)) : other.equals(name);
    }

    /** Returns whether a caller who asks for this value needs a warning. */
    public boolean misleads(String value) {
        return !isHarmless && usualValues.stream().noneMatch(value::equalsIgnoreCase);
    }

    /** Returns the warning for names that have one reason. */
    public static String warning(Collection<String> names, String reason) {
        return "without effect here: " + String.join(", ", names) + " (" + reason + ")";
    }
}
