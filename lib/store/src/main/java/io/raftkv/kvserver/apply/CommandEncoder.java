package io.raftkv.kvserver.apply;

import io.raftkv.kvserver.command.Command;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.Decimal;
import io.raftkv.kvserver.command.Limits;
import io.raftkv.kvserver.command.Queued;
import io.raftkv.kvserver.command.Watched;
import io.raftkv.kvserver.command.script.ScriptRights;
import io.raftkv.protocol.FeatureLevel;
import io.raftkv.raft.Bytes;
import io.raftkv.raft.session.SessionCommand;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Encodes commands for the log. {@link CommandLog} executes them.
 *
 * <p>Threads: any; this class has no state.
 */
public final class CommandEncoder {
    /** See {@link #kindOf}. */
    public static final int KINDS = 512;
    /** The first kind that stands for scripts. */
    public static final int FIRST_SCRIPT = 256;

    /** Replies of a pipeline after which it ends early. All replicas keep the replies in the session of the client. */
    public static final long PIPELINE_REPLY_BYTES = 256 << 10;

    private static final byte[][] NO_ARGS = {{}};
    private static final byte[] NAME = {};

    private CommandEncoder() {}

    /** Encodes a write, to be executed as often as it is proposed. */
    public static Bytes encode(Command command, int level, byte[][] args, Limits limits) throws CommandException {
        return SessionCommand.plainAround(withRoom(0, command, level, args, limits));
    }

    /** Encodes a write, to be executed once, see {@link SessionCommand#command}. */
    public static Bytes encodeOnce(
            Command command, int level, byte[][] args, Limits limits, long session, long sequence, long ackedBelow)
            throws CommandException {
        return SessionCommand.commandAround(withRoom(0, command, level, args, limits), session, sequence, ackedBelow);
    }

    /** Encodes a write in any database, to be executed once. All earlier commands of the session must have ended. */
    public static Bytes encodeOnce(Queued write, int level, Limits limits, long session, long sequence)
            throws CommandException {
        return SessionCommand.commandAround(
                withRoom(write.database(), write.command(), level, write.args(), limits), session, sequence, sequence);
    }

    private static byte[] withRoom(int database, Command command, int level, byte[][] args, Limits limits)
            throws CommandException {
        limits.checkCommand(args);
        byte[] encoded = LoggedCommand.encode(level, command.number(), database, args, SessionCommand.ROOM_BYTES);
        limits.checkEncoded(encoded.length, level);
        return encoded;
    }

    /** Returns a command without an effect. Its entry makes the present time a part of the log. */
    public static Bytes time() {
        return internal(LoggedCommand.TIME);
    }

    /** Like {@link #time}, without the header of a session. */
    public static Bytes nothing() {
        return Bytes.wrap(LoggedCommand.encode(FeatureLevel.FIRST, LoggedCommand.TIME, 0, NO_ARGS, 0));
    }

    /** Returns a command that removes up to {@link CommandLog#MAX_EXPIRED} expired keys. Its result is their number. */
    public static Bytes expire() {
        return internal(LoggedCommand.EXPIRE);
    }

    /** Returns a command that removes all keys of the shard. */
    public static Bytes flush() {
        return internal(LoggedCommand.FLUSH);
    }

    /** Returns a command that changes the stored scripts or functions of a shard. The arguments are those of SCRIPT or FUNCTION. */
    public static Bytes scripts(int level, byte[][] args, Limits limits) throws CommandException {
        byte[][] all = new byte[args.length + 1][];
        all[0] = NAME;
        System.arraycopy(args, 0, all, 1, args.length);
        limits.checkCommand(all);
        return SessionCommand.plainAround(
                LoggedCommand.encode(level, LoggedCommand.SCRIPTS, 0, all, SessionCommand.ROOM_BYTES));
    }

    private static Bytes internal(int number) {
        return SessionCommand.plainAround(
                LoggedCommand.encode(FeatureLevel.FIRST, number, 0, NO_ARGS, SessionCommand.ROOM_BYTES));
    }

