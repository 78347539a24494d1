package io.raftkv.kvserver.apply;

import io.raftkv.kvserver.command.Command;
import io.raftkv.kvserver.command.Decimal;
import io.raftkv.kvserver.command.script.ScriptRights;
import io.raftkv.raft.Bytes;
import io.raftkv.raft.session.SessionCommand;

/**
 * Decides which commands of the log a write stop refuses: those that change keys or scripts for a client, and evictions. Expiry, moves of
 * slots and the ends of transactions go on. It reads only the heads of commands, because a write can be large.
 *
 * <p>Threads: any; no state.
 */
public final class StoppedCommands {
    private static final byte[] NO_SPARE = {};

    private StoppedCommands() {}

    /** @param write with the header of a {@link SessionCommand} */
    public static boolean contain(Bytes write) {
        int at = SessionCommand.payloadAt(write);
        return at >= 0 && contain(new LoggedCommand.Reader(write, at));
    }

    private static boolean contain(LoggedCommand.Reader in) {
        in.u8();
        return contain(in.varint(), in.varint(), in);
    }

    /** @param in at the count of the arguments */
    static boolean contain(int number, int mode, LoggedCommand.Reader in) {
        return switch (number) {
            case LoggedCommand.FLUSH, LoggedCommand.SCRIPTS, LoggedCommand.EVICT -> true;
            case LoggedCommand.PIPELINE -> containAny(in.length(), in);
            case LoggedCommand.TRANSACTION -> containAnyBehindWatched(in.length(), 3, in);
            case LoggedCommand.ACROSS -> mode == AcrossEntries.PART && containPart(in);
            case LoggedCommand.SLOTS -> containReported(in);
            case LoggedCommand.SHARING -> {
                long step = Decimal.valueOf(in.args()[1]);
                yield step == Sharing.Step.FREEZE.ordinal() || step == Sharing.Step.SWITCH.ordinal();
            }
            default -> !LoggedCommand.isInternal(number) && writes(number, in);
        };
    }

    private static boolean containPart(LoggedCommand.Reader in) {
        int count = in.length();
        in.skipField(); // The terms.
        return containAnyBehindWatched(count - 1, 2, in);
    }

    private static boolean containReported(LoggedCommand.Reader in) {
        in.length();
        return in.nested().u8() == SlotEntries.REPORT && contain(in.nested());
    }

    private static boolean containAnyBehindWatched(int count, int fieldsPerKey, LoggedCommand.Reader in) {
        int watched = fieldsPerKey * (int) Decimal.valueOf(in.field(NO_SPARE));
        for (int i = 0; i < watched; i++) {
            in.skipField();
        }
        return containAny(count - 1 - watched, in);
    }

    private static boolean containAny(int count, LoggedCommand.Reader in) {
        for (int i = 0; i < count; i++) {
            if (contain(in.nested())) {
                return true;
            }
        }
        return false;
    }

    private static boolean writes(int number, LoggedCommand.Reader in) {
        Command command = DataCommands.find(number);
        if (command == null || !command.isWrite()) {
            return false;
        }
        byte[][] head = new byte[ScriptRights.ADDED + 1][];
        if (ScriptRights.hasRights(command)) {
            in.length();
            in.skipField();
            head[ScriptRights.ADDED] = in.field(NO_SPARE);
        }
        return !ScriptRights.onlyReads(command, head);
    }
}
