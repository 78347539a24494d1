package io.raftkv.kvserver.command;

import io.raftkv.access.User;
import io.raftkv.protocol.DisabledCommands;
import org.jspecify.annotations.Nullable;

/**
 * What limits the commands of a script. The log has it as text: the line of the user, and then a line with the disabled commands if there are
 * any.
 *
 * <p>Threads: immutable.
 *
 * @param user null, and an empty line, for a user who may do everything
 */
public record ScriptCaller(@Nullable User user, DisabledCommands disabled) {
    public static final ScriptCaller UNLIMITED = new ScriptCaller(null, DisabledCommands.NONE);

    /** Returns the text in the log. */
    public static String format(String userLine, DisabledCommands disabled) {
        return disabled.isEmpty() ? userLine : userLine + "\n" + disabled;
    }

    /** Reads the text in the log. */
    public static ScriptCaller parse(String text) {
        String[] lines = text.split("\n", 2);
        return lines.length == 1
                ? new ScriptCaller(User.parse(text), DisabledCommands.NONE)
                : new ScriptCaller(lines[0].isEmpty() ? null : User.parse(lines[0]), DisabledCommands.parse(lines[1]));
    }
}
