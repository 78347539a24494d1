package io.raftkv.kvserver.across;

import io.raftkv.kvserver.apply.DataCommands;
import io.raftkv.kvserver.command.Args;
import io.raftkv.kvserver.command.Command;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.Decimal;
import io.raftkv.kvserver.command.Errors;
import io.raftkv.kvserver.command.Queued;
import io.raftkv.kvserver.command.Watched;
import io.raftkv.kvserver.command.dump.TransferredKeys;
import io.raftkv.kvserver.command.string.StringCommands;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.protocol.AcrossSlots;
import io.raftkv.protocol.KeySlot;
import io.raftkv.resp.RespValue;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/**
 * Executes one MSETNX, MSETEX, RENAME, RENAMENX or COPY. If its keys are in different shards, it becomes a transaction that watches all that the
 * command depends on: the versions of keys, or their absence.
 *
 * <p>Threads: the loop of the connection.
 */
final class DependentCommand {
    private final Errand errand;
    private final Queued whole;
    private final byte[][] args;
    private final String name;
    private final Consumer<RespValue> result;

    /** @param result receives the reply to the command */
    DependentCommand(Errand errand, Queued whole, Consumer<RespValue> result) {
        this.errand = errand;
        this.whole = whole;
        this.args = whole.args();
        this.name = whole.command().spec().name();
        this.result = result;
    }

    void start() {
        write(List.of(), List.of(whole), value -> {
            if (value != AcrossWrite.SPANS_SHARDS) {
                result.accept(
                        value instanceof RespValue.Array replies
                                ? replies.items().get(0)
                                : value);
            } else if (name.equals("msetnx")) {
                setUnlessAnyExists(List.of(new Queued(0, DataCommands.get("mset"), args)));
            } else if (name.equals("msetex")) {
                setWithOptions();
            } else if (Arrays.stream(args).skip(3).allMatch(option -> Args.is(option, "REPLACE"))) {
                readSource();
            } else {
                result.accept(RespValue.error(Errors.SYNTAX));
            }
        });
    }

    private void write(List<Watched> watched, List<Queued> commands, Consumer<RespValue> then) {
        new AcrossWrite(errand, watched, commands, false, then).start();
    }

    private void read(List<Queued> commands, Consumer<List<RespValue>> then) {
        Consumer<RespValue> end = value -> {
            RespValue error = value.isError()
                    ? value
                    : value.asList().stream()
                            .filter(RespValue::isError)
                            .findFirst()
                            .orElse(null);
            if (error == null) {
                then.accept(value.asList());
            } else {
                fail(error);
            }
        };
        new AcrossRead(errand, commands, () -> write(List.of(), commands, end), end).start();
    }

    /** Replies with an error. Limits concern the value only because it travels. */
    private void fail(RespValue error) {
        String message = error.errorMessage();
        result.accept(
                message.startsWith("ERR")
                        ? RespValue.error(
                                message + "; the value had to travel to another shard, so " + AcrossSlots.REMEDY)
                        : error);
    }

    private static Queued call(Command command, byte[]... arguments) {
        byte[][] all = new byte[1 + arguments.length][];
        all[0] = command.spec().name().getBytes(StandardCharsets.US_ASCII);
        System.arraycopy(arguments, 0, all, 1, arguments.length);
        return new Queued(0, command, all);
    }

    private static Watched absent(byte[] key) {
        return new Watched(0, Key.of(key), 0);
    }

    private byte[][] keys() {
        return Arrays.stream(whole.command().spec().keys(args))
                .mapToObj(place -> args[place])
                .toArray(byte[][]::new);
    }

    private void setUnlessAnyExists(List<Queued> writes) {
        write(Arrays.stream(keys()).map(DependentCommand::absent).toList(), writes, this::replyWhetherSet);
    }

    private void replyWhetherSet(RespValue value) {
        result.accept(value.isError() ? value : RespValue.integer(value.isNull() ? 0 : 1));
    }

