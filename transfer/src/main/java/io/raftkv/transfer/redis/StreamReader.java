package io.raftkv.transfer.redis;

import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Reads the commands of a replication stream or an append-only file.
 *
 * <p>Threads: one.
 */
final class StreamReader {
    private static final int MAX_WORDS = 64 << 20;
    private static final int MAX_BYTES = 512 << 20;
    /** These commands change no data. A transaction may be replayed in parts: no client uses the target during the import. */
    private static final Set<String> IGNORED =
            Set.of("", "ping", "replconf", "publish", "spublish", "select", "multi", "exec");

    private final InputStream in;
    private final String name;
    private long offset;
    private int database;
    private boolean isInTransaction;

    /**
     * @param name of the stream, for messages
     * @param database that is selected at this offset
     */
    StreamReader(InputStream in, String name, long offset, int database) {
        this.in = in;
        this.name = name;
        this.offset = offset;
        this.database = database;
    }

    /** Returns the offset behind what was read. */
    long offset() {
        return offset;
    }

    /** Returns the selected database. */
    int database() {
        return database;
    }

    boolean isInTransaction() {
        return isInTransaction;
    }

    /**
     * Reads one command or line. Returns null unless that is a write.
     *
     * @throws EOFException if the stream ends
     */
    @Nullable
    StreamCommand next() throws IOException {
        int first = read();
        if (first == '\n' || first == '#') { // Redis keeps the connection alive, or notes the time in a file.
            while (first != '\n') {
                first = read();
            }
            return null;
        }
        List<byte[]> words = new ArrayList<>();
        for (int left = number(first, '*', MAX_WORDS); left > 0; left--) {
            int length = number(read(), '$', MAX_BYTES);
            byte[] word = in.readNBytes(length);
            offset += word.length;
            words.add(word);
            expect('\r', read());
            expect('\n', read());
        }
        String command =
                words.isEmpty() ? "" : StreamCommand.option(words.get(0)).toLowerCase(Locale.ROOT);
        if (command.equals("select") && words.size() == 2) {
            database = StreamCommand.databaseOf(words.get(1));
        }
        isInTransaction = command.equals("multi") || isInTransaction && !command.equals("exec");
        return IGNORED.contains(command)
                ? null
                : new StreamCommand(command, database, offset, words.toArray(byte[][]::new));
    }

    private int read() throws IOException {
        int next = in.read();
        if (next < 0) {
            throw new EOFException(name + " ends within a command");
        }
        offset++;
        return next;
    }

    private int number(int kind, char expected, int most) throws IOException {
        expect(expected, kind);
        long number = 0;
        int next = read();
        do {
            number = 10 * number + next - '0';
            if (next < '0' || next > '9' || number > most) {
                throw damaged();
            }
            next = read();
        } while (next != '\r');
        expect('\n', read());
        return (int) number;
    }

    private void expect(char expected, int found) throws IOException {
        if (found != expected) {
            throw damaged();
        }
    }

    private IOException damaged() {
        return new IOException(name + " is damaged at byte " + offset);
    }
}
