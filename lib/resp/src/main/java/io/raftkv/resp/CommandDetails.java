package io.raftkv.resp;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Set;

/**
 * What COMMAND returns about a command besides its arity, flags and keys. The server itself does not need it.
 *
 * @param usage the arguments as HELP shows them, such as {@code <pattern> [<pattern> ...]}; may be empty
 * @param categories categories of Redis's ACL that do not follow from the flags, such as {@code @hash}
 * @param tips hints for clients, such as {@code request_policy:all_shards}
 * @param keySpecs where the keys are, and what happens to them
 * @param subcommands sorted by name
 */
public record CommandDetails(
        String usage,
        Set<String> categories,
        List<String> tips,
        List<KeySpec> keySpecs,
        List<CommandSpec> subcommands) {
    public static final CommandDetails NONE = new CommandDetails("", Set.of(), List.of(), List.of(), List.of());

    public CommandDetails {
        categories = Set.copyOf(categories);
        tips = List.copyOf(tips);
        keySpecs = List.copyOf(keySpecs);
        subcommands = List.copyOf(subcommands);
    }

    CommandDetails withUsage(String text) {
        return new CommandDetails(text, categories, tips, keySpecs, subcommands);
    }

    CommandDetails withSubcommands(Collection<CommandSpec> more) {
        List<CommandSpec> all = new ArrayList<>(subcommands);
        all.addAll(more);
        all.sort(Comparator.comparing(CommandSpec::name));
        return new CommandDetails(usage, categories, tips, keySpecs, all);
    }
}
