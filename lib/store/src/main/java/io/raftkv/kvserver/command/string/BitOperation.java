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
        byte[] others = new byte[first.length];
        for (int source = 1; source < sources; source++) {
            add(first, others, piece.apply(source));
        }
        for (int i = 0; i < first.length; i++) {
            first[i] = (byte)
                    switch (this) {
                        case AND, XOR -> first[i];
                        case OR -> first[i] | others[i];
                        case NOT -> ~first[i];
                        case DIFF, ONE -> first[i] & ~others[i];
                        case DIFF1 -> ~first[i] & others[i];
                        case ANDOR -> first[i] & others[i];
                    };
        }
        return first;
    }

    /** Adds a source. For {@link #ONE}, {@code first} collects the bits of all sources, and {@code others} those that were seen twice. */
    private void add(byte[] first, byte[] others, byte[] next) {
        for (int i = 0; i < first.length; i++) {
            switch (this) {
                case AND -> first[i] &= next[i];
                case XOR -> first[i] ^= next[i];
                case ONE -> {
                    others[i] |= (byte) (first[i] & next[i]);
                    first[i] |= next[i];
                }
                default -> others[i] |= next[i];
            }
        }
    }
}
