package io.raftkv.kvserver.command.string;

import io.raftkv.kvserver.command.Args;
import io.raftkv.kvserver.command.Command;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.Decimal;
import io.raftkv.kvserver.command.Errors;
import io.raftkv.kvserver.command.Range;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.engine.Tx;
import io.raftkv.kvserver.engine.View;
import io.raftkv.protocol.Feature;
import io.raftkv.resp.RespValue;
import java.util.Arrays;
import java.util.List;

/** The commands on the bits of strings. Bit 0 is the highest bit of the first byte. */
public final class BitmapCommands {
    private static final String BAD_BIT = "ERR bit is not an integer or out of range";
    private static final String BAD_OFFSET = "ERR bit offset is not an integer or out of range";
    private static final long END_OFFSET = StringCommands.MAX_BYTES * Byte.SIZE;

    private BitmapCommands() {}

    public static List<Command> rows() {
        return List.of(
                Command.write(30, "setbit", BitmapCommands::setbit),
                Command.read(31, "getbit", BitmapCommands::getbit),
                Command.read(32, "bitcount", BitmapCommands::bitcount),
                Command.read(33, "bitpos", BitmapCommands::bitpos),
                Command.write(34, "bitop", BitmapCommands::bitop),
                Command.write(
                        35, "bitfield", (tx, args) -> BitFields.parse(args).run(tx, args.key(1))),
                Command.read(
                        36, "bitfield_ro", (view, args) -> BitFields.parse(args).read(view, args.key(1))));
    }

    /** Returns the offset of a bit, of which a string may have {@link #END_OFFSET}. */
    static long offset(byte[] text) throws CommandException {
        return checked(Decimal.parse(text, BAD_OFFSET));
    }

    /** Returns the offset of the field with this number, if all fields have {@code bits}. */
    static long fieldOffset(byte[] number, int bits) throws CommandException {
        return checked(offset(number) * bits);
    }

    private static long checked(long offset) throws CommandException {
        if (offset < 0 || offset >= END_OFFSET) {
            throw new CommandException(BAD_OFFSET);
        }
        return offset;
    }

    private static RespValue getbit(View view, Args args) throws CommandException {
        long offset = offset(args.get(2));
        Key key = args.key(1);
        return bit(byteAt(view, key, view.length(key), offset), offset);
    }

    /** Returns the byte that contains a bit, or 0 after the end of the string. */
    private static int byteAt(View view, Key key, long length, long offset) {
        long index = offset / Byte.SIZE;
        return index < length ? view.get(key, index, index + 1)[0] : 0;
    }

    private static RespValue bit(int bits, long offset) {
        return RespValue.integer(bits >>> (7 - offset % Byte.SIZE) & 1);
    }

    private static RespValue setbit(Tx tx, Args args) throws CommandException {
        long offset = offset(args.get(2));
        long bit = Decimal.parse(args.get(3), BAD_BIT);
        if (bit != 0 && bit != 1) {
            throw new CommandException(BAD_BIT);
        }
        Key key = args.key(1);
        long length = tx.length(key);
        int before = byteAt(tx, key, length, offset);
        int mask = 0x80 >>> (offset % Byte.SIZE);
        int after = bit == 1 ? before | mask : before & ~mask;
        if (after != before || offset / Byte.SIZE >= length) {
            tx.write(key, offset / Byte.SIZE, new byte[] {(byte) after});
        }
        return bit(before, offset);
    }

    private static RespValue bitcount(View view, Args args) throws CommandException {
        if (args.has(Feature.REDIS_8)) {
            checkRange(args, 2);
        }
        Key key = args.key(1);
        long length = view.length(key);
        if (length == 0 && !view.contains(key)) {
            return RespValue.integer(0);
        }
        Range bits = range(length, 0, -1, false);
        if (args.count() == 4 || args.count() == 5 || args.count() == 3 && args.has(Feature.REDIS_8)) {
            long first = args.integer(2);
            long last = args.count() == 3 ? -1 : args.integer(3);
            if (Range.isReversed(first, last)) {
                return RespValue.integer(0);
            }
            bits = range(length, first, last, isInBits(args, 4));
        } else if (args.count() != 2) {
            throw new CommandException(Errors.SYNTAX);
        }
        return RespValue.integer(new BitSearch(view, key, bits).count());
    }

