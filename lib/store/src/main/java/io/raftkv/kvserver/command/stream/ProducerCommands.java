package io.raftkv.kvserver.command.stream;

import io.raftkv.kvserver.command.Args;
import io.raftkv.kvserver.command.Command;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.Errors;
import io.raftkv.kvserver.engine.Tx;
import io.raftkv.protocol.Feature;
import io.raftkv.resp.RespValue;
import java.util.List;

/** XCFGSET and XIDMPRECORD, which change the {@link Producers} of a stream. */
final class ProducerCommands {

    private static final int MAX_SECONDS = 86_400;
    private static final int MAX_MESSAGES = 10_000;

    private ProducerCommands() {}

    static List<Command> rows() {
        return List.of(
                Command.write(291, "xcfgset", ProducerCommands::xcfgset).since(Feature.REDIS_8),
                Command.write(292, "xidmprecord", ProducerCommands::xidmprecord).since(Feature.REDIS_8));
    }

    private static RespValue xcfgset(Tx tx, Args args) throws CommandException {
        Producers producers = new Producers(existing(tx, args), tx.timeMs());
        long seconds = 0;
        long most = 0;
        for (int i = 2; i < args.count(); i += 2) {
            if (args.is(i, "IDMP-DURATION") && i + 1 < args.count()) {
                seconds = setting(args, i, seconds, MAX_SECONDS, "seconds");
            } else if (args.is(i, "IDMP-MAXSIZE") && i + 1 < args.count()) {
                most = setting(args, i, most, MAX_MESSAGES, "entries");
            } else {
                throw new CommandException(Errors.SYNTAX);
            }
        }
        if (seconds == 0 && most == 0) {
            throw new CommandException("ERR At least one parameter must be specified");
        }
        Producers.State old = producers.state();
        Producers.State state = new Producers.State(
                seconds == 0 ? old.seconds() : seconds, most == 0 ? old.most() : most, old.added(), old.repeated());
        if (!state.equals(old)) { // So each producer may send its settings when it starts.
            producers.clear(tx);
            producers.save(state);
        }
        return RespValue.ok();
    }

    /** @param before 0 unless the option is repeated */
    private static long setting(Args args, int option, long before, int max, String unit) throws CommandException {
        if (before != 0) {
            throw new CommandException("ERR " + args.option(option) + " specified multiple times");
        }
        long value = args.integer(option + 1);
        if (value < 1 || value > max) {
            throw new CommandException("ERR " + args.option(option) + " must be between 1 and " + max + " " + unit);
        }
        return value;
    }

    private static RespValue xidmprecord(Tx tx, Args args) throws CommandException {
        StreamId id = StreamId.parse(args.get(4), 0);
        if (args.get(2).length == 0 || args.get(3).length == 0) {
            throw new CommandException(
                    "ERR " + (args.get(2).length == 0 ? "producer" : "idempotent") + " ID must be non-empty");
        }
        StreamEntries stream = existing(tx, args);
        if (!stream.contains(id)) {
            throw new CommandException("ERR No such message in stream");
        }
        Producers producers = new Producers(stream, tx.timeMs());
        StreamId known = producers.find(args.get(2), args.get(3));
        if (known == null) {
            producers.add(new Producers.Message(args.get(2), args.get(3), id));
        } else if (!known.equals(id)) {
            throw new CommandException("ERR IID already exists for this producer with a different stream ID");
        }
        return RespValue.ok();
    }

    private static StreamEntries existing(Tx tx, Args args) throws CommandException {
        StreamEntries stream = StreamEntries.edit(tx, args.key(1));
        if (stream == null) {
            throw new CommandException(Errors.NO_KEY);
        }
        return stream;
    }
}
