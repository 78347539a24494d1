package io.raftkv.kvserver.firstformat;

import io.raftkv.kvserver.command.Decimal;
import io.raftkv.kvserver.engine.Engine;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.engine.Tx;
import io.raftkv.raft.Bytes;
import io.raftkv.raft.session.SessionCommand;
import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * A write of the first format in a converted log: {@code u8 level = 1 | varint 255 | u8 version = 1 | u8 opcode | arguments}.
 *
 * <p>Such a write must have its old result, so it does not use the present commands and their limits. It must also leave the same state as
 * a converted snapshot that contains it. So its keys get the version {@link #KEY_VERSION}, and it does not count for the checksum of the
 * replica.
 *
 * <p>Threads: the loop of the shard.
 */
public final class OldWrite {
    static final long KEY_VERSION = 1;

    /** The number is the last one of the commands that only servers create. */
    private static final byte[] HEADER = {1, (byte) 0xff, 1};

    private static final int SET = 1;
    private static final int SETNX = 2;
    private static final int DEL = 3;
    private static final int GETDEL = 4;
    private static final int APPEND = 5;
    private static final int SETRANGE = 6;
    private static final int INCRBY = 7;
    private static final int MSET = 8;
    private static final int MSETNX = 9;

    // The bits of SET.
    private static final int IF_ABSENT = 1;
    private static final int IF_PRESENT = 2;
    private static final int RETURN_OLD = 4;

    private final ByteBuffer in;
    private final Tx tx;

    private OldWrite(ByteBuffer in, Tx tx) {
        this.in = in;
        this.tx = tx;
    }

    /** Converts a command of an old log. Commands on sessions have not changed. */
    static Bytes convert(Bytes command) {
        int at = SessionCommand.payloadAt(command);
        if (at < 0) {
            return command;
        }
        ByteBuffer out = ByteBuffer.allocate(command.length() + HEADER.length);
        command.slice(0, at).putTo(out);
        command.slice(at, command.length()).putTo(out.put(HEADER));
        return Bytes.wrap(out.array());
    }

    /** Returns whether a command of the log is such a write. */
    public static boolean isOne(Bytes command) {
        return command.length() > HEADER.length && command.byteAt(1) == HEADER[1] && command.byteAt(2) == HEADER[2];
    }

    /** Executes a write for which {@link #isOne} is true. */
    public static OldReply apply(Bytes command, Engine engine) {
        ByteBuffer in = command.slice(HEADER.length + 1, command.length()).asByteBuffer();
        engine.listen(null);
        OldReply reply = new OldWrite(in, engine.begin(0, KEY_VERSION, 0, Long.MAX_VALUE)).execute();
        engine.end();
        return reply;
    }

    private OldReply execute() {
        int opcode = in.get();
        return switch (opcode) {
            case SET -> set(in.get(), key(), field());
            case SETNX -> setAll(1, true);
            case DEL -> delete(varint());
            case GETDEL -> getAndDelete(key());
            case APPEND -> append(varint(), key(), field());
            case SETRANGE -> setRange(varint(), key(), field());
            case INCRBY -> add(varint(), key());
            case MSET, MSETNX -> setAll(varint(), opcode == MSETNX);
            default -> throw new IllegalStateException("a write of the first format has the unknown opcode " + opcode);
        };
    }

    private OldReply set(int bits, Key key, byte[] value) {
        byte[] old = tx.get(key);
        boolean isRefused = (bits & (old == null ? IF_PRESENT : IF_ABSENT)) != 0;
        OldReply reply =
                (bits & RETURN_OLD) != 0 ? OldReply.value(old) : isRefused ? OldReply.value(null) : OldReply.OK;
        if (!isRefused) {
            tx.set(key, value);
        }
        return reply;
    }

    private OldReply setAll(long count, boolean onlyIfAbsent) {
        Map<Key, byte[]> pairs = new LinkedHashMap<>();
        for (long i = 0; i < count; i++) {
            pairs.put(key(), field());
        }
        if (onlyIfAbsent && pairs.keySet().stream().anyMatch(key -> tx.type(key) != null)) {
            return OldReply.number(0);
        }
        pairs.forEach(tx::set);
        return onlyIfAbsent ? OldReply.number(1) : OldReply.OK;
    }

    private OldReply delete(long count) {
        int removed = 0;
        for (long i = 0; i < count; i++) {
            removed += tx.remove(key()) ? 1 : 0;
        }
        return OldReply.number(removed);
    }

    private OldReply getAndDelete(Key key) {
        OldReply reply = OldReply.value(tx.get(key));
        tx.remove(key);
        return reply;
    }

    private OldReply append(long longest, Key key, byte[] tail) {
        long length = tx.length(key);
        if (length + tail.length > longest) {
            return OldReply.error("ERR string exceeds maximum allowed size (proto-max-bulk-len)");
        }
        tx.write(key, length, tail);
        return OldReply.number(length + tail.length);
    }

    private OldReply setRange(long offset, Key key, byte[] part) {
        if (part.length > 0) {
            tx.write(key, offset, part);
        }
        return OldReply.number(tx.length(key));
    }

    private OldReply add(long zigzag, Key key) {
        byte[] old = tx.get(key);
        if (old != null && !Decimal.isInteger(old)) {
            return OldReply.error("ERR value is not an integer or out of range");
        }
        try {
            long sum = Math.addExact(old == null ? 0 : Decimal.valueOf(old), zigzag >>> 1 ^ -(zigzag & 1));
            tx.set(key, Decimal.bytesOf(sum));
            return OldReply.number(sum);
        } catch (ArithmeticException overflow) {
            return OldReply.error("ERR increment or decrement would overflow");
        }
    }

    private Key key() {
        return Key.of(field());
    }

    private byte[] field() {
        byte[] bytes = new byte[Math.toIntExact(varint())];
        in.get(bytes);
        return bytes;
    }

    private long varint() {
        long value = 0;
        for (int shift = 0; ; shift += 7) {
            byte part = in.get();
            value |= (part & 0x7fL) << shift;
            if (part >= 0) {
                return value;
            }
        }
    }
}
