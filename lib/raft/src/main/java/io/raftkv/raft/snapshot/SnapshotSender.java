package io.raftkv.raft.snapshot;

import io.raftkv.raft.Bytes;
import io.raftkv.raft.ReplicaId;
import io.raftkv.raft.SnapshotProgress;
import io.raftkv.raft.core.Input;
import io.raftkv.raft.core.Message;
import io.raftkv.raft.core.RaftCore;
import io.raftkv.raft.replica.Replica;
import java.util.Collections;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends snapshots to followers that need deleted log entries (Raft §5.3).
 *
 * <pre>
 * empty chunk       -> reply: how many bytes the receiver has, and how many more may be in flight (0: it has no permit yet)
 * chunks up to that -> the same reply to each
 * </pre>
 *
 * The reply alone determines where the transfer continues. So a lost chunk, a broken link, a restart of either side, or
 * another leader with the same file needs no special case, and no received byte is sent twice. The file is kept while
 * it is being sent, unless the receiver is silent for {@link #LEASE_NANOS}.
 *
 * <p>Threads: the group's event loop. The read executor reads the files.
 */
public final class SnapshotSender {
    private static final Logger LOG = LoggerFactory.getLogger(SnapshotSender.class);

    /** Reads and throttle delays of a transfer at a time. One after the other would wait for the threads, not for the disk. */
    private static final int MAX_READS = 4;

    private static final long ASK_AGAIN_NANOS = TimeUnit.MILLISECONDS.toNanos(500);
    private static final long LEASE_NANOS = TimeUnit.SECONDS.toNanos(60);

    /** Holder of a permit of the node. */
    private record Receiver(long group, ReplicaId to) {}

    /** One follower that is being sent a snapshot. */
    private static final class Transfer {
        final ReplicaId to;
        final long term;
        final StoredSnapshot snapshot;
        /** Bytes that the receiver has, that were sent, and that may be sent: held &lt;= sent &lt;= limit. */
        long held;

        long sent;
        long limit;
        /** Offset of the last chunk that was sent again because it seemed lost. Each chunk is repeated once. */
        long repeatedFrom = -1;

        long replyNanos;
        long askedNanos;
        /** Offset of the next chunk to be read. */
        long next;
        /** Number of chunks that are being read, or are delayed by the throttle. */
        int reads;

        Transfer(ReplicaId to, long term, StoredSnapshot snapshot, long nowNanos) {
            this.to = to;
            this.term = term;
            this.snapshot = snapshot;
            this.replyNanos = nowNanos;
            this.askedNanos = nowNanos - ASK_AGAIN_NANOS;
        }

        /** Continues at {@code offset}. Chunks that are being read are dropped when they do not fit. */
        void continueAt(long offset) {
            sent = offset;
            next = offset;
        }
    }

    private final Replica replica;
    private final RaftCore core;
    private final SnapshotResources node;
    private final SnapshotTaker taker;
    private final SnapshotRetention retention;
    private final Map<ReplicaId, Transfer> transfers = new TreeMap<>();
    /** The newest snapshot is being checked, because a receiver found its copy damaged. */
    private boolean isChecking;

    public SnapshotSender(Replica replica, SnapshotResources node, SnapshotTaker taker, SnapshotRetention retention) {
        this.replica = replica;
        this.core = replica.core();
        this.node = node;
        this.taker = taker;
        this.retention = retention;
    }

    public void start(ReplicaId to, long term) {
        Transfer current = transfers.get(to);
        if (current != null && current.term == term) {
            return;
        }
        // A state on disk has to be written first. For a silent follower that would be in vain, again and again.
        if (isChecking || (taker.isStateDurable() && !core.hasRepliedLately(to))) {
            replica.input(new Input.SnapshotFailed(to));
            return;
        }
        if (taker.isStateDurable()) {
            taker.requestState(snapshot -> {
                if (snapshot == null) {
                    replica.input(new Input.SnapshotFailed(to));
                } else {
                    begin(to, term, snapshot);
                }
            });
            return;
        }
        replica.inBackground(
                node.readExecutor(),
                () -> node.store().newest(replica.groupId()),
                found -> found.ifPresentOrElse(
                        snapshot -> begin(to, term, snapshot), () -> replica.input(new Input.SnapshotFailed(to))),
                failure -> {
                    LOG.warn(
                            "group {}: could not read the newest snapshot for a follower; retrying",
                            replica.groupId(),
                            failure);
                    replica.input(new Input.SnapshotFailed(to));
                });
    }

    private void begin(ReplicaId to, long term, StoredSnapshot snapshot) {
        LOG.info("group {}: sending snapshot {} to {}", replica.groupId(), snapshot, to);
        Transfer transfer = new Transfer(to, term, snapshot, now());
        transfers.put(to, transfer);
        retention.sending(oldest());
        replica.input(new Input.SnapshotSending(to, snapshot.meta().index(), snapshot.totalBytes()));
        ask(transfer);
    }

    private long now() {
        return replica.loop().nowNanos();
    }

    private Receiver receiver(Transfer transfer) {
        return new Receiver(replica.groupId(), transfer.to);
    }

    private boolean hasPermit(Transfer transfer) {
        return node.sending().enter(receiver(transfer), now());
    }

    private void ask(Transfer transfer) {
        if (hasPermit(transfer)) {
            transfer.askedNanos = now();
            send(transfer, transfer.held, Bytes.EMPTY);
        } else {
            // The receiver is not the cause of the delay.
            transfer.replyNanos = now();
        }
    }

    private void send(Transfer transfer, long offset, Bytes chunk) {
        if (!replica.isLeader() || core.term() != transfer.term) {
            // This replica stepped down while the chunk was read or delayed.
            return;
        }
        StoredSnapshot snapshot = transfer.snapshot;
        replica.send(
                transfer.to,
                new Message.InstallSnapshot(
                        transfer.term, snapshot.meta(), snapshot.totalBytes(), snapshot.checksum(), offset, chunk));
    }

    /** Sends the next chunks that the receiver accepts, as soon as permits and throttle allow it. */
    private void sendNext(Transfer transfer) {
        while (transfer.reads < MAX_READS && transfer.next < transfer.limit && hasPermit(transfer)) {
            long offset = transfer.next;
            int length = (int) Math.min(node.chunkBytes(), transfer.limit - offset);
            transfer.next += length;
            transfer.reads++;
            node.sendThrottle().run(length, replica.loop(), () -> read(transfer, offset, length));
        }
    }

    private void read(Transfer transfer, long offset, int length) {
        replica.inBackground(
                node.readExecutor(),
                () -> transfer.snapshot.readChunk(offset, length),
                chunk -> {
                    transfer.reads--;
                    if (isCurrent(transfer)) {
                        if (transfer.sent == offset) {
                            transfer.sent += chunk.length();
                            send(transfer, offset, chunk);
                        }
                        if (transfer.reads == 0) {
                            // The throttle may have released a later chunk first. Such chunks were dropped.
                            transfer.next = transfer.sent;
                        }
                        sendNext(transfer);
                    }
                },
                failure -> fail(transfer, "could not read the file: " + failure));
    }

    private boolean isCurrent(Transfer transfer) {
        return Objects.equals(transfers.get(transfer.to), transfer);
    }

    /** Updates the transfers from a message, before the core receives it. */
    public void receive(ReplicaId from, Message received) {
        if (received.term() != core.term()) {
            // A late message has no information about the transfers of this term. The core ignores it too.
            return;
        }
        Message message = received instanceof Message.RecoveringResponse marked ? marked.reply() : received;
        if (message instanceof Message.SnapshotResponse response) {
            replied(from, response);
        } else if (message instanceof Message.AppendResponse response && response.success()) {
            matched(from, response.index());
        }
    }

    private void replied(ReplicaId from, Message.SnapshotResponse response) {
        Transfer transfer = transfers.get(from);
        if (transfer == null || transfer.snapshot.meta().index() != response.snapshotIndex()) {
            return;
        }
        long total = transfer.snapshot.totalBytes();
        if (response.receivedBytes() < 0 || response.receivedBytes() > total || response.windowBytes() < 0) {
            if (transfer.held == total) {
                check();
            }
            fail(transfer, "the receiver refused it");
            return;
        }
        transfer.replyNanos = now();
        node.sending().use(receiver(transfer), now());
        if (response.windowBytes() == 0) {
            // The receiver is busy with another snapshot. Meanwhile another transfer can use the permit.
            transfer.limit = transfer.held;
            transfer.continueAt(transfer.held);
            node.sending().leave(receiver(transfer));
            return;
        }
        received(transfer, response.receivedBytes());
        transfer.limit = Math.min(total, transfer.held + Math.min(response.windowBytes(), total));
        sendNext(transfer);
        // The follower installs the complete snapshot. Its next append response ends the transfer, see matched().
    }

    /** Checks the newest snapshot. Every receiver would refuse a damaged one. */
    private void check() {
        if (isChecking) {
            return;
        }
        isChecking = true;
        replica.inBackground(
                node.backgroundExecutor(),
                () -> node.store().recheck(replica.groupId()),
                isSound -> {
                    isChecking = false;
                    if (!isSound) {
                        LOG.error("group {}: the newest snapshot is damaged; taking another one", replica.groupId());
                        taker.replaceDamaged();
                    }
                },
                failure -> {
                    isChecking = false;
                    LOG.warn("group {}: could not check the newest snapshot; keeping it", replica.groupId(), failure);
                });
    }

    private static void received(Transfer transfer, long bytes) {
        if (bytes > transfer.sent || bytes < transfer.held) {
            // The receiver has bytes from an earlier transfer, or restarted and lost those that were not durable.
            transfer.continueAt(bytes);
        } else if (bytes == transfer.held && transfer.sent > bytes && transfer.repeatedFrom != bytes) {
            // The same reply twice: the chunk at this offset was lost, and later ones arrived.
            transfer.repeatedFrom = bytes;
            transfer.continueAt(bytes);
        }
        transfer.held = bytes;
    }

    /** Ends transfers that are no longer needed, and repeats lost messages. Called with each heartbeat of the group. */
    public void tick(long term) {
        long now = now();
        for (Transfer transfer : new TreeMap<>(transfers).values()) {
            if (transfer.term != term || !core.isSendingSnapshotTo(transfer.to)) {
                end(transfer);
            } else if (now - transfer.replyNanos > LEASE_NANOS) {
                fail(transfer, "no reply for " + TimeUnit.NANOSECONDS.toSeconds(LEASE_NANOS) + " s");
            } else if (now - Math.max(transfer.replyNanos, transfer.askedNanos) >= ASK_AGAIN_NANOS) {
                askAgain(transfer);
            }
        }
    }

    private void askAgain(Transfer transfer) {
        if (transfer.held == 0
                && !taker.isStateDurable()
                && core.snapshot().index() > transfer.snapshot.meta().index()) {
            // The receiver has nothing yet, and there is a newer snapshot.
            end(transfer);
            start(transfer.to, transfer.term);
            return;
        }
        if (transfer.reads == 0) {
            transfer.continueAt(transfer.held);
            transfer.limit = transfer.held;
        }
        ask(transfer);
    }

    /** The follower's log matches up to {@code index}, so it needs no snapshot before that. */
    private void matched(ReplicaId peer, long index) {
        Transfer transfer = transfers.get(peer);
        if (transfer != null && index >= transfer.snapshot.meta().index()) {
            end(transfer);
        }
    }

    /** Returns the index of the oldest snapshot that is being sent, or {@code Long.MAX_VALUE}. */
    private long oldest() {
        return transfers.values().stream()
                .mapToLong(transfer -> transfer.snapshot.meta().index())
                .min()
                .orElse(Long.MAX_VALUE);
    }

    public SortedMap<ReplicaId, SnapshotProgress> progress() {
        if (transfers.isEmpty()) {
            return Collections.emptySortedMap();
        }
        SortedMap<ReplicaId, SnapshotProgress> progress = new TreeMap<>();
        transfers.forEach((to, transfer) ->
                progress.put(to, new SnapshotProgress(transfer.held, transfer.snapshot.totalBytes())));
        return progress;
    }

    private void end(@Nullable Transfer transfer) {
        if (transfer != null && transfers.remove(transfer.to, transfer)) {
            node.sending().leave(receiver(transfer));
            retention.sending(oldest());
        }
    }

    private void fail(Transfer transfer, String why) {
        if (isCurrent(transfer)) {
            LOG.warn("group {}: could not send a snapshot to {} ({}); retrying", replica.groupId(), transfer.to, why);
            end(transfer);
            replica.input(new Input.SnapshotFailed(transfer.to));
        }
    }

    public void close() {
        transfers.values().forEach(transfer -> node.sending().leave(receiver(transfer)));
        transfers.clear();
    }
}
