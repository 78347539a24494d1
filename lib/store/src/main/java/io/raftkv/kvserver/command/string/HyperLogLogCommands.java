package io.raftkv.kvserver.command.string;

import io.raftkv.kvserver.command.Args;
import io.raftkv.kvserver.command.Command;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.engine.Tx;
import io.raftkv.kvserver.engine.View;
import io.raftkv.protocol.Feature;
import io.raftkv.resp.RespValue;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The commands that estimate how many different elements a key has received. The values are strings, see {@link HyperLogLog}. */
public final class HyperLogLogCommands {
    /** The time for the registers of one key, in steps. */
    private static final int STEPS = 16;

    private HyperLogLogCommands() {}

    public static List<Command> rows() {
        return List.of(
                Command.read(130, "pfcount", HyperLogLogCommands::pfcount).since(Feature.REDIS_7),
                Command.write(131, "pfadd", HyperLogLogCommands::pfadd).since(Feature.REDIS_7),
                Command.write(132, "pfmerge", HyperLogLogCommands::pfmerge).since(Feature.REDIS_7));
    }

    /** Returns the first bytes of a HyperLogLog, or null if the key is absent. */
    private static byte @Nullable [] header(View view, Key key) throws CommandException {
        long length = view.length(key);
        if (length >= HyperLogLog.HEADER_BYTES) {
            byte[] header = view.get(key, 0, HyperLogLog.HEADER_BYTES);
            if (HyperLogLog.isValid(header, length)) {
                return header;
            }
        } else if (!view.contains(key)) {
            return null;
        }
        throw new CommandException("WRONGTYPE Key is not a valid HyperLogLog string value.");
    }

    /** Adds the elements of a key to {@code all}. */
    private static void merge(View view, Key key, HyperLogLog all) throws CommandException {
        byte[] bytes = read(view, key);
        if (bytes != null) {
            all.merge(bytes);
        }
    }

    /** Returns the bytes of a HyperLogLog, or null if the key is absent. Counts the steps for its registers. */
    private static byte @Nullable [] read(View view, Key key) throws CommandException {
        byte[] bytes = header(view, key) == null ? null : view.get(key);
        if (bytes != null) {
            view.step(STEPS);
        }
        return bytes;
    }

    /** Redis stores the estimate for a single key. RaftKV only reads it, because each store would be an entry of the log. */
    private static RespValue pfcount(View view, Args args) throws CommandException {
        byte[] header = args.count() == 2 ? header(view, args.key(1)) : null;
        if (header != null && HyperLogLog.lastEstimate(header) >= 0) {
            return RespValue.integer(HyperLogLog.lastEstimate(header));
        } else if (header != null) {
            byte[] bytes = Objects.requireNonNull(read(view, args.key(1)));
            return RespValue.integer(
                    HyperLogLog.isDense(bytes) ? HyperLogLog.estimateDense(bytes) : HyperLogLog.estimateSparse(bytes));
        }
        HyperLogLog all = new HyperLogLog();
        if (args.isOutsideLog()) {
            view.keepNoRows(); // The log has always counted them.
        }
        for (int i = 1; i < args.count(); i++) {
            merge(view, args.key(i), all);
        }
        return RespValue.integer(all.estimate());
    }

    private static RespValue pfadd(Tx tx, Args args) throws CommandException {
        Key key = args.key(1);
        byte[] header = header(tx, key);
        boolean hasChanged = header == null;
        if (header != null && HyperLogLog.isDense(header)) {
            for (int i = 2; i < args.count(); i++) {
                hasChanged |= addToDense(tx, key, args.get(i));
            }
            if (hasChanged && HyperLogLog.lastEstimate(header) >= 0) {
                int last = HyperLogLog.HEADER_BYTES - 1;
                tx.write(key, last, new byte[] {(byte) (header[last] | 0x80)});
            }
        } else {
            byte[] bytes = read(tx, key);
            if (bytes != null && args.count() == 3 && HyperLogLog.sparseCovers(bytes, args.get(2))) {
                return RespValue.integer(0);
            }
            HyperLogLog all = new HyperLogLog();
            if (bytes != null) {
                all.merge(bytes);
            }
            for (int i = 2; i < args.count(); i++) {
                hasChanged |= all.add(args.get(i));
            }
            if (hasChanged) {
                tx.update(key, all.toBytes());
            }
        }
        return RespValue.integer(hasChanged ? 1 : 0);
    }

    /** Reads and writes only the bytes of one register. */
    private static boolean addToDense(Tx tx, Key key, byte[] element) {
        long hash = HyperLogLog.hash(element);
        int bit = HyperLogLog.register(hash) * HyperLogLog.REGISTER_BITS;
        int at = HyperLogLog.HEADER_BYTES + bit / Byte.SIZE;
        int shift = bit % Byte.SIZE;
        byte[] part = tx.get(key, at, Math.min(at + 2, HyperLogLog.DENSE_BYTES));
        int both = part[0] & 0xff | (part[part.length - 1] & 0xff) << Byte.SIZE;
        int old = both >> shift & HyperLogLog.REGISTER_MASK;
        int value = HyperLogLog.value(hash);
        if (old >= value) {
            return false;
        }
        both ^= (old ^ value) << shift;
        part[0] = (byte) both;
        if (part.length > 1) {
            part[1] = (byte) (both >> Byte.SIZE);
        }
        tx.write(key, at, part);
        return true;
    }

    private static RespValue pfmerge(Tx tx, Args args) throws CommandException {
        HyperLogLog all = new HyperLogLog();
        for (int i = 1; i < args.count(); i++) {
            merge(tx, args.key(i), all);
        }
        tx.update(args.key(1), all.toBytes());
        return RespValue.ok();
    }
}
