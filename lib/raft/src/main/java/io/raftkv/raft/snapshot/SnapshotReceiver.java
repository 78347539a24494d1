package io.raftkv.raft.snapshot;

import io.raftkv.raft.ReplicaId;
import io.raftkv.raft.core.Message;
import io.raftkv.raft.core.Message.InstallSnapshot;
import io.raftkv.raft.core.SnapshotMeta;
import io.raftkv.raft.replica.Replica;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Receives snapshots from the leader, one at a time (Raft §5.3). {@link SnapshotSender} describes the messages.
 *
 * <p>A transfer of the same file continues after a restart, and with another leader. Another file replaces it if a
 * later leader sends it, or if it is newer. Chunks of older files are late and ignored.
 *
 * <p>Threads: the group's event loop. The file executor writes the file, and the background executor checks it.
 */
public final class SnapshotReceiver {
    private static final Logger LOG = LoggerFactory.getLogger(SnapshotReceiver.class);

    /** Replaces the state of the replica by a received snapshot. */
    public interface Installer {
        /**
         * Loads the snapshot, calls {@code installed}, and reports the snapshot of {@code from} to the core. Threads:
         * the group's event loop.
         */
        void install(ReplicaId from, StoredSnapshot snapshot, Runnable installed);
    }

    /** Identity of a file. Snapshots of the same index can differ, because each server writes its own. */
    private record File(SnapshotMeta meta, long totalBytes, int checksum) {
        static File of(InstallSnapshot chunk) {
            return new File(chunk.meta(), chunk.totalBytes(), chunk.checksum());
        }
    }

    private record Chunk(ReplicaId from, InstallSnapshot message) {}

    /** @param openedAt bytes that the file already had if it was opened for this batch, else -1 */
    private record Stored(long received, long openedAt) {}

    private final Replica replica;
    private final SnapshotResources node;
    private final Installer installer;
    private @Nullable File file;
    private long leaderTerm;
    private List<Chunk> arrived = new ArrayList<>();
    private long arrivedBytes;
    private boolean storing;
    private boolean installing;

    /** A partially received file. */
    private record Part(File file, PartialSnapshot content) {}

    /** The open file. The thread that checks or closes it removes it from here. */
    private final AtomicReference<@Nullable Part> open = new AtomicReference<>();

    public SnapshotReceiver(Replica replica, SnapshotResources node, Installer installer) {
        this.replica = replica;
        this.node = node;
        this.installer = installer;
    }

    public void receive(ReplicaId from, InstallSnapshot message) {
        File wanted = File.of(message);
        File current = file;
        if (installing) {
            // Loading can take long. A reply shows the leader that this replica is alive.
            reply(from, message, wanted.equals(current) ? message.totalBytes() : 0, wanted.equals(current) ? 1 : 0);
            return;
        }
        boolean same = wanted.equals(current);
        if (current != null
                && !same
                && message.term() <= leaderTerm
                && message.meta().index() <= current.meta().index()) {
            return;
        }
        long now = replica.loop().nowNanos();
        if (!node.receiving().enter(replica.groupId(), now)) {
            reply(from, message, 0, 0);
            return;
        }
        node.receiving().use(replica.groupId(), now);
        if (arrivedBytes + message.chunk().length() > 2 * node.windowBytes() && !arrived.isEmpty()) {
            // More than the window allows. The sender will ask for the received bytes.
            return;
        }
        file = wanted;
        leaderTerm = message.term();
        arrived.add(new Chunk(from, message));
        arrivedBytes += message.chunk().length();
        if (!storing) {
            store();
        }
    }

    private void reply(ReplicaId to, InstallSnapshot about, long received, long window) {
        replica.send(to, new Message.SnapshotResponse(about.term(), about.meta().index(), received, window));
    }

    /** Stores what has arrived, as soon as the throttle allows it. The sender waits for the reply. */
    private void store() {
        storing = true;
        List<Chunk> batch = arrived;
        long bytes = arrivedBytes;
        arrived = new ArrayList<>();
        arrivedBytes = 0;
        node.receiveThrottle().run(bytes, replica.loop(), () -> replica.ifOpen(() -> store(batch)));
    }

