package io.raftkv.kvserver.rocksdb;

import io.raftkv.kvserver.engine.DamagedPageException;
import io.raftkv.kvserver.engine.DiskFullException;
import io.raftkv.kvserver.engine.PageStore;
import io.raftkv.net.OpenFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryStream;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Arrays;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import org.jspecify.annotations.Nullable;
import org.rocksdb.FlushOptions;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.Status;
import org.rocksdb.WriteBatch;
import org.rocksdb.WriteOptions;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores the pages of one shard in a RocksDB database. RocksDB writes no log of its own: the log of Raft has all commands since the last {@link
 * #sync}.
 *
 * <p>If the database is damaged, it is set aside, and the next start begins without data. Then the replica receives a copy from the others.
 *
 * <p>Threads: see {@link PageStore}.
 */
public final class RocksPageStore implements PageStore {
    private static final Logger LOG = LoggerFactory.getLogger(RocksPageStore.class);

    private static final byte[] ROOT = {0};
    private static final byte[] AFTER_PAGES = {(byte) 0xff};
    /** A larger batch would only take more memory. */
    private static final long BATCH_BYTES = 1 << 20;
    /** A quarter of what the log of Raft keeps free. So the last commands can be followed by a checkpoint, and that by votes. */
    private static final long RESERVE_BYTES = 16 << 20;

    private static final String DATABASE = "pages";
    private static final String DELETED = "deleted";
    private static final String DAMAGED = "damaged";
    /** Exists if the database has returned a damaged page. */
    private static final String DAMAGE_MARK = "damage-found";

    private final Path folder;
    private final Executor background;
    private final Executor compactions;
    private final BlobGarbage garbage = new BlobGarbage(() -> usableBytes() - RESERVE_BYTES);
    /** Whether a compaction waits for its thread. */
    private final AtomicBoolean isCompactionPlanned = new AtomicBoolean();

    private final WriteOptions withoutLog = new WriteOptions().setDisableWAL(true);
    private final WriteBatch batch = new WriteBatch();
    /** Readers hold the read lock, because RocksDB would end the process if a closed database was used. */
    private final ReadWriteLock lock = new ReentrantReadWriteLock();

    private final OpenFiles.Reservation files;
    private final Options options;
    private @Nullable RocksDB database;

    /**
     * Opens the database in a folder of its own.
     *
     * @param background deletes files
     * @param compactions has one thread
     */
    RocksPageStore(Path folder, RocksSettings settings, Executor background, Executor compactions) throws IOException {
        this.compactions = compactions;
        this.folder = folder;
        this.background = background;
        Files.createDirectories(folder);
        try (DirectoryStream<Path> leftovers = Files.newDirectoryStream(folder, DELETED + "*")) {
            for (Path leftover : leftovers) {
                delete(leftover);
            }
        }
        if (Files.exists(folder.resolve(DAMAGE_MARK))) {
            setAside();
        }
        files = RocksSettings.reserveFiles();
        options = settings.options(files);
        try {
            database = openOrReplace();
        } catch (RocksDBException e) {
            close();
            throw ofDisk("open", e);
        }
        syncNames(folder);
        syncNames(folder.resolve(".."));
    }

    private RocksDB openOrReplace() throws RocksDBException, IOException {
        try {
            return open();
        } catch (RocksDBException e) {
            if (!isDamage(e)) {
                throw e;
            }
            LOG.error("{} is damaged; the other replicas will send their data", folder, e);
            setAside();
            return open();
        }
    }

    private RocksDB open() throws RocksDBException {
        return RocksDB.open(options, folder.resolve(DATABASE).toString());
    }

    /** Makes the names in a folder durable. */
    static void syncNames(Path folder) throws IOException {
        try (FileChannel names = FileChannel.open(folder, StandardOpenOption.READ)) {
            names.force(true);
        }
    }

    private static boolean isDamage(RocksDBException e) {
        Status status = e.getStatus();
        return status != null && status.getCode() == Status.Code.Corruption
                || String.valueOf(e.getMessage()).contains("No such file");
    }

    /**
     * Returns an exception for a failed disk.
     *
     * @throws DamagedPageException if the disk works, but the data are damaged. RocksDB also finds this while it writes, because it merges files
     */
    private IOException failed(String what, RocksDBException e) {
        if (isDamage(e)) {
            throw damaged(String.valueOf(e.getMessage()));
        }
        return ofDisk(what, e);
    }

    private static IOException ofDisk(String what, RocksDBException e) {
        Status status = e.getStatus();
        return status != null && status.getSubCode() == Status.SubCode.NoSpace
                ? new DiskFullException("the disk is full: " + e.getMessage())
                : new IOException("RocksDB could not " + what + ": " + e.getMessage(), e);
    }

    private void setAside() throws IOException {
        delete(folder.resolve(DAMAGED));
        if (Files.exists(folder.resolve(DATABASE))) {
            Files.move(folder.resolve(DATABASE), folder.resolve(DAMAGED));
        }
        Files.deleteIfExists(folder.resolve(DAMAGE_MARK));
    }

    /** Deletes a folder, if it exists. Another thread may be deleting parts of it, see {@link #clear}. */
    static void delete(Path tree) throws IOException {
        Files.walkFileTree(tree, new SimpleFileVisitor<>() {
            @Override
            public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) throws IOException {
                Files.deleteIfExists(file);
                return FileVisitResult.CONTINUE;
            }

            @Override
            public FileVisitResult visitFileFailed(Path file, IOException why) throws IOException {
                return unlessDeleted(why);
            }

            @Override
            public FileVisitResult postVisitDirectory(Path visited, @Nullable IOException why) throws IOException {
                Files.deleteIfExists(visited);
                return unlessDeleted(why);
            }

            private static FileVisitResult unlessDeleted(@Nullable IOException why) throws IOException {
                if (why != null && !(why instanceof NoSuchFileException)) {
                    throw why;
                }
                return FileVisitResult.CONTINUE;
            }
        });
    }

    private RocksDB database() throws IOException {
        RocksDB open = database;
        if (open == null) {
            throw new IOException("the data of this replica was closed");
        }
        return open;
    }

    @Override
    public byte @Nullable [] root() throws IOException {
        return get(ROOT);
    }

    @Override
    public byte[] read(long number) throws IOException {
        byte[] page = get(key(number));
        if (page == null) {
            throw damaged("page " + number + " is missing");
        }
        return page;
    }

    private byte @Nullable [] get(byte[] key) throws IOException {
        lock.readLock().lock();
        try {
            return database().get(key);
        } catch (RocksDBException e) {
            throw failed("read", e);
        } finally {
            lock.readLock().unlock();
        }
    }

    private DamagedPageException damaged(String why) {
        return new DamagedPageException("the data in " + folder + " is damaged: " + why
                + "; after a restart, the other replicas send their data");
    }

    @Override
    public void setAsideAtNextStart() {
        try {
            Files.write(folder.resolve(DAMAGE_MARK), new byte[0]);
        } catch (IOException e) {
            LOG.error("{} is damaged, and could not be marked; delete this folder before the next start", folder, e);
        }
    }

    private static byte[] key(long number) {
        return ByteBuffer.allocate(Long.BYTES).putLong(number).array();
    }

    @Override
    public void put(long number, byte[] page, int length) throws IOException {
        try {
            batch.put(key(number), length == page.length ? page : Arrays.copyOf(page, length));
            writeIfLarge();
        } catch (RocksDBException e) {
            throw failed("write", e);
        }
    }

    @Override
    public void delete(long number) throws IOException {
        try {
            batch.delete(key(number));
            writeIfLarge();
        } catch (RocksDBException e) {
            throw failed("write", e);
        }
    }

    @Override
    public void deleteFrom(long number) throws IOException {
        try {
            batch.deleteRange(key(number), AFTER_PAGES);
        } catch (RocksDBException e) {
            throw failed("write", e);
        }
        writeBatch(); // Also if the disk is full: a server must be able to start.
    }

    private void writeIfLarge() throws IOException {
        if (batch.getDataSize() >= BATCH_BYTES) {
            write();
        }
    }

    private long usableBytes() {
        // Not Files.getFileStore, which fails in a chroot: it searches the table of mounts.
        return folder.toFile().getUsableSpace();
    }

    @Override
    public void write() throws IOException {
        long usable = usableBytes();
        if (usable < RESERVE_BYTES) {
            batch.clear();
            throw new DiskFullException("the disk is full: " + usable + " bytes are left in " + folder);
        }
        writeBatch();
    }

    private void writeBatch() throws IOException {
        lock.readLock().lock();
        try {
            database().write(withoutLog, batch);
        } catch (RocksDBException e) {
            throw failed("write", e);
        } finally {
            batch.clear();
            lock.readLock().unlock();
        }
    }

    @Override
    public void sync(byte[] root) throws IOException {
        lock.readLock().lock();
        try (FlushOptions complete = new FlushOptions().setWaitForFlush(true).setAllowWriteStall(true)) {
            batch.put(ROOT, root);
            write();
            database().flush(complete);
        } catch (RocksDBException e) {
            throw failed("write", e);
        } finally {
            lock.readLock().unlock();
        }
    }

    @Override
    public void compact() {
        if (isCompactionPlanned.compareAndSet(false, true)) {
            compactions.execute(this::collectGarbage);
        }
    }

    private void collectGarbage() {
        isCompactionPlanned.set(false);
        lock.readLock().lock();
        try {
            if (database != null) {
                garbage.collect(database);
            }
        } catch (RocksDBException e) {
            // After damage or a failure of the disk, the next write fails too.
            Status status = e.getStatus();
            if (status == null || status.getCode() != Status.Code.Incomplete) {
                LOG.warn("could not compact {}; deleted data keep their space: {}", folder, e.getMessage());
            }
        } finally {
            lock.readLock().unlock();
        }
    }

    /** Takes the write lock. A compaction could hold the read lock for minutes. */
    private void lockAlone() {
        garbage.setCancelled(true);
        lock.writeLock().lock();
        garbage.setCancelled(false);
    }

    @Override
    public void clear() throws IOException {
        lockAlone();
        try {
            closeDatabase();
            batch.clear();
            // The old data disappears at once, whatever happens now.
            Path deleted = Files.createTempDirectory(folder, DELETED);
            Files.move(folder.resolve(DATABASE), deleted.resolve(DATABASE), StandardCopyOption.ATOMIC_MOVE);
            Files.deleteIfExists(folder.resolve(DAMAGE_MARK));
            database = open();
            syncNames(folder);
            background.execute(() -> deleteIfPossible(deleted));
        } catch (RocksDBException e) {
            throw ofDisk("create", e);
        } finally {
            lock.writeLock().unlock();
        }
    }

    /** The next start deletes what is left. */
    private static void deleteIfPossible(Path tree) {
        try {
            delete(tree);
        } catch (IOException e) {
            LOG.warn("could not delete {}; its space stays in use until the next start", tree, e);
        }
    }

    private void closeDatabase() {
        if (database != null) {
            database.close();
            database = null;
        }
    }

    @Override
    public long dataBytes() {
        return property("rocksdb.total-sst-files-size") + property("rocksdb.total-blob-file-size");
    }

    /** Returns how many bytes RocksDB wants to write again to reach the best order of its files. Threads: any. */
    long compactionBytes() {
        return property("rocksdb.estimate-pending-compaction-bytes");
    }

    /** Returns a number that RocksDB reports about itself, or 0 while it is closed. Never waits for the disk. */
    private long property(String name) {
        if (!lock.readLock().tryLock()) {
            return 0; // The data are being deleted.
        }
        try {
            return database == null ? 0 : database.getLongProperty(name);
        } catch (RocksDBException e) {
            throw new IllegalStateException("RocksDB has no property " + name, e);
        } finally {
            lock.readLock().unlock();
        }
    }

    @Override
    public void close() {
        lockAlone();
        try {
            closeDatabase();
            garbage.close();
            batch.close();
            withoutLog.close();
            options.close();
            files.close();
        } finally {
            lock.writeLock().unlock();
        }
    }
}
