package io.raftkv.transfer;

import static io.raftkv.transfer.ServerLink.word;

import io.raftkv.rdb.DumpOutput;
import io.raftkv.rdb.RdbCode;
import io.raftkv.rdb.RdbRecord;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Builds the commands that store the payload of a value.
 *
 * <p>Threads: any; no state.
 */
public final class PayloadCommands {
    private PayloadCommands() {}

    /** Returns the RESTORE for a whole value, with its deadline. */
    public static byte[][] restore(RdbRecord.Value value, boolean replaces) {
        byte[] deadline = word(value.deadlineMs() == RdbRecord.NO_DEADLINE ? 0 : value.deadlineMs());
        byte[][] restore = {word("RESTORE"), value.key(), deadline, value.payload(), word("ABSTTL"), word("REPLACE")};
        return replaces ? restore : Arrays.copyOf(restore, restore.length - 1);
    }

    /** Returns the FUNCTION RESTORE for a library. It accepts some libraries of earlier releases that FUNCTION LOAD refuses. */
    public static byte[][] restoreLibrary(byte[] library) {
        DumpOutput payload = new DumpOutput(RdbCode.LIBRARY);
        payload.string(library);
        return new byte[][] {word("FUNCTION"), word("RESTORE"), payload.finish(), word("REPLACE")};
    }

    /**
     * Returns the RKV.EXTEND for a part. The payload may need several arguments: with an element of the highest length, it is slightly
     * longer than one.
     *
     * @param position the reply to the previous part, or 0
     */
    public static byte[][] extend(byte[] temporary, long position, byte[] payload, int maxArgumentBytes) {
        List<byte[]> words = new ArrayList<>(List.of(word("RKV.EXTEND"), temporary, word(position)));
        for (long at = 0; at < payload.length; at += maxArgumentBytes) {
            int end = (int) Math.min(payload.length, at + maxArgumentBytes);
            words.add(end - at == payload.length ? payload : Arrays.copyOfRange(payload, (int) at, end));
        }
        return words.toArray(byte[][]::new);
    }
}
