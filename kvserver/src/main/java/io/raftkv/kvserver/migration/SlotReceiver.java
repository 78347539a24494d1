package io.raftkv.kvserver.migration;

import io.raftkv.kvserver.apply.KeyParts;
import io.raftkv.kvserver.apply.Ownership;
import io.raftkv.kvserver.apply.SlotEntries;
import io.raftkv.kvserver.cluster.ShardTable;
import io.raftkv.kvserver.engine.DamagedPageException;
import io.raftkv.kvserver.script.Scripts;
import io.raftkv.kvserver.shard.ShardGroup;
import io.raftkv.protocol.Feature;
import io.raftkv.protocol.Migration;
import io.raftkv.raft.Bytes;
import io.raftkv.raft.Completion;
import io.raftkv.raft.RaftException;
import io.raftkv.raft.ReplicaId;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The steps of a target: it copies the outgoing batch from this server's replica of the source, part by part. The last part attaches it.
 *
 * <p>Threads: the loop of the shard.
 */
final class SlotReceiver extends Stepper {
    private final Migrator.Sizes sizes;

    SlotReceiver(ShardTable table, ShardGroup shard, Migrator.Sizes sizes) {
        super(table, shard);
        this.sizes = sizes;
    }

    @Override
    void step() {
        Ownership own = shard.ownership();
        for (ShardGroup source : table.groups()) {
            Ownership.Batch batch = source.ownership().outgoing();
            if (batch != null
                    && batch.slots().shard() == shard.shard()
                    && !own.owners().hasReached(batch.slots())) {
                copy(source, batch, own);
                return;
            }
        }
        Migration migration = table.state().map().layout().migrationOf(shard.shard());
        if (migration != null && migration.target() == shard.shard()) {
            followLeaderOf(table.group(migration.source()));
        }
    }

    private void copy(ShardGroup source, Ownership.Batch batch, Ownership own) {
        if (shard.group().clusterTimeMs() < batch.timeMs()) {
            stepAfter(RETRY_NANOS); // A key that has expired at the source would return here.
            return;
        }
        Completion end = begin();
        source.readScripts(scripts -> {
            if (source.isLoading()
                    || !batch.equals(source.ownership().outgoing())
                    || table.group(source.shard()) != source) {
                shard.execute(() -> end.failed(new RaftException.Busy("the replica of the source has changed", 0)));
                return;
            }
            try {
                KeyParts.Part part =
                        SlotEntries.readPart(source.engine(), own.nextPartOf(batch.id()), 2 * sizes.batchBytes());
                SlotEntries.SourceFeed feed = SlotEntries.SourceFeed.of(source.shard(), source.feed());
                boolean leavesScripts = source.ownership().served().isEmpty()
                        && Feature.SCRIPT_SEARCH.isIn(table.state().level());
                Scripts.Output texts = leavesScripts || own.served().isEmpty() ? scripts.freeze() : null;
                Bytes entry;
                if (!source.stops().isEmpty()) {
                    entry = SlotEntries.partOfStopped(batch, part, texts, feed, source.stops());
                } else if (texts != null && leavesScripts) {
                    entry = SlotEntries.partOfLastBatch(batch, part, texts, feed);
                } else {
                    entry = SlotEntries.part(batch, part, texts, feed);
                }
                shard.proposeWhenFree(batch.slots(), entry, end);
            } catch (DamagedPageException e) {
                shard.execute(() ->
                        end.failed(new RaftException.QueryFailed(e))); // The source stops, and another server leads.
            }
        });
    }

    /** With one leader for both shards, clients need no redirection, and a batch takes the least time. */
    private void followLeaderOf(@Nullable ShardGroup source) {
        ReplicaId leader =
                source == null || source.leads() ? null : source.view().leader();
        Optional<ReplicaId> there = shard.group().status().configuration().voters().stream()
                .filter(voter -> leader != null && voter.server() == leader.server())
                .findFirst();
        there.ifPresent(shard.group()::transferLeadership);
        if (source == null || !source.leads()) {
            stepAfter(RETRY_NANOS);
        }
    }
}
