package io.raftkv.kvserver.apply;

import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.Decimal;
import io.raftkv.kvserver.command.Limits;
import io.raftkv.kvserver.command.Queued;
import io.raftkv.kvserver.command.Watched;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.protocol.Feature;
import io.raftkv.raft.Bytes;
import io.raftkv.raft.session.SessionCommand;
import io.raftkv.resp.RespValue;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Encodes the entries of transactions across shards (docs/adr/0038). {@link AcrossSteps} applies them. The step stands in the place of the
 * database, see {@link LoggedCommand}.
 *
 * <pre>
 * PART   terms count (key version)* command*   in a session. The home executes its part, and stores the commit.
 *                                              Another shard tries its part, undoes it, and locks its keys
 * FENCE                                        in the session of the home, in place of its part
 * COMMIT id                                    repeats the writes of the trial, and unlocks
 * ABORT  id                                    unlocks
 * FORGET id*                                   the home drops commits that all shards have executed
 * </pre>
 *
 * <p>Threads: any; no state.
 */
public final class AcrossEntries {
    /** The result of any write that has met a lock. Sessions do not keep it, so the leader can propose the write again. */
    public static final RespValue LOCKED = RespValue.error(
            "LOCKED the command was not executed, because a transaction across shards has locked its keys");

    /** The result of the home's part after a fence. */
    public static final RespValue FENCED =
            RespValue.error("FENCED the transaction was not executed, because it has kept its locks for too long");

    /** Begins the result of a pipeline whose commands must be sent in smaller groups. */
    public static final String TOO_MUCH = "TOOMUCH";

    static final int PART = 0;
    static final int FENCE = 1;
    static final int COMMIT = 2;
    static final int ABORT = 3;
    static final int FORGET = 4;

    private static final int LEVEL = Feature.ONE_KEYSPACE.level();
    private static final byte[] NAME = {};

    private AcrossEntries() {}

    /** Encodes a part. Its result is an array of replies, or null if a watched key has changed. All earlier commands of the session must have ended. */
    public static Bytes part(int level, TransactionPart part, Limits limits, long session, long sequence)
            throws CommandException {
        List<byte[]> args = new ArrayList<>(List.of(
                NAME, part.terms().toBytes(), Decimal.bytesOf(part.watched().size())));
        for (Watched key : part.watched()) {
            args.add(key.key().bytes());
            args.add(Decimal.bytesOf(key.version()));
        }
        byte[] encoded = CommandEncoder.together(
                LoggedCommand.ACROSS, level, PART, args.toArray(byte[][]::new), part.commands(), limits);
        return SessionCommand.commandAround(encoded, session, sequence, sequence);
    }

    static TransactionPart partIn(byte[][] args, Function<byte[], Queued> decoder) {
        List<Watched> watched = new ArrayList<>();
        int at = 3;
        for (long left = Decimal.valueOf(args[2]); left > 0; left--, at += 2) {
            watched.add(new Watched(0, Key.of(args[at]), Decimal.valueOf(args[at + 1])));
        }
        List<Queued> commands = new ArrayList<>(args.length - at);
        for (; at < args.length; at++) {
            commands.add(decoder.apply(args[at]));
        }
        return new TransactionPart(TransactionPart.Terms.read(args[1]), watched, commands);
    }

    /** Returns the command after which a transaction has committed, or never will. */
    public static Bytes fence(long session, long sequence) {
        return SessionCommand.commandAround(encode(FENCE, List.of()), session, sequence, sequence);
    }

    /** Returns the command that ends a lock. It has no effect without the lock. */
    public static Bytes finish(TransactionId id, boolean commits) {
        return SessionCommand.plainAround(encode(commits ? COMMIT : ABORT, List.of(id)));
    }

    public static Bytes forget(List<TransactionId> ids) {
        return SessionCommand.plainAround(encode(FORGET, ids));
    }

    static TransactionId idIn(byte[] arg) {
        return TransactionId.read(ByteBuffer.wrap(arg));
    }

    private static byte[] encode(int step, List<TransactionId> ids) {
        byte[][] args = Stream.concat(Stream.of(NAME), ids.stream().map(TransactionId::toBytes))
                .toArray(byte[][]::new);
        return LoggedCommand.encode(LEVEL, LoggedCommand.ACROSS, step, args, SessionCommand.ROOM_BYTES);
    }
}
