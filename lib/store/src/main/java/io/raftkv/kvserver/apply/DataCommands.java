package io.raftkv.kvserver.apply;

import io.raftkv.kvserver.command.Callee;
import io.raftkv.kvserver.command.Command;
import io.raftkv.kvserver.command.dump.DumpCommands;
import io.raftkv.kvserver.command.dump.TransferredKeys;
import io.raftkv.kvserver.command.geo.GeoCommands;
import io.raftkv.kvserver.command.hash.FieldCommands;
import io.raftkv.kvserver.command.hash.HashCommands;
import io.raftkv.kvserver.command.key.DatabaseCommands;
import io.raftkv.kvserver.command.key.ExpiryCommands;
import io.raftkv.kvserver.command.key.KeyCommands;
import io.raftkv.kvserver.command.key.KeylessCommands;
import io.raftkv.kvserver.command.key.MessageCommands;
import io.raftkv.kvserver.command.key.SortCommand;
import io.raftkv.kvserver.command.list.ListCommands;
import io.raftkv.kvserver.command.script.ScriptCommands;
import io.raftkv.kvserver.command.set.SetCommands;
import io.raftkv.kvserver.command.stream.StreamCommands;
import io.raftkv.kvserver.command.string.BitmapCommands;
import io.raftkv.kvserver.command.string.HyperLogLogCommands;
import io.raftkv.kvserver.command.string.StringCommands;
import io.raftkv.kvserver.command.zset.SortedSetCombinations;
import io.raftkv.kvserver.command.zset.SortedSetCommands;
import io.raftkv.kvserver.command.zset.SortedSetPops;
import io.raftkv.kvserver.command.zset.SortedSetRanges;
import io.raftkv.protocol.KvCommands;
import io.raftkv.resp.CommandNameMap;
import io.raftkv.resp.CommandSpec;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * All commands on keys. Their descriptions are rows of {@link KvCommands}. Those on databases are only for clients
 * without cluster support, whose databases are in one shard.
 *
 * <p>The numbers of commands are part of the log format. A number is never used for another command.
 *
 * <p>Threads: immutable.
 */
public final class DataCommands {
    private static final int MAX_NUMBERS = 384;
    private static final int MAX_NAME_BYTES = 32;
    private static final DataCommands INSTANCE = new DataCommands();

    private final List<Command> all = new ArrayList<>();
    private final Map<String, Command> byName = new LinkedHashMap<>();
    private final Map<String, Command> onDatabases = new TreeMap<>();
    private final CommandNameMap<Callee> callees = new CommandNameMap<>();
    /** By number; null for an unused number. */
    private final @Nullable Command[] byNumber = new Command[MAX_NUMBERS];

    private DataCommands() {
        add(StringCommands.rows()); // 1 to 29
        add(BitmapCommands.rows()); // 30 to 39
        add(KeyCommands.rows()); // 40 to 57, with the next two
        add(DumpCommands.rows()); // and 340, 341
        add(SortCommand.rows());
        add(MessageCommands.rows()); // 58 and 59
        add(ExpiryCommands.rows()); // 60 to 79
        add(HashCommands.rows()); // 80 to 109
        add(FieldCommands.rows()); // 342 to 359
        add(SetCommands.rows()); // 110 to 129
        add(HyperLogLogCommands.rows()); // 130 to 134
        add(ListCommands.rows()); // 135 to 159
        add(SortedSetCommands.rows()); // 160 to 199, with the next three
        add(SortedSetRanges.rows());
        add(SortedSetPops.rows());
        add(SortedSetCombinations.rows());
        add(GeoCommands.rows()); // 200 to 209
        add(StreamCommands.rows()); // 210 to 228
        add(ScriptCommands.rows()); // 229 to 234
        add(KeylessCommands.rows()); // 235 to 238
        // 239, and 267 to 269
        for (Command internal : List.of(
                ScriptCommands.restricted(239),
                TransferredKeys.RENAMED,
                TransferredKeys.RENAME_TO,
                TransferredKeys.COPY_TO)) {
            number(internal);
            byName.put(internal.spec().name(), internal);
        }
        for (Command command : DatabaseCommands.rows()) { // from 256 on
            number(command);
            onDatabases.put(command.spec().name(), command);
        }
        Map<String, Command> forScripts = new TreeMap<>(byName);
        KeylessCommands.rowsOfScripts()
                .forEach(command -> forScripts.put(command.spec().name(), command)); // 240, 241
        for (CommandSpec spec : KvCommands.all()) {
            Command inCluster = forScripts.get(spec.name());
            Command onDatabase = onDatabases.getOrDefault(spec.name(), inCluster);
            callees.put(spec.name(), new Callee(spec, !spec.flags().contains("noscript"), inCluster, onDatabase));
        }
    }

    private void add(List<Command> rows) {
        for (Command command : rows) {
            number(command);
            byName.put(command.spec().name(), command);
            all.add(command);
        }
    }

    private void number(Command command) {
        if (byNumber[command.number()] != null) {
            throw new IllegalStateException("two commands have the number " + command.number());
        }
        byNumber[command.number()] = command;
    }

    /** Returns all commands on keys. */
    public static List<Command> all() {
        return Collections.unmodifiableList(INSTANCE.all);
    }

    /** Returns the commands on whole databases. */
    public static Collection<Command> onDatabases() {
        return Collections.unmodifiableCollection(INSTANCE.onDatabases.values());
    }

    /** Returns the command that reads the versions of keys for WATCH. */
    public static Command versions() {
        return Objects.requireNonNull(INSTANCE.onDatabases.get("watch"));
    }

    /** Returns the command on keys or databases with a name in lower case, or null. */
    public static @Nullable Command findOnDatabase(String name) {
        Command command = INSTANCE.onDatabases.get(name);
        return command != null ? command : find(name);
    }

    /** Returns the command with a name in lower case, which must exist. */
    public static Command get(String name) {
        return Objects.requireNonNull(find(name), name);
    }

    /** Returns the command with a name in lower case, or null. */
    public static @Nullable Command find(String name) {
        return INSTANCE.byName.get(name);
    }

    /** See {@link io.raftkv.kvserver.command.Calls#find}. */
    static @Nullable Callee callee(byte[] name) {
        return name.length > MAX_NAME_BYTES ? null : INSTANCE.callees.get(name);
    }

    /** Returns the command with a number, or null. */
    static @Nullable Command find(int number) {
        return number < 0 || number >= INSTANCE.byNumber.length ? null : INSTANCE.byNumber[number];
    }
}
