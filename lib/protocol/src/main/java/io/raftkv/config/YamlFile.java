package io.raftkv.config;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.dataformat.yaml.YAMLFactory;
import com.fasterxml.jackson.dataformat.yaml.YAMLParser;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Reads a YAML file of one document into nodes. Aliases are refused, because a configuration does not need them.
 *
 * <p>Threads: one at a time.
 */
final class YamlFile {
    private static final Pattern EMPTY_QUOTES = Pattern.compile("^[^#]*(^|[:\\s])(\"\"|'')");
    private static final Pattern ANCHOR = Pattern.compile("^\\s*([\\w-]+:\\s+)?&");

    private final Path file;
    private final List<String> lines;
    private final YAMLParser parser;

    private YamlFile(Path file, String text, YAMLParser parser) {
        this.file = file;
        this.lines = text.lines().toList();
        this.parser = parser;
    }

    static ConfigNode read(Path file, byte[] content) throws IOException {
        String text = TextFile.decode(content);
        try (YAMLParser parser = new YAMLFactory().createParser(text)) {
            return new YamlFile(file, text, parser).root();
        } catch (JsonProcessingException e) {
            int line = e.getLocation() == null ? 0 : e.getLocation().getLineNr();
            String reason =
                    String.valueOf(e.getOriginalMessage()).lines().findFirst().orElse("");
            throw new ConfigException(file, line, null, "is not valid YAML: " + reason + "; see config/*.yaml");
        }
    }

    private ConfigNode root() throws IOException {
        JsonToken first = parser.nextToken();
        if (first != JsonToken.START_OBJECT) {
            throw new ConfigException(
                    file, Math.max(1, line()), null, "holds no settings; lines like 'name: value' are allowed");
        }
        ConfigNode root = new ConfigNode("", line(), "", entries(0));
        if (parser.nextToken() != null) {
            throw new ConfigException(file, line(), null, "holds more than one document; one is allowed");
        }
        return root;
    }

    /** Reads the entries of the object whose start has just been read. */
    private List<ConfigNode> entries(int depth) throws IOException {
        List<ConfigNode> entries = new ArrayList<>();
        while (parser.nextToken() != JsonToken.END_OBJECT) {
            String key = parser.currentName();
            int line = line();
            value(key, line, parser.nextToken(), depth + 1, entries);
        }
        return entries;
    }

    private void value(String key, int line, @Nullable JsonToken token, int depth, List<ConfigNode> out)
            throws IOException {
        if (depth > ConfigNode.MAX_DEPTH) {
            throw new ConfigException(file, line, key, "is nested too deeply; see config/*.yaml");
        }
        if (parser.isCurrentAlias()) {
            throw new ConfigException(file, line, key, "is an alias; only plain values are allowed");
        }
        if (token == JsonToken.START_OBJECT) {
            out.add(new ConfigNode(key, line, "", entries(depth)));
        } else if (token == JsonToken.START_ARRAY) {
            JsonToken item = parser.nextToken();
            if (item == JsonToken.END_ARRAY) {
                out.add(new ConfigNode(key, line, "", ConfigNode.Form.EMPTY_LIST, List.of()));
            }
            for (; item != JsonToken.END_ARRAY; item = parser.nextToken()) {
                value(key, line(), item, depth + 1, out);
            }
        } else {
            String text = token == JsonToken.VALUE_NULL ? "" : parser.getText().strip();
            out.add(new ConfigNode(key, line, text, form(text), List.of()));
        }
    }

    private ConfigNode.Form form(String text) throws IOException {
        String tag = parser.getTypeId();
        boolean hasTag = tag != null && !tag.equals("tag:yaml.org,2002:str");
        String source = line() >= 1 && line() <= lines.size() ? lines.get(line() - 1) : "";
        // The parser reports neither the quotes nor the anchor of a scalar.
        boolean isMissing = text.isEmpty() && !EMPTY_QUOTES.matcher(source).find();
        boolean hasAnchor = ANCHOR.matcher(source).find();
        boolean isInList = parser.getParsingContext().inArray();
        return hasTag || hasAnchor || isMissing || isInList ? ConfigNode.Form.INCOMPLETE : ConfigNode.Form.TEXT;
    }

    private int line() {
        return parser.currentTokenLocation().getLineNr();
    }
}
