package io.raftkv.raft.sim.world;

import io.raftkv.raft.log.Disk;
import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * The disk of a server as one of its processes uses it. Operations take virtual time. The process may die during any of
 * them, and cannot change the disk afterwards.
 */
public final class FaultyDisk implements Disk {
    /** The suffix of snapshots that are being received. */
    private static final String RECEIVED = ".part";

    private static final String ERROR = "input/output error";

    private final SimWorld world;
    private final SimProcess process;
    private final SimDisk disk;
    private final Runnable powerLoss;
    private double forceNanos;
    private long stallNanos;
    private long stallReceivedNanos;
    private Runnable onReceived;
    private int operationsToPowerLoss = -1;
    private Failure failure;
    private int operationsToFailure;
    private Runnable failing;
    private boolean failed;
    /** The file with the failure after which the server must stop, or null. */
    private String failedFile;

    private final List<Sync> syncs = new ArrayList<>();

    /** The kinds of operations that can fail with an I/O error. */
    public enum Failure {
        READ,
        WRITE,
        FORCE
    }

    /** @param powerLoss called when the process dies during an operation */
    public FaultyDisk(SimWorld world, SimProcess process, SimDisk disk, double forceNanos, Runnable powerLoss) {
        this.world = world;
        this.process = process;
        this.disk = disk;
        this.forceNanos = forceNanos;
        this.powerLoss = powerLoss;
    }

    public void setSyncNanos(double nanos) {
        forceNanos = nanos;
    }

    /** Delays the next sync by {@code nanos}. */
    public void stall(long nanos) {
        stallNanos = nanos;
    }

    /** Delays the rename of the next received snapshot by {@code nanos}. {@code then} runs when the rename begins. */
    public void stallReceived(long nanos, Runnable then) {
        stallReceivedNanos = nanos;
        onReceived = then;
    }

    /** Lets the process die in the {@code count}-th change of the disk from now on, counted from 1. */
    public void losePowerAfter(int count) {
        operationsToPowerLoss = count;
    }

    /**
     * Lets the {@code count}-th operation of this kind fail, counted from 1.
     *
     * @param failing called when it fails
     */
    public void failAfter(Failure kind, int count, Runnable failing) {
        failure = kind;
        this.failing = failing;
        operationsToFailure = count;
    }

    /** Returns whether an operation of this process has failed. */
    public boolean hasFailed() {
        return failed;
    }

    /** Returns whether an operation has failed after which the server must stop. */
    public boolean mustStop() {
        return failedFile != null;
    }

    /** The content of a folder is no longer needed. So the server may continue after a failure there. */
    public void discarded(String folder) {
        if (failedFile != null && failedFile.startsWith(folder + "/")) {
            failedFile = null;
        }
    }

    private boolean failsNow(Failure kind, String path) {
        boolean now = failure == kind && --operationsToFailure == 0;
        if (now) {
            failure = null;
            failed = true;
            // A snapshot can be taken again, and an unremoved mark only causes another recovery.
            boolean mustStop = kind != Failure.READ && !path.startsWith("snapshots") && !path.startsWith("recovery");
            failedFile = mustStop ? path : null;
            world.trace(() -> process + " gets an I/O error: " + kind + " of " + path);
            failing.run();
        }
        return now;
    }

    private static IOException error(Failure kind) {
        return new IOException(ERROR + " (" + kind + ")");
    }

