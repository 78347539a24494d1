package io.raftkv.kvserver.apply;

import io.raftkv.kvserver.command.Decimal;
import io.raftkv.kvserver.command.Limits;
import io.raftkv.kvserver.engine.Engine;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.engine.Tx;
import io.raftkv.protocol.Feature;
import io.raftkv.raft.Bytes;
import io.raftkv.raft.EntryInfo;
import io.raftkv.raft.session.SessionCommand;
import io.raftkv.resp.RespValue;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Encodes and applies the entries of a write that is too large for one entry. Its parts are strings in a system database, so snapshots
 * contain them. A shard has the parts of one write at a time.
 *
 * <pre>
 * CLEAR                   removes all parts; the result is the index of the entry, which is the id of the next write
 * PART id number bytes    stores a part; the parts may arrive in any order, and repeatedly
 * LAST id length          executes the write; only this entry has the session header of the write
 * </pre>
 *
 * <p>Threads: the loop of the shard for the methods with an engine; otherwise any.
 */
public final class WriteParts {
    /** The database of the parts in the engine. */
    public static final int DATABASE = Engine.FIRST_SYSTEM_DATABASE;

    /** The result of a last entry whose parts another leader has removed. Sessions do not keep it, so the write can be repeated. */
    public static final RespValue INCOMPLETE =
            RespValue.error("TRYAGAIN the command was not executed, because the leader changed while it was stored");

    /** Each part but the last has this length. The number is part of the log format. */
    private static final int PART_BYTES = 500_000;

    private static final int CLEAR = 0;
    private static final int PART = 1;
    private static final int LAST = 2;
    private static final byte[] NAME = {};

    private WriteParts() {}

    /** Returns whether a write must travel in parts. */
    public static boolean isNeeded(Bytes write) {
        return write.length() > Limits.ENTRY_BYTES;
    }

    /** Returns the number of parts of a write with its session header. */
    public static int count(Bytes write) {
        return countOf(payload(write).length());
    }

    private static int countOf(int length) {
        return (length - 1) / PART_BYTES + 1;
    }

    private static Bytes payload(Bytes write) {
        return write.slice(SessionCommand.payloadAt(write), write.length());
    }

    /** Returns the command that removes all parts. Its result is an id for {@link #part} and {@link #last}. */
    public static Bytes clear() {
        return SessionCommand.plainAround(encode(SessionCommand.ROOM_BYTES, NAME, Decimal.bytesOf(CLEAR)));
    }

    /** Returns the command that stores a part of a write. {@code 0 <= number < count(write)}. */
    public static Bytes part(Bytes write, long id, int number) {
        Bytes payload = payload(write);
        int from = number * PART_BYTES;
        byte[] bytes = payload.slice(from, Math.min(payload.length(), from + PART_BYTES))
                .toArray();
        return SessionCommand.plainAround(encode(
                SessionCommand.ROOM_BYTES,
                NAME,
                Decimal.bytesOf(PART),
                Decimal.bytesOf(id),
                Decimal.bytesOf(number),
                bytes));
    }

    /** Returns the command that executes a write, in the session of the write. */
    public static Bytes last(Bytes write, long id) {
        Bytes last = Bytes.wrap(encode(
                0,
                NAME,
                Decimal.bytesOf(LAST),
                Decimal.bytesOf(id),
                Decimal.bytesOf(payload(write).length())));
        return SessionCommand.isInSession(write) ? SessionCommand.withPayload(write, last) : SessionCommand.plain(last);
    }

    private static byte[] encode(int roomBytes, byte[]... args) {
        return LoggedCommand.encode(Feature.LARGE_REQUESTS.level(), LoggedCommand.PARTS, 0, args, roomBytes);
    }

    /** Returns whether the arguments are those of a last entry. For the others, see {@link #apply}. */
    static boolean isLast(byte[][] args) {
        return Decimal.valueOf(args[1]) == LAST;
    }

    /** Returns the id of the write in the arguments of a part or a last entry; -1 for others. */
    static long idIn(byte[][] args) {
        return args.length > 2 ? Decimal.valueOf(args[2]) : -1;
    }

    /** Returns the beginning of the write if the arguments are those of its first part; otherwise null. */
    static byte @Nullable [] headIn(byte[][] args) {
        return args.length > 4 && Decimal.valueOf(args[3]) == 0 ? args[4] : null;
    }

    /** Applies an entry that is not the last one. */
    static RespValue apply(EntryInfo entry, byte[][] args, Engine engine) {
        long subcommand = Decimal.valueOf(args[1]);
        if (subcommand == CLEAR) {
            drop(entry, engine);
            return RespValue.integer(entry.index());
        } else if (subcommand != PART) {
            throw new IllegalStateException(
                    "command " + LoggedCommand.PARTS + " in the log has subcommand " + subcommand);
        }
        begin(entry, engine).set(key(Decimal.valueOf(args[2]), Decimal.valueOf(args[3])), args[4]);
        engine.end();
        return RespValue.ok();
    }

    /** Returns the length of the write in the arguments of a last entry. */
    static int length(byte[][] args) {
        return (int) Decimal.valueOf(args[3]);
    }

    /** Returns the command of a last entry, or null if a part is missing. Changes nothing. */
    static @Nullable Bytes assemble(EntryInfo entry, byte[][] args, Engine engine) {
        long id = Decimal.valueOf(args[2]);
        int length = length(args);
        for (int number = 0; number < countOf(length); number++) {
            if (!engine.read(DATABASE, entry.clusterTimeMs()).contains(key(id, number))) {
                return null;
            }
        }
        byte[] whole = new byte[length];
        for (int number = 0; number < countOf(length); number++) {
            byte[] part = Objects.requireNonNull(
                    engine.read(DATABASE, entry.clusterTimeMs()).get(key(id, number)));
            System.arraycopy(part, 0, whole, number * PART_BYTES, part.length);
        }
        return Bytes.wrap(whole);
    }

    /** Removes all parts. Afterwards the engine has no listener. */
    static void drop(EntryInfo entry, Engine engine) {
        begin(entry, engine).clear();
        engine.end();
    }

    /** Begins a change that no client observes. */
    private static Tx begin(EntryInfo entry, Engine engine) {
        engine.listen(null);
        return engine.begin(DATABASE, entry.index(), entry.clusterTimeMs());
    }

    private static Key key(long id, long number) {
        return Key.of(id + ":" + number);
    }
}
