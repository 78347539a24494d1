package io.raftkv.config;

import java.io.IOException;
import java.nio.charset.CharacterCodingException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.OptionalInt;

/**
 * Reads one file with the settings of a {@link ConfigTable}.
 *
 * <p>Threads: one at a time.
 */
final class ConfigFile<C extends Record> {
    private final ConfigTable<C> table;
    private final Path file;
    private final Map<String, List<ConfigNode>> found = new LinkedHashMap<>();

    ConfigFile(ConfigTable<C> table, Path file) {
        this.table = table;
        this.file = file;
    }

    ConfigBuilder<C> read() {
        byte[] content = {};
        try {
            content = Files.readAllBytes(file);
            return settings(isYaml() ? YamlFile.read(file, content) : XmlFile.read(file, content));
        } catch (IOException e) {
            String text = "cannot be read: " + reason(e) + "; allowed: a readable XML or YAML file";
            throw new ConfigException(file, 0, null, text);
        } catch (ConfigException fault) {
            throw explained(fault, content);
        }
    }

    /** Adds to a fault a cause that the user may overlook: a character that cannot be seen, or a fence of Markdown. */
    private ConfigException explained(ConfigException fault, byte[] content) {
        List<String> lines;
        try {
            lines = TextFile.decode(content).lines().toList();
        } catch (CharacterCodingException otherEncoding) {
            return fault;
        }
        // A parser may notice a fault some lines later.
        boolean isSyntax = fault.key() == null;
        for (int number = 1; number <= lines.size(); number++) {
            String line = lines.get(number - 1).replaceAll("'[^']*'|\"[^\"]*\"|(^|\\s)#.*|<!--.*", "");
            if (line.strip().startsWith("```") || line.strip().startsWith("~~~")) {
                return fault.with("line " + number + " is a fence of Markdown; remove it");
            }
            OptionalInt odd = line.stripTrailing()
                    .codePoints()
                    .filter(character -> TextFile.isInvisible(character) || isSyntax && isYaml() && character == '\t')
                    .findFirst();
            if (odd.isPresent() && (isSyntax || number == fault.line())) {
                return fault.with("line " + number + " contains " + TextFile.describe(odd.getAsInt()));
            }
        }
        return fault;
    }

    private ConfigBuilder<C> settings(ConfigNode root) {
        String wrapper = table.wrappers().get(0);
        if (root.key().isEmpty()) {
            collect(root, 0);
        } else if (root.key().equals(wrapper)) {
            collect(root, 1);
        } else {
            throw wrong(root, "is not the root of " + table.title() + "; allowed: <" + wrapper + ">");
        }
        ConfigBuilder<C> builder = new ConfigBuilder<>(table, file, root.line());
        found.forEach((name, nodes) -> {
            SettingRow row = table.row(name);
            Object value = value(row, nodes);
            ConfigNode node = nodes.get(0);
            Object ofOtherName = builder.put(row.name(), value, node.line());
            if (ofOtherName != null && !ofOtherName.equals(value)) {
                String other = name.equals(row.name()) ? row.redisName() : row.name();
                throw wrong(
                        node,
                        "is another name of " + other + ", which has the value " + ofOtherName
                                + "; remove one of the two");
            }
        });
        return builder;
    }

    private boolean isYaml() {
        String name = file.toString().toLowerCase(Locale.ROOT);
        return name.endsWith(".yaml") || name.endsWith(".yml");
    }

    private static String reason(IOException e) {
        if (e instanceof NoSuchFileException) {
            return "there is no such file";
        } else if (e instanceof AccessDeniedException) {
            return "no permission";
        } else if (e instanceof CharacterCodingException) {
            return "it is not in UTF-8";
        }
        return String.valueOf(e.getMessage());
    }

    /** Finds the settings below a node. The first {@code depth} wrappers are above it. */
    private void collect(ConfigNode node, int depth) {
        if (!node.text().isEmpty()) {
            throw wrong(node, "holds the text '" + node.text() + "'; allowed: " + table.names());
        }
        for (ConfigNode child : node.children()) {
            int wrapper = table.wrappers().indexOf(child.key());
            if (isPassword(child.key())) {
                checkPassword(child);
            }
            if (child.form() == ConfigNode.Form.EMPTY_LIST) {
                continue;
            }
            if (wrapper >= depth) {
                collect(child, wrapper + 1);
            } else if (!table.has(child.key())) {
                throw wrong(child, "is unknown; allowed: " + table.names());
            } else {
                found.computeIfAbsent(child.key(), key -> new ArrayList<>()).add(child);
            }
        }
    }

    /** Returns whether a setting is a password, or the file of one. */
    private boolean isPassword(String name) {
        String secret = name.replaceFirst("-file$", "");
        return table.has(name) && table.has(secret) && table.row(secret).isSecret();
    }

    /** A password that is dropped silently would leave a server open. The message must not show what was written. */
    private void checkPassword(ConfigNode node) {
        if (node.form() != ConfigNode.Form.TEXT) {
            String allowed = isYaml()
                    ? "a text in single quotes, because YAML takes characters such as ! # & [ { for syntax; '' for no password"
                    : "a text; remove the element for no password";
            throw wrong(node, "has no complete value; allowed: " + allowed);
        }
    }

    private Object value(SettingRow row, List<ConfigNode> nodes) {
        if (nodes.size() > 1 && !row.isRepeated()) {
            throw wrong(
                    nodes.get(1), "is given again, after line " + nodes.get(0).line() + "; allowed: once");
        }
        List<Object> items = nodes.stream().map(node -> item(row, node)).toList();
        return row.isRepeated() ? items : items.get(0);
    }

    private Object item(SettingRow row, ConfigNode node) {
        if (!node.children().isEmpty()) {
            throw wrong(node, "holds '" + node.children().get(0).key() + "'; " + row.allowed());
        }
        try {
            return row.parseItem(node.text());
        } catch (ConfigException e) {
            throw e.as(node.key()).at(file, node.line());
        }
    }

    private ConfigException wrong(ConfigNode node, String what) {
        return new ConfigException(file, node.line(), node.key(), what);
    }
}
