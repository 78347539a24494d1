package io.raftkv.access;

import io.raftkv.protocol.RedisNames;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * The rules of a selector for commands, as text. The first is {@code +@all} or {@code -@all}. Keeps the text, and not only the allowed commands,
 * so that the rules also count for commands and categories of later releases.
 *
 * <p>Threads: one at a time.
 */
final class CommandRules {
    private static final String UNKNOWN = "Unknown command or category name in ACL";

    private final List<String> rules;

    CommandRules(List<String> rules) {
        this.rules = new ArrayList<>(rules);
    }

    /** Drops all rules and begins with {@code +@all} or {@code -@all}. */
    void reset(String first) {
        rules.clear();
        rules.add(first);
    }

    /**
     * Adds a rule that begins with {@code +} or {@code -}. It replaces earlier rules for the same commands.
     *
     * @param keepsUnknown whether commands and categories that this release does not have are valid
     * @return null, or why the rule is not valid
     */
    @Nullable
    String add(String rule, boolean keepsUnknown) {
        if (rule.substring(1).equalsIgnoreCase("@all")) {
            reset(rule.toLowerCase(Locale.ROOT));
            return null;
        }
        String error = mistake(rule);
        if (error != null && !(keepsUnknown && error.equals(UNKNOWN)) || SelectorRules.hasSpaces(rule)) {
            return error == null ? SelectorRules.SYNTAX : error;
        }
        String target = AllowedCommands.lowerCase(rule.substring(1));
        rules.removeIf(earlier -> {
            String other = earlier.substring(1);
            return other.equals(target) || other.startsWith(target) && other.charAt(target.length()) == '|';
        });
        rules.add(rule.charAt(0) + target);
        return null;
    }

    private static @Nullable String mistake(String rule) {
        CommandCatalog catalog = CommandCatalog.instance();
        String target = rule.substring(1);
        if (RedisNames.isOnlyInRules(target.toLowerCase(Locale.ROOT))) {
            return null;
        } else if (target.startsWith("@")) {
            return catalog.category(target.substring(1)) == null ? UNKNOWN : null;
        }
        int bar = target.lastIndexOf('|');
        if (rule.charAt(0) == '-' || bar < 0) {
            return catalog.named(target).isEmpty() ? UNKNOWN : null;
        }
        String command = target.substring(0, bar);
        if (catalog.named(command).isEmpty()) {
            return UNKNOWN;
        } else if (command.indexOf('|') >= 0) {
            return "Allowing first-arg of a subcommand is not supported";
        } else if (bar == target.length() - 1) {
            return SelectorRules.SYNTAX;
        }
        return catalog.hasSubcommands(command) && catalog.named(target).isEmpty() ? UNKNOWN : null;
    }

    AllowedCommands build() {
        return new AllowedCommands(rules);
    }
}
