package io.raftkv.kvserver.command.key;

import io.raftkv.kvserver.command.Args;
import io.raftkv.kvserver.command.Command;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.Errors;
import io.raftkv.kvserver.engine.View;
import io.raftkv.protocol.Feature;
import io.raftkv.resp.RespValue;
import java.util.List;

/** Commands without keys that may be a part of a transaction. On their own, they do not reach a shard. */
public final class KeylessCommands {
    public static final int TIME = 237;

    private KeylessCommands() {}

    public static List<Command> rows() {
        return List.of(
                Command.read(235, "ping", KeylessCommands::ping).since(Feature.REDIS_7),
                Command.read(236, "echo", (view, args) -> RespValue.bulk(args.get(1)))
                        .since(Feature.REDIS_7),
                Command.read(TIME, "time", KeylessCommands::time).since(Feature.REDIS_7),
                // EXEC ends the watches in any case.
                Command.read(238, "unwatch", (view, args) -> RespValue.ok()).since(Feature.REDIS_7));
    }

    private static RespValue ping(View view, Args args) throws CommandException {
        if (args.count() > 2) {
            throw new CommandException(Errors.wrongArguments("ping"));
        }
        return args.count() == 1 ? RespValue.simple("PONG") : RespValue.bulk(args.get(1));
    }

    /** Returns the cluster time in seconds and microseconds. */
    private static RespValue time(View view, Args args) {
        long micros = args.hasCalls() && args.isWhole() ? args.calls().nextMicros() : view.timeMs() * 1_000;
        return RespValue.array(
                RespValue.bulk(Long.toString(micros / 1_000_000)), RespValue.bulk(Long.toString(micros % 1_000_000)));
    }
}
