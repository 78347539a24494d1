package io.raftkv.kvserver.apply;

import io.raftkv.access.User;
import io.raftkv.kvserver.command.Command;
import io.raftkv.kvserver.command.ScriptCaller;
import io.raftkv.kvserver.command.script.ScriptRights;
import io.raftkv.protocol.DisabledCommands;
import io.raftkv.protocol.Feature;
import io.raftkv.protocol.FeatureLevel;
import io.raftkv.resp.CommandSpec;
import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Puts the rights of a user before a script, in the form of {@link ScriptRights}.
 *
 * <p>Threads: any.
 */
public final class RightsEncoder {
    private static final byte[] NAME = ScriptRights.NAME.getBytes(StandardCharsets.US_ASCII);
    private static final Set<String> SCRIPTS = Set.of("eval", "evalsha", "eval_ro", "evalsha_ro", "fcall", "fcall_ro");

    /** The last rights of each user. Users are immutable. */
    private static final Map<User, Rights> KNOWN = Collections.synchronizedMap(new WeakHashMap<>());

    @SuppressWarnings("ArrayRecordComponent") // Never compared.
    private record Rights(int level, DisabledCommands disabled, byte[] line) {}

    private RightsEncoder() {}

    /** Returns the commands that execute scripts. */
    public static List<Command> scripts() {
        return SCRIPTS.stream().sorted().map(DataCommands::get).toList();
    }

    /** Returns the command that executes a script with the rights of a user. */
    public static Command command() {
        return DataCommands.get(ScriptRights.NAME);
    }

    /**
     * Returns what is written to the log for a command of a user.
     *
     * @param user null if the client may do everything
     * @param level of the cluster
     * @return {@code args} if the command is no script, or if nothing limits it
     */
    public static byte[][] addTo(byte[][] args, @Nullable User user, DisabledCommands disabled, int level) {
        if (user == null
                || user.isUnrestricted() && disabled.isEmpty()
                || !SCRIPTS.contains(CommandSpec.lowerCase(args[0]))) {
            return args;
        }
        Rights rights = KNOWN.get(user);
        if (rights == null || rights.level != level || !rights.disabled.equals(disabled)) {
            rights = new Rights(level, disabled, text(user, disabled, level).getBytes(StandardCharsets.UTF_8));
            KNOWN.put(user, rights);
        }
        byte[][] all = new byte[args.length + ScriptRights.ADDED][];
        all[0] = NAME;
        all[1] = rights.line;
        System.arraycopy(args, 0, all, ScriptRights.ADDED, args.length);
        return all;
    }

    private static String text(User user, DisabledCommands disabled, int level) {
        if (!Feature.DISABLED_COMMANDS.isIn(level)) {
            return line(user, disabled, level); // Earlier releases can only forbid a command.
        }
        return ScriptCaller.format(user.isUnrestricted() ? "" : line(user, disabled, level), disabled);
    }

    /**
     * During an upgrade, some replicas could not read the names of later commands. The line then allows none of those, because the level
     * may rise before the script is proposed.
     */
    private static String line(User user, DisabledCommands disabled, int level) {
        List<CommandSpec> callable = Stream.concat(DataCommands.all().stream(), DataCommands.onDatabases().stream())
                .filter(command -> command.feature().isIn(level))
                .map(Command::spec)
                .filter(command -> !disabled.names().contains(command.name()))
                .filter(command -> !command.flags().contains("noscript"))
                .toList();
        return user.line(callable, level < FeatureLevel.NEWEST);
    }
}
