package io.raftkv.cli.shell;

import io.raftkv.kvclient.KvClient;
import io.raftkv.kvclient.OpenTransaction;
import io.raftkv.protocol.KvCommands;
import io.raftkv.resp.RespValue;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Executes WATCH, UNWATCH, MULTI, EXEC and DISCARD of the shell, with the replies of Redis. The shell keeps the queued commands until EXEC.
 *
 * <p>Threads: one.
 */
final class ShellTransaction {
    private static final RespValue ABORTED =
            RespValue.error("EXECABORT Transaction discarded because of previous errors.");

    private final Supplier<KvClient> client;
    private final List<byte[][]> queued = new ArrayList<>();
    /** Null until WATCH or EXEC. */
    private @Nullable OpenTransaction open;

    private boolean isQueuing;
    /** Whether EXEC must execute nothing, because a command or a WATCH is missing. */
    private boolean isBroken;

    ShellTransaction(Supplier<KvClient> client) {
        this.client = client;
    }

    /** Returns whether the shell is between MULTI and EXEC. */
    boolean isQueuing() {
        return isQueuing;
    }

    /** Notes that a line was not run. Between MULTI and EXEC, the transaction then lacks a command. */
    void skipCommand() {
        isBroken |= isQueuing;
    }

    /**
     * Executes one of the five commands before MULTI. Returns null if the cluster has no transactions across hash slots.
     *
     * @param name in upper case
     */
    @Nullable
    RespValue outsideMulti(String name, byte[][] args) {
        boolean wasBroken = isBroken;
        boolean isWellFormed = KvCommands.get(name).accepts(args.length);
        // If the cluster cannot be reached now, the next lines of a script must not be executed alone, or without their
        // WATCH.
        isQueuing = name.equals("MULTI") && isWellFormed;
        isBroken |= isQueuing || name.equals("WATCH");
        RespValue reply;
        if (!client.get().canSpanSlots()) {
            end();
            return null;
        } else if (!isWellFormed) {
            reply = RespValue.error(
                    "ERR wrong number of arguments for '" + name.toLowerCase(Locale.ROOT) + "' command");
        } else if (name.equals("UNWATCH")) {
            return end();
        } else if (name.equals("WATCH")) {
            reply = open().watch(Arrays.asList(args).subList(1, args.length));
        } else {
            reply = isQueuing ? RespValue.ok() : RespValue.error("ERR " + name + " without MULTI");
        }
        isBroken = wasBroken || name.equals("WATCH") && reply.isError();
        return reply;
    }

    /**
     * Executes or queues any command after MULTI.
     *
     * @param name in upper case
     */
    RespValue inMulti(String name, byte[][] args) {
        if (name.equals("MULTI")) {
            return RespValue.error("ERR MULTI calls can not be nested");
        } else if (name.equals("WATCH")) {
            return RespValue.error("ERR WATCH inside MULTI is not allowed");
        } else if (name.equals("DISCARD") && args.length == 1) {
            return end();
        } else if (name.equals("EXEC") && args.length == 1) {
            try {
                return isBroken ? ABORTED : open().exec(queued);
            } finally {
                end();
            }
        }
        String command = new String(args[0], StandardCharsets.UTF_8);
        RespValue refusal = KvCommands.find(command) == null
                ? RespValue.error("ERR unknown command '" + command + "'")
                : OpenTransaction.refusal(args);
        if (refusal != null) {
            isBroken = true;
            return refusal;
        }
        queued.add(args);
        return RespValue.simple("QUEUED");
    }

    private OpenTransaction open() {
        if (open == null) {
            open = client.get().openTransaction();
        }
        return open;
    }

    private RespValue end() {
        if (open != null) {
            open.close();
        }
        open = null;
        queued.clear();
        isQueuing = false;
        isBroken = false;
        return RespValue.ok();
    }
}
