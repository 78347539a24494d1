package io.raftkv.kvserver.command.dump;

import io.raftkv.kvserver.command.Args;
import io.raftkv.kvserver.command.Callee;
import io.raftkv.kvserver.command.Calls;
import io.raftkv.kvserver.command.Command;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.Decimal;
import io.raftkv.kvserver.command.Errors;
import io.raftkv.kvserver.command.script.ScriptCommands;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.engine.LimitException;
import io.raftkv.resp.RespValue;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Executes {@code RKV.REPLAY marker source (offset count word...)...}: writes of Redis, each with its offset in the replication stream.
 *
 * <p>The marker is a hash, whose field {@code source} has the offset of the last executed write. Writes up to there are skipped, so the
 * client may repeat any of them. If one write fails, none has an effect. The reply is the offset in the marker.
 *
 * <p>Threads: any; no state.
 */
final class ReplayCommand {
    private static final int FIRST_WRITE = 3;

    private ReplayCommand() {}

    @SuppressWarnings("ArrayRecordComponent") // Never compared.
    private record Write(long offset, Command command, byte[][] words) {}

    static RespValue run(Args args) throws CommandException {
        Calls calls = args.calls();
        List<Write> writes = parse(args, calls.database() == 0);
        RespValue stored = call(calls, "hget", args.get(1), args.get(2));
        long done = stored instanceof RespValue.Bulk offset ? Decimal.parse(offset.bytes()) : -1;
        long last = done;
        for (Write write : writes) {
            if (write.offset > done) {
                check(calls.call(write.command, write.words), write.words);
                last = write.offset;
            }
        }
        if (last > done) {
            call(calls, "hset", args.get(1), args.get(2), Decimal.bytesOf(last));
        }
        return RespValue.integer(last);
    }

    private static List<Write> parse(Args args, boolean isInCluster) throws CommandException {
        List<Write> writes = new ArrayList<>();
        for (int at = FIRST_WRITE; at < args.count(); ) {
            if (at + 2 >= args.count()) {
                throw new CommandException(Errors.SYNTAX);
            }
            long offset = args.integer(at);
            int end = at + 2 + (int) args.integer(at + 1, 1, args.count() - at - 2);
            byte[][] words = Arrays.copyOfRange(args.all(), at + 2, end);
            writes.add(new Write(offset, commandOf(words, args, isInCluster), words));
            at = end;
        }
        return writes;
    }

    private static Command commandOf(byte[][] words, Args args, boolean isInCluster) throws CommandException {
        String name = Args.option(words[0]).toLowerCase(Locale.ROOT);
        Command command = find(args.calls(), name);
        if (command == null || command.isScript() || !args.has(command.feature()) || name.equals("select")) {
            throw new CommandException("ERR " + describe(words) + " cannot be executed here");
        } else if (!command.spec().accepts(words.length)) {
            throw new CommandException(Errors.wrongArguments(name));
        }
        int[] keys = command.spec().keys(words);
        if (keys.length == 0 && !command.isKeyless()) {
            throw new CommandException("ERR " + describe(words) + " names no key");
        }
        for (int key : keys) {
            if (words[key].length > ScriptCommands.MAX_KEY_BYTES) {
                throw new CommandException("ERR " + describe(words) + ": the key is too long");
            } else if (isInCluster
                    && Key.of(words[key]).hashSlot() != args.key(1).hashSlot()) {
                throw new CommandException("CROSSSLOT " + describe(words) + " has keys of several hash slots");
            }
        }
        return command;
    }

    private static RespValue call(Calls calls, String name, byte[]... args) {
        byte[][] words = new byte[args.length + 1][];
        words[0] = name.getBytes(StandardCharsets.US_ASCII);
        System.arraycopy(args, 0, words, 1, args.length);
        return check(calls.call(Objects.requireNonNull(find(calls, name)), words), words);
    }

    private static @Nullable Command find(Calls calls, String name) {
        Callee callee = calls.find(name.getBytes(StandardCharsets.ISO_8859_1));
        return callee == null ? null : callee.in(calls.database());
    }

    private static RespValue check(RespValue reply, byte[][] words) {
        if (reply instanceof RespValue.Error error) {
            throw new LimitException(error.message() + ", at " + describe(words)); // Undoes the earlier writes.
        }
        return reply;
    }

    /** Returns the name and the first argument, in characters that an error can contain. */
    private static String describe(byte[][] words) {
        byte[] first = words.length > 1 ? words[1] : new byte[0];
        String text =
                Args.option(words[0]) + " " + new String(first, 0, Math.min(first.length, 100), StandardCharsets.UTF_8);
        return "'" + text.strip().replaceAll("\\p{Cntrl}", "?") + "'";
    }
}
