package io.raftkv.kvserver.command.script;

import io.raftkv.access.User;
import io.raftkv.kvserver.command.Command;
import io.raftkv.kvserver.command.PlainDatabases;
import io.raftkv.kvserver.command.Queued;
import io.raftkv.protocol.KvCommands;
import io.raftkv.resp.CommandSpec;
import java.util.Arrays;

/**
 * Adds the rights of a user to a script, because every replica runs the script and must refuse the same commands. Scripts of users who may do
 * everything are not changed, unless a command is disabled.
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

    private ScriptRights() {}

    /**
     * Returns whether a user may still send a command that the server has not executed yet.
     *
     * @param queued with the arguments as they were prepared for the log before the rights of the user have changed
     */
    public static boolean isAllowed(Queued queued, User user) {
        Command command = queued.command();
        // A script would run with the old rights.
        return user.isUnrestricted()
                || !command.isScript()
                        && user.check(command.spec(), queued.args(), PlainDatabases.forRights(queued.database()))
                                == null;
    }

    /** Returns whether a command changes nothing. It may be a script with rights. */
    public static boolean onlyReads(Command command, byte[][] args) {
        return hasRights(command)
                ? CommandSpec.lowerCase(args[ADDED]).endsWith("_ro")
                : command.spec().flags().contains("readonly");
    }

    /** Returns whether a command is the one with rights. */
    public static boolean hasRights(Command command) {
        return command.isScript() && command.spec().name().equals(NAME);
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

    /** Returns the arguments that the client has sent. */
    public static byte[][] sent(Command command, byte[][] args) {
        return hasRights(command) ? Arrays.copyOfRange(args, ADDED, args.length) : args;
    }

    /** Returns the name of the command or subcommand that the client has sent. */
    public static String nameOf(Command command, byte[][] args) {
        if (hasRights(command)) {
            return CommandSpec.lowerCase(args[ADDED]);
        }
        CommandSpec subcommand = command.spec().find(args);
        return (subcommand == null ? command.spec() : subcommand).name();
    }
}
