package io.raftkv.kvserver.command.string;

import io.raftkv.kvserver.command.Args;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.Decimal;
import io.raftkv.kvserver.command.Errors;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.engine.Tx;
import io.raftkv.kvserver.engine.View;
import io.raftkv.resp.RespValue;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * The operations of BITFIELD on integers in a string.
 *
 * <p>Threads: one.
 */
final class BitFields {
    private static final String BAD_TYPE =
            "ERR Invalid bitfield type. Use something like i16 u8. Note that u64 is not supported but i64 is.";
    /** A field of 64 bits takes up to 9 bytes. */
    private static final int WINDOW_BYTES = Long.BYTES + 1;

    private final List<Operation> operations = new ArrayList<>();
    /** The last bit of all fields that are changed, or -1. */
    private long lastChanged = -1;

    /**
     * One operation.
     *
     * @param name GET, SET or INCRBY
     * @param argument the new value or the increment
     * @param overflow WRAP, SAT or FAIL
     */
    private record Operation(String name, Field field, long argument, String overflow) {}

    /** An integer of up to 64 bits, or up to 63 bits without a sign. */
    private record Field(long offset, int bits, boolean isSigned) {
        long max() {
            return Long.MAX_VALUE >>> (isSigned ? Long.SIZE - bits : Long.SIZE - 1 - bits);
        }

        long min() {
            return isSigned ? ~max() : 0;
        }

        /** Returns the lowest bits of a number as a value of this field. */
        long wrap(long number) {
            return ofHighest(number << (Long.SIZE - bits));
        }

        private long ofHighest(long number) {
            return isSigned ? number >> (Long.SIZE - bits) : number >>> (Long.SIZE - bits);
        }

        private int shift() {
            return (int) (offset % Byte.SIZE);
        }

        long get(View view, Key key) {
            ByteBuffer window = window(view, key);
            return ofHighest(window.getLong(0) << shift() | (window.get(Long.BYTES) & 0xff) >>> (Byte.SIZE - shift()));
        }

        private ByteBuffer window(View view, Key key) {
            return ByteBuffer.wrap(BitmapCommands.piece(view, key, offset / Byte.SIZE, WINDOW_BYTES));
        }

        /** The string must contain the field. */
        void set(Tx tx, Key key, long value) {
            ByteBuffer window = window(tx, key);
            long mask = -1L << (Long.SIZE - bits);
            long highest = value << (Long.SIZE - bits);
            window.putLong(0, window.getLong(0) & ~(mask >>> shift()) | highest >>> shift());
            long last = window.get(Long.BYTES) & ~(mask << (Byte.SIZE - shift())) | highest << (Byte.SIZE - shift());
            window.put(Long.BYTES, (byte) last);
            int bytes = (shift() + bits + Byte.SIZE - 1) / Byte.SIZE;
            byte[] changed = new byte[bytes];
            window.get(0, changed);
            tx.write(key, offset / Byte.SIZE, changed);
        }
    }

    private BitFields() {}

    /** Parses {@code [GET type offset | [OVERFLOW WRAP | SAT | FAIL] (SET | INCRBY) type offset number] ...}. */
    static BitFields parse(Args args) throws CommandException {
        BitFields fields = new BitFields();
        String overflow = "WRAP";
        int i = 2;
        while (i < args.count()) {
            String name = args.option(i);
            int arguments =
                    switch (name) {
                        case "OVERFLOW" -> 1;
                        case "GET" -> 2;
                        case "SET", "INCRBY" -> 3;
                        default -> throw new CommandException(Errors.SYNTAX);
                    };
            if (i + arguments >= args.count()) {
                throw new CommandException(Errors.SYNTAX);
            }
            if (arguments == 1) {
                overflow = overflow(args.option(i + 1));
            } else {
                Field field = field(args.get(i + 1), args.get(i + 2));
                fields.operations.add(new Operation(name, field, arguments == 3 ? args.integer(i + 3) : 0, overflow));
                if (arguments == 3) {
                    fields.lastChanged = Math.max(fields.lastChanged, field.offset + field.bits - 1);
                }
            }
            i += arguments + 1;
        }
        return fields;
    }

