package io.raftkv.raft.session;

import io.raftkv.raft.Bytes;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.util.ArrayList;
import java.util.Enumeration;
import java.util.List;
import java.util.Queue;

/**
 * Collects the bytes of a record in short pieces. A store then needs no large page, and the pieces of a large result share its array.
 *
 * <p>Threads: one.
 */
final class RecordPieces extends ByteArrayOutputStream {
    private final List<Bytes> pieces = new ArrayList<>();

    /** Adds up to {@link SessionSnapshot#PIECE_BYTES} behind what was written. */
    void add(Bytes slice) {
        if (size() + slice.length() < SessionSnapshot.PIECE_BYTES) {
            writeBytes(slice.toArray());
        } else {
            endPiece();
            pieces.add(slice);
        }
    }

    private void endPiece() {
        if (size() > 0) {
            pieces.add(Bytes.wrap(toByteArray()));
            reset();
        }
    }

    /** Returns all pieces. None is empty. */
    List<Bytes> finish() {
        endPiece();
        return pieces;
    }

    /** Returns the bytes of the pieces, and removes each when it is read. */
    @SuppressWarnings("JdkObsolete") // SequenceInputStream takes only an Enumeration.
    static InputStream read(Queue<Bytes> pieces) {
        return new SequenceInputStream(new Enumeration<>() {
            @Override
            public boolean hasMoreElements() {
                return !pieces.isEmpty();
            }

            @Override
            public InputStream nextElement() {
                return new ByteArrayInputStream(pieces.remove().toArray());
            }
        });
    }
}
