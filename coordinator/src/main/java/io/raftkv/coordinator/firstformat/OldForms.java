package io.raftkv.coordinator.firstformat;

import io.raftkv.protocol.CoordinatorCommands;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/**
 * Translates the requests that only clients of release 2e5ee30 send. The translation comes before the check of rights, so both forms need
 * the same rights.
 *
 * <p>Threads: any; no state.
 */
public final class OldForms {
    /** A coordinator of that release kept so many results of each client. */
    private static final int KEPT_RESULTS = OldRequests.MAX_RESULTS;

    private static final int SEQUENCE_AT = 2;

    /** The place of the command in {@code REQ client seq command...}. The present form has the number {@code ackedBelow} there. */
    private static final int COMMAND_AT = 3;

    /** No name or number that matters here is longer. */
    private static final int MAX_WORD_BYTES = 32;

    private OldForms() {}

    /** Returns a request in its present form. */
    public static byte[][] toPresent(byte[][] args) {
        boolean isOldRequest = args.length > COMMAND_AT
                && word(args[0]).equalsIgnoreCase("req")
                && CoordinatorCommands.find(word(name(args[COMMAND_AT]))) != null;
        if (isOldRequest) {
            List<byte[]> present = new ArrayList<>(List.of(args));
            present.set(COMMAND_AT, name(args[COMMAND_AT]));
            present.add(COMMAND_AT, bytes(Long.toString(ackedBelow(word(args[SEQUENCE_AT])))));
            return present.toArray(byte[][]::new);
        }
        byte[][] present = args.clone();
        present[0] = name(args[0]);
        return present;
    }

    private static byte[] name(byte[] old) {
        return word(old).equalsIgnoreCase("move") ? bytes("SHARD.MOVE") : old;
    }

    /** A wrong number is refused later. */
    private static long ackedBelow(String sequence) {
        return sequence.matches("[0-9]{1,18}") ? Math.max(1, Long.parseLong(sequence) - KEPT_RESULTS + 1) : 1;
    }

    private static String word(byte[] arg) {
        return new String(arg, 0, Math.min(arg.length, MAX_WORD_BYTES), StandardCharsets.ISO_8859_1);
    }

    private static byte[] bytes(String word) {
        return word.getBytes(StandardCharsets.ISO_8859_1);
    }
}
