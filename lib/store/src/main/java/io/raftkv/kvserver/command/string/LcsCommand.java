package io.raftkv.kvserver.command.string;

import io.raftkv.kvserver.command.Args;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.Errors;
import io.raftkv.kvserver.engine.Key;
import io.raftkv.kvserver.engine.Type;
import io.raftkv.kvserver.engine.View;
import io.raftkv.resp.RespValue;
import java.util.ArrayList;
import java.util.List;

/** The command LCS. */
final class LcsCommand {
    /** Redis takes 4 bytes for each pair of bytes, and {@code proto-max-bulk-len} bytes at most. */
    private static final long MAX_PAIRS = StringCommands.MAX_BYTES / Integer.BYTES;

    private static final int PAIRS_PER_STEP = 256;
    /** The most bytes that one range adds to the reply. */
    private static final int RANGE_BYTES = 64;

    private static final byte[] NO_BYTES = {};

    private LcsCommand() {}

    /** Returns the bytes of the reply and of the copies of both strings. */
    static long replyBytes(View view, Args args) {
        long a = view.length(args.key(1));
        long b = view.length(args.key(2));
        long shorter = Math.min(a, b);
        return shorter == 0 || pairs(a, b) > MAX_PAIRS ? 0 : a + b + shorter * RANGE_BYTES;
    }

    private static long pairs(long a, long b) {
        return (a + 1) * (b + 1);
    }

    static RespValue run(View view, Args args) throws CommandException {
        Key first = args.key(1);
        Key second = args.key(2);
        if (!isStringOrAbsent(view, first) || !isStringOrAbsent(view, second)) {
            throw new CommandException("ERR The specified keys must contain string values");
        }
        boolean wantsLength = false;
        boolean wantsRanges = false;
        boolean wantsLengths = false;
        long shortest = 0;
        for (int i = 3; i < args.count(); i++) {
            String option = args.option(i);
            if (option.equals("LEN")) {
                wantsLength = true;
            } else if (option.equals("IDX")) {
                wantsRanges = true;
            } else if (option.equals("WITHMATCHLEN")) {
                wantsLengths = true;
            } else if (option.equals("MINMATCHLEN") && i + 1 < args.count()) {
                shortest = args.integer(++i);
            } else {
                throw new CommandException(Errors.SYNTAX);
            }
        }
        if (wantsLength && wantsRanges) {
            throw new CommandException("ERR If you want both the length and indexes, please just use IDX.");
        }
        long a = view.length(first);
        long b = view.length(second);
        if (pairs(a, b) > MAX_PAIRS) {
            throw new CommandException("ERR Insufficient memory, transient memory for LCS exceeds proto-max-bulk-len");
        }
        view.step(pairs(a, b) / PAIRS_PER_STEP);
        view.allocate(pairs(a, b) / Byte.SIZE * 2); // Two tables, with at most one bit for each pair.
        CommonSubsequence common = a == 0 || b == 0
                ? new CommonSubsequence(NO_BYTES, NO_BYTES)
                : new CommonSubsequence(view.get(first, 0, a), view.get(second, 0, b));
        if (wantsRanges) {
            return ranges(common, shortest, wantsLengths);
        }
        return wantsLength ? RespValue.integer(common.length()) : RespValue.bulk(common.bytes());
    }

    private static boolean isStringOrAbsent(View view, Key key) {
        Type type = view.type(key);
        return type == null || type == Type.STRING;
    }

    private static RespValue ranges(CommonSubsequence common, long shortest, boolean withLengths) {
        List<RespValue> matches = new ArrayList<>();
        common.forEachRange((fromA, fromB, length) -> {
            if (length >= shortest) {
                RespValue a = range(fromA, length);
                RespValue b = range(fromB, length);
                matches.add(withLengths ? RespValue.array(a, b, RespValue.integer(length)) : RespValue.array(a, b));
            }
        });
        return RespValue.map(
                RespValue.bulk("matches"),
                RespValue.array(matches),
                RespValue.bulk("len"),
                RespValue.integer(common.length()));
    }

    private static RespValue range(int from, int length) {
        return RespValue.array(RespValue.integer(from), RespValue.integer(from + length - 1L));
    }
}