    private void setWithOptions() {
        int options = 2 + 2 * keys().length;
        try {
            switch (StringCommands.conditionOfMsetex(
                    new Args(args, whole.command().level()), System.currentTimeMillis())) {
                case "NX" -> setUnlessAnyExists(bySlot(options));
                case "XX" -> setIfAllExist(bySlot(options));
                default -> write(List.of(), bySlot(options), this::replyWhetherSet);
            }
        } catch (CommandException e) {
            result.accept(e.reply());
        }
    }

    /** Returns one MSETEX for each hash slot, with the arguments from {@code options} on. */
    private List<Queued> bySlot(int options) {
        Map<Integer, List<byte[]>> pieces = new TreeMap<>();
        for (int at = 2; at < options; at += 2) {
            Collections.addAll(
                    pieces.computeIfAbsent(KeySlot.of(args[at]), slot -> new ArrayList<>()), args[at], args[at + 1]);
        }
        List<Queued> writes = new ArrayList<>();
        for (List<byte[]> piece : pieces.values()) {
            piece.add(0, Decimal.bytesOf(piece.size() / 2));
            piece.addAll(Arrays.asList(args).subList(options, args.length));
            writes.add(call(whole.command(), piece.toArray(byte[][]::new)));
        }
        return writes;
    }

    private void setIfAllExist(List<Queued> writes) {
        byte[][] keys = keys();
        read(
                List.of(call(DataCommands.versions(), keys)),
                versions -> read(List.of(call(DataCommands.get("exists"), keys)), count -> {
                    if (count.get(0).asLong() < keys.length) {
                        result.accept(RespValue.integer(0));
                    } else {
                        setUnlessChanged(keys, versions.get(0).asList(), writes);
                    }
                }));
    }

    private void setUnlessChanged(byte[][] keys, List<RespValue> versions, List<Queued> writes) {
        List<Watched> watched = IntStream.range(0, keys.length)
                .mapToObj(i -> Watched.of(0, Key.of(keys[i]), versions.get(i)))
                .toList();
        write(watched, writes, value -> {
            if (value.isNull()) {
                errand.repeat(this::start, result);
            } else {
                replyWhetherSet(value);
            }
        });
    }

    private void readSource() {
        List<Queued> reads = List.of(
                call(DataCommands.get("dump"), args[1]),
                call(DataCommands.get("pexpiretime"), args[1]),
                call(DataCommands.versions(), args[1]));
        read(reads, source -> {
            if (source.get(0) instanceof RespValue.Bulk payload) {
                Watched version =
                        Watched.of(0, Key.of(args[1]), source.get(2).asList().get(0));
                transfer(version, source.get(1).asLong(), payload.bytes());
            } else {
                result.accept(name.equals("copy") ? RespValue.integer(0) : RespValue.error(Errors.NO_KEY));
            }
        });
    }

    private void transfer(Watched source, long deadlineMs, byte[] payload) {
        boolean isCopy = name.equals("copy");
        boolean replaces = name.equals("rename") || isCopy && args.length > 3;
        Queued receive = call(
                isCopy ? TransferredKeys.COPY_TO : TransferredKeys.RENAME_TO,
                args[2],
                Decimal.bytesOf(deadlineMs),
                payload);
        write(
                replaces ? List.of(source) : List.of(source, absent(args[2])),
                isCopy ? List.of(receive) : List.of(call(TransferredKeys.RENAMED, args[1]), receive),
                value -> {
                    if (value.isError()) {
                        fail(value);
                    } else if (!value.isNull()) {
                        result.accept(name.equals("rename") ? RespValue.ok() : RespValue.integer(1));
                    } else if (replaces) {
                        errand.repeat(this::start, result);
                    } else {
                        repeatUnlessBothExist();
                    }
                });
    }

    private void repeatUnlessBothExist() {
        read(List.of(call(DataCommands.get("exists"), args[1], args[2])), count -> {
            if (count.get(0).asLong() == 2) {
                result.accept(RespValue.integer(0));
            } else {
                errand.repeat(this::start, result);
            }
        });
    }
}
