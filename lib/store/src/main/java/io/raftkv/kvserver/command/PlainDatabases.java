package io.raftkv.kvserver.command;

import io.raftkv.config.DatabaseLayout;
import java.util.Locale;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The databases of clients without cluster support. They are the databases from 1 on in the engine of their shard. Database 0 of each shard
 * belongs to cluster clients. Higher numbers are system databases, which no client sees.
 *
 * <p>Threads: any.
 */
public final class PlainDatabases {
    /** The number of databases, as in Redis. */
    public static final int COUNT = DatabaseLayout.COUNT;

    private static final Set<String> USE_OTHERS = Set.of("select", "move", "swapdb", "flushall");

    private PlainDatabases() {}

    /** Returns whether a database of the engine belongs to clients without cluster support. */
    public static boolean isPlain(int inEngine) {
        return inEngine > 0 && inEngine <= COUNT;
    }

    /** Returns the number in the engine. */
    public static int inEngine(int database) {
        return database + 1;
    }

    /** Returns the number to which the rights of users refer. The keys of cluster clients count as database 0. */
    public static int forRights(int inEngine) {
        return Math.max(0, forClients(inEngine));
    }

    /** Returns the number by which clients name a database of the engine. */
    public static int forClients(int inEngine) {
        return inEngine - 1;
    }

    /**
     * Returns the error of a command that may use other databases than its own, although they can lie in other shards; or null.
     *
     * @param args of the command, with its name or any other text in place of it
     */
    public static @Nullable CommandException refusal(Command command, byte[][] args) {
        String name = command.spec().name();
        boolean usesOthers = USE_OTHERS.contains(name) || name.equals("copy") && args.length > 4 && hasDatabase(args);
        return usesOthers
                ? new CommandException("ERR " + name.toUpperCase(Locale.ROOT)
                        + " cannot use several databases here, because they are spread over the shards of this cluster")
                : null;
    }

    private static boolean hasDatabase(byte[][] args) {
        for (int i = 3; i < args.length; i++) {
            if (Args.is(args[i], "DB")) {
                return true;
            }
        }
        return false;
    }

    /** Reads the number of a database as clients write it, and returns its number in the engine. */
    public static int parse(byte[] text) throws CommandException {
        long number = Decimal.parse(text);
        if (number != (int) number) {
            throw new CommandException("ERR value is out of range, value must between " + Integer.MIN_VALUE + " and "
                    + Integer.MAX_VALUE); // Redis's grammar.
        }
        return inRange(number);
    }

    /** Checks a number, and returns the number in the engine. */
    public static int inRange(long number) throws CommandException {
        if (number < 0 || number >= COUNT) {
            throw new CommandException("ERR DB index is out of range");
        }
        return inEngine((int) number);
    }
}
