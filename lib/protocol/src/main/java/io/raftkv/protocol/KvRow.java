package io.raftkv.protocol;

import io.raftkv.resp.CommandDetails;
import io.raftkv.resp.CommandSpec;
import io.raftkv.resp.KeySpec;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * All that is known about a command without executing it. The hints are equal to those of Redis 8.
 *
 * @param sharing whether a connection that many callers share may send the command
 * @param uses what happens to the keys; empty if all are only read
 * @param event for each changed key; null if there is none, or if the arguments decide
 * @param tips how a client of a cluster should send the command
 * @param categories of the ACL, besides those that follow from the flags; empty for those of the group
 * @param difference from Redis, for docs/reference/commands.md; may be empty
 */
record KvRow(
        CommandSpec spec,
        Sharing sharing,
        List<KeyUse> uses,
        @Nullable KeyEvent event,
        List<String> tips,
        Set<String> categories,
        String difference) {
    /** The categories of all commands of a group, without those that follow from the flags. */
    private static final Map<String, Set<String>> OF_GROUP = Map.ofEntries(
            Map.entry("bitmap", Set.of("@bitmap")),
            Map.entry("connection", Set.of("@connection")),
            Map.entry("generic", Set.of("@keyspace")),
            Map.entry("geo", Set.of("@geo")),
            Map.entry("hash", Set.of("@hash")),
            Map.entry("hyperloglog", Set.of("@hyperloglog")),
            Map.entry("list", Set.of("@list")),
            Map.entry("scripting", Set.of("@scripting")),
            Map.entry("set", Set.of("@set")),
            Map.entry("sorted-set", Set.of("@sortedset")),
            Map.entry("stream", Set.of("@stream")),
            Map.entry("string", Set.of("@string")),
            Map.entry("transactions", Set.of("@transaction")));

    static KvRow of(CommandSpec spec, Sharing sharing) {
        return new KvRow(spec, sharing, List.of(), null, spec.details().tips(), Set.of(), "");
    }

    /** Returns a form of this command with what COMMAND tells client libraries. */
    CommandSpec describe(CommandSpec command, List<CommandSpec> subcommands) {
        boolean hasKeys = (command.firstKey() > 0 || command.finder() != null) && subcommands.isEmpty();
        List<KeySpec> keys = !hasKeys
                ? List.of()
                : (uses.isEmpty() ? List.of(KeyUse.READ) : uses)
                        .stream().map(use -> use.in(command)).toList();
        CommandDetails details =
                new CommandDetails(command.details().usage(), categoriesOf(command), tips, keys, subcommands);
        return (isContainer(command) ? withoutKeys(command) : command).with(details);
    }

    /** Returns whether a command does nothing without a subcommand. Then flags and keys are those of the subcommands. */
    private static boolean isContainer(CommandSpec row) {
        return !row.details().subcommands().isEmpty() && row.arity() < -1;
    }

    private static CommandSpec withoutKeys(CommandSpec row) {
        return new CommandSpec(row.name(), row.arity(), Set.of(), 0, 0, 0, row.summary(), row.group(), row.since());
    }

    private Set<String> categoriesOf(CommandSpec command) {
        Set<String> own = categories.isEmpty() ? command.details().categories() : categories;
        return isContainer(command) || !own.isEmpty() ? own : OF_GROUP.getOrDefault(command.group(), Set.of());
    }
}
