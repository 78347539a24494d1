package io.raftkv.kvserver.command.key;

import io.raftkv.kvserver.command.Args;
import io.raftkv.kvserver.command.Command;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.Decimal;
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

    /** Returns the commands that a shard executes only for scripts. A replica does not know who else has its entry, so it promises no other copy. */
    public static List<Command> rowsOfScripts() {
        RespValue none = RespValue.integer(0);
        return List.of(
                Command.read(240, "wait", (view, args) -> {
                            checkWait(args.all());
                            return none;
                        })
                        .since(Feature.RESULTS_OF_REDIS_8_8),
                Command.read(241, "waitaof", (view, args) -> {
                            checkWaitForDisks(args);
                            return RespValue.array(RespValue.integer(1), none);
                        })
                        .since(Feature.RESULTS_OF_REDIS_8_8));
    }

    /** Checks the arguments of WAIT. */
    public static void checkWait(byte[][] args) throws CommandException {
        Decimal.parse(args[1]);
        checkTimeout(args[2]);
    }

    /** Checks the arguments of WAITAOF. */
    public static void checkWaitForDisks(Args args) throws CommandException {
        args.integer(1, 0, 1);
        String negative = "ERR value is out of range, must be positive";
        if (Decimal.parse(args.get(2), negative) < 0) {
            throw new CommandException(negative);
        }
        checkTimeout(args.get(3));
    }

    private static void checkTimeout(byte[] ms) throws CommandException {
        if (Decimal.parse(ms, "ERR timeout is not an integer or out of range") < 0) {
            throw new CommandException("ERR timeout is negative");
        }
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
