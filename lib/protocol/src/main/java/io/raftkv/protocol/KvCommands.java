package io.raftkv.protocol;

import io.raftkv.config.Internal;
import io.raftkv.resp.CommandSpec;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The commands of a KV server, one row each. The server adds a function to each row. Clients read from the rows which commands write, and
 * where their keys are.
 *
 * <p>Threads: any.
 */
public final class KvCommands {

    private static final Map<String, CommandSpec> ROWS = new LinkedHashMap<>();

    /** Also those of subcommands. */
    private static final Map<String, KvRow> WHOLE_ROWS = new HashMap<>();

    static {
        Stream.of(
                        ServerRows.all(),
                        StringRows.all(),
                        BitmapRows.all(),
                        HashRows.all(),
                        SetRows.all(),
                        SortedSetRows.all(),
                        GeoRows.all(),
                        ListRows.all(),
                        StreamRows.all(),
                        HyperLogLogRows.all(),
                        ScriptRows.all(),
                        GenericRows.all(),
                        TransferRows.all(),
                        PubSubRows.all(),
                        SubcommandRows.all())
                .flatMap(List::stream)
                .forEach(KvCommands::add);
    }

    private KvCommands() {}

    private static void add(KvRow row) {
        String name = row.spec().name();
        WHOLE_ROWS.put(name, row);
        if (!name.contains("|")) {
            ROWS.put(name, row.spec());
            return;
        }
        CommandSpec command = get(name.substring(0, name.indexOf('|')));
        if (!command.details().subcommands().contains(row.spec())) {
            ROWS.put(command.name(), command.withSubcommands(List.of(row.spec())));
        }
    }

    /**
     * Returns the row of a subcommand.
     *
     * @param name both words, as in {@code config|get}
     */
    public static CommandSpec subcommand(String name) {
        return get(name.substring(0, name.indexOf('|'))).details().subcommands().stream()
                .filter(row -> row.name().equals(name))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException("KV servers have no command " + name));
    }

    /** Returns a description with what COMMAND tells client libraries besides. */
    public static CommandSpec withHints(CommandSpec row) {
        List<CommandSpec> subcommands =
                row.details().subcommands().stream().map(KvCommands::withHints).toList();
        return WHOLE_ROWS
                .getOrDefault(row.name(), KvRow.of(row, Sharing.OWN_CONNECTION))
                .describe(row, subcommands);
    }

    /** Returns the event of a command for each key that it changes; null if there is none, or if the arguments decide. */
    public static @Nullable KeyEvent eventOf(String name) {
        KvRow row = WHOLE_ROWS.get(name);
        return row == null ? null : row.event();
    }

    /** Returns how a command differs from that of Redis, or an empty text. */
    public static String differenceOf(String name) {
        return Objects.requireNonNull(WHOLE_ROWS.get(name), name).difference();
    }

    /**
     * Returns why a connection that many callers share must not send a request, and what to use instead. Returns null if the connection may
     * send the request, or if the command is unknown.
     *
     * @param args the name and the arguments
     */
    @Internal
    public static @Nullable String whyNotShared(byte[][] args) {
        CommandSpec command = ROWS.get(CommandSpec.lowerCase(args[0]));
        if (command == null) {
            return null;
        }
        String name =
                Objects.requireNonNullElse(command.forRequest(args), command).name();
        String remedy =
                Objects.requireNonNull(WHOLE_ROWS.get(name), name).sharing().remedy(args);
        return remedy == null
                ? null
                : name.replace('|', ' ').toUpperCase(Locale.ROOT)
                        + " was not sent, because it needs its own connection, and all calls of this client share theirs; "
                        + remedy;
    }

    /** Returns all commands. */
    public static Collection<CommandSpec> all() {
        return Collections.unmodifiableCollection(ROWS.values());
    }

    /** Returns the row of a command, or null if KV servers have no such command. Letter case does not matter. */
    public static @Nullable CommandSpec find(String name) {
        return ROWS.get(name.toLowerCase(Locale.ROOT));
    }

    /**
     * Returns the row of a command.
     *
     * @throws IllegalArgumentException if KV servers have no such command
     */
    public static CommandSpec get(String name) {
        CommandSpec row = find(name);
        if (row == null) {
            throw new IllegalArgumentException("KV servers have no command " + name);
        }
        return row;
    }
}
