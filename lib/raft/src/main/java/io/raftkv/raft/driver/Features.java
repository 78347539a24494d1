package io.raftkv.raft.driver;

import io.raftkv.raft.Bytes;
import io.raftkv.raft.UnsupportedFormat;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.PushbackInputStream;
import java.nio.ByteBuffer;
import java.util.Collections;
import java.util.HexFormat;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The enabled features of a group, and their encoding. A group without features has the bytes of earlier releases.
 *
 * <pre>
 * command:   mark | name
 * features:  mark | u8 version = 1 | names, each u8 length | name | u8 0
 * </pre>
 *
 * <p>The features precede the state in a snapshot, and are one record of a durable state. The mark has 16 random bytes, so that no
 * command or state of a program begins with it.
 */
record Features(SortedSet<String> names) {
    static final Features NONE = new Features(new TreeSet<>());
    static final int MARK_BYTES = 16;

    private static final Bytes MARK = Bytes.wrap(HexFormat.of().parseHex("f5a3c16e9b2d4087d1e64b7f38c09a52"));
    private static final int VERSION = 1;
    private static final int MAX_NAME_BYTES = 255;

    Features {
        names = Collections.unmodifiableSortedSet(names);
    }

    /** Returns the command that enables a feature. */
    static Bytes command(String name) {
        Bytes text = Bytes.utf8(name);
        if (text.isEmpty() || text.length() > MAX_NAME_BYTES || !text.toUtf8().equals(name)) {
            throw new IllegalArgumentException(
                    "the name of a feature has 1 to " + MAX_NAME_BYTES + " bytes of UTF-8, not " + text.length());
        }
        ByteBuffer command = ByteBuffer.allocate(MARK_BYTES + text.length());
        MARK.putTo(command);
        text.putTo(command);
        return Bytes.wrap(command.array());
    }

    /** Returns the feature that a command enables, or null for a command of the state machine. */
    static @Nullable String nameIn(Bytes command) {
        return command.startsWith(MARK)
                ? command.slice(MARK_BYTES, command.length()).toUtf8()
                : null;
    }

    Features with(String name) {
        SortedSet<String> more = new TreeSet<>(names);
        more.add(name);
        return new Features(more);
    }

    byte[] encode() {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        if (!names.isEmpty()) {
            out.writeBytes(MARK.toArray());
            out.write(VERSION);
            for (String name : names) {
                Bytes text = Bytes.utf8(name);
                out.write(text.length());
                out.writeBytes(text.toArray());
            }
            out.write(0);
        }
        return out.toByteArray();
    }

    /** @param source can take back {@link #MARK_BYTES}; continues behind the features afterwards */
    static Features read(PushbackInputStream source) throws IOException {
        byte[] head = source.readNBytes(MARK_BYTES);
        if (!Bytes.wrap(head).equals(MARK)) {
            source.unread(head);
            return NONE;
        }
        DataInputStream in = new DataInputStream(source);
        int version = in.readUnsignedByte();
        if (version != VERSION) {
            throw new UnsupportedFormat(
                    "the features of the state have version " + version + "; start a later release");
        }
        SortedSet<String> names = new TreeSet<>();
        for (int length = in.readUnsignedByte(); length > 0; length = in.readUnsignedByte()) {
            byte[] name = new byte[length];
            in.readFully(name);
            names.add(Bytes.wrap(name).toUtf8());
        }
        return new Features(names);
    }
}