    /**
     * Returns what is proposed in place of {@code write} if there is no memory, or null if the reply can be sent at once. A write in a
     * session may be the copy of a write that was executed. Only the log decides that, and all copies must get the same reply.
     */
    public static @Nullable Bytes noMemoryInPlaceOf(Bytes write) {
        if (!SessionCommand.isInSession(write)) {
            return null;
        }
        byte[] refusal = LoggedCommand.encode(FeatureLevel.FIRST, LoggedCommand.NO_MEMORY, 0, NO_ARGS, 0);
        return SessionCommand.withPayload(write, Bytes.wrap(refusal));
    }

    /**
     * Returns a number below {@link #KINDS} for a write. Writes with the same number usually take a similar time: those of the same
     * command, or of the same script.
     */
    public static int kindOf(Bytes write) {
        int at = SessionCommand.payloadAt(write);
        if (at < 0) {
            return 0; // A command on sessions.
        }
        LoggedCommand.Reader in = new LoggedCommand.Reader(write, at + 1);
        int number = in.varint();
        Command command = DataCommands.find(number);
        if (command == null || !command.isScript()) {
            return Math.min(number, FIRST_SCRIPT - 1);
        }
        int script = command.spec().name().equals(ScriptRights.NAME) ? ScriptRights.ADDED : 0;
        return FIRST_SCRIPT + Math.floorMod(in.hashOf(script), KINDS - FIRST_SCRIPT);
    }

    /** Returns whether the writes of a {@linkplain #kindOf kind} are single scripts. */
    public static boolean isScript(int kind) {
        return kind >= FIRST_SCRIPT;
    }

    /** Encodes a transaction: all its commands are executed together, or none if a watched key has changed. */
    public static Bytes transaction(int level, List<Watched> watched, List<Queued> commands, Limits limits)
            throws CommandException {
        return SessionCommand.plainAround(transactionWithRoom(level, false, watched, commands, limits));
    }

    /**
     * Like {@link #transaction}, to be executed once. All earlier commands of the session must have ended.
     *
     * @param inOneDatabase whether commands that use several databases are refused
     */
    public static Bytes transactionOnce(
            int level,
            boolean inOneDatabase,
            List<Watched> watched,
            List<Queued> commands,
            Limits limits,
            long session,
            long sequence)
            throws CommandException {
        byte[] encoded = transactionWithRoom(level, inOneDatabase, watched, commands, limits);
        return SessionCommand.commandAround(encoded, session, sequence, sequence);
    }

    private static byte[] transactionWithRoom(
            int level, boolean inOneDatabase, List<Watched> watched, List<Queued> commands, Limits limits)
            throws CommandException {
        List<byte[]> args = new ArrayList<>();
        args.add(NAME);
        args.add(Decimal.bytesOf(watched.size()));
        for (Watched key : watched) {
            args.add(Decimal.bytesOf(key.database()));
            args.add(key.key().bytes());
            args.add(Decimal.bytesOf(key.version()));
        }
        return together(
                LoggedCommand.TRANSACTION, level, inOneDatabase ? 1 : 0, args.toArray(byte[][]::new), commands, limits);
    }

    /**
     * Encodes commands that a client has sent one after the other, to be executed once. They are executed in their order. Some of the last
     * ones are not executed if the first ones have taken many steps, or if the reply would be large. The result is an array with a reply for
     * each command that was executed, at least for the first one.
     *
     * @param inOneDatabase whether commands that use several databases are refused
     */
    public static Bytes pipelineOnce(
            int level, boolean inOneDatabase, List<Queued> commands, Limits limits, long session, long sequence)
            throws CommandException {
        byte[] encoded = together(LoggedCommand.PIPELINE, level, inOneDatabase ? 1 : 0, NO_ARGS, commands, limits);
        return SessionCommand.commandAround(encoded, session, sequence, sequence);
    }

    /** @param mode stands in the place of the database */
    static byte[] together(int number, int level, int mode, byte[][] args, List<Queued> commands, Limits limits)
            throws CommandException {
        for (Queued queued : commands) {
            limits.checkCommand(queued.args());
        }
        byte[] encoded = LoggedCommand.encode(level, number, mode, args, commands, SessionCommand.ROOM_BYTES);
        limits.checkEncoded(encoded.length, level);
        return encoded;
    }
}
