package io.raftkv.transfer.archive;

import io.raftkv.kvserver.apply.OpenTransactions;
import io.raftkv.kvserver.apply.Ownership;
import io.raftkv.kvserver.apply.TransactionPart.Terms;
import io.raftkv.raft.CommittedEntry;
import java.io.IOException;
import java.util.BitSet;

/**
 * Replays the window of one shard, and passes the steps that take effect to {@link Cuts}. The entries alone do not show these: a step may be
 * refused, or be a copy of an earlier one.
 *
 * <p>Threads: one.
 */
final class StepRecorder implements OpenTransactions.Listener {
    private final Cuts cuts;
    private final ShardReplay replay;
    private final int shard;
    private final long timeMs;

    private Ownership ownership;
    /** Of the entry that is applied. */
    private long index;

    StepRecorder(Cuts cuts, ShardReplay replay, long timeMs) {
        this.cuts = cuts;
        this.replay = replay;
        this.timeMs = timeMs;
        this.ownership = replay.log().ownership();
        this.shard = ownership.shard();
        this.index = replay.index();
        cuts.include(shard, index);
        // The home keeps a commit until all shards have completed it. So an earlier one matters only if it is still
        // there.
        replay.log().transactions().commitIds().forEach(id -> cuts.happened(new Cuts.Commit(id), shard, index));
        replay.log().transactions().listen(this);
        replay.log().onOwnership(this::slotsChanged);
    }

    void apply(CommittedEntry entry) throws IOException {
        if (entry.info().index() > replay.index()) {
            index = entry.info().index();
            if (entry.info().clusterTimeMs() <= timeMs && cuts.endOf(shard) == index - 1) {
                cuts.include(shard, index);
            }
            replay.apply(entry);
        }
    }

    @Override
    public void locked(Terms terms) {
        cuts.happened(new Cuts.Lock(terms.id(), shard), shard, index);
    }

    @Override
    public void committed(Terms terms) {
        cuts.happened(new Cuts.Commit(terms.id()), shard, index);
        terms.others().forEach(other -> cuts.needs(new Cuts.Lock(terms.id(), other), shard, index));
    }

    @Override
    public void completed(Terms terms) {
        cuts.needs(new Cuts.Commit(terms.id()), shard, index);
    }

    private void slotsChanged() {
        Ownership next = replay.log().ownership();
        Ownership.Batch wasLeaving = ownership.outgoing();
        Ownership.Batch leaving = next.outgoing();
        BitSet gained = next.served();
        gained.andNot(ownership.served());
        if (wasLeaving == null && leaving != null) {
            cuts.happened(
                    new Cuts.Detach(leaving.slots().epoch(), leaving.slots().first()), shard, index);
        } else if (wasLeaving != null && leaving == null) {
            cuts.needs(
                    new Cuts.Attach(
                            wasLeaving.slots().epoch(), wasLeaving.slots().first()),
                    shard,
                    index);
        } else if (!gained.isEmpty()) {
            int slot = gained.nextSetBit(0);
            long migration = next.owners().rangeAt(slot).epoch();
            cuts.happened(new Cuts.Attach(migration, slot), shard, index);
            cuts.needs(new Cuts.Detach(migration, slot), shard, index);
        }
        ownership = next;
    }
}
