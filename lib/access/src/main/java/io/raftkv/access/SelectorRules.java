package io.raftkv.access;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Applies rules to a selector, one after the other.
 *
 * <p>Threads: one at a time.
 */
final class SelectorRules {
    static final String SYNTAX = "Syntax error";
    private static final String ALL_KEYS =
            "Adding a pattern after the * pattern (or the 'allkeys' flag) is not valid and does not have any"
                    + " effect. Try 'resetkeys' to start with an empty list of patterns";
    private static final String ALL_CHANNELS =
            "Adding a pattern after the * pattern (or the 'allchannels' flag) is not valid and does not have any"
                    + " effect. Try 'resetchannels' to start with an empty list of channels";

    private final CommandRules commands;
    /** The rights by pattern; null for all keys. */
    private @Nullable Map<String, Integer> keys = new LinkedHashMap<>();
    /** The patterns; null for all channels. */
    private @Nullable List<String> channels = new ArrayList<>();

    /** Null for all databases. Replaced, never changed. */
    private @Nullable SortedSet<Integer> databases;

    /** Creates the rules of a selector that allows nothing. */
    SelectorRules() {
        this(List.of("-@all"), List.of(), List.of(), null);
    }

    SelectorRules(
            List<String> commands,
            @Nullable List<KeyPattern> keys,
            @Nullable List<TextPattern> channels,
            @Nullable SortedSet<Integer> databases) {
        this.databases = databases;
        this.commands = new CommandRules(commands);
        if (keys == null) {
            this.keys = null;
        } else {
            Map<String, Integer> rights = new LinkedHashMap<>();
            keys.forEach(key -> rights.put(key.pattern().toString(), key.rights()));
            this.keys = rights;
        }
        this.channels = channels == null
                ? null
                : new ArrayList<>(channels.stream().map(TextPattern::toString).toList());
    }

    /**
     * Applies a rule.
     *
     * @param keepsUnknown whether a rule for a command or category that this release does not have is valid, because a newer release has written it
     * @return null, or why the rule is not valid
     */
    @Nullable
    String apply(String rule, boolean keepsUnknown) {
        switch (rule.toLowerCase(Locale.ROOT)) {
            case "allkeys", "~*" -> keys = null;
            case "resetkeys" -> keys = new LinkedHashMap<>();
            case "allchannels", "&*" -> channels = null;
            case "resetchannels" -> channels = new ArrayList<>();
            case "alldbs" -> databases = null;
            case "resetdbs" -> databases = new TreeSet<>();
            case "allcommands" -> commands.reset("+@all");
            case "nocommands" -> commands.reset("-@all");
            default -> {
                return switch (rule.charAt(0)) {
                    case '~' -> addKey(rule.substring(1), KeyPattern.ALL);
                    case '%' -> addKey(rule);
                    case '&' -> addChannel(rule.substring(1));
                    case '+', '-' -> commands.add(rule, keepsUnknown);
                    default -> setDatabases(rule);
                };
            }
        }
        return null;
    }

    /** Applies a rule such as {@code db=0,3}, which replaces the earlier ones. */
    private @Nullable String setDatabases(String rule) {
        if (!rule.toLowerCase(Locale.ROOT).startsWith("db=")) {
            return SYNTAX;
        }
        SortedSet<Integer> named = new TreeSet<>();
        for (String number : rule.substring("db=".length()).split(",", -1)) {
            if (!number.matches("\\d{1,9}")) {
                return SYNTAX;
            }
            named.add(Integer.parseInt(number));
        }
        databases = named;
        return null;
    }

    /** Adds a pattern with limited rights, as in {@code %R~pattern}. */
    private @Nullable String addKey(String rule) {
        if (keys == null) {
            return ALL_KEYS;
        }
        int rights = 0;
        for (int i = 1; i < rule.length(); i++) {
            char c = rule.charAt(i);
            int right =
                    switch (c) {
                        case 'R', 'r' -> KeyPattern.READ;
                        case 'W', 'w' -> KeyPattern.WRITE;
                        default -> 0;
                    };
            if (c == '~' && rights != 0) {
                return addKey(rule.substring(i + 1), rights);
            } else if (right == 0 || (rights & right) != 0) {
                return SYNTAX;
            }
            rights |= right;
        }
        return SYNTAX;
    }

    private @Nullable String addKey(String pattern, int rights) {
        if (keys == null) {
            return ALL_KEYS;
        } else if (hasSpaces(pattern)) {
            return SYNTAX;
        }
        keys.merge(pattern, rights, (before, more) -> before | more);
        return null;
    }

    private @Nullable String addChannel(String pattern) {
        if (channels == null) {
            return ALL_CHANNELS;
        } else if (hasSpaces(pattern)) {
            return SYNTAX;
        } else if (!channels.contains(pattern)) {
            channels.add(pattern);
        }
        return null;
    }

    /**
     * Joins the rules of each selector, which clients may send as several arguments.
     *
     * @throws RuleException if a selector has no end
     */
    static List<String> joinParentheses(List<String> rules) {
        List<String> joined = new ArrayList<>();
        StringBuilder open = new StringBuilder();
        String first = "";
        for (String rule : rules) {
            if (rule.startsWith("(") && !rule.endsWith(")")) {
                first = rule;
                open.setLength(0);
                open.append(rule);
            } else if (open.isEmpty()) {
                joined.add(rule);
            } else {
                open.append(' ').append(rule);
                if (rule.endsWith(")")) {
                    joined.add(open.toString());
                    open.setLength(0);
                }
            }
        }
        if (!open.isEmpty()) {
            throw new RuleException("Unmatched parenthesis in acl selector starting at '" + first + "'.");
        }
        return joined;
    }

    /** Returns whether a text cannot be a word of a line. */
    static boolean hasSpaces(String text) {
        return text.chars().anyMatch(c -> c == 0 || c == ' ' || c >= '\t' && c <= '\r');
    }

    /** Returns the selector with these rules. */
    Selector build() {
        List<KeyPattern> keyPatterns = keys == null
                ? null
                : keys.entrySet().stream()
                        .map(key -> new KeyPattern(new TextPattern(key.getKey()), key.getValue()))
                        .toList();
        List<TextPattern> channelPatterns = channels == null
                ? null
                : channels.stream().map(TextPattern::new).toList();
        return new Selector(commands.build(), keyPatterns, channelPatterns, databases);
    }
}
