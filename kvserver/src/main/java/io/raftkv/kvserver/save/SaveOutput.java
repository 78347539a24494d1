package io.raftkv.kvserver.save;

import io.raftkv.kvserver.resources.ServerDisk;
import io.raftkv.net.OwnerOnly;
import io.raftkv.node.SaveTarget;
import java.io.File;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFilePermission;
import java.util.HashSet;
import java.util.Set;

/**
 * The temporary file of a save. It may share its disk with the log, so it leaves a reserve, and syncs in small steps.
 *
 * <p>Threads: one, which blocks.
 */
final class SaveOutput extends OutputStream {
    /** A sync of the log waits for at most so many bytes of this file. */
    private static final int SYNC_BYTES = 4 << 20;

    /** No FileStore, which cannot be found in a chroot. */
    private final File disk;

    private final FileOutputStream file;
    private final long reserveBytes;
    private long unsyncedBytes;

    /** The new file has the permissions of the present one. Without one, the umask decides, as in Redis. */
    SaveOutput(SaveTarget target, long reserveBytes) throws IOException {
        Path path = target.temporary();
        Files.deleteIfExists(path);
        PosixFileAttributeView present = Files.getFileAttributeView(target.file(), PosixFileAttributeView.class);
        if (present != null && Files.exists(target.file())) {
            Set<PosixFilePermission> permissions =
                    new HashSet<>(present.readAttributes().permissions());
            permissions.add(PosixFilePermission.OWNER_WRITE);
            OwnerOnly.createFile(path);
            Files.setPosixFilePermissions(path, permissions);
        } else {
            Files.createFile(path);
        }
        this.reserveBytes = reserveBytes;
        this.disk = path.toFile();
        this.file = new FileOutputStream(path.toFile());
    }

    @Override
    public void write(int value) throws IOException {
        write(new byte[] {(byte) value});
    }

    @Override
    public void write(byte[] bytes, int from, int length) throws IOException {
        ServerDisk.requireRoom(disk, length, reserveBytes);
        file.write(bytes, from, length);
        unsyncedBytes += length;
        if (unsyncedBytes >= SYNC_BYTES) {
            file.getChannel().force(false);
            unsyncedBytes = 0;
        }
    }

    @Override
    public void close() throws IOException {
        file.close();
    }
}
