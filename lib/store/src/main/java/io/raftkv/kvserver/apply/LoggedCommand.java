package io.raftkv.kvserver.apply;

import io.raftkv.kvserver.command.Queued;
import io.raftkv.raft.Bytes;
import io.raftkv.raft.session.SessionCommand;
import java.util.Collections;
import java.util.List;

/**
 * The bytes of a command in the log, after the header of a {@link SessionCommand}:
 *
 * <pre>
 * u8 level | varint number of the command | varint database | varint count of arguments | count × (varint length | bytes)
 * varint = 7 bits per byte, lowest first; the high bit is set if more bytes follow
 * </pre>
 *
 * <p>The arguments do not include the name.
 *
 * <p>Threads: any; this class has no state.
 */
final class LoggedCommand {
    /** The first number of the commands that only servers create. */
    static final int FIRST_INTERNAL = 240;

    /** This number belongs to {@link io.raftkv.kvserver.firstformat.OldWrite}. */
    static final int LAST_INTERNAL = 255;

    static final int TIME = 240;
    static final int NO_MEMORY = 241;
    static final int EXPIRE = 242;
    static final int FLUSH = 243;
    static final int TRANSACTION = 244;
    static final int SCRIPTS = 245;
    static final int MARK = 246;
    static final int PIPELINE = 247;
    static final int ALLOWANCE = 248;
    static final int PARTS = 249;
    static final int EVICT = 250;
    static final int SLOTS = 251;
    static final int ACROSS = 252;
    static final int SHARING = 253;
    static final int READERS = 254;
    /** The first internal command behind the numbers of {@link DataCommands}. */
    static final int STOPS = 1_000;

    private static final byte[] NO_NAME = {};

    private static final int HASHED_BYTES = 32;

    private LoggedCommand() {}

    static boolean isInternal(int number) {
        return number >= FIRST_INTERNAL && (number <= LAST_INTERNAL || number >= STOPS);
    }

    /** Encodes a command with free bytes before it, see {@link SessionCommand#plainAround}. */
    static byte[] encode(int level, int number, int database, byte[][] args, int roomBytes) {
        return encode(
                level, number, database, args, Collections.emptyList(), roomBytes); // Its iterator is no new object.
    }

    /** Like {@link #encode(int, int, int, byte[][], int)}, with a further argument for each of the nested commands. */
    static byte[] encode(int level, int number, int database, byte[][] args, List<Queued> nested, int roomBytes) {
        int count = args.length - 1 + nested.size();
        long size = roomBytes + sizeOf(number, database, args) - sizeOf(args.length - 1) + sizeOf(count);
        for (Queued queued : nested) {
            int length = sizeOf(queued);
            size += (long) sizeOf(length) + length;
        }
        Writer out = new Writer(new byte[Math.toIntExact(size)], roomBytes);
        out.command(level, number, database, count, args);
        for (Queued queued : nested) {
            out.varint(sizeOf(queued));
            out.command(level, queued.command().number(), queued.database(), queued.args().length - 1, queued.args());
        }
        return out.bytes;
    }

    private static int sizeOf(Queued command) {
        return Math.toIntExact(sizeOf(command.command().number(), command.database(), command.args()));
    }

    private static long sizeOf(int number, int database, byte[][] args) {
        long size = 1L + sizeOf(number) + sizeOf(database) + sizeOf(args.length - 1);
        for (int i = 1; i < args.length; i++) {
            size += sizeOf(args[i].length) + args[i].length;
        }
        return size;
    }

    /** Returns a copy of {@code command} with a level and some varints at an index. */
    static Bytes insert(Bytes command, int at, int level, int... varints) {
        int size = 1;
        for (int varint : varints) {
            size += sizeOf(varint);
        }
        Writer out = new Writer(new byte[command.length() + size], at);
        out.u8(level);
        for (int varint : varints) {
            out.varint(varint);
        }
        command.copyTo(0, at, out.bytes, 0);
        command.copyTo(at, command.length(), out.bytes, out.at);
        return Bytes.wrap(out.bytes);
    }

    static int sizeOf(int varint) {
        return (Integer.SIZE - Integer.numberOfLeadingZeros(varint | 1) + 6) / 7;
    }

