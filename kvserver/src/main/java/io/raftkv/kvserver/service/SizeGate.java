package io.raftkv.kvserver.service;

import io.raftkv.kvserver.apply.DataCommands;
import io.raftkv.kvserver.command.Command;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.Limits;
import io.raftkv.kvserver.command.RequestSize;
import io.raftkv.kvserver.route.UpgradeGate;
import io.raftkv.resp.CommandSpec;
import io.raftkv.resp.RespLimits;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Allows requests above 8 MiB only for commands on keys that never wait. Other commands keep their arguments for a long time, or copy them
 * for each receiver.
 *
 * <p>Threads: any.
 */
final class SizeGate {
    private static final Set<String> WRAPPERS = Set.of("rkv.forward", "rkv.once");
    /** Longer than the name of any command. */
    private static final int MAX_NAME_BYTES = 64;

    private final UpgradeGate levels;

    SizeGate(UpgradeGate levels) {
        this.levels = levels;
    }

    /** Returns the error of a request that is too large for its command or for the feature level, or null. */
    @Nullable
    String refusal(byte[][] args) {
        RequestSize size = RequestSize.of(args);
        return size.isAboveFirstLimits() ? refusal(args[0], size) : null;
    }

    private @Nullable String refusal(byte[] name, RequestSize size) {
        if (name.length > MAX_NAME_BYTES || !mayBeLarge(CommandSpec.lowerCase(name))) {
            return "ERR request of " + size.bytes() + " bytes and " + size.arguments() + " arguments is too large; only"
                    + " commands on keys that do not block may have more than " + Limits.ENTRY_BYTES + " bytes or "
                    + RespLimits.DEFAULT.maxArguments() + " arguments";
        }
        try {
            Limits.checkLevel(size, levels.level());
            return null;
        } catch (CommandException e) {
            return e.reply().errorMessage();
        }
    }

    private static boolean mayBeLarge(String name) {
        Command command = DataCommands.find(name);
        return command == null ? WRAPPERS.contains(name) : !command.isKeyless() && command.blocking() == null;
    }
}
