package io.raftkv.cli.conf;

import io.raftkv.config.ConfigException;
import io.raftkv.config.TextFile;
import io.raftkv.transfer.text.ArgumentSplitter;
import io.raftkv.transfer.text.FailureText;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.jspecify.annotations.Nullable;

/**
 * Reads a file as Redis reads redis.conf: one directive in a line, comments on lines of their own, and {@code include}.
 *
 * <p>Threads: confined to one call.
 */
public final class ConfFile {
    /** A larger file is something else, such as an RDB file. */
    private static final int MAX_BYTES = 16 << 20;

    /** Never opened by this name, which fails for a socket, and for the pipe of another user. */
    static final Path STANDARD_INPUT = Path.of("/dev/stdin");

    private static final Pattern NAME = Pattern.compile("[A-Za-z0-9][A-Za-z0-9._-]{0,63}");
    private static final Pattern WILDCARD = Pattern.compile("[*?\\[]");

    private final List<Directive> directives = new ArrayList<>();
    /** The files that are being read. */
    private final Set<Path> open = new HashSet<>();

    /** The last {@code dir}. Redis changes to it at once, so later relative paths start there. */
    private Path folder = Path.of("");

    /** How a line is split into words. */
    public enum Syntax {
        /** With quotes and escapes. */
        REDIS_CONF,
        /** Only at spaces. */
        ACL_FILE;

        List<byte[]> split(byte[] line) {
            return this == REDIS_CONF
                    ? ArgumentSplitter.splitDirective(line)
                    : Stream.of(new String(line, StandardCharsets.ISO_8859_1)
                                    .strip()
                                    .split(" +"))
                            .map(word -> word.getBytes(StandardCharsets.ISO_8859_1))
                            .toList();
        }
    }

    /** Returns the directives of a file and its includes, in their order. */
    public static List<Directive> read(Path file) {
        ConfFile reader = new ConfFile();
        reader.addAll(file);
        return reader.directives();
    }

    /** Like {@link #read(Path)}, for the result of {@link #contentOf}. */
    public static List<Directive> read(Path file, String content, Syntax syntax) {
        ConfFile reader = new ConfFile();
        reader.addLines(file, content, syntax);
        return reader.directives();
    }

    /** Reads a file once, because it may be a pipe. */
    public static String contentOf(Path file) {
        try {
            return bytesOf(file);
        } catch (IOException e) {
            throw unreadable(file, e);
        }
    }

    ConfFile() {}

    List<Directive> directives() {
        return List.copyOf(directives);
    }

    void addAll(Path file) {
        try {
            Path real = file.toFile().getCanonicalFile().toPath();
            if (!open.add(real)) {
                throw new ConfigException(file, 0, null, "includes itself");
            }
            addLines(file, bytesOf(file), Syntax.REDIS_CONF);
            open.remove(real);
        } catch (IOException e) {
            throw unreadable(file, e);
        }
    }

    private void addLines(Path file, String content, Syntax syntax) {
        int number = 0;
        for (String line : content.split("\r\n|\n|\r", -1)) {
            number++;
            if (!line.isBlank() && !line.strip().startsWith("#")) {
                add(parse(line.getBytes(StandardCharsets.ISO_8859_1), syntax, file, number));
            }
        }
    }

    private static ConfigException unreadable(Path file, IOException failure) {
        String reason = failure instanceof NoSuchFileException ? "there is no such file" : FailureText.of(failure);
        return new ConfigException(file, 0, null, "cannot be read: " + reason);
    }

    /** Returns one character for each byte of UTF-8. Comments may have any encoding. */
    private static String bytesOf(Path file) throws IOException {
        byte[] content;
        try (InputStream in = file.equals(STANDARD_INPUT) ? System.in : Files.newInputStream(file)) {
            content = in.readNBytes(MAX_BYTES + 1);
        }
        if (content.length > MAX_BYTES) {
            throw new ConfigException(file, 0, null, "is too large for a configuration file");
        }
        try {
            return new String(TextFile.decode(content).getBytes(StandardCharsets.UTF_8), StandardCharsets.ISO_8859_1);
        } catch (CharacterCodingException otherEncoding) {
            return new String(content, StandardCharsets.ISO_8859_1);
        }
    }

    /** @param file null for an option */
    static Directive parse(byte[] line, Syntax syntax, @Nullable Path file, int number) {
        List<String> words = new ArrayList<>();
        try {
            for (byte[] word : syntax.split(line)) {
                words.add(StandardCharsets.UTF_8
                        .newDecoder()
                        .decode(ByteBuffer.wrap(word))
                        .toString());
            }
        } catch (CharacterCodingException e) {
            throw new ConfigException(file, number, null, "a value is not in UTF-8");
        } catch (IllegalArgumentException e) {
            throw new ConfigException(file, number, null, String.valueOf(e.getMessage()));
        }
        if (words.isEmpty() || !NAME.matcher(words.get(0)).matches()) {
            throw new ConfigException(file, number, null, noName(words.isEmpty() ? "" : words.get(0)));
        }
        return new Directive(words.get(0), words.subList(1, words.size()), file, number);
    }

    /** Does not show the word, which may contain a password. */
    private static String noName(String word) {
        String odd = word.codePoints()
                .filter(TextFile::isInvisible)
                .mapToObj(character -> "; it contains " + TextFile.describe(character))
                .findFirst()
                .orElse(word.startsWith("```") ? "; it is a fence of Markdown" : "");
        return "this is no directive" + odd + "; allowed: a name, a space and the value, as in: port 6379";
    }

    void add(Directive directive) {
        switch (directive.name()) {
            case "include" -> include(directive);
            case "dir" -> {
                folder = directive.value(folder::resolve);
                directives.add(new Directive("dir", List.of(folder.toString()), directive.file(), directive.line()));
            }
            default -> directives.add(directive);
        }
    }

    private void include(Directive directive) {
        Path path = directive.value(folder::resolve);
        if (WILDCARD.matcher(directive.value()).find()) {
            directive.check(() -> matches(path)).forEach(this::addAll);
        } else if (Files.exists(path)) {
            addAll(path);
        } else {
            throw directive.wrong("there is no file " + path);
        }
    }

    /** Returns the files that match a pattern, in the order of their names. A wildcard matches no hidden file. */
    private static List<Path> matches(Path pattern) {
        List<Path> found = List.of(pattern.isAbsolute() ? pattern.getRoot() : Path.of(""));
        for (Path part : pattern) {
            found = found.stream()
                    .flatMap(parent -> matches(parent, part.toString()))
                    .toList();
        }
        return found;
    }

    private static Stream<Path> matches(Path parent, String part) {
        if (!WILDCARD.matcher(part).find()) {
            return Stream.of(parent.resolve(part)).filter(Files::exists);
        } else if (!Files.isDirectory(parent)) {
            return Stream.empty();
        }
        try (DirectoryStream<Path> children = Files.newDirectoryStream(parent, part)) {
            return StreamSupport.stream(children.spliterator(), false)
                    .filter(child -> part.startsWith(".")
                            || !child.getFileName().toString().startsWith("."))
                    .sorted()
                    .toList()
                    .stream();
        } catch (IOException e) {
            throw new IllegalArgumentException("cannot list " + FailureText.of(e), e);
        }
    }
}
