package io.raftkv.raft.core;

import io.raftkv.raft.Bytes;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The payload of a {@link Entry.Type#COMMANDS} entry: all commands of one loop iteration.
 *
 * <pre>u32 count | count × (u32 length | bytes)</pre>
 *
 * An operator can remove a command that no replica can apply. It then has the length 0xffffffff and no bytes, so that
 * the others keep their positions and no command can be removed twice.
 */
public final class CommandBatch {
    private static final int TAKEN_OUT = -1;

    private CommandBatch() {}

    /** Returns the size of a payload with {@code commands} commands. */
    public static int encodedBytes(int commands, int commandBytes) {
        return Integer.BYTES + commands * Integer.BYTES + commandBytes;
    }

    /** Returns the body of an entry with {@code commands}. Copies each command once. */
    public static Bytes encodeBody(long timeMs, long clusterTimeMs, List<Bytes> commands) {
        int bytes = 0;
        for (Bytes command : commands) {
            bytes += command.length();
        }
        ByteBuffer body = ByteBuffer.allocate(Entry.HEADER_BYTES + encodedBytes(commands.size(), bytes));
        Entry.putHeader(body, Entry.Type.COMMANDS, timeMs, clusterTimeMs);
        body.putInt(commands.size());
        for (Bytes command : commands) {
            body.putInt(command.length());
            command.putTo(body);
        }
        return Bytes.wrap(body.array());
    }

    /** Returns the commands of a batch by position; null in place of removed ones. */
    public static List<@Nullable Bytes> commands(Bytes payload) {
        List<@Nullable Bytes> commands =
                Arrays.asList(new @Nullable Bytes[payload.asByteBuffer().getInt()]);
        forEach(payload, commands::set);
        return commands;
    }

    /** Returns the body of {@code entry}, a batch, without the command at {@code position}. */
    public static Bytes bodyWithout(Entry entry, int position) {
        List<@Nullable Bytes> commands = commands(entry.payload());
        commands.set(position, null);
        int bytes = 0;
        for (Bytes command : commands) {
            bytes += command == null ? 0 : command.length();
        }
        ByteBuffer body = ByteBuffer.allocate(Entry.HEADER_BYTES + encodedBytes(commands.size(), bytes));
        Entry.putHeader(body, Entry.Type.COMMANDS, entry.timeMs(), entry.clusterTimeMs());
        body.putInt(commands.size());
        for (Bytes command : commands) {
            body.putInt(command == null ? TAKEN_OUT : command.length());
            if (command != null) {
                command.putTo(body);
            }
        }
        return Bytes.wrap(body.array());
    }

    /** Calls {@code visitor} for each command in order, except removed ones. */
    public static <E extends Exception> void forEach(Bytes payload, Visitor<E> visitor) throws E {
        ByteBuffer in = payload.asByteBuffer();
        int count = in.getInt();
        int at = Integer.BYTES;
        for (int i = 0; i < count; i++) {
            int length = in.getInt(at);
            at += Integer.BYTES;
            if (length != TAKEN_OUT) {
                visitor.visit(i, payload.slice(at, at + length));
                at += length;
            }
        }
        if (at != payload.length()) {
            throw new IllegalStateException("a batch of " + count + " commands ends at byte " + at + " of "
                    + payload.length() + "; the log is damaged or written by another version");
        }
    }

    /** Receives the commands of a batch. */
    public interface Visitor<E extends Exception> {
        void visit(int position, Bytes command) throws E;
    }
}
