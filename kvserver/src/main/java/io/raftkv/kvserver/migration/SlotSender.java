package io.raftkv.kvserver.migration;

import io.raftkv.kvserver.apply.Ownership;
import io.raftkv.kvserver.apply.SlotEntries;
import io.raftkv.kvserver.cluster.Reconciler;
import io.raftkv.kvserver.cluster.ShardTable;
import io.raftkv.kvserver.resources.ServerMemory;
import io.raftkv.kvserver.shard.ShardGroup;
import io.raftkv.protocol.Migration;
import io.raftkv.protocol.ShardMap;
import io.raftkv.protocol.SlotOwners;
import io.raftkv.protocol.SlotRange;
import io.raftkv.raft.MemoryState;
import io.raftkv.raft.pace.Pacer;
import java.util.BitSet;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The steps of a source: it detaches one batch after the other, drops each when the target has it, and closes the migration.
 *
 * <p>Threads: the loop of the shard.
 */
final class SlotSender extends Stepper {
    private static final Logger LOG = LoggerFactory.getLogger(SlotSender.class);

    private static final long SLOW_BATCH_MS = 1_000;
    /** A split without space ends after this time, so that a move can make some. */
    private static final long SPACE_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final ServerMemory memory;
    private final Pacer pacer;
    private final Migrator.Sizes sizes;

    /** The migration for which {@link #nextSlot} counts. */
    private long migrationId;
    /** The slots before this one have moved, or are too large. */
    private int nextSlot;

    /** When this leader proposed the present batch, and its {@link ShardGroup#requests} then. */
    private long begunNanos;

    private long requestsBefore = -1;
    /** Whether a client has sent a request during the last batch. */
    private boolean hasClients = true;

    private long pauseEndNanos;
    /** When the servers were last seen with space for a batch. */
    private long spaceNanos;

    private @Nullable SlotOwners compared;

    SlotSender(ShardTable table, ServerMemory memory, Pacer pacer, ShardGroup shard, Migrator.Sizes sizes) {
        super(table, shard);
        this.memory = memory;
        this.pacer = pacer;
        this.sizes = sizes;
        this.pauseEndNanos = now();
    }

    private long now() {
        return shard.group().loop().nowNanos();
    }

    @Override
    void step() {
        Ownership own = shard.ownership();
        ShardMap map = table.state().map();
        Migration migration = map.layout().migrationFrom(shard.shard());
        if (own.outgoing() != null) {
            dropIfAttached(own.outgoing(), map);
        } else if (hasLostEntries(own, map.owners())) {
            shard.propose(SlotEntries.learn(map.owners(), table.state().level()), begin());
        } else if (migration != null && own.closed() < migration.id()) {
            continueWith(migration, own);
        }
    }

    private void dropIfAttached(Ownership.Batch batch, ShardMap map) {
        ShardGroup target = table.group(batch.slots().shard());
        if (target != null && target.ownership().owners().hasReached(batch.slots())
                || map.owners().hasReached(batch.slots())) {
            shard.propose(SlotEntries.drop(batch.id()), begin());
        } else {
            if (shard.group().clusterTimeMs() - batch.timeMs() > SLOW_BATCH_MS) {
                shard.setMigrationNote("slots " + batch.slots().text() + " are unavailable until shard "
                        + batch.slots().shard() + " has received them");
            }
            stepAfter(RETRY_NANOS);
        }
    }

    /**
     * The map names only what both logs have committed. A leader that has applied less has lost entries by a manual recovery. Or it has not
     * applied them yet, and then the entry that follows them changes nothing.
     */
    private boolean hasLostEntries(Ownership own, SlotOwners mapped) {
        if (mapped.equals(compared)) {
            return false;
        }
        boolean differs = !own.owners()
                .merge(mapped)
                .runsOf(own.shard())
                .equals(own.owners().runsOf(own.shard()));
        compared = differs ? compared : mapped;
        return differs;
    }

    private void continueWith(Migration migration, Ownership own) {
        if (migrationId != migration.id()) {
            migrationId = migration.id();
            nextSlot = 0;
            spaceNanos = now();
            LOG.info("shard {}: continuing the {}", shard.shard(), migration.text());
        }
        BitSet left = migration.slotsLeft(own.owners());
        int first = left.nextSetBit(nextSlot);
        String shortage = shortage();
        spaceNanos = shortage.isEmpty() ? now() : spaceNanos;
        if (first < 0 || migration.isCancelled() || !migration.isMerge() && now() - spaceNanos > SPACE_NANOS) {
            shard.propose(SlotEntries.close(migration.id()), begin());
        } else if (shard.keepsSlots()) {
            stepAfter(RETRY_NANOS);
        } else if (pauseLeft() > 0) {
            stepAfter(pauseLeft());
        } else {
            String obstacle = shortage.isEmpty() ? obstacle(migration.target()) : shortage;
            shard.setMigrationNote(obstacle);
            if (obstacle.isEmpty()) {
                Migrator.Sizes limits = hasClients ? sizes.besideClients() : sizes;
                detach(migration, Batches.next(shard.engine(), first, left.nextClearBit(first), limits));
            } else {
                stepAfter(RETRY_NANOS);
            }
        }
    }

    /** Returns why no batch may begin. Its slots are unavailable until it has arrived, so nothing must be likely to delay it. */
    private String obstacle(int number) {
        ShardGroup target = table.group(number);
        if (!Reconciler.waitsFor(table, shard).isEmpty()) {
            return "shard " + shard.shard() + " has to move first";
        } else if (target == null) {
            return "shard " + number + " has no replica on " + table.self() + " yet";
        } else if (!target.view().ready()) {
            return table.self() + " has yet to become the leader of shard " + number;
        } else if (!Reconciler.waitsFor(table, target).isEmpty()) {
            return "shard " + number + " has to move first";
        }
        return "";
    }

    private String shortage() {
        if (shard.group().lacksDiskSpace()) {
            return "it needs a server whose disk is nearly full";
        }
        return memory.state() == MemoryState.EXHAUSTED ? "the memory of " + table.self() + " is exhausted" : "";
    }

    /** While there are clients, a pause follows each batch. */
    private long pauseLeft() {
        if (requestsBefore >= 0) {
            hasClients = shard.requests() != requestsBefore;
            pauseEndNanos = now() + (hasClients ? pacer.pauseAfter(now() - begunNanos) : 0);
            requestsBefore = -1;
        }
        long left = pauseEndNanos - now();
        // The pacer measures until its next call, which must precede the next batch.
        return left > 0 || !hasClients ? left : pacer.pauseAfter(0);
    }

    private void detach(Migration migration, Batches.Choice batch) {
        boolean fits = batch.memory() <= 4 * sizes.batchBytes()
                || batch.memory() <= memory.ledger().lastingFreeBytes();
        if ((batch.isLarge() || !fits) && !migration.isMerge()) {
            LOG.warn(
                    "shard {}: slot {} stays, because it is too large for a split, or for the free memory",
                    shard.shard(),
                    batch.first());
            nextSlot = batch.last() + 1;
            wake();
        } else if (!fits) {
            shard.setMigrationNote(
                    "slot " + batch.first() + " needs " + (batch.memory() >> 20) + " MiB of free memory to move");
            stepAfter(20 * RETRY_NANOS);
        } else {
            begunNanos = now();
            requestsBefore = shard.requests();
            SlotRange slots = new SlotRange(batch.first(), batch.last(), migration.target(), migration.id());
            shard.proposeWhenFree(slots, SlotEntries.detach(shard.view().term(), slots), begin());
        }
    }
}
