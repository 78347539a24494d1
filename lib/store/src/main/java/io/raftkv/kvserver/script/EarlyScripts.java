package io.raftkv.kvserver.script;

import io.raftkv.access.MissingRight;
import io.raftkv.protocol.Feature;
import io.raftkv.resp.CommandSpec;
import java.util.Set;

/** What scripts see in entries before {@link Feature#REDIS_8}. A script can store an error, so even those must stay as they were. */
public final class EarlyScripts {

    static final String VERSION = "7.0.15";
    static final int VERSION_NUMBER = 0x07000f;

    private static final Set<String> REFUSED =
            Set.of("blmove", "blpop", "brpop", "brpoplpush", "bzpopmax", "bzpopmin", "wait");

    private EarlyScripts() {}

    /** Returns whether a script could not call a command that it can call today. */
    public static boolean refuses(CommandSpec spec) {
        return REFUSED.contains(spec.name());
    }

    /** Returns whether a command had this number of arguments, which it has today. */
    public static boolean accepts(CommandSpec spec, int arguments) {
        return arguments == 3 || !(spec.name().equals("zrank") || spec.name().equals("zrevrank"));
    }

    /** Returns the error of a command to which the user has no right. */
    public static String errorOf(MissingRight missing, String user) {
        String refused = "ERR The user executing the script can't ";
        return switch (missing.reason()) {
            case COMMAND -> refused + "run this command or subcommand";
            case KEY -> refused + "access at least one of the keys mentioned in the command arguments";
            case CHANNEL -> refused + "publish to the channel mentioned in the command";
            default -> missing.scriptError(user);
        };
    }
}
