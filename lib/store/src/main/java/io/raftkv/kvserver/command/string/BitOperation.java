package io.raftkv.kvserver.command.string;

import io.raftkv.kvserver.command.Args;
import io.raftkv.kvserver.command.CommandException;
import io.raftkv.kvserver.command.Errors;
import io.raftkv.protocol.Feature;
import java.util.Arrays;
import java.util.function.IntFunction;

/** An operation of BITOP. */
enum BitOperation {
    AND,
    OR,
    XOR,
    NOT,
    /** The bits of the first source that no other one has. */
    DIFF,
    /** The bits of the other sources that the first one does not have. */
    DIFF1,
    /** The bits of the first source that another one has too. */
    ANDOR,
    /** The bits that exactly one source has. */
    ONE;

    /** Returns the operation of a command, and checks the number of its sources. */
    static BitOperation of(Args args) throws CommandException {
        BitOperation operation = Arrays.stream(values())
                .filter(known -> args.is(1, known.name()) && (args.has(Feature.REDIS_8) || known.compareTo(NOT) <= 0))
                .findFirst()
                .orElseThrow(() -> new CommandException(Errors.SYNTAX));
        int sources = args.count() - 3;
        if (operation == NOT && sources != 1) {
            throw new CommandException("ERR BITOP NOT must be called with a single source key.");
        } else if ((operation == DIFF || operation == DIFF1 || operation == ANDOR) && sources < 2) {
            throw new CommandException("ERR BITOP " + operation + " must be called with at least two source keys.");
        }
        return operation;
    }

    /** @param piece returns a copy of the same part of each source */
    byte[] combine(int sources, IntFunction<byte[]> piece) {
        byte[] first = piece.apply(0);
        if (this == NOT) {
            return not(first);
        } else if (this == ONE) {
            return one(first, sources, piece);
        } else if (sources == 1) {
            return first;
        }
        byte[] others = piece.apply(1);
        for (int source = 2; source < sources; source++) {
            add(others, piece.apply(source));
        }
        return switch (this) {
            case DIFF -> and(first, not(others));
            case DIFF1 -> and(not(first), others);
            case ANDOR -> and(first, others);
            default -> add(first, others);
        };
    }

    private byte[] add(byte[] sum, byte[] next) {
        return switch (this) {
            case AND -> and(sum, next);
            case XOR -> xor(sum, next);
            default -> or(sum, next);
        };
    }

    private static byte[] one(byte[] seen, int sources, IntFunction<byte[]> piece) {
        byte[] seenTwice = new byte[seen.length];
        for (int source = 1; source < sources; source++) {
            byte[] next = piece.apply(source);
            or(seenTwice, and(next.clone(), seen));
            or(seen, next);
        }
        return and(seen, not(seenTwice));
    }

    // These methods change their first array, and return it. The compiler gives a loop vector instructions only if it
    // has no branch.

    static byte[] not(byte[] bits) {
        for (int i = 0; i < bits.length; i++) {
            bits[i] = (byte) ~bits[i];
        }
        return bits;
    }

    private static byte[] and(byte[] bits, byte[] other) {
        for (int i = 0; i < bits.length; i++) {
            bits[i] &= other[i];
        }
        return bits;
    }

    private static byte[] or(byte[] bits, byte[] other) {
        for (int i = 0; i < bits.length; i++) {
            bits[i] |= other[i];
        }
        return bits;
    }

    private static byte[] xor(byte[] bits, byte[] other) {
        for (int i = 0; i < bits.length; i++) {
            bits[i] ^= other[i];
        }
        return bits;
    }
}