    private static final class Writer {
        private final byte[] bytes;
        private int at;

        Writer(byte[] bytes, int at) {
            this.bytes = bytes;
            this.at = at;
        }

        void u8(int value) {
            bytes[at++] = (byte) value;
        }

        void varint(int value) {
            int rest = value;
            while ((rest & ~0x7f) != 0) {
                u8(rest & 0x7f | 0x80);
                rest >>>= 7;
            }
            u8(rest);
        }

        /** Writes a command with the first of its {@code count} arguments. */
        void command(int level, int number, int database, int count, byte[][] args) {
            u8(level);
            varint(number);
            varint(database);
            varint(count);
            for (int i = 1; i < args.length; i++) {
                field(args[i]);
            }
        }

        void field(byte[] field) {
            varint(field.length);
            System.arraycopy(field, 0, bytes, at, field.length);
            at += field.length;
        }
    }

    /**
     * Reads the fields in order. Bytes that are no command cause an {@link IllegalStateException}, which stops the replica: the log is
     * damaged.
     */
    static final class Reader {
        private final Bytes bytes;
        private int at;

        Reader(Bytes bytes) {
            this(bytes, 0);
        }

        Reader(Bytes bytes, int from) {
            this.bytes = bytes;
            this.at = from;
        }

        int u8() {
            if (at == bytes.length()) {
                throw new IllegalStateException("a command of " + at + " bytes in the log ends too early");
            }
            return bytes.byteAt(at++) & 0xff;
        }

        int varint() {
            int value = 0;
            for (int shift = 0; shift < Integer.SIZE; shift += 7) {
                int part = u8();
                value |= (part & 0x7f) << shift;
                if (part < 0x80) {
                    return value;
                }
            }
            throw new IllegalStateException("a number of more than 32 bits in a command of the log");
        }

        /** Returns the bytes that were not read yet. */
        Bytes rest() {
            return bytes.slice(at, bytes.length());
        }

        /** Reads the arguments, and puts an empty name before them. */
        byte[][] args() {
            return args(NO_NAME);
        }

        /** Reads the arguments, and puts {@code name} before them. */
        byte[][] args(byte[] name) {
            byte[][] args = new byte[length() + 1][];
            args[0] = name;
            for (int i = 1; i < args.length; i++) {
                args[i] = field(NO_NAME);
            }
            if (at != bytes.length()) {
                throw new IllegalStateException((bytes.length() - at) + " bytes follow a command in the log");
            }
            return args;
        }

        /** Reads an argument. It is a copy, because a slice would keep the whole entry in memory.
         *
         * @param spare receives the argument if it has the same length
         */
        byte[] field(byte[] spare) {
            int length = length();
            byte[] field = length == spare.length ? spare : new byte[length];
            bytes.copyTo(at, at + field.length, field, 0);
            at += field.length;
            return field;
        }

        /** Reads an argument that is a command itself. */
        Reader nested() {
            int length = length();
            at += length;
            return new Reader(bytes.slice(at - length, at));
        }

        void skipField() {
            int length = length();
            at += length;
        }

        /** Returns the number of bytes that were not read yet. */
        int left() {
            return bytes.length() - at;
        }

        /**
         * Returns a hash of the length of an argument, and of the bytes at both ends. The number of the command was read before.
         *
         * @param index 0 for the argument behind the name
         */
        int hashOf(int index) {
            varint(); // The database.
            if (varint() <= index) {
                return 0;
            }
            for (int i = 0; i < index; i++) {
                skipField();
            }
            int length = length();
            int hash = length;
            for (int i = 0; i < Math.min(length, HASHED_BYTES); i++) {
                hash = 31 * hash + bytes.byteAt(at + i);
                hash = 31 * hash + bytes.byteAt(at + length - 1 - i);
            }
            hash *= 0x9E3779B9;
            return hash ^ hash >>> 16;
        }

        /** Reads the length of an argument, or the number of arguments. */
        int length() {
            int length = varint();
            if (length < 0 || length > bytes.length() - at) {
                throw new IllegalStateException(
                        "a length of " + length + " in a command of " + bytes.length() + " bytes in the log");
            }
            return length;
        }
    }
}
