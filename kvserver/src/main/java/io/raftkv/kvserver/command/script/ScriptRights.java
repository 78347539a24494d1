package io.raftkv.kvserver.command.script;

import io.raftkv.access.User;
import io.raftkv.kvserver.apply.CommandEncoder.Queued;
import io.raftkv.kvserver.apply.DataCommands;
import io.raftkv.kvserver.command.Command;
import io.raftkv.kvserver.command.PlainDatabases;
import io.raftkv.protocol.KvCommands;
import io.raftkv.resp.CommandSpec;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Adds the rights of a user to a script, because every replica runs the script and must refuse the same commands. Scripts of users who may do
 * everything are not changed.
 *
 * <p>The command with rights has the form {@code RKV.SCRIPT rights name argument*}, where the name is EVAL or a similar one. Clients cannot
 * send it.
 *
 * <p>Threads: any.
 */
public final class ScriptRights {
    public static final String NAME = "rkv.script";

    /** The number of arguments before the name of the script's command. */
    public static final int ADDED = 2;

    private static final byte[] NAME_BYTES = NAME.getBytes(StandardCharsets.US_ASCII);
    private static final Set<String> SCRIPTS = Set.of("eval", "evalsha", "eval_ro", "evalsha_ro", "fcall", "fcall_ro");

    /** The rights of users as the log contains them. Users are immutable. */
    private static final Map<User, byte[]> KNOWN = Collections.synchronizedMap(new WeakHashMap<>());

    private ScriptRights() {}

    /** Returns the commands that execute scripts. */
    public static List<Command> scripts() {
        return SCRIPTS.stream().sorted().map(DataCommands::get).toList();
    }

    /**
     * Returns whether a user may still send a command that the server has not executed yet.
     *
     * @param queued with the arguments as {@link #addTo} has returned them before the rights of the user have changed
     */
    public static boolean isAllowed(Queued queued, User user) {
        Command command = queued.command();
        // A script would run with the old rights.
        return user.isUnrestricted()
                || !command.isScript()
                        && user.check(command.spec(), queued.args(), PlainDatabases.forRights(queued.database()))
                                == null;
    }

    /** Returns the command that executes a script with the rights of a user. */
    public static Command command() {
        return DataCommands.get(NAME);
    }

    /** Returns whether a command changes nothing. It may be a script with rights. */
    public static boolean onlyReads(Command command, byte[][] args) {
        return command.spec().name().equals(NAME)
                ? CommandSpec.lowerCase(args[ADDED]).endsWith("_ro")
                : command.spec().flags().contains("readonly");
    }

    /** Returns the description of the command with rights. */
    static CommandSpec spec() {
        CommandSpec eval = KvCommands.get("eval");
        return new CommandSpec(
                NAME, eval.arity() - ADDED, eval.flags(), 0, 0, 0, "", eval.group(), eval.since(), ScriptRights::keys);
    }

    private static int[] keys(byte[][] args) {
        if (args.length <= ADDED) {
            return new int[0];
        }
        int[] places = KvCommands.get("eval").keys(Arrays.copyOfRange(args, ADDED, args.length));
        Arrays.setAll(places, i -> places[i] + ADDED);
        return places;
    }

    /**
     * Returns what is written to the log for a command of a user.
     *
     * @param user null if the client may do everything
     * @return {@code args} if the command is no script, or if the user may do everything
     */
    public static byte[][] addTo(byte[][] args, @Nullable User user) {
        if (user == null || user.isUnrestricted() || !SCRIPTS.contains(CommandSpec.lowerCase(args[0]))) {
            return args;
        }
        byte[][] all = new byte[args.length + ADDED][];
        all[0] = NAME_BYTES;
        all[1] = KNOWN.computeIfAbsent(user, ScriptRights::rights);
        System.arraycopy(args, 0, all, ADDED, args.length);
        return all;
    }

    private static byte[] rights(User user) {
        List<CommandSpec> callable = Stream.concat(DataCommands.all().stream(), DataCommands.onDatabases().stream())
                .map(Command::spec)
                .filter(command -> !command.flags().contains("noscript"))
                .toList();
        return user.line(callable).getBytes(StandardCharsets.UTF_8);
    }

    /** Returns the arguments that the client has sent. */
    public static byte[][] sent(Command command, byte[][] args) {
        return command == command() ? Arrays.copyOfRange(args, ADDED, args.length) : args;
    }

    /** Returns the name of the command or subcommand that the client has sent. */
    public static String nameOf(Command command, byte[][] args) {
        if (command == command()) {
            return CommandSpec.lowerCase(args[ADDED]);
        }
        CommandSpec subcommand = command.spec().find(args);
        return (subcommand == null ? command.spec() : subcommand).name();
    }
}
