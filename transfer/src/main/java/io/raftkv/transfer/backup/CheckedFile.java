package io.raftkv.transfer.backup;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.DigestInputStream;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import org.jspecify.annotations.Nullable;

/**
 * Reads a file of a backup, and fails at its end unless it has the expected SHA-256.
 *
 * <p>Threads: one.
 */
final class CheckedFile extends DigestInputStream {
    private final String location;
    private final String expected;
    private @Nullable String found;

    CheckedFile(BackupStore folder, String name, String expected) throws IOException {
        super(folder.open(name), newDigest());
        this.location = folder.location(name);
        this.expected = expected;
    }

    private static MessageDigest newDigest() {
        try {
            return MessageDigest.getInstance("SHA-256");
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every Java has SHA-256", e);
        }
    }

    /** Returns the SHA-256 of a file, in hexadecimal digits. */
    static String sha256(Path file) throws IOException {
        try (DigestInputStream in = new DigestInputStream(Files.newInputStream(file), newDigest())) {
            in.transferTo(OutputStream.nullOutputStream());
            return HexFormat.of().formatHex(in.getMessageDigest().digest());
        }
    }

    @Override
    public int read() throws IOException {
        return checked(super.read());
    }

    @Override
    public int read(byte[] bytes, int from, int length) throws IOException {
        return checked(super.read(bytes, from, length));
    }

    private int checked(int result) throws IOException {
        if (result < 0) {
            found = found == null ? HexFormat.of().formatHex(getMessageDigest().digest()) : found;
            if (!found.equals(expected)) {
                throw new IOException(location + " has changed since the backup; its checksum is wrong");
            }
        }
        return result;
    }
}
