package io.raftkv.raft.log;

import io.raftkv.raft.Bytes;
import io.raftkv.raft.log.Disk.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Optional;
import java.util.zip.CRC32C;

/**
 * A small file that is replaced as a whole. After a crash, the file has its old or its new content. Its last line is a checksum of all
 * bytes before, such as {@code crc 1a2b3c4d}.
 *
 * <p>Threads: one at a time.
 */
public final class AtomicFile {
    /** The suffix of the file while its new content is written. */
    public static final String TEMPORARY = ".tmp";

    private static final int CHECKSUM_BYTES = "crc 00000000\n".length();

    private final Disk disk;
    private final String path;

    public AtomicFile(Disk disk, String path) {
        this.disk = disk;
        this.path = path;
    }

    /**
     * Returns the content without the checksum, or empty if there is no file.
     *
     * @throws LogException if the file is damaged
     */
    public Optional<Bytes> read() throws IOException {
        if (!disk.exists(path)) {
            return Optional.empty();
        }
        ByteBuffer whole;
        try (DiskFile file = disk.open(path)) {
            whole = ByteBuffer.allocate(Math.toIntExact(file.size()));
            file.read(whole, 0);
        }
        Bytes bytes = Bytes.wrap(whole.array(), 0, whole.position());
        int end = bytes.length() - CHECKSUM_BYTES;
        if (end < 0 || !bytes.slice(end, bytes.length()).equals(checksum(bytes.slice(0, end)))) {
            throw LogException.damaged(
                    disk + "/" + path, -1, "the checksum at its end does not match", "restore it from a copy");
        }
        return Optional.of(bytes.slice(0, end));
    }

    /** Replaces the content durably. */
    public void write(Bytes content) throws IOException {
        byte[] whole = Arrays.copyOf(content.toArray(), content.length() + CHECKSUM_BYTES);
        checksum(content).copyTo(whole, content.length());
        replace(disk, path, path + TEMPORARY, Bytes.wrap(whole));
        int slash = path.lastIndexOf('/');
        disk.forceDirectory(path.substring(0, Math.max(0, slash)));
    }

    /**
     * Replaces a file as a whole. The file's name is not durable before {@link Disk#forceDirectory}.
     *
     * @param temporary the name under which the content is written and synced first
     */
    public static void replace(Disk disk, String path, String temporary, Bytes content) throws IOException {
        disk.delete(temporary);
        try (DiskFile file = disk.create(temporary)) {
            file.write(content.asByteBuffer(), 0);
            file.force();
        }
        disk.rename(temporary, path);
    }

    private static Bytes checksum(Bytes content) {
        CRC32C crc = new CRC32C();
        content.updateCrc(crc);
        return Bytes.utf8(String.format("crc %08x\n", (int) crc.getValue()));
    }
}