    /** Checks {@code [first [last [BIT | BYTE]]]}. Early entries ignore these arguments if the key is absent. */
    private static void checkRange(Args args, int from) throws CommandException {
        if (args.count() > from + 3) {
            throw new CommandException(Errors.SYNTAX);
        }
        for (int i = from; i < Math.min(args.count(), from + 2); i++) {
            args.integer(i);
        }
        isInBits(args, from + 2);
    }

    /** Returns a range of bits whose ends are in bits or in bytes. */
    private static Range range(long length, long first, long last, boolean isInBits) {
        return isInBits
                ? Range.of(length * Byte.SIZE, first, last)
                : Range.of(length, first, last).toBits();
    }

    /** Reads {@code [BIT | BYTE]}. */
    private static boolean isInBits(Args args, int index) throws CommandException {
        if (index >= args.count() || args.is(index, "BYTE")) {
            return false;
        }
        if (!args.is(index, "BIT")) {
            throw new CommandException(Errors.SYNTAX);
        }
        return true;
    }

    private static RespValue bitpos(View view, Args args) throws CommandException {
        long bit = args.integer(2);
        if (bit != 0 && bit != 1) {
            throw new CommandException("ERR The bit argument must be 1 or 0.");
        } else if (args.has(Feature.REDIS_8)) {
            if (args.has(Feature.RESULTS_OF_REDIS_8_8) && args.count() == 6) {
                args.integer(3);
                isInBits(args, 5); // Before the end, unlike BITCOUNT.
            }
            checkRange(args, 3);
        }
        Key key = args.key(1);
        long length = view.length(key);
        if (length == 0 && !view.contains(key)) {
            return RespValue.integer(-bit);
        }
        if (args.count() > 6) {
            throw new CommandException(Errors.SYNTAX);
        }
        long first = args.count() > 3 ? args.integer(3) : 0;
        boolean isInBits = isInBits(args, 5);
        boolean hasEnd = args.count() > 4;
        long last = hasEnd ? args.integer(4) : -1;
        Range bits = range(length, first, last, isInBits);
        long position = new BitSearch(view, key, bits).first(bit == 1);
        // Without an end, zeros follow the string.
        boolean isAfterEnd = position < 0 && bit == 0 && !hasEnd && !bits.isEmpty();
        return RespValue.integer(isAfterEnd ? length * Byte.SIZE : position);
    }

    private static RespValue bitop(Tx tx, Args args) throws CommandException {
        BitOperation operation = BitOperation.of(args);
        Key target = args.key(2);
        Key[] sources = new Key[args.count() - 3];
        long length = 0;
        boolean isSource = false;
        for (int i = 0; i < sources.length; i++) {
            sources[i] = args.key(i + 3);
            isSource |= sources[i].equals(target);
            length = Math.max(length, tx.length(sources[i]));
        }
        tx.step((sources.length + 1) * (length / 1024)); // Short strings are padded.
        tx.allocate(length / 2); // Counts twice, as all that a command copies before it stores it.
        if (!isSource || length == 0) {
            tx.remove(target);
        }
        for (long from = 0; from < length; from += View.PIECE_BYTES) {
            int size = (int) Math.min(View.PIECE_BYTES, length - from);
            long start = from;
            byte[] result = operation.combine(sources.length, source -> piece(tx, sources[source], start, size));
            // Zeros after the present end take no memory if they are not written.
            if (from + size == length || !Arrays.equals(result, piece(tx, target, from, size))) {
                tx.write(target, from, result);
            }
        }
        if (isSource && length > 0) {
            tx.expireAt(target, View.NO_DEADLINE);
        }
        return RespValue.integer(length);
    }

    /** Returns a part of a string with zeros after its end. */
    static byte[] piece(View view, Key key, long from, int size) {
        long to = Math.min(from + size, view.length(key));
        byte[] present = to <= from ? new byte[size] : view.get(key, from, to);
        return present.length == size ? present : Arrays.copyOf(present, size);
    }
}
