package io.raftkv.transfer;

import io.raftkv.transfer.file.TemporaryFile;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.zip.CRC32C;

/**
 * Brings the notes about equal keys together, in constant memory. The notes are spread over temporary files by the hash of their key, and
 * each file is read in as many rounds as the memory requires.
 *
 * <p>Threads: any.
 */
final class Ledger implements AutoCloseable {
    private static final int FILES = 64;
    private static final long ROUND_BYTES = 8 << 20;
    private static final int FIXED_BYTES = 52;

    private final FileChannel[] files = new FileChannel[FILES];
    private final OutputStream[] outputs = new OutputStream[FILES];

    /** The database and the name of a key. */
    record Name(int database, ByteBuffer key) {}

    /** @param batch the number of the read that has produced the note */
    record Note(int batch, long deadlineMs, ValueDigest.Result value) {}

    /** Receives all notes about a key, in their order. */
    @FunctionalInterface
    interface Reader {
        void accept(Name name, List<Note> notes) throws IOException;
    }

    synchronized void add(int database, byte[] key, Note note) throws IOException {
        int file = hash(key) % FILES;
        if (outputs[file] == null) {
            files[file] = TemporaryFile.open();
            outputs[file] = new BufferedOutputStream(TemporaryFile.output(files[file]), 1 << 15);
        }
        ValueDigest.Result value = note.value;
        ByteBuffer bytes = ByteBuffer.allocate(FIXED_BYTES + key.length + Long.BYTES * value.laterSums().length)
                .putInt(key.length)
                .putInt(value.laterSums().length)
                .putInt(database)
                .putInt(note.batch)
                .putLong(note.deadlineMs)
                .putInt(value.type())
                .putLong(value.sum())
                .putLong(value.expiringSum())
                .putLong(value.firstDeadlineMs())
                .put(key);
        bytes.asLongBuffer().put(value.laterSums());
        outputs[file].write(bytes.array());
    }

    private static int hash(byte[] key) {
        CRC32C sum = new CRC32C();
        sum.update(key);
        return (int) (sum.getValue() >>> 1);
    }

    /** Passes all keys to the reader. Afterwards no note can be added. */
    synchronized void read(Reader reader) throws IOException {
        for (int file = 0; file < FILES; file++) {
            if (outputs[file] != null) {
                outputs[file].flush();
                long rounds = 1 + files[file].size() / ROUND_BYTES;
                for (long round = 0; round < rounds; round++) {
                    for (Map.Entry<Name, List<Note>> key :
                            read(files[file], round, rounds).entrySet()) {
                        reader.accept(key.getKey(), key.getValue());
                    }
                }
            }
        }
    }

    private static Map<Name, List<Note>> read(FileChannel file, long round, long rounds) throws IOException {
        Map<Name, List<Note>> notes = new HashMap<>();
        DataInputStream in =
                new DataInputStream(new BufferedInputStream(Channels.newInputStream(file.position(0)), 1 << 16));
        ByteBuffer fixed = ByteBuffer.allocate(FIXED_BYTES);
        for (long left = file.size(); left > 0; ) {
            in.readFully(fixed.clear().array());
            byte[] key = new byte[fixed.getInt()];
            in.readFully(key);
            long[] laterSums = new long[fixed.getInt()];
            for (int i = 0; i < laterSums.length; i++) {
                laterSums[i] = in.readLong();
            }
            left -= FIXED_BYTES + key.length + (long) Long.BYTES * laterSums.length;
            if (hash(key) / FILES % rounds == round) {
                Name name = new Name(fixed.getInt(), ByteBuffer.wrap(key));
                Note note = new Note(
                        fixed.getInt(),
                        fixed.getLong(),
                        new ValueDigest.Result(
                                (char) fixed.getInt(), fixed.getLong(), fixed.getLong(), fixed.getLong(), laterSums));
                notes.computeIfAbsent(name, absent -> new ArrayList<>(2)).add(note);
            }
        }
        return notes;
    }

    @Override
    public synchronized void close() throws IOException {
        for (FileChannel file : files) {
            if (file != null) {
                file.close();
            }
        }
    }
}
