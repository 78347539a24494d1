package io.raftkv.system.released;

import io.raftkv.raft.log.AtomicFile;
import io.raftkv.raft.log.Disk;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/** A folder that accepts a number of changes, and then no more, as if the process had ended. It also notes what is not durable yet. */
final class StoppingDisk implements Disk {
    private final Disk disk;
    private final String idFile;
    private int changesLeft;

    /** Files with bytes, and folders with names, that a loss of power could take back. */
    private final Set<String> unsynced = new TreeSet<>();

    /** All that was not durable when the conversion began its next step. */
    final Set<String> unsyncedAtSteps = new TreeSet<>();

    /** @param idFile the file whose replacement begins a step */
    StoppingDisk(Disk disk, String idFile, int changes) {
        this.disk = disk;
        this.idFile = idFile;
        this.changesLeft = changes;
    }

    boolean hasStopped() {
        return changesLeft < 0;
    }

    private void change() throws IOException {
        if (--changesLeft < 0) {
            throw new IOException("the process has ended");
        }
    }

    private void changeName(String path) throws IOException {
        change();
        unsynced.add(path.substring(0, Math.max(0, path.lastIndexOf('/'))));
    }

    @Override
    public List<String> list(String directory) throws IOException {
        return disk.list(directory);
    }

    @Override
    public boolean exists(String path) throws IOException {
        return disk.exists(path);
    }

    @Override
    public void createDirectory(String directory) throws IOException {
        change();
        disk.createDirectory(directory);
    }

    @Override
    public void createDirectoryUnsynced(String directory) throws IOException {
        changeName(directory);
        disk.createDirectoryUnsynced(directory);
    }

    @Override
    public DiskFile create(String path) throws IOException {
        if (path.equals(idFile + AtomicFile.TEMPORARY)) {
            unsyncedAtSteps.addAll(unsynced);
        }
        changeName(path);
        return new StoppingFile(path, disk.create(path));
    }

    @Override
    public DiskFile open(String path) throws IOException {
        return new StoppingFile(path, disk.open(path));
    }

    @Override
    public void rename(String from, String to) throws IOException {
        changeName(to);
        if (unsynced.remove(from)) {
            unsynced.add(to);
        }
        disk.rename(from, to);
    }

    @Override
    public void delete(String path) throws IOException {
        if (disk.exists(path)) {
            changeName(path);
            unsynced.remove(path);
            disk.delete(path);
        }
    }

    @Override
    public void forceDirectory(String directory) throws IOException {
        change();
        unsynced.remove(directory);
    }

    @Override
    public long usableBytes() throws IOException {
        return disk.usableBytes();
    }

    @Override
    public Closeable lock(String path) throws IOException {
        return disk.lock(path);
    }

    private final class StoppingFile implements DiskFile {
        private final String path;
        private final DiskFile file;

        StoppingFile(String path, DiskFile file) {
            this.path = path;
            this.file = file;
        }

        @Override
        public int read(ByteBuffer target, long position) throws IOException {
            return file.read(target, position);
        }

        @Override
        public void write(ByteBuffer source, long position) throws IOException {
            change();
            unsynced.add(path);
            file.write(source, position);
        }

        @Override
        public void force() throws IOException {
            change();
            unsynced.remove(path);
        }

        @Override
        public long size() throws IOException {
            return file.size();
        }

        @Override
        public void close() throws IOException {
            file.close();
        }
    }
}
