package io.raftkv.access;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * The commands that a selector allows: one bit for each.
 *
 * <p>Threads: immutable.
 */
final class AllowedCommands {
    private final List<String> rules = new ArrayList<>();
    private final BitSet allowed = new BitSet();
    /** Further allowed first arguments of commands that are not allowed, such as {@code +select|0}. */
    private final Map<Integer, List<String>> firstArguments = new HashMap<>();

    /** Applies the rules in their order, and drops those without an effect. */
    AllowedCommands(List<String> rules) {
        rules.forEach(this::apply);
    }

    private void apply(String rule) {
        boolean isAllowed = rule.charAt(0) == '+';
        String target = rule.substring(1);
        if (target.equals("@all")) {
            allowed.set(0, CommandCatalog.instance().size(), isAllowed);
            rules.add(rule);
            return;
        }
        BitSet commands = CommandCatalog.instance().commands(target);
        if (commands == null) {
            applyUnknown(rule, target);
            return;
        }
        BitSet changed = (BitSet) commands.clone();
        if (isAllowed) {
            changed.andNot(allowed);
            allowed.or(commands);
        } else {
            changed.and(allowed);
            allowed.andNot(commands);
        }
        boolean hadArguments = firstArguments.keySet().removeIf(commands::get);
        if (!changed.isEmpty() || hadArguments) {
            rules.add(rule);
        }
    }

    /** Applies a rule for a first argument, or for a command that only a later release has. */
    private void applyUnknown(String rule, String target) {
        int bar = target.indexOf('|');
        List<GuardedCommand> commands =
                bar < 0 ? List.of() : CommandCatalog.instance().named(target.substring(0, bar));
        if (!commands.isEmpty() && commands.stream().allMatch(command -> allowed.get(command.number))) {
            return;
        }
        rules.add(rule);
        if (rule.charAt(0) == '+') {
            for (GuardedCommand command : commands) {
                firstArguments
                        .computeIfAbsent(command.number, number -> new ArrayList<>())
                        .add(target.substring(bar + 1));
            }
        }
    }

    /** Returns whether all commands are allowed, also those of later releases. */
    boolean areAll() {
        return rules.size() == 1 && rules.get(0).equals("+@all");
    }

    /** Returns whether a command is allowed, perhaps only with its first argument. */
    boolean allow(GuardedCommand command, byte[][] args) {
        return allowed.get(command.number) || !firstArguments.isEmpty() && allowsArgument(command, args);
    }

    private boolean allowsArgument(GuardedCommand command, byte[][] args) {
        List<String> words = firstArguments.get(command.number);
        return words != null
                && args.length > 1
                && words.stream().anyMatch(new String(args[1], StandardCharsets.UTF_8)::equalsIgnoreCase);
    }

    List<String> rules() {
        return rules;
    }

    /** Returns rules with the same effect for some commands, which name each command. */
    String rulesFor(List<GuardedCommand> some, boolean forbidsOthers) {
        long allowedOnes =
                some.stream().filter(command -> allowed.get(command.number)).count();
        boolean beginsWithAll = !forbidsOthers && 2 * allowedOnes > some.size();
        List<String> words = new ArrayList<>(List.of(beginsWithAll ? "+@all" : "-@all"));
        for (GuardedCommand command : some) {
            boolean isAllowed = allowed.get(command.number);
            if (isAllowed != beginsWithAll) {
                words.add((isAllowed ? "+" : "-") + command.name());
            }
            if (!isAllowed) {
                firstArguments
                        .getOrDefault(command.number, List.of())
                        .forEach(word -> words.add("+" + command.name() + "|" + word));
            }
        }
        return String.join(" ", words);
    }

    /** Returns the name of a command or category in lower case, with the first argument as it is. */
    static String lowerCase(String target) {
        int bar = target.indexOf('|');
        boolean hasArgument = bar >= 0
                && !CommandCatalog.instance()
                        .hasSubcommands(target.substring(0, bar).toLowerCase(Locale.ROOT));
        return hasArgument
                ? target.substring(0, bar).toLowerCase(Locale.ROOT) + target.substring(bar)
                : target.toLowerCase(Locale.ROOT);
    }

    /** Returns the rules, in the form of ACL LIST. */
    @Override
    public String toString() {
        return String.join(" ", rules);
    }
}
