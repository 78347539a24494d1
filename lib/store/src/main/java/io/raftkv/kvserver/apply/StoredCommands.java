package io.raftkv.kvserver.apply;

import io.raftkv.raft.Bytes;
import io.raftkv.raft.session.SessionCommand;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Examines the commands in the log of a stopped server. They may be damaged.
 *
 * <p>Threads: any; no state.
 */
public final class StoredCommands {
    private StoredCommands() {}

    /** Reads the log of one shard. */
    @FunctionalInterface
    public interface Log {
        /** Returns the commands of an entry; none if the log lacks it. */
        List<Bytes> commandsAt(long index) throws IOException;
    }

    /**
     * Returns whether a command of the entry at {@code index} moves slots, or belongs to a large write that does. Of a large write, only the
     * first part shows that. The result is false if the log has lost this part to a snapshot.
     */
    public static boolean movesSlots(Bytes command, long index, Log log) throws IOException {
        Decoded decoded = Decoded.of(command);
        long id = decoded == null ? -1 : decoded.largeWrite();
        for (long at = id + 1; id >= 0 && at <= index; at++) {
            for (Bytes other : log.commandsAt(at)) {
                Decoded part = Decoded.of(other);
                byte[] head = part == null || part.largeWrite() != id ? null : WriteParts.headIn(part.args());
                if (head != null) {
                    return movesSlots(Decoded.of(SessionCommand.plain(Bytes.wrap(head))));
                }
            }
        }
        return movesSlots(decoded);
    }

    private static boolean movesSlots(@Nullable Decoded command) {
        return command != null && command.number == LoggedCommand.SLOTS && !command.isReport();
    }

    /** @param rest begins with the count of the arguments, and may lack its end */
    private record Decoded(int number, Bytes rest) {
        /** Returns null for a command on sessions, and for bytes that are no command. */
        static @Nullable Decoded of(Bytes command) {
            int at = SessionCommand.payloadAt(command);
            try {
                return at < 0 ? null : read(new LoggedCommand.Reader(command, at));
            } catch (IllegalStateException damaged) {
                return null;
            }
        }

        private static Decoded read(LoggedCommand.Reader in) {
            in.u8(); // The level.
            int number = in.varint();
            in.varint(); // The database.
            if (number == LoggedCommand.ALLOWANCE) {
                Allowance.skip(in);
                return read(in);
            }
            return new Decoded(number, in.rest());
        }

        /** The first argument of a report has one byte. */
        boolean isReport() {
            return rest.length() > 2 && rest.byteAt(1) == 1 && rest.byteAt(2) == SlotEntries.REPORT;
        }

        /** Returns the id of the large write to which this command belongs, or -1. */
        long largeWrite() {
            try {
                return number == LoggedCommand.PARTS ? WriteParts.idIn(args()) : -1;
            } catch (IllegalStateException damaged) {
                return -1;
            }
        }

        byte[][] args() {
            return new LoggedCommand.Reader(rest).args();
        }
    }
}