    /** Returns whether {@code failure} was caused by a simulated I/O error. */
    public static boolean isError(Throwable failure) {
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            if (String.valueOf(cause.getMessage()).startsWith(ERROR)) {
                return true;
            }
        }
        return false;
    }

    private void alive() {
        if (!process.alive()) {
            throw new ProcessDied();
        }
    }

    /** Called before and after each change, so that the power can fail before or after it. */
    private void changing() throws IOException {
        alive();
        finishSyncs();
        if (operationsToPowerLoss > 0 && --operationsToPowerLoss == 0) {
            powerLoss.run();
            throw new ProcessDied();
        }
    }

    private void spend(double meanNanos) {
        if (world.current() != null) {
            world.current().spend(world.exponential(meanNanos));
        }
    }

    /** A sync in progress. */
    private static final class Sync {
        private final SimThread thread;
        /** The sync, and the writes after it. */
        private final List<Action> actions = new ArrayList<>();

        Sync(SimThread thread, Action action) {
            this.thread = thread;
            actions.add(action);
        }

        void finish() throws IOException {
            for (Action action : actions) {
                action.run();
            }
            actions.clear();
        }
    }

    private interface Action {
        void run() throws IOException;
    }

    /**
     * Starts a sync, which takes time. If the power fails before its end, it has no effect. Later writes and messages
     * of this thread take effect after its end. Other operations end it immediately.
     */
    private void sync(Action action) throws IOException {
        SimThread thread = world.current();
        if (thread == null) {
            action.run();
            return;
        }
        if (stallNanos > 0) {
            thread.spend(stallNanos);
            stallNanos = 0;
            world.faultLastsUntil(world.presentNanos());
        }
        spend(forceNanos);
        Sync sync = new Sync(thread, action);
        syncs.add(sync);
        world.at(world.presentNanos(), process, () -> {
            long capacity = disk.capacityBytes();
            disk.setCapacityBytes(Long.MAX_VALUE); // The writes behind the sync have already returned success.
            try {
                if (syncs.remove(sync)) {
                    sync.finish();
                }
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            } finally {
                disk.setCapacityBytes(capacity);
            }
        });
    }

    private void finishSyncs() throws IOException {
        for (Sync sync : List.copyOf(syncs)) {
            if (sync.thread == world.current()) {
                syncs.remove(sync);
                sync.finish();
            }
        }
    }

    /** Returns the last sync of the running thread that has not ended, or null. */
    private Sync newestSync() {
        for (int i = syncs.size() - 1; i >= 0; i--) {
            if (syncs.get(i).thread == world.current()) {
                return syncs.get(i);
            }
        }
        return null;
    }

    @Override
    public List<String> list(String directory) throws IOException {
        alive();
        return disk.list(directory);
    }

    @Override
    public boolean exists(String path) throws IOException {
        alive();
        return disk.exists(path);
    }

    @Override
    public void createDirectory(String directory) throws IOException {
        changing();
        disk.createDirectory(directory);
    }

    @Override
    public void createDirectoryUnsynced(String directory) throws IOException {
        changing();
        disk.createDirectoryUnsynced(directory);
    }

    @Override
    public DiskFile create(String path) throws IOException {
        changing();
        return new File(path, disk.create(path));
    }

    @Override
    public DiskFile open(String path) throws IOException {
        alive();
        return new File(path, disk.open(path));
    }

    @Override
    public void rename(String from, String to) throws IOException {
        changing();
        disk.rename(from, to);
        if (onReceived != null && from.endsWith(RECEIVED)) {
            Runnable then = onReceived;
            onReceived = null;
            world.current().spend(stallReceivedNanos);
            world.after(0, then);
        }
        changing();
    }

    @Override
    public void delete(String path) throws IOException {
        changing();
        disk.delete(path);
        changing();
    }

    @Override
    public void forceDirectory(String directory) throws IOException {
        changing();
        if (failsNow(Failure.FORCE, directory)) {
            throw error(Failure.FORCE);
        }
        sync(() -> disk.forceDirectory(directory));
    }

    @Override
    public Closeable lock(String path) throws IOException {
        alive();
        return disk.lock(path);
    }

    @Override
    public long usableBytes() throws IOException {
        alive();
        return disk.usableBytes();
    }

    private final class File implements DiskFile {
        private final String path;
        private final DiskFile file;

        File(String path, DiskFile file) {
            this.path = path;
            this.file = file;
        }

        @Override
        public int read(ByteBuffer target, long position) throws IOException {
            alive();
            if (failsNow(Failure.READ, path)) {
                throw error(Failure.READ);
            }
            return file.read(target, position);
        }

        @Override
        public void write(ByteBuffer source, long position) throws IOException {
            if (failsNow(Failure.WRITE, path)) {
                changing();
                // A part of the data may have been written.
                ByteBuffer part = source.duplicate();
                part.limit(part.position() + world.random.nextInt(part.remaining() + 1));
                file.write(part, position);
                throw error(Failure.WRITE);
            }
            Sync sync = newestSync();
            if (sync != null) {
                ByteBuffer copy =
                        ByteBuffer.allocate(source.remaining()).put(source).flip();
                sync.actions.add(() -> file.write(copy, position));
                return;
            }
            changing();
            file.write(source, position);
            spend(20_000);
            changing();
        }

        @Override
        public void force() throws IOException {
            changing();
            if (failsNow(Failure.FORCE, path)) {
                if (path.endsWith(StateFile.NAME)) {
                    // A real database writes to new files after a restart. This one appends behind the dropped pages.
                    throw error(Failure.FORCE);
                }
                disk.failNext(SimDisk.Operation.FORCE, 1);
                file.force();
                throw new IllegalStateException("the sync of " + path + " was to fail");
            }
            sync(file::force);
        }

        @Override
        public long size() throws IOException {
            alive();
            return file.size();
        }

        @Override
        public void close() throws IOException {
            alive();
            finishSyncs();
            file.close();
        }
    }
}
