package io.raftkv.transfer.archive;

import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.security.DigestInputStream;
import java.security.DigestOutputStream;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.zip.Deflater;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;

/**
 * Writes and reads what all objects of an archive have in common (docs/internals/format.md). The name of an object is a <i>stem</i>, a hyphen, and its
 * <i>id</i>: the beginning of its SHA-256. So no writer can replace an object by other bytes.
 *
 * <pre>gzip(u32 magic | u8 version | u16 length | stem | body)</pre>
 *
 * <p>Threads: any; no state.
 */
final class Envelope {
    /** A regular expression with one group. */
    static final String ID = "([0-9a-f]{16})";

    private static final int ID_BYTES = 8;
    private static final int MAGIC = 0x524b5641; // RKVA
    private static final int VERSION = 1;
    private static final int BUFFER_BYTES = 64 << 10;

    private Envelope() {}

    @FunctionalInterface
    interface Writer {
        void write(DataOutputStream body) throws IOException;
    }

    @FunctionalInterface
    interface Reader<T> {
        T read(DataInputStream body) throws IOException;
    }

    /** An object is missing, or is not what its name says. */
    static final class Damaged extends IOException {
        private static final long serialVersionUID = 1L;

        final String name;

        Damaged(ArchiveStore store, String name, String how) {
            super(store.location(name) + " " + how);
            this.name = name;
        }
    }

    /** Stores an object, and returns its name. */
    static String add(ArchiveStore store, String stem, Writer writer) throws IOException {
        return store.add(target -> {
            MessageDigest sum = newDigest();
            try (DataOutputStream out = new DataOutputStream(
                    new BufferedOutputStream(new QuickGzip(new DigestOutputStream(target, sum)), BUFFER_BYTES))) {
                out.writeInt(MAGIC);
                out.writeByte(VERSION);
                out.writeUTF(stem);
                writer.write(out);
            }
            return stem + "-" + idOf(sum);
        });
    }

    /** The archiver must keep up with all shards. */
    private static final class QuickGzip extends GZIPOutputStream {
        QuickGzip(OutputStream out) throws IOException {
            super(out, BUFFER_BYTES);
            def.setLevel(Deflater.BEST_SPEED);
        }
    }

    /** Reads an object. The reader may receive damaged bytes, but this method then throws {@link Damaged} in place of its result. */
    static <T> T read(ArchiveStore store, String name, Reader<T> reader) throws IOException {
        try (DigestInputStream stored = new DigestInputStream(store.open(name), newDigest())) {
            T result;
            try {
                result = unpack(stored, store.location(name), name, reader);
            } catch (IOException | RuntimeException e) {
                check(stored, store, name); // Damage explains any failure.
                throw e;
            }
            check(stored, store, name);
            return result;
        }
    }

    private static <T> T unpack(InputStream stored, String location, String name, Reader<T> reader) throws IOException {
        InputStream leftOpen = new FilterInputStream(stored) {
            @Override
            public void close() {}
        };
        try (DataInputStream in = new DataInputStream(
                new BufferedInputStream(new GZIPInputStream(leftOpen, BUFFER_BYTES), BUFFER_BYTES))) {
            if (in.readInt() != MAGIC || in.readByte() != VERSION) {
                throw new IOException(location + " has a newer format; use the release that has written it");
            } else if (!in.readUTF().equals(name.substring(0, name.lastIndexOf('-')))) {
                throw new IOException(location + " was renamed; give it its former name");
            }
            return reader.read(in);
        }
    }

    private static void check(DigestInputStream stored, ArchiveStore store, String name) throws IOException {
        stored.transferTo(OutputStream.nullOutputStream());
        if (!name.endsWith(idOf(stored.getMessageDigest()))) {
            throw new Damaged(store, name, "is damaged: its checksum is wrong");
        }
    }

    private static String idOf(MessageDigest sum) {
        return HexFormat.of().formatHex(sum.digest(), 0, ID_BYTES);
    }

    private static MessageDigest newDigest() {
        try {
            return MessageDigest.getInstance("SHA-256");
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every Java has SHA-256", e);
        }
    }
}