    private static String overflow(String name) throws CommandException {
        return switch (name) {
            case "WRAP", "SAT", "FAIL" -> name;
            default -> throw new CommandException("ERR Invalid OVERFLOW type specified");
        };
    }

    /** The offset is a number of bits, or of fields if it begins with #. */
    private static Field field(byte[] type, byte[] offset) throws CommandException {
        boolean isSigned = type.length > 0 && type[0] == 'i';
        if (!isSigned && (type.length == 0 || type[0] != 'u')) {
            throw new CommandException(BAD_TYPE);
        }
        long bits = Decimal.parse(Arrays.copyOfRange(type, 1, type.length), BAD_TYPE);
        if (bits < 1 || bits > (isSigned ? Long.SIZE : Long.SIZE - 1)) {
            throw new CommandException(BAD_TYPE);
        }
        boolean isNumber = offset.length > 0 && offset[0] == '#';
        return new Field(
                isNumber
                        ? BitmapCommands.fieldOffset(Arrays.copyOfRange(offset, 1, offset.length), (int) bits)
                        : BitmapCommands.offset(offset),
                (int) bits,
                isSigned);
    }

    RespValue read(View view, Key key) throws CommandException {
        if (lastChanged >= 0) {
            throw new CommandException("ERR BITFIELD_RO only supports the GET subcommand");
        }
        view.length(key); // Refuses other types, even if there are no operations.
        return RespValue.array(operations.stream()
                .map(operation -> RespValue.integer(operation.field.get(view, key)))
                .toList());
    }

    RespValue run(Tx tx, Key key) throws CommandException {
        if (lastChanged < 0) {
            return read(tx, key);
        }
        if (lastChanged / Byte.SIZE >= tx.length(key)) {
            tx.write(key, lastChanged / Byte.SIZE, new byte[1]);
        }
        List<RespValue> replies = new ArrayList<>(operations.size());
        for (Operation operation : operations) {
            replies.add(run(tx, key, operation));
        }
        return RespValue.array(replies);
    }

    private static RespValue run(Tx tx, Key key, Operation operation) {
        Field field = operation.field;
        long before = field.get(tx, key);
        if (operation.name.equals("GET")) {
            return RespValue.integer(before);
        }
        boolean isSet = operation.name.equals("SET");
        long after = isSet ? operation.argument : before + operation.argument;
        int overflow = isSet ? overflowOfValue(field, after) : overflowOfSum(field, before, operation.argument);
        if (overflow != 0) {
            switch (operation.overflow) {
                case "FAIL" -> {
                    return RespValue.nil();
                }
                case "SAT" -> after = overflow > 0 ? field.max() : field.min();
                default -> after = field.wrap(after);
            }
        }
        if (after != before) {
            field.set(tx, key, after);
        }
        return RespValue.integer(isSet ? before : after);
    }

    /**
     * Returns 1 for a value above the range of the field, -1 for one below it, and 0 for others. As in Redis, a negative value is above the
     * range of a field without a sign, and so is a value near -2^63 for a field with a sign, because the subtraction overflows.
     */
    private static int overflowOfValue(Field field, long value) {
        if (field.bits == Long.SIZE) {
            return 0;
        }
        if (field.max() - value < 0 || !field.isSigned && value < 0) {
            return 1;
        }
        return value < field.min() ? -1 : 0;
    }

    private static int overflowOfSum(Field field, long value, long increment) {
        long sum = value + increment;
        if (((value ^ sum) & (increment ^ sum)) < 0) {
            return Long.signum(increment);
        }
        return sum > field.max() ? 1 : sum < field.min() ? -1 : 0;
    }
}