    private void store(List<Chunk> batch) {
        Chunk last = batch.get(batch.size() - 1);
        replica.inBackground(
                node.fileExecutor(),
                () -> write(batch),
                stored -> {
                    storing = false;
                    stored(last, stored);
                },
                failure -> {
                    storing = false;
                    failed(last, failure);
                });
    }

    /** Threads: the file executor. */
    private Stored write(List<Chunk> batch) throws IOException {
        Stored result = new Stored(0, -1);
        for (Chunk chunk : batch) {
            result = write(chunk.message(), result.openedAt());
        }
        return result;
    }

    /** Appends the chunk if it fits. Threads: the file executor. */
    private Stored write(InstallSnapshot chunk, long openedBefore) throws IOException {
        Part part = open.get();
        long openedAt = openedBefore;
        if (part == null || !File.of(chunk).equals(part.file())) {
            if (part != null) {
                open.set(null);
                part.content().abort();
            }
            part = new Part(
                    File.of(chunk),
                    node.store().receive(replica.groupId(), chunk.meta(), chunk.totalBytes(), chunk.checksum()));
            open.set(part);
            openedAt = part.content().receivedBytes();
        }
        PartialSnapshot target = part.content();
        if (chunk.offset() <= target.receivedBytes()) {
            try {
                target.append(chunk.offset(), chunk.chunk().asByteBuffer());
            } catch (IOException e) {
                // After a failed sync the cached content may be lost, so do not continue this file, not even after a
                // restart.
                open.set(null);
                abort(target, e);
                throw e;
            }
        }
        return new Stored(target.receivedBytes(), openedAt);
    }

    private static void abort(PartialSnapshot target, IOException cause) {
        try {
            target.abort();
        } catch (IOException left) {
            cause.addSuppressed(left);
        }
    }

    private void stored(Chunk last, Stored stored) {
        InstallSnapshot message = last.message();
        if (stored.openedAt() >= 0) {
            LOG.info(
                    "group {}: receiving the snapshot at index {}, from byte {} of {}",
                    replica.groupId(),
                    message.meta().index(),
                    stored.openedAt(),
                    message.totalBytes());
            replica.observer().snapshotReceiving(replica.groupId(), replica.self(), message.meta(), stored.openedAt());
        }
        reply(last.from(), message, stored.received(), node.windowBytes());
        if (stored.received() == message.totalBytes() && File.of(message).equals(file)) {
            install(last);
        } else if (!arrived.isEmpty()) {
            store();
        }
    }

    private void failed(Chunk last, Exception failure) {
        LOG.warn(
                "group {}: could not receive a snapshot from {} ({}); the leader will send it again",
                replica.groupId(),
                last.from(),
                failure.toString());
        replica.observer().dropped("snapshot from " + last.from() + ": " + failure);
        release();
        reply(last.from(), last.message(), -1, 0);
    }

    /** Releases the permit of the node. */
    private void release() {
        file = null;
        arrived = new ArrayList<>();
        arrivedBytes = 0;
        node.receiving().leave(replica.groupId());
    }

    private void install(Chunk last) {
        installing = true;
        replica.inBackground(
                node.backgroundExecutor(),
                this::publish,
                snapshot -> installer.install(last.from(), snapshot, () -> {
                    installing = false;
                    release();
                }),
                failure -> {
                    installing = false;
                    failed(last, failure);
                });
    }

    /** Checks the whole file and makes it durable. Threads: the background executor. */
    private StoredSnapshot publish() throws IOException {
        Part complete = open.getAndSet(null);
        if (complete == null) {
            throw new IOException("the snapshot is already complete");
        }
        complete.content().verify();
        return node.store().publish(complete.content());
    }

    /** Closes the partially received file. The transfer continues when the group is opened again. */
    public void close() {
        release();
        node.fileExecutor().execute(() -> {
            Part left = open.getAndSet(null);
            if (left != null) {
                try {
                    left.content().close();
                } catch (IOException e) {
                    LOG.warn(
                            "group {}: could not close a partially received snapshot; continuing",
                            replica.groupId(),
                            e);
                }
            }
        });
    }
}
