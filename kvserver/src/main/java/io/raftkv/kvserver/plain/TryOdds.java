package io.raftkv.kvserver.plain;

import io.raftkv.kvserver.command.Command;
import io.raftkv.kvserver.command.Queued;
import io.raftkv.kvserver.command.script.ScriptRights;
import java.util.List;

/**
 * Guesses whether writes will change nothing, by the last tries of their kind. After a few tries in vain, ever fewer are tried. A wrong guess only
 * costs time.
 *
 * <p>Threads: one event loop.
 */
public final class TryOdds {
    /** The result of {@link #choose} for writes that go to the log at once. */
    public static final int NO_TRY = -1;

    private static final int KIND_BITS = 8;
    private static final int FREE_FAILURES = 3;
    /** One of so many writes is tried in any case. */
    private static final int MAX_SKIPPED = 128;
    /** Larger writes are not sent twice. */
    private static final int MAX_BYTES = 64 << 10;
    /** Of a script, these first bytes and the length make the kind. */
    private static final int SCRIPT_BYTES = 64;

    /** For each kind: the tries in vain since the last success, and the writes to skip. Kinds may share a place. */
    private final byte[] failures = new byte[1 << KIND_BITS];

    private final short[] skips = new short[1 << KIND_BITS];

    /** Returns the kind of writes that should be tried, or {@link #NO_TRY}. */
    public int choose(List<Queued> commands) {
        if (commands.isEmpty()) {
            return NO_TRY;
        }
        Queued first = commands.get(0);
        int hash = hashOf(first.command(), first.args());
        if (commands.size() > 1) {
            Queued last = commands.get(commands.size() - 1);
            hash = 31 * hash + hashOf(last.command(), last.args());
        }
        int kind = kindIfDue(hash);
        return kind != NO_TRY && isSmall(commands) ? kind : NO_TRY;
    }

    /** Like {@link #choose(List)}, for one command. */
    public int choose(Command command, byte[][] args) {
        int kind = kindIfDue(hashOf(command, args));
        return kind != NO_TRY && isSmall(List.of(new Queued(0, command, args))) ? kind : NO_TRY;
    }

    private int kindIfDue(int hash) {
        int kind = hash * 0x9E3779B9 >>> Integer.SIZE - KIND_BITS;
        if (skips[kind] > 0) {
            skips[kind]--;
            return NO_TRY;
        }
        return kind;
    }

    /** Notes the end of a try. */
    public void note(int kind, boolean wasRead) {
        int count = wasRead ? 0 : Math.min(failures[kind] + 1, Short.SIZE);
        failures[kind] = (byte) count;
        skips[kind] = (short) Math.min(MAX_SKIPPED, (1 << count) >> FREE_FAILURES + 1);
    }

    private static int hashOf(Command command, byte[][] args) {
        // The options of a command decide whether it has a condition.
        int hash = 31 * command.number() + Math.min(args.length, Byte.SIZE);
        if (command.isScript()) {
            byte[] script = args[ScriptRights.hasRights(command) ? ScriptRights.ADDED + 1 : 1];
            hash += script.length;
            for (int i = 0; i < Math.min(script.length, SCRIPT_BYTES); i++) {
                hash = 31 * hash + script[i];
            }
        }
        return hash;
    }

    private static boolean isSmall(List<Queued> commands) {
        long bytes = 0;
        for (Queued queued : commands) {
            bytes += queued.requestBytes();
        }
        return bytes <= MAX_BYTES;
    }
}
