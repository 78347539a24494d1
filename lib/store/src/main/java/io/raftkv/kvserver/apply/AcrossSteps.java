package io.raftkv.kvserver.apply;

import io.raftkv.kvserver.apply.CommandLog.Observer;
import io.raftkv.kvserver.apply.OpenTransactions.Lock;
import io.raftkv.kvserver.apply.TransactionPart.Terms;
import io.raftkv.kvserver.command.Watched;
import io.raftkv.kvserver.engine.Engine;
import io.raftkv.kvserver.engine.Tx;
import io.raftkv.protocol.Feature;
import io.raftkv.protocol.SlotRange;
import io.raftkv.protocol.WrongShard;
import io.raftkv.raft.EntryInfo;
import io.raftkv.resp.RespValue;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Applies one of the {@link AcrossEntries}. The state changes last, because a long write is applied again on another thread.
 *
 * <p>Threads: the loop of the shard.
 */
final class AcrossSteps {
    private final CommandLog log;
    private final EntryInfo entry;
    private final int level;
    private final Engine engine;
    private final @Nullable Observer observer;
    private final OpenTransactions open;

    AcrossSteps(CommandLog log, EntryInfo entry, int level, Engine engine, @Nullable Observer observer) {
        this.log = log;
        this.entry = entry;
        this.level = level;
        this.engine = engine;
        this.observer = observer;
        this.open = log.transactions();
    }

    /** @param length the bytes of the command in the log */
    RespValue apply(int step, byte[][] args, Allowance allowance, int length) {
        return switch (step) {
            case AcrossEntries.PART ->
                part(AcrossEntries.partIn(args, encoded -> Execution.decode(encoded, level, log)), allowance, length);
            case AcrossEntries.FENCE -> AcrossEntries.FENCED;
            case AcrossEntries.COMMIT, AcrossEntries.ABORT ->
                finish(open.lockOf(AcrossEntries.idIn(args[1])), step == AcrossEntries.COMMIT);
            case AcrossEntries.FORGET -> {
                for (int i = 1; i < args.length; i++) {
                    open.forget(AcrossEntries.idIn(args[i]));
                }
                yield RespValue.ok();
            }
            default ->
                throw new IllegalStateException("command " + LoggedCommand.ACROSS + " in the log has step " + step);
        };
    }

    private RespValue part(TransactionPart part, Allowance allowance, int length) {
        Terms terms = part.terms();
        Footprint footprint = part.footprint();
        RespValue refusal = refusal(terms, footprint);
        if (refusal != null) {
            return refusal;
        } else if (hasChanged(part.watched())) {
            return RespValue.nullArray();
        }
        boolean isHome = terms.home() == log.ownership().shard();
        PartExecution execution = execution(allowance, isHome ? observer : null, terms);
        RespValue result =
                isHome ? execution.executeAll(part.commands(), length) : execution.tryAll(part.commands(), length);
        if (result.isError() || terms.others().isEmpty()) {
            return result;
        } else if (isHome) {
            open.commit(terms, entry.clusterTimeMs());
        } else {
            open.lock(execution.lock(footprint, Feature.COMMIT_PEAKS.isIn(level)));
        }
        return result;
    }

    private PartExecution execution(Allowance allowance, @Nullable Observer active, Terms terms) {
        return new PartExecution(log, entry, level, allowance, engine, active, terms);
    }

    private @Nullable RespValue refusal(Terms terms, Footprint footprint) {
        Ownership shard = log.ownership();
        SlotRange owner = footprint.foreignTo(shard);
        Ownership.Batch leaving = shard.outgoing();
        if (owner == null && footprint.isWhole() && leaving != null) {
            owner = leaving.slots();
        } else if (owner == null && footprint.isWhole()) {
            // Each shard knows the next owner of the slots that it has had. So all parts together find a shard that has
            // none.
            owner = shard.owners().moved().stream()
                    .filter(range -> !terms.shards().contains(range.shard()))
                    .findFirst()
                    .orElse(null);
        }
        if (owner != null) {
            return WrongShard.of(owner);
        }
        boolean waits = open.locked().overlaps(footprint) || open.lockOf(terms.id()) != null;
        return waits ? AcrossEntries.LOCKED : null;
    }

    private boolean hasChanged(List<Watched> watched) {
        if (watched.isEmpty()) {
            return false;
        }
        Tx tx = engine.begin(0, entry.index(), entry.clusterTimeMs(), Long.MAX_VALUE);
        return watched.stream().anyMatch(key -> tx.version(key.key()) != key.version());
    }

    private RespValue finish(@Nullable Lock lock, boolean commits) {
        if (lock == null) {
            return RespValue.ok();
        }
        // A locked slot leaves only if a manual recovery has lost its move. Its keys are gone then.
        boolean executes = commits && lock.footprint().foreignTo(log.ownership()) == null;
        RespValue result = executes
                ? execution(PartExecution.UNLIMITED, observer, lock.terms()).repeat(lock)
                : RespValue.ok();
        open.unlock(lock, commits);
        log.unlocked();
        return result;
    }
}
